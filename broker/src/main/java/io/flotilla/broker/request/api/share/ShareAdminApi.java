package io.flotilla.broker.request.api.share;

import static io.flotilla.model.security.AclOperation.DELETE;
import static io.flotilla.model.security.AclOperation.DESCRIBE;
import static io.flotilla.model.security.AclOperation.READ;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.flotilla.broker.coordinator.group.core.GroupRequestValidation;
import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.share.core.ShareErrors;
import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.request.api.group.PartitionLagClient;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.broker.request.security.DeadLetterPolicy;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicName;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.DeleteShareTopics;
import io.flotilla.proto.internal.v1.ExportShareState;
import io.flotilla.proto.internal.v1.ExportedShareState;
import io.flotilla.proto.internal.v1.ResetShareState;
import io.flotilla.proto.internal.v1.RetryFailedRecords;
import io.flotilla.proto.internal.v1.SharePosition;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.internal.v1.StoredShareGroup;
import io.flotilla.proto.internal.v1.StoredShareSummary;
import io.flotilla.proto.internal.v1.UnloadShareState;
import io.flotilla.proto.v1.DeleteShareGroupOffsetsRequest;
import io.flotilla.proto.v1.DeleteShareGroupOffsetsResponse;
import io.flotilla.proto.v1.DeleteShareGroupRequest;
import io.flotilla.proto.v1.DeleteShareGroupResponse;
import io.flotilla.proto.v1.DescribeShareGroupRequest;
import io.flotilla.proto.v1.DescribeShareGroupResponse;
import io.flotilla.proto.v1.ListShareGroupsRequest;
import io.flotilla.proto.v1.ListShareGroupsResponse;
import io.flotilla.proto.v1.ListedShareGroup;
import io.flotilla.proto.v1.RedriveRequest;
import io.flotilla.proto.v1.RedriveResponse;
import io.flotilla.proto.v1.ResetShareGroupOffsetsRequest;
import io.flotilla.proto.v1.ResetShareGroupOffsetsResponse;
import io.flotilla.proto.v1.ShareGroupMember;
import io.flotilla.proto.v1.ShareOffsetsResult;
import io.flotilla.proto.v1.SharePartitionDescription;
import io.flotilla.proto.v1.ShareStartOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Administers share groups through any broker, for every protocol; share_groups.proto describes the requests. An
 * invalid or denied request may throw a FlotillaException, and futures fail with one. Thread-safe; never blocks.
 *
 * @param self this broker's id
 */
public record ShareAdminApi(
        int self, Router<ShareRequest, ShareResponse> router, PartitionLagClient lags, Authorizer authorizer) {
    private static final int ENTRIES_MAX = 10_000;
    private static final ShareRequest LIST = ShareRequest.newBuilder()
            .setList(ListShareGroupsRequest.getDefaultInstance())
            .build();

    public CompletableFuture<ListShareGroupsResponse> list(CallContext caller) {
        reject(ShareErrors.checkFeatureLevel(image().featureLevel()));
        return router.toAllCoordinators(
                        LIST, Router.TIMEOUT_MS, (broker, response) -> response.getListed(), ShareAdminApi::notListed)
                .thenApply(parts -> merge(parts, caller));
    }

    /** Kafka's ListGroups: only the groups that this broker coordinates. */
    public CompletableFuture<ListShareGroupsResponse> listLocal(CallContext caller) {
        return send(self, LIST.toBuilder())
                .handle((response, failure) ->
                        failure == null ? response.getListed() : notListed(StatusErrors.ofFailure(failure)))
                .thenApply(own -> merge(List.of(own), caller));
    }

    private static ListShareGroupsResponse notListed(FlotillaError error) {
        return ListShareGroupsResponse.newBuilder()
                .addErrors(Errors.toMessage(error))
                .build();
    }

    private ListShareGroupsResponse merge(List<ListShareGroupsResponse> responses, CallContext caller) {
        boolean all = authorizer.allows(caller, DESCRIBE, Resource.CLUSTER);
        Map<String, ListedShareGroup> groups = new TreeMap<>();
        ListShareGroupsResponse.Builder merged = ListShareGroupsResponse.newBuilder();
        for (ListShareGroupsResponse response : responses) {
            merged.addAllErrors(response.getErrorsList());
            response.getGroupsList().forEach(group -> groups.put(group.getGroup(), group));
        }
        groups.keySet().removeIf(group -> !all && !authorizer.allows(caller, DESCRIBE, Resource.group(group)));
        return merged.addAllGroups(groups.values()).build();
    }

    public CompletableFuture<DescribeShareGroupResponse> describe(
            DescribeShareGroupRequest request, CallContext caller) {
        return describe(request.getGroup(), true, caller);
    }

    /** For Kafka's DescribeShareGroupOffsets, in which a partition without state has no offset. */
    public CompletableFuture<DescribeShareGroupResponse> describeStored(
            DescribeShareGroupRequest request, CallContext caller) {
        return describe(request.getGroup(), false, caller);
    }

    private CompletableFuture<DescribeShareGroupResponse> describe(
            String group, boolean withUnread, CallContext caller) {
        check(group, DESCRIBE, caller);
        return (withUnread ? storedOrListed(group) : stored(group)).thenCompose(stored -> {
            int coordinator = router.coordinatorOf(group).orElse(PartitionState.NO_LEADER);
            var response = DescribeShareGroupResponse.newBuilder()
                    .setCoordinatorId(coordinator)
                    .setCoordinatorEndpoint(router.locator().clientEndpoint(coordinator, caller));
            for (ShareGroupMember member : stored.getMembersList()) {
                response.addMembers(member.toBuilder()
                        .clearTopics()
                        .addAllTopics(member.getTopicsList().stream()
                                .filter(topic -> authorizer.mayDescribeTopic(caller, topic))
                                .toList()));
            }
            if (authorizer.allows(caller, AclOperation.DESCRIBE_CONFIGS, Resource.group(group))) {
                response.setFilter(image().shareGroupConfig(group).filter());
            }
            deadLetterWarning(group, topics(stored), caller).ifPresent(response::addWarnings);
            response.addAllWarnings(ShareWarnings.of(group, image().shareGroupConfig(group), stored));
            var backlog = new ShareBacklog(image(), group, stored);
            if (withUnread) {
                backlog.addUnread(ShareBacklog.retainedTopics(image()).getOrDefault(group, Set.of()));
            }
            return lags.measure(backlog.queries())
                    .thenApply(logs -> response.addAllPartitions(backlog.describe(logs).stream()
                                    .filter(partition -> authorizer.mayDescribeTopic(caller, partition.getTopic()))
                                    .toList())
                            .addAllWarnings(fullWarnings(response.getPartitionsList()))
                            .build());
        });
    }

    /** One for each topic that has full partitions. */
    public static List<String> fullWarnings(List<SharePartitionDescription> partitions) {
        Map<String, List<SharePartitionDescription>> byTopic = partitions.stream()
                .filter(SharePartitionDescription::getFull)
                .collect(Collectors.groupingBy(SharePartitionDescription::getTopic, TreeMap::new, Collectors.toList()));
        return byTopic.values().stream()
                .map(full -> "partition " + full.get(0).getTopic() + "-"
                        + full.get(0).getPartition()
                        + (full.size() == 1 ? " is full" : " and " + (full.size() - 1) + " more are full")
                        + ", so new records are rejected; finish or purge records, or raise partition.max.bytes")
                .toList();
    }

    private Optional<String> deadLetterWarning(String group, Set<String> topics, CallContext caller) {
        boolean detailed = authorizer.allows(caller, AclOperation.DESCRIBE_CONFIGS, Resource.group(group))
                && topics.stream().allMatch(topic -> authorizer.mayDescribeTopic(caller, topic));
        return new DeadLetterPolicy(authorizer, image(), group)
                .problem(topics)
                .map(problem -> "failed records cannot be dead-lettered: "
                        + (detailed
                                ? problem
                                : "the reason needs DESCRIBE_CONFIGS on the group, and DESCRIBE on its topics"));
    }

    /** For mirrors. A slice needs READ on its topic, because it holds hashes of keys and consumers' reasons. */
    public CompletableFuture<ExportedShareState> export(ExportShareState request, CallContext caller) {
        check(request.getGroup(), DESCRIBE, caller);
        if (request.hasFrom()) {
            checkRange("the offset", request.getFrom().getOffset(), Long.MAX_VALUE);
            String topic = visibleTopic(request.getFrom(), caller)
                    .orElseThrow(
                            () -> FlotillaError.notApplied(ErrorCode.UNKNOWN_TOPIC_ID, "there is no topic with that id")
                                    .exception());
            readable(topic, request.getFrom().getPartition(), caller);
        }
        return router.toCoordinator(
                        request.getGroup(),
                        message(request.getGroup()).setExportState(request).build())
                .thenApply(ShareResponse::getExported)
                .thenApply(all -> ExportedShareState.newBuilder()
                        .addAllSlices(Iterables.filter(
                                all.getSlicesList(),
                                slice -> visibleTopic(slice.getFrom(), caller).isPresent()))
                        .addAllRedriven(Iterables.filter(
                                all.getRedrivenList(),
                                position -> visibleTopic(position, caller).isPresent()))
                        .build());
    }

    private Optional<String> visibleTopic(SharePosition position, CallContext caller) {
        return Optional.of(position.getTopicId())
                .filter(id -> id.size() == 2 * Long.BYTES)
                .map(Ids::topic)
                .flatMap(image().topics()::withId)
                .map(TopicImage::name)
                .filter(name -> authorizer.mayDescribeTopic(caller, name));
    }

    /** The topics that a group has state of. For the broker's own use: checks no ACL. */
    public CompletableFuture<Set<String>> topicsOf(String group) {
        return stored(group).thenApply(this::topics);
    }

    private Set<String> topics(StoredShareGroup stored) {
        Set<String> names = new TreeSet<>();
        for (StoredShareSummary partition : stored.getPartitionsList()) {
            image().topics()
                    .withId(ShareGroups.partitionId(partition.getNext()).topic())
                    .ifPresent(topic -> names.add(topic.name()));
        }
        return names;
    }

    /** For Kafka's DeleteGroups: whether this is a share group that the caller may delete. Needs the coordinator. */
    public CompletableFuture<Boolean> mayDeleteLocal(String group, CallContext caller) {
        if (!authorizer.allows(caller, DELETE, Resource.group(group))) {
            return CompletableFuture.completedFuture(false);
        }
        return send(self, describeRequest(group)).handle((found, failure) -> {
            if (failure != null && StatusErrors.ofFailure(failure).code() != ErrorCode.GROUP_ID_NOT_FOUND) {
                throw StatusErrors.ofFailure(failure).exception();
            }
            return failure == null;
        });
    }

    public CompletableFuture<DeleteShareGroupResponse> delete(DeleteShareGroupRequest request, CallContext caller) {
        check(request.getGroup(), DELETE, caller);
        image().topics().byName().keySet().forEach(topic -> checkNotRetained(request.getGroup(), topic, caller));
        return deleteWithQueue(request, caller);
    }

    /** Deletes the group even if a topic is retained for it. The caller deletes that topic too. */
    public CompletableFuture<DeleteShareGroupResponse> deleteWithQueue(
            DeleteShareGroupRequest request, CallContext caller) {
        check(request.getGroup(), DELETE, caller);
        return change(
                caller,
                request,
                request.getGroup(),
                toExisting(message(request.getGroup()).setDelete(request))
                        .thenApply(done -> DeleteShareGroupResponse.getDefaultInstance()));
    }

    public CompletableFuture<ResetShareGroupOffsetsResponse> reset(
            ResetShareGroupOffsetsRequest request, CallContext caller) {
        check(request.getGroup(), READ, caller);
        checkRange("the number of offsets", request.getOffsetsCount(), ENTRIES_MAX);
        ResetShareState.Builder reset = ResetShareState.newBuilder().setPrincipal(caller.principal());
        ResetShareGroupOffsetsResponse.Builder response = ResetShareGroupOffsetsResponse.newBuilder();
        for (ShareStartOffset start : request.getOffsetsList()) {
            ShareOffsetsResult.Builder result = response.addResultsBuilder();
            try {
                PartitionId id = readable(start.getTopic(), start.getPartition(), caller);
                checkRange("the offset", start.getOffset(), Long.MAX_VALUE);
                checkNotRetained(request.getGroup(), start.getTopic(), caller);
                reset.addOffsets(ShareGroups.position(id, start.getOffset()));
            } catch (FlotillaException e) {
                result.setError(Errors.toMessage(e.error()));
            }
        }
        return change(
                caller,
                request,
                request.getGroup(),
                router.toCoordinator(
                                request.getGroup(),
                                message(request.getGroup()).setReset(reset).build())
                        .thenApply(done -> response.build()));
    }

    public CompletableFuture<DeleteShareGroupOffsetsResponse> deleteOffsets(
            DeleteShareGroupOffsetsRequest request, CallContext caller) {
        check(request.getGroup(), DELETE, caller);
        checkRange("the number of topics", request.getTopicsCount(), ENTRIES_MAX);
        Map<Integer, ByteString> topics = new TreeMap<>();
        DeleteShareGroupOffsetsResponse.Builder response = DeleteShareGroupOffsetsResponse.newBuilder();
        for (int i = 0; i < request.getTopicsCount(); i++) {
            ShareOffsetsResult.Builder result = response.addResultsBuilder();
            try {
                PartitionId first = readable(request.getTopics(i), 0, caller);
                checkNotRetained(request.getGroup(), request.getTopics(i), caller);
                topics.put(i, Ids.bytes(first.topic()));
            } catch (FlotillaException e) {
                result.setError(Errors.toMessage(e.error()));
            }
        }
        var delete = message(request.getGroup())
                .setDeleteTopics(DeleteShareTopics.newBuilder().addAllTopicIds(topics.values()));
        return change(caller, request, request.getGroup(), toExisting(delete).thenApply(done -> {
            topics.values().removeAll(Set.copyOf(done.getDeletedTopics().getTopicIdsList()));
            topics.keySet()
                    .forEach(i -> response.getResultsBuilder(i)
                            .setError(Errors.toMessage(FlotillaError.notApplied(
                                    ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                                    "the group has no offsets of topic '" + request.getTopics(i) + "'"))));
            return response.build();
        }));
    }

    public CompletableFuture<RedriveResponse> redrive(RedriveRequest request, CallContext caller) {
        check(request.getGroup(), READ, caller);
        if (request.getTopic().isEmpty()) {
            return audited(
                    request,
                    caller,
                    stored(request.getGroup()).thenCompose(stored -> retryFailed(request, stored, caller)));
        }
        checkRange("max_records", request.getMaxRecords(), PendingRedrive.RECORDS_MAX);
        checkRange("the offset", request.getOffset(), Long.MAX_VALUE);
        PartitionId letters = readable(request.getTopic(), request.getPartition(), caller);
        CompletableFuture<RedriveResponse> result = stored(request.getGroup())
                .thenCompose(stored -> new PendingRedrive(router, authorizer, caller, request, stored).start(letters));
        return audited(request, caller, result);
    }

    private <R> CompletableFuture<R> audited(RedriveRequest request, CallContext caller, CompletableFuture<R> result) {
        return request.getDryRun() ? result : authorizer.audit().change(caller, request, result);
    }

    /** Asks one leader at a time, once the caller is known to be allowed all of the partitions. */
    private CompletableFuture<RedriveResponse> retryFailed(
            RedriveRequest request, StoredShareGroup stored, CallContext caller) {
        if (!image().shareGroupConfig(request.getGroup()).deadLetterTopic().isEmpty()) {
            throw FlotillaError.notApplied(
                            ErrorCode.INVALID_REQUEST,
                            "share group '" + request.getGroup() + "' has a dead-letter topic; name that topic")
                    .exception();
        }
        List<PartitionId> failed = stored.getPartitionsList().stream()
                .filter(partition -> partition.getScanned().getDeadLettering() > 0)
                .map(partition -> ShareGroups.partitionId(partition.getNext()))
                .toList();
        failed.forEach(id -> reject(authorizer.checkTopic(caller, READ, "", Optional.of(id.topic()))));
        var total = CompletableFuture.completedFuture(RedriveResponse.getDefaultInstance());
        for (PartitionId id : failed) {
            ShareRequest retry = message(request.getGroup())
                    .setRetryFailed(RetryFailedRecords.newBuilder()
                            .setPartition(ShareGroups.message(id))
                            .setDryRun(request.getDryRun()))
                    .build();
            total = total.thenCompose(sum -> router.toLeader(id, retry)
                    .thenApply(response -> RedriveResponse.newBuilder()
                            .setReopened(
                                    sum.getReopened() + response.getRetried().getReopened())
                            .setSkipped(sum.getSkipped() + response.getRetried().getSkipped())
                            .setUnreadable(
                                    sum.getUnreadable() + response.getRetried().getUnreadable())
                            .build()));
        }
        return total;
    }

    /** Audits a change, and tells the leaders about it. One that does not respond is fenced by its next write. */
    private <R> CompletableFuture<R> change(
            CallContext caller, Message request, String group, CompletableFuture<R> result) {
        return authorizer
                .audit()
                .change(caller, request, result)
                .thenCompose(response -> CompletableFutures.allAsList(image().brokers().all().stream()
                                .filter(broker -> !broker.fenced())
                                .map(broker -> send(
                                                broker.brokerId(),
                                                message(group).setUnload(UnloadShareState.getDefaultInstance()))
                                        .exceptionally(failure -> ShareResponse.getDefaultInstance()))
                                .toList())
                        .thenApply(unloaded -> response));
    }

    private CompletableFuture<StoredShareGroup> stored(String group) {
        return toExisting(describeRequest(group)).thenApply(ShareResponse::getDescribed);
    }

    /**
     * A group that a topic is retained for has a backlog before it exists. A queue's own groups exist with the queue.
     */
    private CompletableFuture<StoredShareGroup> storedOrListed(String group) {
        return stored(group).exceptionallyCompose(failure -> {
            boolean listed = StatusErrors.ofFailure(failure).code() == ErrorCode.GROUP_ID_NOT_FOUND
                    && image().topics().byName().values().stream()
                            .anyMatch(topic -> !topic.name().equals(group)
                                    && Queues.retainingGroups(topic.configs()).contains(group));
            return listed
                    ? CompletableFuture.completedFuture(StoredShareGroup.getDefaultInstance())
                    : CompletableFuture.failedFuture(failure);
        });
    }

    /** Does not create __consumer_offsets. */
    private CompletableFuture<ShareResponse> toExisting(ShareRequest.Builder request) {
        return router.locator().topic().isEmpty() && image().revision() > 0
                ? CompletableFuture.failedFuture(
                        ShareErrors.notFound(request.getGroup()).exception())
                : router.toCoordinator(request.getGroup(), request.build());
    }

    private CompletableFuture<ShareResponse> send(int broker, ShareRequest.Builder request) {
        return router.method().call(broker, request.build(), Router.TIMEOUT_MS);
    }

    private void check(String group, AclOperation operation, CallContext caller) {
        authorizer.require(caller, operation, Resource.group(group));
        reject(GroupRequestValidation.group(group).or(() -> ShareErrors.checkFeatureLevel(image().featureLevel())));
    }

    /** Throws unless the partition exists, and the caller may read it. */
    private PartitionId readable(String name, int partition, CallContext caller) {
        authorizer.require(caller, READ, Resource.topic(name));
        return image().topics()
                .named(name)
                .filter(topic -> topic.partition(partition).isPresent())
                .map(topic -> new PartitionId(topic.id(), partition))
                .orElseThrow(() -> FlotillaError.notApplied(
                                ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                                TopicName.validate(name)
                                        .orElse("topic '" + name + "' does not exist, or has no partition "
                                                + partition))
                        .exception());
    }

    /**
     * Replicas remove what such a group has finished at any time, so a finished record must stay finished. A forward
     * reset would discard jobs without counting them, including future ones if it passes the log end.
     */
    private void checkNotRetained(String group, String topic, CallContext caller) {
        if (image().topics()
                .named(topic)
                .filter(found -> Queues.retainingGroups(found.configs()).contains(group))
                .isPresent()) {
            String named = authorizer.mayDescribeTopic(caller, topic) ? "topic '" + topic + "'" : "a topic";
            throw FlotillaError.notApplied(
                            ErrorCode.POLICY_VIOLATION,
                            "share group '" + group + "' cannot be reset or deleted while it is in the"
                                    + " retention.share.groups of " + named + "; purge or delete a queue with flotilla"
                                    + " queues, replay with another group, or remove the group from that config"
                                    + " and set retention.ms, which then deletes unfinished records too")
                    .exception();
        }
    }

    private static void checkRange(String what, long value, long max) {
        if (value < 0 || value > max) {
            throw FlotillaError.notApplied(
                            ErrorCode.INVALID_REQUEST,
                            what + " is " + value + "; it must be " + (value < 0 ? "at least 0" : "at most " + max))
                    .exception();
        }
    }

    private static void reject(Optional<FlotillaError> error) {
        if (error.isPresent()) {
            throw error.get().exception();
        }
    }

    private static ShareRequest.Builder describeRequest(String group) {
        return message(group).setDescribe(DescribeShareGroupRequest.getDefaultInstance());
    }

    private static ShareRequest.Builder message(String group) {
        return ShareRequest.newBuilder().setGroup(group);
    }

    private MetadataImage image() {
        return router.image();
    }
}
