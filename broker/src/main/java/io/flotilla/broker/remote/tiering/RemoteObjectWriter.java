package io.flotilla.broker.remote.tiering;

import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.EpochStart;
import io.flotilla.proto.internal.v1.RemoteAbort;
import io.flotilla.proto.internal.v1.RemoteChunk;
import io.flotilla.proto.internal.v1.RemoteFooter;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.SequenceInputStream;

/** Turns a range of a log into the content of one object. Used by one thread at a time; its creator closes it. */
public final class RemoteObjectWriter implements ObjectStore.Content, AutoCloseable {
    private static final int CHUNK_BYTES = 1 << 20;

    /** Bounds the segments that an upload keeps open. */
    private static final int SLICES_MAX = 1_024;

    /** Bounds the aborted transactions in a footer. */
    private static final int MARKERS_MAX = 16_384;

    private final VerifiedBatches batches = new VerifiedBatches();
    private final RemoteFooter.Builder footer;
    private byte[] footerBytes = new byte[0];
    private long maxTimestampMs = -1;
    private long newestMs;
    private int epoch = -1;
    private int markers;

    public RemoteObjectWriter(String topic, PartitionId partition) {
        footer = RemoteFooter.newBuilder()
                .setTopic(topic)
                .setTopicId(Ids.bytes(partition.topic()))
                .setPartition(partition.partition());
    }

    /**
     * Verifies a non-empty prefix of {@code [from, to)}, and describes its object except for the key. Blocks, and
     * throws what {@link LogView#read} throws.
     *
     * @param from may lie inside a batch, which is then included whole
     * @param to at most the last stable offset
     * @param bytesMax only the last batch may exceed it
     */
    public RemoteObject.Builder prepare(LogView view, long from, long to, int bytesMax) {
        long next = from;
        for (int i = 0; i < SLICES_MAX && next < to && batches.sizeBytes() < bytesMax && markers < MARKERS_MAX; i++) {
            next = add(view, from, next, to, bytesMax);
        }
        RemoteObject.Builder object = finish(view, from, next);
        footer.clearAborts();
        return object;
    }

    /**
     * Instead of {@link #prepare}: verifies the records of an object that any replica has uploaded.
     *
     * @param object within the log, and below the last stable offset
     * @return whether the content fits that description; not if replicas were cleaned differently before tiering
     */
    boolean reproduce(LogView view, RemoteObject object) {
        long from = object.getBaseOffset();
        long next = from;
        while (next < object.getNextOffset() && batches.sizeBytes() < object.getSizeBytes()) {
            next = add(view, from, next, Long.MAX_VALUE, object.getSizeBytes());
        }
        RemoteObject.Builder own = finish(view, from, next);
        return own.getNextOffset() == object.getNextOffset()
                && own.getSizeBytes() == object.getSizeBytes()
                && own.getMaxTimestampMs() == object.getMaxTimestampMs()
                && own.getNewestMs() == object.getNewestMs()
                && own.getEpochsList().equals(object.getEpochsList())
                && fitFooter(object.getFooterBytes());
    }

    /** Version 0.4.0 also ended chunks with the uploader's segments, so its footers can have another length. */
    private boolean fitFooter(int length) {
        byte[] fitted = RemoteObjectFormat.encodeFooter(footer.build(), length);
        int last = footer.getChunksCount() - 1;
        if (fitted == null && last > 0) {
            RemoteChunk merged = footer.getChunks(last);
            RemoteChunk.Builder chunk = footer.removeChunks(last).getChunksBuilder(last - 1);
            chunk.setSizeBytes(chunk.getSizeBytes() + merged.getSizeBytes())
                    .setMaxTimestampMs(Math.max(chunk.getMaxTimestampMs(), merged.getMaxTimestampMs()));
            fitted = RemoteObjectFormat.encodeFooter(footer.build(), length);
        }
        footerBytes = fitted == null ? footerBytes : fitted;
        return fitted != null;
    }

    /** Adds the slice at the offset, and returns the offset after it. */
    private long add(LogView view, long from, long offset, long to, int bytesMax) {
        LogSlice slice = view.read(offset, (int) Math.min(CHUNK_BYTES, bytesMax - batches.sizeBytes()), to);
        if (slice == null || slice.isEmpty()) {
            throw new LogTruncatedException();
        }
        batches.add(slice, batch -> onBatch(batch, from));
        return slice.nextOffset();
    }

    private RemoteObject.Builder finish(LogView view, long from, long next) {
        view.abortedIn(from, next)
                .forEach((producerId, firstOffset, markerOffset) -> footer.addAborts(RemoteAbort.newBuilder()
                        .setProducerId(producerId)
                        .setFirstOffset(firstOffset)
                        .setMarkerOffset(markerOffset)));
        footerBytes = RemoteObjectFormat.encodeFooter(footer.setNextOffset(next).build());
        return RemoteObject.newBuilder()
                .setBaseOffset(from)
                .setNextOffset(next)
                .setSizeBytes(Math.toIntExact(batches.sizeBytes()))
                .setFooterBytes(footerBytes.length)
                .setMaxTimestampMs(maxTimestampMs)
                .setNewestMs(newestMs)
                .addAllEpochs(footer.getEpochsList());
    }

    /** Depends only on the batches, and not on this replica's segments, so that every replica writes the same. */
    private RemoteChunk.Builder chunkFor(BatchView batch) {
        RemoteChunk.Builder last =
                footer.getChunksCount() == 0 ? null : footer.getChunksBuilder(footer.getChunksCount() - 1);
        return last == null
                        || last.getSizeBytes() + batch.sizeBytes() > CHUNK_BYTES
                        || batch.nextOffset() - last.getBaseOffset() > Integer.MAX_VALUE // readers open it as a segment
                ? footer.addChunksBuilder().setBaseOffset(batch.baseOffset()).setMaxTimestampMs(-1)
                : last;
    }

    private void onBatch(BatchView batch, long from) {
        RemoteChunk.Builder chunk = chunkFor(batch);
        chunk.setSizeBytes(chunk.getSizeBytes() + batch.sizeBytes());
        if (batch.leaderEpoch() != epoch) {
            epoch = batch.leaderEpoch();
            footer.addEpochs(
                    EpochStart.newBuilder().setEpoch(epoch).setStartOffset(Math.max(from, batch.baseOffset())));
        }
        if (!batch.isControl() && batch.recordCount() > 0) { // a lookup by time returns only records
            chunk.setMaxTimestampMs(Math.max(chunk.getMaxTimestampMs(), batch.maxTimestampMs()));
            maxTimestampMs = Math.max(maxTimestampMs, batch.maxTimestampMs());
        }
        newestMs = Math.max(newestMs, LogSegment.capped(batch.maxTimestampMs(), batch.appendTimeMs()));
        markers += batch.isControl() ? 1 : 0;
    }

    public long sizeBytes() {
        return batches.sizeBytes() + footerBytes.length;
    }

    @Override
    public InputStream open() {
        return new SequenceInputStream(batches.open(), new ByteArrayInputStream(footerBytes));
    }

    @Override
    public void close() {
        batches.close();
    }
}
