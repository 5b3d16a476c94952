package io.flotilla.quorum.command;

import io.flotilla.model.id.TopicId;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.MarkMissedTombstones;
import io.flotilla.proto.internal.v1.MirrorOperation;
import io.flotilla.proto.internal.v1.PromoteMirrorTopics;
import io.flotilla.proto.internal.v1.SourceTopic;
import io.flotilla.proto.internal.v1.StopMirrorPartitions;
import io.flotilla.proto.internal.v1.SyncMirrorTopics;
import io.flotilla.proto.v1.DeleteMirrorRequest;
import io.flotilla.proto.v1.MirrorSettings;
import java.util.List;
import java.util.UUID;

/** Builds the commands of one mirror. */
public record MirrorOperations(String name, String sourceClusterId) {
    /** @param generation differs once the source has re-created the topic */
    public static SourceTopic.Builder source(TestCluster cluster, String name, int partitions, int generation) {
        SourceTopic.Builder source = SourceTopic.newBuilder()
                .setTopicId(cluster.newTopic(name).getId())
                .setSourceTopicId(Ids.bytes(new TopicId(new UUID(name.hashCode(), generation))));
        source.getTopicBuilder().setName(name).setPartitions(partitions);
        return source;
    }

    public Command.Builder create() {
        return create(MirrorSettings.newBuilder().setSourceBootstrapServers("127.0.0.1:9092"));
    }

    public Command.Builder create(MirrorSettings.Builder settings) {
        return command(MirrorOperation.newBuilder().setCreate(settings));
    }

    public Command.Builder alter(MirrorSettings.Builder settings) {
        return command(MirrorOperation.newBuilder().setAlter(settings));
    }

    public Command.Builder pause(boolean paused) {
        return alter(MirrorSettings.newBuilder().setPaused(paused));
    }

    public Command.Builder sync(SourceTopic.Builder... topics) {
        SyncMirrorTopics.Builder sync = SyncMirrorTopics.newBuilder();
        List.of(topics).forEach(sync::addTopics);
        return command(MirrorOperation.newBuilder().setSync(sync));
    }

    public Command.Builder stop(TopicId topic, String reason, int... partitions) {
        return stop(topic, 0, reason, partitions);
    }

    public Command.Builder stop(TopicId topic, int leaderEpoch, String reason, int... partitions) {
        StopMirrorPartitions.Builder stop = StopMirrorPartitions.newBuilder();
        for (int partition : partitions) {
            stop.addPartitionsBuilder()
                    .setTopicId(Ids.bytes(topic))
                    .setPartition(partition)
                    .setLeaderEpoch(leaderEpoch)
                    .setReason(reason);
        }
        return command(MirrorOperation.newBuilder().setStop(stop));
    }

    public Command.Builder promote(TopicId topic, long endOffsetSum, boolean all, Long... endOffsets) {
        PromoteMirrorTopics.Builder promote = PromoteMirrorTopics.newBuilder().setAll(all);
        promote.addTopicsBuilder()
                .setTopicId(Ids.bytes(topic))
                .setEndOffsetSum(endOffsetSum)
                .addAllEndOffsets(List.of(endOffsets));
        return command(MirrorOperation.newBuilder().setPromote(promote));
    }

    public Command.Builder missedTombstones(TopicId topic) {
        return command(MirrorOperation.newBuilder()
                .setMissedTombstones(MarkMissedTombstones.newBuilder().addTopicIds(Ids.bytes(topic))));
    }

    public Command.Builder follow(TopicId topic, int sourceEpoch) {
        MirrorOperation.Builder operation = MirrorOperation.newBuilder();
        operation
                .getSourceEpochsBuilder()
                .addTopicsBuilder()
                .setTopicId(Ids.bytes(topic))
                .setLeaderEpoch(sourceEpoch);
        return command(operation);
    }

    public Command.Builder delete(boolean force) {
        return command(MirrorOperation.newBuilder()
                .setDelete(DeleteMirrorRequest.newBuilder().setForce(force)));
    }

    private Command.Builder command(MirrorOperation.Builder operation) {
        return Operations.command(AdministrativeOperation.newBuilder()
                .setMirror(operation.setName(name).setSourceClusterId(sourceClusterId)));
    }
}
