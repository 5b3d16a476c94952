package io.flotilla.broker.api.group;

import io.flotilla.broker.api.CallbackFuture;
import io.flotilla.broker.coordinator.GroupCoordinatorService;
import io.flotilla.broker.coordinator.GroupListing;
import io.flotilla.broker.group.Assignment;
import io.flotilla.broker.group.ConsumerHeartbeat;
import io.flotilla.broker.group.Decision;
import io.flotilla.broker.group.Decision.Nothing;
import io.flotilla.broker.group.EventTime;
import io.flotilla.broker.group.GroupCore;
import io.flotilla.broker.group.GroupDescription;
import io.flotilla.broker.group.NamedPartitions;
import io.flotilla.broker.group.OffsetCommit;
import io.flotilla.broker.group.OffsetResult;
import io.flotilla.broker.group.classic.ClassicJoin;
import io.flotilla.broker.group.classic.ClassicResponse;
import io.flotilla.broker.group.classic.ClassicSync;
import io.flotilla.broker.group.classic.MemberIdentity;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;

/**
 * The group requests that only Kafka's protocol has. This broker must be the coordinator; nothing is forwarded. Futures
 * fail with a FlotillaException. Thread-safe; never blocks.
 */
public final class KafkaGroupApi {
    private final GroupCoordinatorService shards;
    private final LongSupplier requestIds;
    private final IntSupplier featureLevel;

    KafkaGroupApi(GroupCoordinatorService shards, LongSupplier requestIds, IntSupplier featureLevel) {
        this.shards = shards;
        this.requestIds = requestIds;
        this.featureLevel = featureLevel;
    }

    /** Completes when the group's next generation begins, which may take its rebalance timeout. */
    public CompletableFuture<ClassicResponse> join(String group, ClassicJoin join, CallContext caller) {
        int level = featureLevel.getAsInt();
        if (level > 0 && level < FeatureRange.CLASSIC_GROUPS) { // without metadata, it coordinates nothing
            return CompletableFuture.failedFuture(FlotillaError.notApplied(
                            ErrorCode.UNSUPPORTED_VERSION,
                            "classic groups need feature level " + FeatureRange.CLASSIC_GROUPS + ", the cluster is at "
                                    + level + "; upgrade all nodes, then raise the level")
                    .exception());
        }
        long id = requestIds.getAsLong();
        var reply = new CallbackFuture<ClassicResponse>();
        shards.submitParked(group, id, (core, now) -> core.joinClassic(group, join, id, now), reply);
        return reply.future();
    }

    /** Completes when the leader's assignment is committed. */
    public CompletableFuture<ClassicResponse> sync(String group, ClassicSync sync, CallContext caller) {
        long id = requestIds.getAsLong();
        var reply = new CallbackFuture<ClassicResponse>();
        shards.submitParked(group, id, (core, now) -> core.syncClassic(group, sync, id, now), reply);
        return reply.future();
    }

    public CompletableFuture<Nothing> heartbeat(
            String group, MemberIdentity member, int generation, CallContext caller) {
        return submit(group, (core, now) -> core.heartbeatClassic(group, member, generation, now));
    }

    /** The result has each member's error. */
    public CompletableFuture<List<Optional<FlotillaError>>> leave(
            String group, List<MemberIdentity> members, CallContext caller) {
        return submit(group, (core, now) -> core.leaveClassic(group, members, now));
    }

    public CompletableFuture<Assignment> poll(ConsumerHeartbeat heartbeat, CallContext caller) {
        return submit(heartbeat.group(), (core, now) -> core.poll(heartbeat, now));
    }

    public CompletableFuture<List<OffsetResult>> commit(OffsetCommit commit, CallContext caller) {
        return CallbackFuture.of(reply -> shards.commit(commit, reply));
    }

    public CompletableFuture<List<OffsetResult>> deleteOffsets(
            String group, List<NamedPartitions> partitions, CallContext caller) {
        return submit(group, (core, now) -> core.deleteOffsets(group, partitions));
    }

    public CompletableFuture<GroupDescription> describe(String group, CallContext caller) {
        return CallbackFuture.of(reply -> shards.describe(group, reply));
    }

    public CompletableFuture<Nothing> delete(String group, CallContext caller) {
        return CallbackFuture.of(reply -> shards.delete(group, reply));
    }

    /** The groups that this broker coordinates. */
    public CompletableFuture<GroupListing> list(CallContext caller) {
        return CallbackFuture.of(reply -> shards.list(Set.of(), reply));
    }

    private <R> CompletableFuture<R> submit(String group, BiFunction<GroupCore, EventTime, Decision<R>> request) {
        return CallbackFuture.of(reply -> shards.submit(group, request, reply));
    }
}
