package io.flotilla.broker.remote.tiering;

import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.RemoteChunk;
import io.flotilla.proto.internal.v1.RemoteFooter;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Compares one tiered object in the store with its entry in the manifest. Immutable. */
record ObjectVerifier(ObjectStore store, String key, PartitionId partition, RemoteObject object) {
    /** Keeps each request well within the store's timeout. */
    private static final int REQUEST_BYTES = 8 << 20;

    /**
     * @param message names the object
     * @param position no batch before this byte is known to be wrong
     */
    record Defect(String message, long position) {}

    /** Verifies its size and its footer, with one small request. Fails if the store is unavailable. */
    CompletableFuture<Optional<Defect>> verifyFooter() {
        return verifyFrom(object.getSizeBytes());
    }

    /** As {@link #verifyFooter}, and verifies the chunks that end after the position. */
    CompletableFuture<Optional<Defect>> verifyFrom(long position) {
        return store.get(key, object.getSizeBytes(), object.getFooterBytes() + 1L, this::readFooter)
                .thenCompose(chunks -> verify(chunks.stream()
                        .dropWhile(chunk -> chunk.position() + chunk.sizeBytes() <= position)
                        .toList()))
                .exceptionally(failure -> {
                    Throwable cause = StatusErrors.unwrap(failure);
                    if (cause instanceof ObjectStoreException e && ObjectStoreException.isLost(e)) {
                        boolean missing = e.kind() == ObjectStoreException.Kind.NOT_FOUND;
                        return Optional.of(new Defect(
                                missing ? "object " + store.uri(key) + " is missing" : "" + e.getMessage(), 0));
                    }
                    throw new CompletionException(cause);
                });
    }

    private List<Chunk> readFooter(InputStream in) throws IOException {
        byte[] bytes = in.readAllBytes();
        if (bytes.length != object.getFooterBytes()) {
            throw corrupt("it is " + (bytes.length < object.getFooterBytes() ? "shorter" : "longer") + " than "
                    + ((long) object.getSizeBytes() + object.getFooterBytes()) + " bytes");
        }
        RemoteFooter footer = RemoteObjectFormat.decodeFooter(bytes, store.uri(key));
        if (!footer.getTopicId().equals(Ids.bytes(partition.topic()))
                || footer.getPartition() != partition.partition()
                || footer.getNextOffset() != object.getNextOffset()
                || footer.getChunksList().stream()
                                .mapToLong(RemoteChunk::getSizeBytes)
                                .sum()
                        != object.getSizeBytes()) {
            throw corrupt("it has the footer of another object");
        }
        return Chunk.allOf(key, TieredLog.manifestId(partition, 0), footer);
    }

    private CompletableFuture<Optional<Defect>> verify(List<Chunk> chunks) {
        if (chunks.isEmpty()) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        long start = chunks.get(0).position();
        List<Chunk> first = chunks.stream()
                .takeWhile(chunk -> chunk.position() - start < REQUEST_BYTES)
                .toList();
        return store.get(key, start, first.stream().mapToLong(Chunk::sizeBytes).sum(), in -> read(first, in))
                .thenCompose(defect -> defect.isPresent()
                        ? CompletableFuture.completedFuture(defect)
                        : verify(chunks.subList(first.size(), chunks.size())));
    }

    private Optional<Defect> read(List<Chunk> chunks, InputStream in) throws IOException {
        for (Chunk chunk : chunks) {
            String defect = defectOf(chunk, ByteBuffer.wrap(in.readNBytes(chunk.sizeBytes())));
            if (defect != null) {
                return Optional.of(new Defect(
                        describe("in the chunk at byte " + chunk.position() + ", " + defect), chunk.position()));
            }
        }
        return Optional.empty();
    }

    private static @Nullable String defectOf(Chunk chunk, ByteBuffer batches) {
        BatchDefect defect = BatchCheck.storedRegion(batches);
        if (defect != null) {
            return defect.message();
        }
        long next = chunk.start().offset();
        for (BatchView batch : BatchRegion.of(batches)) {
            if (batch.baseOffset() != next) {
                break;
            }
            next = batch.nextOffset();
        }
        return next == chunk.nextOffset() ? null : "offset " + next + " is missing";
    }

    private ObjectStoreException corrupt(String defect) {
        return new ObjectStoreException(ObjectStoreException.Kind.CORRUPT, describe(defect), null);
    }

    private String describe(String defect) {
        return "object " + store.uri(key) + " is corrupt: " + defect;
    }
}
