package io.flotilla.gateway.publish;

import com.google.common.collect.MapMaker;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicSettings;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.SparseSequence;
import io.flotilla.model.record.payload.BatchRewrite;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Turns requests into batches on the calling thread and passes them to their shard. Thread-safe. */
final class PublishRouter {
    private final GatewayContext context;
    private final List<LoopShards> loops;

    /** Keyed by identity. An entry is removed once its image has been replaced and collected. */
    private final ConcurrentMap<TopicImage, TopicState> topics =
            new MapMaker().weakKeys().makeMap();

    /**
     * @param settings kept because parsing them costs more than the rest of a small request
     * @param limits max.message.bytes on each broker. Batches are built for the smallest and checked against the
     *     largest, since the leader can change
     */
    private record TopicState(
            BrokerConfigsImage configs,
            LogSettings settings,
            IntSummaryStatistics limits,
            StickyPartitioner partitioner) {}

    PublishRouter(GatewayContext context) {
        this(context, "gateway");
    }

    PublishRouter(GatewayContext context, String clientId) {
        this.context = context;
        this.loops = context.publishLoops().stream()
                .map(loop -> new LoopShards(context, loop, clientId))
                .toList();
    }

    ProducerToken newToken(long producerId, TopicImage topic) {
        return new ProducerToken(producerId, topic.id(), topic.partitions().size(), batchBytesMax(topic));
    }

    /**
     * @param call distinguishes the calls of this broker
     * @param afterRead see {@link PublishApi#open}
     * @throws FlotillaException if the request is invalid; nothing was sent then
     */
    void route(
            RawPublishRequest request,
            @Nullable ProducerToken token,
            TopicImage topic,
            String principal,
            int call,
            PendingPublish pending,
            Executor afterRead) {
        List<PendingBatch> batches = encode(request, token, topic, call, pending);
        long producerId = token == null ? BatchLayout.NO_PRODUCER_ID : token.producerId();
        submit(new LoopShards.Submission(principal, producerId, null, topic.id(), batches), afterRead);
    }

    /** As {@link #route} without a token, but compresses the batches that exceed the topic's max.message.bytes. */
    void routeCompressing(
            RawPublishRequest request, TopicImage topic, String principal, int call, PendingPublish pending) {
        List<PendingBatch> batches = encode(request, null, topic, call, pending, true);
        submit(
                new LoopShards.Submission(principal, BatchLayout.NO_PRODUCER_ID, null, topic.id(), batches),
                Runnable::run);
    }

    /** The first half of {@link #route}. Returns the batches by partition, and in request order within each. */
    List<PendingBatch> encode(
            RawPublishRequest request,
            @Nullable ProducerToken token,
            TopicImage topic,
            int call,
            PendingPublish pending) {
        return encode(request, token, topic, call, pending, false);
    }

    private List<PendingBatch> encode(
            RawPublishRequest request,
            @Nullable ProducerToken token,
            TopicImage topic,
            int call,
            PendingPublish pending,
            boolean compressToFit) {
        MetadataImage image = context.image().get();
        PublishValidator.checkWritable(topic.name(), image); // the lookup may have awaited metadata
        topic.requireWritable();
        TopicState state = state(topic);
        int smallest = image.capBatchBytes(state.limits().getMin());
        int partitions = topic.partitions().size();
        BatchEncoder.Layout layout;
        if (token == null) {
            int keyless = needsStickyPartition(request)
                    ? state.partitioner().partition(topic, call, request.sizeBytes(), pending.response())
                    : 0;
            layout = new BatchEncoder.Layout(partitions, keyless, BatchEncoder.batchBytesMax(smallest));
        } else {
            PublishValidator.checkToken(token, topic);
            layout = new BatchEncoder.Layout(
                    token.partitions(), token.keylessPartition(request.sequence()), token.batchBytesMax());
        }
        long nowMs = context.clock().wallMs();
        PublishValidator.checkRecords(request, topic, state.settings(), nowMs);
        int kafkaBytesMax = image.featureLevel() >= FeatureRange.KAFKA_PUBLISH ? smallest : 0;
        int sharedBytesMax = token == null ? layout.batchBytesMax() : 0;
        List<PendingBatch> batches = new ArrayList<>(1);
        for (BatchEncoder.Encoded plain : BatchEncoder.encode(request, layout, kafkaBytesMax, nowMs)) {
            BatchEncoder.Encoded batch =
                    compressToFit && plain.entry().remaining() > smallest ? compress(plain) : plain;
            PublishValidator.checkBatchSize(
                    batch.indexes().get(0),
                    batch.indexes().length(),
                    batch.entry().remaining(),
                    image.capBatchBytes(state.limits().getMax()));
            long sequence = token == null
                    ? SparseSequence.NONE
                    : ProducerToken.sparseSequence(request.sequence(), batch.number());
            PendingBatch predecessor = batch.number() == 0 ? null : batches.get(batches.size() - 1);
            batches.add(new PendingBatch(pending, batch, sequence, predecessor, sharedBytesMax));
        }
        long producerId = token == null ? BatchLayout.NO_PRODUCER_ID : token.producerId();
        pending.start(
                request.recordCount(),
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

    void submit(LoopShards.Submission submission, Executor afterRead) {
        LoopShards loop =
                loops.get(Math.floorMod(submission.topic().hashCode() + submission.producerId(), loops.size()));
        loop.add(submission);
        afterRead.execute(loop::wakeUp);
    }

    int batchBytesMax(TopicImage topic) {
        return BatchEncoder.batchBytesMax(state(topic).limits().getMin());
    }

    private TopicState state(TopicImage topic) {
        BrokerConfigsImage configs = context.image().get().brokerConfigs();
        TopicState state = topics.get(topic);
        if (state == null || !configs.equals(state.configs())) {
            TopicSettings settings = topic.settings();
            var limits = topic.configs().containsKey(TopicConfigKey.MAX_MESSAGE_BYTES.key())
                    ? new IntSummaryStatistics()
                    : configs.perBrokerMessageBytes().summaryStatistics();
            limits.accept(settings.maxMessageBytes());
            state = new TopicState(
                    configs,
                    sharedSettings(topic, configs),
                    limits,
                    new StickyPartitioner(context.clock().nanos()));
            topics.put(topic, state);
        }
        return state;
    }

    /** Leaves the timestamp limits of server.properties to the leader, because they can differ by broker. */
    private static LogSettings sharedSettings(TopicImage topic, BrokerConfigsImage brokers) {
        List<String> limits = List.of(
                TopicConfigKey.MESSAGE_TIMESTAMP_BEFORE_MAX_MS.key(),
                TopicConfigKey.MESSAGE_TIMESTAMP_AFTER_MAX_MS.key(),
                TopicConfigKey.MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS.key());
        Map<String, String> configs = new HashMap<>(topic.effectiveConfigs());
        for (String key : limits) {
            if (!topic.configs().containsKey(key)
                    && !brokers.of(BrokerConfigsImage.ALL).containsKey("log." + key)
                    && configs.remove(key) != null) {
                configs.remove(TopicConfigKey.MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS.key()); // it depends on the others
            }
        }
        return LogSettings.of(configs);
    }

    private static boolean needsStickyPartition(RawPublishRequest request) {
        for (int i = 0; i < request.recordCount(); i++) {
            if (!request.hasKey(i) && !request.hasPartition(i)) {
                return true;
            }
        }
        return false;
    }
}
