package io.flotilla.sim.mirror;

import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.MirrorOperation;
import io.flotilla.proto.v1.MirrorSettings;
import io.flotilla.sim.client.Operator;
import io.flotilla.sim.source.ModelSource;
import java.util.Map;
import java.util.UUID;

/** Submits the controller operations of a mirror of the model source. Any of them may be lost. */
public record MirrorOperator(Operator operator) {
    public static final String NAME = "old";
    public static final TopicId TOPIC_ID = new TopicId(new UUID(0x6d69, 0x7272));

    public void create() {
        submit(MirrorOperation.newBuilder()
                .setCreate(MirrorSettings.newBuilder().setSourceBootstrapServers(ModelSource.BOOTSTRAP_SERVERS)));
    }

    public void createTopic(int partitions) {
        createTopic(partitions, Map.of());
    }

    public void createTopic(int partitions, Map<String, String> configs) {
        var operation = MirrorOperation.newBuilder();
        operation
                .getSyncBuilder()
                .addTopicsBuilder()
                .setTopicId(Ids.bytes(TOPIC_ID))
                .getTopicBuilder()
                .setName(ModelSource.TOPIC)
                .setPartitions(partitions)
                .setReplicationFactor(3)
                .putAllConfigs(configs)
                .putConfigs(TopicConfigKey.MIN_INSYNC_REPLICAS.key(), "2")
                .putConfigs(TopicConfigKey.DURABILITY.key(), "synced");
        submit(operation);
    }

    public void setPaused(boolean paused) {
        submit(MirrorOperation.newBuilder().setAlter(MirrorSettings.newBuilder().setPaused(paused)));
    }

    public void setThrottle(long bytesPerSecond) {
        submit(MirrorOperation.newBuilder()
                .setAlter(MirrorSettings.newBuilder().setThrottleBytesPerSecond(bytesPerSecond)));
    }

    public void forcePromotion() {
        var operation = MirrorOperation.newBuilder();
        operation
                .getPromoteBuilder()
                .addTopicsBuilder()
                .setTopicId(Ids.bytes(TOPIC_ID))
                .setEndOffsetSum(-1);
        submit(operation);
    }

    private void submit(MirrorOperation.Builder operation) {
        operator.administer(AdministrativeOperation.newBuilder()
                .setMirror(operation.setName(NAME).setSourceClusterId(ModelSource.CLUSTER_ID)));
    }
}
