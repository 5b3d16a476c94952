package io.flotilla.server.broker;

import io.flotilla.broker.coordinator.group.GroupCoordinatorService;
import io.flotilla.broker.coordinator.group.core.GroupQuota;
import io.flotilla.broker.coordinator.group.core.GroupSettings;
import io.flotilla.broker.coordinator.group.core.assignor.RangeAssignor;
import io.flotilla.broker.coordinator.group.core.assignor.UniformAssignor;
import io.flotilla.broker.coordinator.runtime.CoordinatorRuntime;
import io.flotilla.broker.replication.partition.request.TransactionClient;
import io.flotilla.broker.request.api.data.ControllerRevision;
import io.flotilla.broker.request.api.group.GroupAdminClient;
import io.flotilla.broker.request.api.group.GroupApi;
import io.flotilla.broker.request.api.group.GroupLagCollector;
import io.flotilla.broker.request.api.group.PartitionLagClient;
import io.flotilla.broker.request.api.group.PartitionWaiter;
import io.flotilla.broker.request.api.share.ShareLagCollector;
import io.flotilla.broker.request.rpc.group.CoordinationService;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.proto.internal.v1.CoordinationServiceGrpc;
import io.flotilla.server.config.Groups;
import io.flotilla.server.metrics.GroupQuotaMetrics;
import io.flotilla.server.metrics.MetricGroup;
import java.util.List;
import java.util.function.Function;

/** This broker's group coordinator, with its quota and services. */
final class GroupEngine {
    private final BrokerContext base;
    final CoordinatorHost.Hosted<GroupCoordinatorService> hosted;
    private final GroupQuota quota;
    final GroupCoordinatorService shards;

    GroupEngine(BrokerContext base, Function<Groups, GroupSettings> settings, TransactionClient transactions) {
        this.base = base;
        Groups.Quota limits = base.settings().groups().quota();
        this.quota = GroupQuota.of(
                limits.groupsMax(),
                limits.memberBytesMax(),
                limits.offsetBytesMax(),
                CoordinatorRuntime::newCounter,
                CoordinatorRuntime::newUsage);
        this.hosted = base.coordinators.register(
                InternalTopic.OFFSETS,
                () -> base.settings().groups().offsets().topic(),
                ports -> new GroupCoordinatorService(
                        ports,
                        () -> settings.apply(base.settings().groups()),
                        List.of(new UniformAssignor(), new RangeAssignor()),
                        quota,
                        transactions));
        this.shards = hosted.coordinator;
        base.coordinators.addService(new CoordinationService(shards, base.admission).bindService());
    }

    MetricGroup metrics() {
        return new GroupQuotaMetrics(quota);
    }

    /** Collects the lag of the groups that this broker coordinates. */
    GroupLagCollector lags() {
        return new GroupLagCollector(shards, new PartitionLagClient(base.peers, base.calls));
    }

    ShareLagCollector shareLags() {
        return new ShareLagCollector(
                shards, new PartitionLagClient(base.peers, base.calls), base.image, base.security.authorizer());
    }

    GroupApi api() {
        var method = base.peers.method(CoordinationServiceGrpc.getCoordinateMethod());
        var queries = new GroupAdminClient(hosted.router(method), base.peers);
        var partitions =
                new PartitionWaiter(base.image, new ControllerRevision(base.forwarder, base.clock), base.revisions);
        return new GroupApi(
                shards,
                queries,
                hosted.topicCreator,
                hosted.locator,
                base.image,
                partitions,
                base.security.authorizer());
    }
}
