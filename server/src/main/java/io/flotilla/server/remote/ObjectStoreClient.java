package io.flotilla.server.remote;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import com.google.common.util.concurrent.Uninterruptibles;
import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.broker.remote.store.ObjectStoreException.Kind;
import io.flotilla.model.retry.Backoff;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.server.config.RemoteConfig;
import io.flotilla.server.input.ErrorMessages;
import io.flotilla.server.metrics.MetricGroup;
import io.flotilla.server.metrics.Readings;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Adds threads, retries, timeouts and metrics to a bucket. Each operation has its own threads, so reads do not wait for
 * uploads. They are never interrupted, because that would close the segment that they are reading. The opener closes
 * it.
 */
public final class ObjectStoreClient implements ObjectStore, MetricGroup, AutoCloseable {
    private static final int TIMEOUT_MS = 30_000;
    private static final int PROGRESS_BYTES_MIN = 64 << 10;
    private static final int ATTEMPTS = 3;
    private static final Backoff.Limits BACKOFF = new Backoff.Limits(100, 5_000);
    private static final Duration COMMAND_PATIENCE = Duration.ofMinutes(10);
    private static final long NOTE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(15);

    private final Operation puts = new Operation("put", 16);
    private final Operation gets = new Operation("get", 32);
    private final Operation lists = new Operation("list", 4);
    private final Operation deletes = new Operation("delete", 8);
    private final List<Operation> operations = List.of(puts, gets, lists, deletes);
    private final AtomicLong uploadedBytes = new AtomicLong();
    private final AtomicLong downloadedBytes = new AtomicLong();
    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, named("timer"));
    private final String root;
    private final int timeoutMs;
    private final Bucket bucket;

    /** How long a request is retried after its first failure, beyond {@link #ATTEMPTS}. */
    private final Duration patience;

    private final Consumer<String> notes;
    private final Clock clock = new SystemClock();
    private final AtomicLong nextNoteNanos = new AtomicLong(clock.nanos());

    /** Until the store has responded once, a failure more likely means a wrong address than an outage. */
    private volatile boolean responded;

    /** Does no I/O, so a broker starts while its store is down. */
    public static ObjectStoreClient open(RemoteConfig config) {
        return new ObjectStoreClient(config, TIMEOUT_MS, Duration.ZERO, note -> {});
    }

    /**
     * For a command, which has no later round in which to try again. Once the store has responded, each request is
     * retried for ten minutes, unless the store refuses it.
     *
     * @param notes is told of the retries at most every 15 s, on the client's threads
     */
    public static ObjectStoreClient openForCommand(RemoteConfig config, Consumer<String> notes) {
        return new ObjectStoreClient(config, TIMEOUT_MS, COMMAND_PATIENCE, notes);
    }

    ObjectStoreClient(RemoteConfig config, int timeoutMs, Duration patience, Consumer<String> notes) {
        this.patience = patience;
        this.notes = notes;
        timer.setRemoveOnCancelPolicy(true);
        this.root = config.uri().toString().replaceFirst("/?$", "/");
        this.timeoutMs = timeoutMs;
        this.bucket = root.startsWith("file:")
                ? new FileBucket(Path.of(config.uri()))
                : new S3Bucket(config, timer, timeoutMs);
    }

    @Override
    public CompletableFuture<@Nullable Void> put(String key, long sizeBytes, Content content) {
        return submit(puts, key, request -> {
            bucket.put(key, sizeBytes, () -> new Transfer(request, content.open(), sizeBytes));
            uploadedBytes.addAndGet(sizeBytes);
            return null;
        });
    }

    @Override
    public <T> CompletableFuture<T> get(String key, long position, long length, Reader<T> reader) {
        return submit(gets, key, request -> {
            Optional<Bucket.Body> found = bucket.get(key, position, length);
            responded = true;
            Bucket.Body body = found.orElseThrow(
                    () -> new ObjectStoreException(Kind.NOT_FOUND, uri(key) + " does not exist", null));
            var transfer = new Transfer(request, body.bytes(), Math.min(length, body.length()));
            try (transfer) {
                request.checkPending();
                return reader.read(transfer);
            } catch (IOException e) {
                request.readerFailed = transfer.failure == null;
                throw e;
            } catch (RuntimeException e) {
                if (transfer.failure != null) {
                    throw transfer.failure; // the reader may have taken a broken connection for corruption
                }
                throw e;
            } finally {
                downloadedBytes.addAndGet(transfer.position);
            }
        });
    }

    @Override
    public CompletableFuture<List<Entry>> list(String folder, String startAfter) {
        return submit(lists, folder, request -> bucket.list(folder, startAfter));
    }

    @Override
    public CompletableFuture<List<String>> listFolders(String folder) {
        return submit(lists, folder, request -> bucket.listFolders(folder));
    }

    @Override
    public CompletableFuture<@Nullable Void> delete(String key) {
        return submit(deletes, key, request -> {
            bucket.delete(key);
            return null;
        });
    }

    @Override
    public String uri(String key) {
        return root + key;
    }

    @Override
    public void read(Readings readings) {
        for (Operation operation : operations) {
            var labels = Map.of("operation", operation.name);
            readings.counter(
                    "remote_requests_total", "Requests to the store, with retries.", labels, operation.sent.get());
            readings.counter(
                    "remote_request_errors_total",
                    "Requests that timed out, were refused, or failed in every attempt.",
                    labels,
                    operation.failed.get());
            readings.gauge("remote_requests_pending", "Queued or running requests.", labels, operation.pending.size());
        }
        readings.counter("remote_put_bytes_total", "Bytes written to the store.", uploadedBytes.get());
        readings.counter("remote_get_bytes_total", "Bytes read from the store.", downloadedBytes.get());
    }

    /** Fails the pending requests, and does not wait for a stalled store. */
    @Override
    public void close() {
        timer.shutdown();
        for (Operation operation : operations) {
            operation.threads.shutdown();
            operation.pending.forEach(request -> request.fail("the client is closed", null));
        }
        bucket.close();
    }

    private <T> CompletableFuture<T> submit(Operation operation, String key, Attempt<T> attempt) {
        var request = new Request<>(operation, key, attempt);
        try {
            var timeout =
                    timer.scheduleWithFixedDelay(request::checkProgress, timeoutMs, timeoutMs, TimeUnit.MILLISECONDS);
            operation.pending.add(request);
            var unused = request.result.whenComplete((value, failure) -> {
                timeout.cancel(false);
                operation.pending.remove(request);
            });
            operation.threads.execute(request);
        } catch (RejectedExecutionException e) {
            request.fail("the client is closed", null);
        }
        return request.result;
    }

    private static ThreadFactory named(String name) {
        return new ThreadFactoryBuilder()
                .setDaemon(true)
                .setNameFormat("remote-" + name + "-%d")
                .build();
    }

    private interface Attempt<T> {
        @Nullable
        T run(Request<T> request) throws IOException;
    }

    private static final class Operation {
        final String name;
        final ThreadPoolExecutor threads;
        final Set<Request<?>> pending = ConcurrentHashMap.newKeySet();
        final AtomicLong sent = new AtomicLong();
        final AtomicLong failed = new AtomicLong();

        Operation(String name, int size) {
            this.name = name;
            this.threads =
                    new ThreadPoolExecutor(size, size, 5, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), named(name));
            threads.allowCoreThreadTimeOut(true);
        }
    }

    private final class Request<T> implements Runnable {
        final CompletableFuture<T> result = new CompletableFuture<>();
        final AtomicLong recentBytes = new AtomicLong();
        private final Operation operation;
        private final String key;
        private final Attempt<T> attempt;

        /** The last attempt failed in the caller's reader, as on a full disk, so waiting for the store is useless. */
        boolean readerFailed;

        /** The time without progress. Only the timer uses it. */
        private long stalledMs;

        Request(Operation operation, String key, Attempt<T> attempt) {
            this.operation = operation;
            this.key = key;
            this.attempt = attempt;
        }

        @Override
        public void run() {
            var backoff = new Backoff(BACKOFF, ThreadLocalRandom.current()::nextDouble);
            long firstFailureNanos = 0;
            while (!result.isDone()) {
                try {
                    operation.sent.incrementAndGet();
                    readerFailed = false;
                    T value = attempt.run(this);
                    responded = true;
                    result.complete(value);
                } catch (IOException e) {
                    firstFailureNanos = backoff.failures() == 0 ? clock.nanos() : firstFailureNanos;
                    onFailure(e, backoff, Duration.ofNanos(clock.nanos() - firstFailureNanos));
                } catch (RuntimeException | Error e) {
                    result.completeExceptionally(e);
                }
            }
        }

        private void onFailure(IOException failure, Backoff backoff, Duration failing) {
            if (failure instanceof Bucket.BusyException) {
                responded = true;
            }
            String reason = ErrorMessages.describe(failure);
            if (failure instanceof Bucket.RefusedException || bucket.isDenial(failure)) {
                fail(reason, failure);
                return;
            }
            if (backoff.failures() + 1 >= ATTEMPTS) {
                if (readerFailed || !waitsAfter(failing)) {
                    fail(
                            reason + (failing.toMinutes() > 0 ? "; retried for " + failing.toSeconds() + " s" : ""),
                            failure);
                    return;
                }
                note(reason);
            }
            Uninterruptibles.sleepUninterruptibly(Duration.ofNanos(backoff.nextNanos()));
        }

        /** A stalled connection also fails its attempt, by the socket's timeout. A stalled file system does not. */
        void checkProgress() {
            stalledMs = recentBytes.getAndSet(0) < PROGRESS_BYTES_MIN ? stalledMs + timeoutMs : 0;
            if (stalledMs == 0) {
                return;
            }
            // The margin lets the retries end first, with the store's own error.
            if (waitsAfter(Duration.ofMillis(Math.max(0, stalledMs - 2L * timeoutMs)))) {
                note("no progress for " + stalledMs + " ms");
            } else {
                operation.threads.remove(this);
                fail("timed out after " + stalledMs + " ms", null);
            }
        }

        private boolean waitsAfter(Duration failing) {
            return responded && failing.compareTo(patience) < 0;
        }

        private void note(String reason) {
            long due = nextNoteNanos.get();
            if (clock.nanos() - due >= 0 && nextNoteNanos.compareAndSet(due, clock.nanos() + NOTE_INTERVAL_NANOS)) {
                notes.accept(describe(reason) + "; retrying for up to " + patience.toMinutes() + " minutes");
            }
        }

        private String describe(String reason) {
            return "cannot " + operation.name + " " + uri(key) + ": " + reason;
        }

        void checkPending() throws IOException {
            if (result.isDone()) {
                throw new Bucket.RefusedException("the request has ended");
            }
        }

        void fail(String reason, @Nullable IOException cause) {
            if (!result.isDone()) {
                operation.failed.incrementAndGet();
                result.completeExceptionally(
                        cause != null && bucket.isDenial(cause)
                                ? ObjectStoreException.denied(describe(reason), cause)
                                : new ObjectStoreException(Kind.UNAVAILABLE, describe(reason), cause));
            }
        }
    }

    /** Exactly {@code size} bytes. HttpURLConnection reports a truncated response as a normal end. */
    private static final class Transfer extends InputStream {
        private final Request<?> request;
        private final InputStream source;
        private final long size;
        long position;

        @Nullable
        IOException failure;

        Transfer(Request<?> request, InputStream source, long size) {
            this.request = request;
            this.source = source;
            this.size = size;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return readNBytes(one, 0, 1) == 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            if (length == 0 || position == size) {
                return length == 0 ? 0 : -1;
            }
            try {
                request.checkPending();
                // The JDK keeps a direct buffer of the size of each thread's largest read.
                int count = source.read(
                        buffer, offset, (int) Math.min(Math.min(length, Bucket.BUFFER_BYTES), size - position));
                if (count < 0) {
                    throw new IOException("the stream ended after " + position + " of " + size + " bytes");
                }
                position += count;
                request.recentBytes.addAndGet(count);
                return count;
            } catch (IOException e) {
                failure = e;
                throw e;
            }
        }

        @Override
        public void close() throws IOException {
            source.close();
        }
    }
}
