package io.flotilla.broker.request.api.group;

import static io.flotilla.model.security.AclOperation.READ;

import io.flotilla.broker.coordinator.group.GroupCoordinatorService;
import io.flotilla.broker.coordinator.group.core.Decision;
import io.flotilla.broker.coordinator.group.core.Decision.Nothing;
import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.broker.coordinator.group.core.GroupCore;
import io.flotilla.broker.coordinator.group.core.classic.ClassicJoin;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse;
import io.flotilla.broker.coordinator.group.core.classic.ClassicSync;
import io.flotilla.broker.coordinator.group.core.classic.MemberIdentity;
import io.flotilla.broker.coordinator.group.core.request.Assignment;
import io.flotilla.broker.coordinator.group.core.request.ConsumerHeartbeat;
import io.flotilla.broker.request.api.CallbackFuture;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;

/**
 * The membership requests of Kafka's classic and KIP-848 protocols. This broker must be the coordinator. Futures fail
 * with a FlotillaException. Thread-safe; never blocks.
 */
public final class KafkaGroupApi {
    private final GroupCoordinatorService coordinator;
    private final LongSupplier requestIds;
    private final IntSupplier featureLevel;
    private final GroupAuthorizer authorizer;

    KafkaGroupApi(
            GroupCoordinatorService coordinator,
            LongSupplier requestIds,
            IntSupplier featureLevel,
            GroupAuthorizer authorizer) {
        this.authorizer = authorizer;
        this.coordinator = coordinator;
        this.requestIds = requestIds;
        this.featureLevel = featureLevel;
    }

    /** Completes when the group's next generation begins, which may take its rebalance timeout. */
    public CompletableFuture<ClassicResponse> join(String group, ClassicJoin join, CallContext caller) {
        Optional<FlotillaError> error =
                FeatureRange.check("classic groups need", FeatureRange.CLASSIC_GROUPS, featureLevel.getAsInt());
        if (error.isPresent()) {
            return CompletableFuture.failedFuture(error.get().exception());
        }
        long id = requestIds.getAsLong();
        return authorizer.ifAllowed(
                caller,
                READ,
                group,
                () -> CallbackFuture.<ClassicResponse>of(reply -> coordinator.submitParked(
                        group, caller.principal(), id, (core, now) -> core.joinClassic(group, join, id, now), reply)));
    }

    /** Completes when the leader's assignment is committed. */
    public CompletableFuture<ClassicResponse> sync(String group, ClassicSync sync, CallContext caller) {
        long id = requestIds.getAsLong();
        return authorizer.ifAllowed(
                caller,
                READ,
                group,
                () -> CallbackFuture.<ClassicResponse>of(reply -> coordinator.submitParked(
                        group, caller.principal(), id, (core, now) -> core.syncClassic(group, sync, id, now), reply)));
    }

    public CompletableFuture<Nothing> heartbeat(
            String group, MemberIdentity member, int generation, CallContext caller) {
        return authorizer.ifAllowed(
                caller,
                READ,
                group,
                () -> CallbackFuture.<Nothing>of(reply -> coordinator.submitHeartbeat(
                        group, (core, now) -> core.heartbeatClassic(group, member, generation, now), reply)));
    }

    /** Returns one optional error per member, in request order. */
    public CompletableFuture<List<Optional<FlotillaError>>> leave(
            String group, List<MemberIdentity> members, CallContext caller) {
        return authorizer.ifAllowed(
                caller,
                READ,
                group,
                () -> submit(group, caller, (core, now) -> core.leaveClassic(group, members, now)));
    }

    public CompletableFuture<Assignment> poll(ConsumerHeartbeat heartbeat, CallContext caller) {
        Optional<FlotillaError> denied = authorizer.checkMember(
                caller, heartbeat.group(), heartbeat.topics().orElse(List.of()));
        return denied.isPresent()
                ? CompletableFuture.failedFuture(denied.get().exception())
                : submit(heartbeat.group(), caller, (core, now) -> core.poll(heartbeat, now))
                        .thenApply(assignment -> authorizer.visible(assignment, caller));
    }

    private <R> CompletableFuture<R> submit(
            String group, CallContext caller, BiFunction<GroupCore, EventTime, Decision<R>> request) {
        return CallbackFuture.of(reply -> coordinator.submit(group, caller.principal(), request, reply));
    }
}
