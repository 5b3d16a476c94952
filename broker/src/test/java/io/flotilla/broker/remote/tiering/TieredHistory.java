package io.flotilla.broker.remote.tiering;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.remote.store.MemoryStore;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.proto.internal.v1.FindObjects;
import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.internal.v1.ManifestRequest;
import io.flotilla.proto.internal.v1.ManifestResponse;
import io.flotilla.proto.internal.v1.RemoteAbort;
import io.flotilla.proto.internal.v1.RemoteFooter;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongUnaryOperator;

/** One manifest and its objects, with a delay for each download. A chunk is one batch of two records. */
final class TieredHistory implements ManifestClient {
    static final PartitionId PARTITION = new PartitionId(new TopicId(new UUID(1, 1)), 0);
    static final ManifestId ID = TieredLog.manifestId(PARTITION, 1);

    final List<RemoteObject> manifest = new ArrayList<>();
    final MemoryStore store = new MemoryStore();
    long end;
    long delayMs = 50;

    TieredHistory(SimulatedLoop loop) {
        store.executor = task -> loop.after(delayMs * 1_000_000, task);
    }

    /** @param timestampMs by offset */
    void addObject(int chunks, int valueBytes, LongUnaryOperator timestampMs, RemoteAbort... aborts) {
        var bytes = new ByteArrayOutputStream();
        var footer = RemoteFooter.newBuilder().setTopicId(ID.getTopicId()).addAllAborts(List.of(aborts));
        var object = RemoteObject.newBuilder().setGeneration("0-a").setBaseOffset(end);
        for (int i = 0; i < chunks; i++, end += 2) {
            ByteBuffer built = new RecordBatchBuilder(Codec.NONE, 64)
                    .add(timestampMs.applyAsLong(end), null, new byte[valueBytes])
                    .add(timestampMs.applyAsLong(end + 1), null, new byte[valueBytes])
                    .build();
            ByteBuffer stored =
                    ByteBuffer.allocate(built.remaining()).put(built).flip();
            BatchView batch = BatchView.at(stored, 0);
            BatchPatch.assign(batch, end, 0, 1_000);
            bytes.writeBytes(stored.array());
            footer.addChunksBuilder()
                    .setBaseOffset(end)
                    .setSizeBytes(batch.sizeBytes())
                    .setMaxTimestampMs(batch.maxTimestampMs());
            object.setMaxTimestampMs(Math.max(object.getMaxTimestampMs(), batch.maxTimestampMs()));
        }
        byte[] tail = RemoteObjectFormat.encodeFooter(footer.setNextOffset(end).build());
        manifest.add(object.setNextOffset(end)
                .setSizeBytes(bytes.size())
                .setFooterBytes(tail.length)
                .build());
        bytes.writeBytes(tail);
        store.objects.put(ObjectKeys.of("cluster", PARTITION, object.build()), bytes.toByteArray());
    }

    @Override
    public CompletableFuture<ManifestResponse> call(ManifestRequest request) {
        FindObjects query = request.getFind();
        var response = ManifestResponse.newBuilder();
        manifest.stream()
                .filter(object -> object.getNextOffset() > query.getOffset()
                        && object.getMaxTimestampMs() >= query.getTimestampMs())
                .reduce((best, next) ->
                        query.getMaxTimestamp() && next.getMaxTimestampMs() > best.getMaxTimestampMs() ? next : best)
                .ifPresent(response::addObjects);
        return CompletableFuture.completedFuture(response.build());
    }
}
