package io.flotilla.server;

import io.flotilla.broker.coordinator.group.GroupCoordinatorService;
import io.flotilla.broker.coordinator.group.core.GroupQuota;
import io.flotilla.broker.coordinator.group.core.GroupSettings;
import io.flotilla.broker.coordinator.group.core.assignor.RangeAssignor;
import io.flotilla.broker.coordinator.group.core.assignor.UniformAssignor;
import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.coordinator.runtime.CoordinatorRuntime;
import io.flotilla.broker.coordinator.runtime.PartitionShardLog;
import io.flotilla.broker.loop.LoopSettings;
import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.broker.membership.metadata.MetadataListener;
import io.flotilla.broker.peer.controller.GrpcControllerForwarder;
import io.flotilla.broker.replication.partition.request.TransactionClient;
import io.flotilla.broker.request.api.InternalTopicCreator;
import io.flotilla.broker.request.api.InternalTopicGrower;
import io.flotilla.broker.request.api.RevisionWaiter;
import io.flotilla.broker.request.api.group.GroupAdminClient;
import io.flotilla.broker.request.api.group.GroupApi;
import io.flotilla.broker.request.api.group.GroupLagCollector;
import io.flotilla.broker.request.api.group.PartitionLagClient;
import io.flotilla.broker.request.api.share.ShareLagCollector;
import io.flotilla.broker.request.rpc.group.CoordinationService;
import io.flotilla.broker.request.rpc.replication.ReplicaAdmission;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.proto.internal.v1.CoordinationServiceGrpc;
import io.flotilla.server.config.Groups;
import io.flotilla.server.metrics.GroupQuotaMetrics;
import io.flotilla.server.metrics.MetricGroup;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** This broker's group coordinator, with its event loop and services. Stopped before the partitions. */
final class GroupEngine {
    private final BrokerContext base;
    final CoordinatorLocator offsetsPartitions;
    private final PartitionLoop loop;
    private final GroupQuota quota;
    final GroupCoordinatorService shards;

    GroupEngine(BrokerContext base, GroupSettings settings, TransactionClient transactions) {
        this.base = base;
        this.offsetsPartitions = new CoordinatorLocator(InternalTopic.OFFSETS, base.image, base.image);
        this.loop = new PartitionLoop(LoopSettings.defaults(), base.clock);
        Groups.Quota limits = base.config.groups().quota();
        this.quota = GroupQuota.of(limits.groupsMax(), limits.memberBytesMax(), limits.offsetBytesMax());
        this.shards = new GroupCoordinatorService(
                new CoordinatorRuntime.Ports(
                        base.config.nodeId(),
                        loop,
                        base.clock,
                        PartitionShardLog.factory(
                                InternalTopic.OFFSETS,
                                base.registry::find,
                                base.ports.readers().cached(),
                                base.clock),
                        offsetsPartitions),
                settings,
                List.of(new UniformAssignor(), new RangeAssignor()),
                quota,
                transactions);
    }

    PartitionLoop loop() {
        return loop;
    }

    static GroupSettings settings(Groups groups) {
        return new GroupSettings(
                groups.sessions().timeoutMs(),
                groups.sessions().kafkaTimeoutMs(),
                groups.sessions().timeoutMsMin(),
                groups.sessions().timeoutMsMax(),
                groups.sessions().heartbeatMs(),
                groups.initialRebalanceDelayMs(),
                groups.membersMax(),
                groups.offsets().metadataBytesMax(),
                TimeUnit.MINUTES.toMillis(groups.offsets().retentionMinutes()),
                groups.offsets().retentionCheckIntervalMs(),
                groups.classic());
    }

    /** Must be notified of a metadata change before the listeners that look up coordinators. */
    MetadataListener listener() {
        return shards;
    }

    MetadataListener offsetsTopicGrower() {
        return new InternalTopicGrower(
                InternalTopic.OFFSETS,
                new GrpcControllerForwarder(base.ports.control(), base.clock, base.controller),
                base.ports.metadataLoop(),
                base.config.groups().offsets().replicationFactor());
    }

    MetricGroup metrics() {
        return new GroupQuotaMetrics(quota);
    }

    /** Collects the lag of the groups that this broker coordinates. */
    GroupLagCollector lags() {
        return new GroupLagCollector(shards, new PartitionLagClient(base.peers, base.image));
    }

    ShareLagCollector shareLags() {
        return new ShareLagCollector(
                shards, new PartitionLagClient(base.peers, base.image), base.image, base.security.authorizer());
    }

    InternalTopicCreator topicCreator(GrpcControllerForwarder controller, RevisionWaiter revisions) {
        Groups.Offsets offsets = base.config.groups().offsets();
        return new InternalTopicCreator(
                InternalTopic.OFFSETS,
                controller,
                revisions,
                base.image,
                new InternalTopicCreator.Environment(base.clock, base.ports.uuids()),
                new InternalTopicCreator.Settings(offsets.partitions(), offsets.replicationFactor()));
    }

    GroupApi api(InternalTopicCreator topic) {
        var method = base.peers.method(CoordinationServiceGrpc.getCoordinateMethod());
        var queries = new GroupAdminClient(
                new Router<>(offsetsPartitions, topic::ensureExists, base.calls, method), base.peers);
        return new GroupApi(shards, queries, topic, offsetsPartitions, base.image, base.security.authorizer());
    }

    /** The service that other brokers call. */
    ServerServiceDefinition internal(ReplicaAdmission admission) {
        return new CoordinationService(shards, admission).bindService();
    }

    /** Tells members that this broker is no longer their coordinator, then closes the loop. */
    void stop() {
        shards.stop(loop::close);
    }
}
