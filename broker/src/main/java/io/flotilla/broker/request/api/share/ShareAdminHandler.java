package io.flotilla.broker.request.api.share;

import io.flotilla.broker.coordinator.group.GroupCoordinatorService;
import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.broker.coordinator.share.Redrives;
import io.flotilla.broker.coordinator.share.SharePartitionManager;
import io.flotilla.broker.coordinator.share.core.ShareDecision;
import io.flotilla.broker.coordinator.share.core.ShareGroupSummary;
import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.broker.coordinator.share.core.ShareMember;
import io.flotilla.broker.coordinator.share.core.SharePartitionSummary;
import io.flotilla.broker.request.api.CallbackFuture;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.DeleteShareTopics;
import io.flotilla.proto.internal.v1.ResetShareState;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.internal.v1.StoredShareGroup;
import io.flotilla.proto.v1.ListShareGroupsResponse;
import io.flotilla.proto.v1.ListedShareGroup;
import io.flotilla.proto.v1.SharePartitionDescription;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/** Handles another broker's admin request for one share group, as its coordinator or as a partition's leader. */
record ShareAdminHandler(GroupCoordinatorService coordinator, SharePartitionManager partitions, String group) {

    CompletableFuture<ShareResponse> handle(ShareRequest request) {
        ShareResponse.Builder response = ShareResponse.newBuilder();
        CompletableFuture<?> done = switch (request.getKindCase()) {
            case LIST -> list().thenApply(response::setListed);
            case DESCRIBE -> submit(this::describe).thenApply(response::setDescribed);
            case RESET -> reset(request.getReset());
            case DELETE_TOPICS -> deleteTopics(request.getDeleteTopics()).thenApply(response::setDeletedTopics);
            case DELETE -> submit((groups, now) -> groups.delete(group));
            case REDRIVEN -> submit((groups, now) -> groups.advanceRedrive(group, request.getRedriven()));
            case EXPORT_STATE ->
                submit((groups, now) -> groups.exportState(group, request.getExportState()))
                        .thenApply(response::setExported);
            case IMPORT_STATE ->
                submit((groups, now) -> groups.importState(group, request.getImportState()))
                        .thenApply(response::setImported);
            case UNLOAD -> {
                partitions.unload(group);
                yield CompletableFuture.completedFuture(response);
            }
            case READ_RECORD ->
                Redrives.readRecord(partitions, group, request.getReadRecord()).thenApply(response::setAcquired);
            case READ_DEAD_LETTERS ->
                Redrives.readSources(partitions, group, request.getReadDeadLetters())
                        .thenApply(response::setDeadLetters);
            case REOPEN ->
                Redrives.reopen(partitions, group, request.getReopen()).thenApply(response::setReopened);
            case PURGE -> partitions.purge(group, request.getPurge()).thenApply(response::setPurged);
            case CANCEL -> partitions.cancel(group, request.getCancel()).thenApply(response::setCancelled);
            case LOCK_RECORD -> partitions.lock(group, request.getLockRecord()).thenApply(response::setLockedRecord);
            case RETRY_FAILED ->
                Redrives.retryFailed(partitions, group, request.getRetryFailed())
                        .thenApply(response::setRetried);
            default -> throw new IllegalArgumentException("not an admin request: " + request.getKindCase());
        };
        return done.thenApply(result -> response.build());
    }

    private CompletableFuture<ListShareGroupsResponse> list() {
        var listed = new CompletableFuture<ListShareGroupsResponse>();
        coordinator.<ListedShareGroup>queryShares(
                (groups, now) -> groups.groupIds().stream()
                        .map(id -> ListedShareGroup.newBuilder()
                                .setGroup(id)
                                .setMembers(groups.memberCount(id))
                                .build())
                        .toList(),
                (groups, errors) -> listed.complete(ListShareGroupsResponse.newBuilder()
                        .addAllGroups(groups)
                        .addAllErrors(errors.stream().map(Errors::toMessage).toList())
                        .build()));
        return listed;
    }

    private ShareDecision<StoredShareGroup> describe(ShareGroups groups, EventTime now) {
        ShareGroupSummary summary = groups.describe(group, now).value();
        if (summary == null) {
            return new ShareDecision<>(
                    List.of(),
                    null,
                    FlotillaError.notApplied(ErrorCode.GROUP_ID_NOT_FOUND, "there is no share group '" + group + "'"));
        }
        return new ShareDecision<>(List.of(), stored(groups, summary, now), null);
    }

    static StoredShareGroup stored(ShareGroups groups, ShareGroupSummary summary, EventTime now) {
        String group = summary.group();
        StoredShareGroup.Builder stored = StoredShareGroup.newBuilder()
                .setFromEarliest(groups.startsAtEarliest(group))
                .addAllRedriven(groups.redrivePositions(group));
        for (ShareMember member :
                Objects.requireNonNull(groups.describeMembers(group).value()).members()) {
            stored.addMembersBuilder()
                    .setMemberId(member.id())
                    .setClientId(member.clientId())
                    .setHost(member.host())
                    .addAllTopics(member.topics());
        }
        for (SharePartitionSummary partition : summary.partitions()) {
            stored.addPartitionsBuilder()
                    .setNext(ShareGroups.position(partition.id(), partition.nextOffset()))
                    .setTopicPartitions(groups.topicPartitions(group, partition.id()))
                    .setScanned(SharePartitionDescription.newBuilder()
                            .setPartition(partition.id().partition())
                            .setStartOffset(partition.startOffset())
                            .setDepth(partition.unfinished())
                            .setOldestAgeMs(
                                    now.wallMs() - partition.oldestSinceMs().orElse(now.wallMs()))
                            .setLocked(partition.locked())
                            .setWaiting(partition.waiting())
                            .setDeadLettering(partition.deadLettering())
                            .setRedelivered(partition.progress().getRedelivered())
                            .setDeadLettered(partition.progress().getDeadLettered())
                            .setDropped(partition.progress().getDropped())
                            .setPurged(partition.progress().getPurged())
                            .setSkipped(partition.progress().getSkipped())
                            .setUnreadable(partition.progress().getUnreadable())
                            .setLost(partition.progress().getLost()));
        }
        return stored.build();
    }

    private CompletableFuture<Boolean> reset(ResetShareState request) {
        Map<PartitionId, Long> offsets = new TreeMap<>();
        request.getOffsetsList().forEach(start -> offsets.put(ShareGroups.partitionId(start), start.getOffset()));
        return CallbackFuture.of(reply -> coordinator.submitShare(
                group, request.getPrincipal(), (groups, now) -> groups.reset(group, offsets), reply));
    }

    private CompletableFuture<DeleteShareTopics> deleteTopics(DeleteShareTopics request) {
        Set<TopicId> topics =
                new TreeSet<>(request.getTopicIdsList().stream().map(Ids::topic).toList());
        return submit((groups, now) -> groups.deleteTopics(group, topics))
                .thenApply(deleted -> DeleteShareTopics.newBuilder()
                        .addAllTopicIds(deleted.stream().map(Ids::bytes).toList())
                        .build());
    }

    private <R> CompletableFuture<R> submit(BiFunction<ShareGroups, EventTime, ShareDecision<R>> operation) {
        return CallbackFuture.of(reply -> coordinator.submitShare(group, operation, reply));
    }
}
