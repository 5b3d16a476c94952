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
    private long chunkTimestampMs;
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
            LogSlice slice = view.read(next, (int) Math.min(CHUNK_BYTES, bytesMax - batches.sizeBytes()), to);
            if (slice == null || slice.isEmpty()) {
                throw new LogTruncatedException();
            }
            add(slice, from);
            next = slice.nextOffset();
        }
        view.abortedIn(from, next)
                .forEach((producerId, firstOffset, markerOffset) -> footer.addAborts(RemoteAbort.newBuilder()
                        .setProducerId(producerId)
                        .setFirstOffset(firstOffset)
                        .setMarkerOffset(markerOffset)));
        footerBytes = RemoteObjectFormat.encodeFooter(footer.setNextOffset(next).build());
        footer.clearAborts();
        return RemoteObject.newBuilder()
                .setBaseOffset(from)
                .setNextOffset(next)
                .setSizeBytes(Math.toIntExact(batches.sizeBytes()))
                .setFooterBytes(footerBytes.length)
                .setMaxTimestampMs(maxTimestampMs)
                .setNewestMs(newestMs)
                .addAllEpochs(footer.getEpochsList());
    }

    private void add(LogSlice slice, long from) {
        RemoteChunk.Builder chunk =
                footer.getChunksCount() == 0 ? null : footer.getChunksBuilder(footer.getChunksCount() - 1);
        if (chunk == null
                || chunk.getSizeBytes() + slice.length() > CHUNK_BYTES
                || slice.nextOffset() - chunk.getBaseOffset() > Integer.MAX_VALUE) { // readers open it as a segment
            chunk = footer.addChunksBuilder().setBaseOffset(slice.baseOffset());
            chunkTimestampMs = -1;
        }
        batches.add(slice, batch -> onBatch(batch, from));
        chunk.setSizeBytes(chunk.getSizeBytes() + slice.length()).setMaxTimestampMs(chunkTimestampMs);
        maxTimestampMs = Math.max(maxTimestampMs, chunkTimestampMs);
    }

    private void onBatch(BatchView batch, long from) {
        if (batch.leaderEpoch() != epoch) {
            epoch = batch.leaderEpoch();
            footer.addEpochs(
                    EpochStart.newBuilder().setEpoch(epoch).setStartOffset(Math.max(from, batch.baseOffset())));
        }
        if (!batch.isControl() && batch.recordCount() > 0) { // a lookup by time returns only records
            chunkTimestampMs = Math.max(chunkTimestampMs, batch.maxTimestampMs());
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
