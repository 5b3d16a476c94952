package io.flotilla.broker.request.api;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.membership.controller.ControllerForwarder;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataListener;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.internal.v1.GrowOffsetsTopicOperation;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the controller to add replicas to an internal topic that was created before all brokers had registered. Brokers
 * ask because below feature level 17, only they know the configured replication factor. Owned by the metadata loop.
 *
 * <p>The controller chooses the replicas, because a broker with stale metadata could overwrite a reassignment.
 */
public final class InternalTopicGrower implements MetadataListener {
    private static final Logger LOG = LoggerFactory.getLogger(InternalTopicGrower.class);
    private static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final InternalTopic topic;
    private final ControllerForwarder controller;
    private final ControlLoop loop;
    private final IntSupplier replicationFactor;
    private MetadataImage image = MetadataImage.EMPTY;
    private boolean pending;

    /** @param replicationFactor as configured for the topic; any value but 0 disables growth */
    public InternalTopicGrower(
            InternalTopic topic, ControllerForwarder controller, ControlLoop loop, IntSupplier replicationFactor) {
        this.topic = topic;
        this.controller = controller;
        this.loop = loop;
        this.replicationFactor = replicationFactor;
    }

    @Override
    public void onChange(MetadataChange change) {
        image = change.after();
        maybeGrow();
    }

    private void maybeGrow() {
        if (replicationFactor.getAsInt() != 0
                || pending
                || image.featureLevel() < FeatureRange.KAFKA_PARITY
                || !canGrow()) {
            return;
        }
        pending = true;
        // Released controllers know their topics by flags.
        AdministrativeOperation operation = AdministrativeOperation.newBuilder()
                .setGrowOffsetsTopic(GrowOffsetsTopicOperation.newBuilder()
                        .setTopic(topic.featureLevel() > FeatureRange.KV ? topic.name() : "")
                        .setKv(topic.name().equals(InternalTopics.KV))
                        .setTransactionState(topic.name().equals(InternalTopics.TRANSACTION_STATE)))
                .build();
        controller.administer(operation, CallContext.internal(topic.clientId())).whenComplete(this::onResponse);
    }

    private boolean canGrow() {
        return topic.in(image).stream()
                .flatMap(found -> found.partitions().stream())
                .anyMatch(partition -> image.replicasToAdd(partition) > 0);
    }

    /** Any thread. */
    private void onResponse(@Nullable AdministrativeResult result, @Nullable Throwable failure) {
        if (failure != null) {
            LOG.warn("Failed to add replicas to {}, will retry: {}", topic.name(), StatusErrors.ofFailure(failure));
        } else if (result != null && result.getGrowOffsetsTopic().getPartitions() > 0) {
            LOG.info(
                    "Adding replicas to {} partitions of {} to reach the default replication factor",
                    result.getGrowOffsetsTopic().getPartitions(),
                    topic.name());
        }
        loop.after(failure == null ? RECHECK_NANOS : RETRY_NANOS, () -> {
            pending = false;
            maybeGrow();
        });
    }
}
