package io.flotilla.gateway.publish;

import io.flotilla.client.internal.batch.Murmur2;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicSettings;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchRewrite;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.SparseSequence;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.TransactionalProducer;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Turns requests into batches on the calling thread and passes them to their shard. Thread-safe. */
final class PublishRouter {
    /** One shard is kept per this much network memory. */
    private static final int NETWORK_BYTES_PER_SHARD = 16 << 10;

    private final GatewayContext context;
    private final String clientId;

    /** Per loop. Only shards with requests in flight exceed it. */
    private final long shardsMax;

    /** For each loop, and confined to it: the shards by principal, least recently used first. */
    private final List<Map<String, PublishShard>> shards = new ArrayList<>();

    PublishRouter(GatewayContext context) {
        this(context, "gateway");
    }

    PublishRouter(GatewayContext context, String clientId) {
        this.clientId = clientId;
        this.context = context;
        this.shardsMax = context.budget().limitBytes()
                / NETWORK_BYTES_PER_SHARD
                / context.loops().size();
        context.loops().forEach(loop -> shards.add(new LinkedHashMap<>(16, 0.75f, true)));
    }

    static ProducerToken newToken(long producerId, TopicImage topic) {
        return new ProducerToken(
                producerId, topic.id(), topic.partitions().size(), BatchEncoder.batchBytesMax(topic.settings()));
    }

    /**
     * @param stickiness selects the partition of keyless records without a token
     * @throws FlotillaException if the request is invalid; nothing was sent then
     */
    void route(
            PublishRequest request,
            @Nullable ProducerToken token,
            TopicImage topic,
            String principal,
            long stickiness,
            PendingPublish pending) {
        List<PendingBatch> batches = encode(request, token, topic, stickiness, pending);
        submit(principal, token == null ? BatchLayout.NO_PRODUCER_ID : token.producerId(), null, topic.id(), batches);
    }

    /** As {@link #route} without a token, but compresses the batches that exceed the topic's max.message.bytes. */
    void routeCompressing(
            PublishRequest request, TopicImage topic, String principal, long stickiness, PendingPublish pending) {
        List<PendingBatch> batches = encode(request, null, topic, stickiness, pending, true);
        submit(principal, BatchLayout.NO_PRODUCER_ID, null, topic.id(), batches);
    }

    /** The first half of {@link #route}. Returns the batches by partition, and in request order within each. */
    List<PendingBatch> encode(
            PublishRequest request,
            @Nullable ProducerToken token,
            TopicImage topic,
            long stickiness,
            PendingPublish pending) {
        return encode(request, token, topic, stickiness, pending, false);
    }

    private List<PendingBatch> encode(
            PublishRequest request,
            @Nullable ProducerToken token,
            TopicImage topic,
            long stickiness,
            PendingPublish pending,
            boolean compressToFit) {
        PublishValidator.checkWritable(topic.name(), context.image().get()); // the lookup may have awaited metadata
        TopicSettings settings = topic.settings();
        int partitions = topic.partitions().size();
        BatchEncoder.Layout layout;
        if (token == null) {
            layout = new BatchEncoder.Layout(
                    partitions, stickyPartition(topic, stickiness), BatchEncoder.batchBytesMax(settings));
        } else {
            PublishValidator.checkToken(token, topic);
            layout = new BatchEncoder.Layout(
                    token.partitions(), token.keylessPartition(request.getSequence()), token.batchBytesMax());
        }
        long nowMs = context.clock().wallMs();
        PublishValidator.checkRecords(request, topic, settings.log(), nowMs);
        List<PendingBatch> batches = new ArrayList<>();
        for (BatchEncoder.Encoded plain : BatchEncoder.encode(request.getRecordsList(), layout, nowMs)) {
            BatchEncoder.Encoded batch =
                    compressToFit && plain.entry().remaining() > settings.maxMessageBytes() ? compress(plain) : plain;
            PublishValidator.checkBatchSize(
                    batch.indexes().get(0),
                    batch.indexes().length(),
                    batch.entry().remaining(),
                    settings.maxMessageBytes());
            long sequence = token == null
                    ? SparseSequence.NONE
                    : ProducerToken.sparseSequence(request.getSequence(), batch.number());
            PendingBatch predecessor = batch.number() == 0 ? null : batches.get(batches.size() - 1);
            batches.add(new PendingBatch(pending, batch, sequence, predecessor));
        }
        long producerId = token == null ? BatchLayout.NO_PRODUCER_ID : token.producerId();
        pending.start(
                request.getRecordsCount(),
                layout.partitions() < partitions ? newToken(producerId, topic).encode() : "");
        return batches;
    }

    private static BatchEncoder.Encoded compress(BatchEncoder.Encoded batch) {
        try {
            ByteBuffer entry = BatchRewrite.compressed(BatchView.at(batch.entry(), 0), Codec.ZSTD);
            return new BatchEncoder.Encoded(batch.partition(), batch.number(), batch.indexes(), entry);
        } catch (LinkageError noNativeLibrary) { // logged at startup
            return batch;
        }
    }

    void submit(
            String principal,
            long producerId,
            @Nullable TransactionalProducer transaction,
            TopicId topic,
            List<PendingBatch> batches) {
        int loop = Math.floorMod(topic.hashCode() + producerId, context.loops().size());
        context.loop(loop).execute(() -> shard(loop, principal).submit(producerId, transaction, topic, batches));
    }

    /** Returns the principal's shard, creating it if necessary, after removing the loop's idle shards. */
    private PublishShard shard(int loop, String principal) {
        Iterator<PublishShard> oldest = shards.get(loop).values().iterator();
        while (oldest.hasNext() && oldest.next().isIdle()) {
            oldest.remove();
        }
        if (!shards.get(loop).containsKey(principal)) {
            makeRoom(shards.get(loop));
        }
        return shards.get(loop)
                .computeIfAbsent(principal, key -> new PublishShard(context, context.loop(loop), key, clientId));
    }

    private void makeRoom(Map<String, PublishShard> ofLoop) {
        Iterator<PublishShard> oldest = ofLoop.values().iterator();
        while (ofLoop.size() >= shardsMax && oldest.hasNext()) {
            if (oldest.next().tryClose()) {
                oldest.remove();
            }
        }
    }

    /** A pseudorandom partition, with a leader if any has one. */
    private static int stickyPartition(TopicImage topic, long stickiness) {
        int count = topic.partitions().size();
        int first = Murmur2.partition(
                ByteBuffer.allocate(Long.BYTES).putLong(stickiness).array(), count);
        for (int i = 0; i < count; i++) {
            int partition = (first + i) % count;
            if (topic.partitions().get(partition).hasLeader()) {
                return partition;
            }
        }
        return first;
    }
}
