package io.flotilla.sim.bucket;

import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.sim.bucket.RequestFault.Kind;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One process's requests to the bucket. One that was sent takes effect even if the process has ended since. */
final class BucketClient implements ObjectStore {
    private static final long LATENCY_NANOS_MAX = 20 * World.MS;

    private final SimulatedBucket bucket;
    private final OsProcess process;
    private final World world;
    private final Random random;

    BucketClient(SimulatedBucket bucket, OsProcess process) {
        this.bucket = bucket;
        this.process = process;
        this.world = process.world();
        this.random = world.random("bucket client " + process.node() + " " + world.nowNanos());
    }

    /** A slow request reads its content late, while the log changes. */
    @Override
    public CompletableFuture<@Nullable Void> put(String key, long sizeBytes, Content content) {
        RequestFault fault = bucket.nextFault(process.node());
        long queuedNanos = fault.kind() == Kind.SLOW_REQUEST ? fault.nanos() : 0;
        Supplier<byte[]> read = () -> SimulatedBucket.bytesOf(content, sizeBytes);
        return CompletableFuture.supplyAsync(read, task -> process.at(latencyNanos() + queuedNanos, task))
                .thenApply(bytes -> fault.kind() == Kind.RETRIED ? read.get() : bytes)
                .thenCompose(bytes -> send(key, fault, () -> bucket.put(key, bytes)));
    }

    @Override
    public <T> CompletableFuture<T> get(String key, long position, long length, Reader<T> reader) {
        RequestFault fault = bucket.nextFault(process.node());
        return send(key, fault, () -> bucket.get(key, position, length, InputStream::readAllBytes))
                .thenApply(bytes -> {
                    if (key.contains("/logs/")) {
                        bucket.count("tiered ranges downloaded");
                    }
                    try {
                        return reader.read(
                                fault.kind() == Kind.RETRIED ? broken(bytes) : new ByteArrayInputStream(bytes));
                    } catch (IOException e) {
                        return SimulatedBucket.read(bytes, reader);
                    }
                });
    }

    private InputStream broken(byte[] bytes) {
        return new SequenceInputStream(
                new ByteArrayInputStream(bytes, 0, random.nextInt(bytes.length + 1)), new InputStream() {
                    @Override
                    public int read() throws IOException {
                        throw new IOException("connection reset");
                    }

                    @Override
                    public int read(byte[] into, int offset, int length) throws IOException {
                        return read();
                    }
                });
    }

    @Override
    public CompletableFuture<List<Entry>> list(String folder, String startAfter) {
        return send(folder, bucket.nextFault(process.node()), () -> bucket.list(folder, startAfter));
    }

    @Override
    public CompletableFuture<List<String>> listFolders(String folder) {
        return send(folder, bucket.nextFault(process.node()), () -> bucket.listFolders(folder));
    }

    @Override
    public CompletableFuture<@Nullable Void> delete(String key) {
        return send(key, bucket.nextFault(process.node()), () -> bucket.delete(key));
    }

    @Override
    public String uri(String key) {
        return bucket.uri(key);
    }

    private <T> CompletableFuture<T> send(String key, RequestFault fault, Supplier<CompletableFuture<T>> request) {
        var response = new CompletableFuture<T>();
        Runnable fail = () -> response.completeExceptionally(
                new ObjectStoreException(ObjectStoreException.Kind.UNAVAILABLE, uri(key) + ": " + fault.kind(), null));
        Runnable apply = () -> {
            var unused = request.get();
        };
        long soon = latencyNanos();
        long late = latencyNanos() + fault.nanos();
        switch (fault.kind()) {
            case SLOW_REQUEST -> world.at(late, () -> respond(request.get(), soon, response));
            case SLOW_RESPONSE -> world.at(soon, () -> respond(request.get(), late, response));
            case RETRIED -> {
                world.at(soon, () -> respond(request.get(), soon, response));
                world.at(late, apply);
            }
            case REFUSED -> process.at(late, fail);
            case LOST_RESPONSE -> {
                world.at(soon, apply);
                process.at(late, fail);
            }
            case APPLIED_LATE -> {
                process.at(soon, fail);
                world.at(late, apply);
            }
        }
        if (!fault.equals(RequestFault.NONE)) {
            bucket.count("requests with a fault");
            world.trace().say("node " + process.node(), "request for %s: %s", key, fault);
        }
        return response;
    }

    private <T> void respond(CompletableFuture<T> result, long nanos, CompletableFuture<T> response) {
        var unused = result.handleAsync(
                (value, failure) ->
                        failure == null ? response.complete(value) : response.completeExceptionally(failure),
                task -> process.at(nanos, task));
    }

    private long latencyNanos() {
        return random.nextLong(LATENCY_NANOS_MAX);
    }
}
