package io.flotilla.broker.api.group;

import static io.flotilla.model.security.AclOperation.DELETE;
import static io.flotilla.model.security.AclOperation.DESCRIBE;
import static io.flotilla.model.security.AclOperation.READ;

import com.google.protobuf.Message;
import io.flotilla.broker.api.CallbackFuture;
import io.flotilla.broker.coordinator.group.GroupCoordinatorService;
import io.flotilla.broker.coordinator.group.GroupListing;
import io.flotilla.broker.group.Decision;
import io.flotilla.broker.group.Decision.Nothing;
import io.flotilla.broker.group.EventTime;
import io.flotilla.broker.group.GroupCore;
import io.flotilla.broker.group.classic.ClassicJoin;
import io.flotilla.broker.group.classic.ClassicResponse;
import io.flotilla.broker.group.classic.ClassicSync;
import io.flotilla.broker.group.classic.MemberIdentity;
import io.flotilla.broker.group.request.Assignment;
import io.flotilla.broker.group.request.ConsumerHeartbeat;
import io.flotilla.broker.group.request.FetchedOffset;
import io.flotilla.broker.group.request.GroupDescription;
import io.flotilla.broker.group.request.NamedPartitions;
import io.flotilla.broker.group.request.OffsetCommit;
import io.flotilla.broker.group.request.OffsetResult;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.proto.v1.DeleteGroupsRequest;
import io.flotilla.proto.v1.ResetOffsetsRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The group requests that only Kafka's protocol has. This broker must be the coordinator; nothing is forwarded. Futures
 * fail with a FlotillaException. Thread-safe; never blocks.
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
        int level = featureLevel.getAsInt();
        if (level > 0 && level < FeatureRange.CLASSIC_GROUPS) { // without metadata, it coordinates nothing
            return CompletableFuture.failedFuture(FlotillaError.notApplied(
                            ErrorCode.UNSUPPORTED_VERSION,
                            "classic groups need feature level " + FeatureRange.CLASSIC_GROUPS + ", the cluster is at "
                                    + level + "; upgrade all nodes, then raise the level")
                    .exception());
        }
        long id = requestIds.getAsLong();
        return authorizer.ifAllowed(
                caller,
                READ,
                group,
                () -> CallbackFuture.<ClassicResponse>of(reply -> coordinator.submitParked(
                        group, id, (core, now) -> core.joinClassic(group, join, id, now), reply)));
    }

    /** Completes when the leader's assignment is committed. */
    public CompletableFuture<ClassicResponse> sync(String group, ClassicSync sync, CallContext caller) {
        long id = requestIds.getAsLong();
        return authorizer.ifAllowed(
                caller,
                READ,
                group,
                () -> CallbackFuture.<ClassicResponse>of(reply -> coordinator.submitParked(
                        group, id, (core, now) -> core.syncClassic(group, sync, id, now), reply)));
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
                caller, READ, group, () -> submit(group, (core, now) -> core.leaveClassic(group, members, now)));
    }

    public CompletableFuture<Assignment> poll(ConsumerHeartbeat heartbeat, CallContext caller) {
        Optional<FlotillaError> denied = authorizer.checkMember(
                caller, heartbeat.group(), heartbeat.topics().orElse(List.of()));
        return denied.isPresent()
                ? CompletableFuture.failedFuture(denied.get().exception())
                : submit(heartbeat.group(), (core, now) -> core.poll(heartbeat, now))
                        .thenApply(assignment -> authorizer.visible(assignment, caller));
    }

    public CompletableFuture<List<OffsetResult>> commit(OffsetCommit commit, CallContext caller) {
        return authorizer.commit(commit, caller, coordinator);
    }

    /**
     * The offsets as they were committed, negative ones included. Omits the topics that the caller may not describe.
     *
     * @param wanted absent means all
     */
    public CompletableFuture<List<FetchedOffset>> fetchOffsets(
            String group, Optional<List<NamedPartitions>> wanted, CallContext caller) {
        return authorizer
                .ifAllowed(
                        caller, DESCRIBE, group, () -> submit(group, (core, now) -> core.storedOffsets(group, wanted)))
                .thenApply(offsets -> offsets.stream()
                        .filter(offset -> authorizer.acls().mayDescribeTopic(caller, offset.topic()))
                        .toList());
    }

    /** Needs DELETE on the group, and READ on each topic. */
    public CompletableFuture<List<OffsetResult>> deleteOffsets(
            String group, List<NamedPartitions> partitions, CallContext caller) {
        return authorizer.ifAllowed(caller, DELETE, group, () -> {
            List<NamedPartitions> allowed = new ArrayList<>();
            List<OffsetResult> denied = new ArrayList<>();
            var audited = ResetOffsetsRequest.newBuilder().setGroup(group);
            for (NamedPartitions each : partitions) {
                Optional<FlotillaError> error = authorizer.check(caller, READ, each.topic());
                if (error.isPresent()) {
                    each.partitions()
                            .forEach(partition -> denied.add(new OffsetResult(each.topic(), partition, error)));
                } else {
                    allowed.add(each);
                    each.partitions()
                            .forEach(partition -> audited.addOffsetsBuilder()
                                    .setPartition(partition)
                                    .getTopicBuilder()
                                    .setName(each.topic().name()));
                }
            }
            return audited(caller, audited.build(), submit(group, (core, now) -> core.deleteOffsets(group, allowed)))
                    .thenApply(results ->
                            Stream.concat(results.stream(), denied.stream()).toList());
        });
    }

    /** As in Kafka, a group that is not classic also needs DESCRIBE on the topics that its members hold. */
    public CompletableFuture<GroupDescription> describe(String group, CallContext caller) {
        return authorizer
                .ifAllowed(
                        caller,
                        DESCRIBE,
                        group,
                        () -> CallbackFuture.<GroupDescription>of(reply -> coordinator.describe(group, reply)))
                .thenApply(found -> {
                    if (found.classic().isEmpty()
                            && found.members().stream()
                                    .flatMap(member ->
                                            Stream.concat(member.assigned().stream(), member.target().stream()))
                                    .anyMatch(topic -> !authorizer.acls().mayDescribeTopic(caller, topic.topic()))) {
                        throw FlotillaError.notApplied(
                                        ErrorCode.TOPIC_AUTHORIZATION_FAILED,
                                        "the group has topics that this client may not describe")
                                .exception();
                    }
                    return found;
                });
    }

    public CompletableFuture<Nothing> delete(String group, CallContext caller) {
        var request = DeleteGroupsRequest.newBuilder().addGroups(group).build();
        return authorizer.ifAllowed(
                caller,
                DELETE,
                group,
                () -> audited(caller, request, CallbackFuture.<Nothing>of(reply -> coordinator.delete(group, reply))));
    }

    /** The groups that this broker coordinates. */
    public CompletableFuture<GroupListing> list(CallContext caller) {
        Predicate<String> listable = authorizer.listable(caller);
        return CallbackFuture.<GroupListing>of(reply -> coordinator.list(Set.of(), reply))
                .thenApply(all -> new GroupListing(
                        all.groups().stream()
                                .filter(group -> listable.test(group.group()))
                                .toList(),
                        all.errors()));
    }

    /** @param request the equivalent native request, which the audit log records */
    private <R> CompletableFuture<R> audited(CallContext caller, Message request, CompletableFuture<R> result) {
        return authorizer.acls().audit().change(caller, request, result);
    }

    private <R> CompletableFuture<R> submit(String group, BiFunction<GroupCore, EventTime, Decision<R>> request) {
        return CallbackFuture.of(reply -> coordinator.submit(group, request, reply));
    }
}
