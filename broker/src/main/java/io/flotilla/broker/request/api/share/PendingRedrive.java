package io.flotilla.broker.request.api.share;

import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.broker.coordinator.share.core.SharePartition;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Queues;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.proto.internal.v1.DeadLetterSource;
import io.flotilla.proto.internal.v1.DeadLetterSources;
import io.flotilla.proto.internal.v1.ReadDeadLetters;
import io.flotilla.proto.internal.v1.ReopenRecords;
import io.flotilla.proto.internal.v1.ReopenedRecords;
import io.flotilla.proto.internal.v1.SharePosition;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.internal.v1.StoredShareGroup;
import io.flotilla.proto.v1.RedriveRequest;
import io.flotilla.proto.v1.RedriveResponse;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * One Redrive call: reads the dead letters at their leader, reopens the sources at theirs, and only then advances the
 * group's position. A failure in between can redrive a record twice, but not skip it.
 *
 * @param stored the group as of the start of the call
 */
record PendingRedrive(
        Router<ShareRequest, ShareResponse> router,
        Authorizer authorizer,
        CallContext caller,
        RedriveRequest request,
        StoredShareGroup stored) {
    static final int RECORDS_MAX = 1_000;

    CompletableFuture<RedriveResponse> start(PartitionId letters) {
        if (isQueue() && !hasReadOtherTopics()) {
            throw FlotillaError.notApplied(
                            ErrorCode.INVALID_REQUEST,
                            "'" + request.getGroup() + "' is a queue; use 'flotilla queues --redrive'. Its group reads"
                                    + " no other topic, so its dead letters from one can only be read or purged")
                    .exception();
        }
        long remembered = stored.getRedrivenList().stream()
                .filter(position -> ShareGroups.partitionId(position).equals(letters))
                .mapToLong(SharePosition::getOffset)
                .findFirst()
                .orElse(0);
        var read = ReadDeadLetters.newBuilder()
                .setFrom(ShareGroups.position(letters, request.hasOffset() ? request.getOffset() : remembered))
                .setMaxOffsets(request.getMaxRecords() == 0 ? RECORDS_MAX : request.getMaxRecords());
        return router.toLeader(letters, message().setReadDeadLetters(read).build())
                .thenCompose(response -> reopen(response.getDeadLetters()))
                .thenCompose(result -> request.getDryRun() || result.getNextOffset() == result.getFirstOffset()
                        ? CompletableFuture.completedFuture(result)
                        : router.toCoordinator(
                                        request.getGroup(),
                                        message()
                                                .setRedriven(ShareGroups.position(letters, result.getNextOffset()))
                                                .build())
                                .thenApply(done -> result));
    }

    /** The letters of the queue's own jobs are left to its redrive, which in turn leaves those from other topics. */
    private boolean isQueue() {
        return router.image()
                        .topics()
                        .named(request.getGroup())
                        .filter(Queues::isQueue)
                        .isPresent()
                && request.getTopic().equals(Queues.deadLetters(request.getGroup()));
    }

    private boolean hasReadOtherTopics() {
        return stored.getPartitionsList().stream()
                .flatMap(each ->
                        router
                                .image()
                                .topics()
                                .withId(ShareGroups.partitionId(each.getNext()).topic())
                                .stream())
                .anyMatch(topic -> !isOfQueue(topic.name()));
    }

    private boolean isOfQueue(String topic) {
        return topic.equals(request.getGroup()) || topic.equals(Queues.source(router.image(), request.getGroup()));
    }

    private CompletableFuture<RedriveResponse> reopen(DeadLetterSources letters) {
        RedriveResponse range = letters.getRange();
        if (!request.hasOffset() && range.getFirstOffset() > range.getEndOffset()) {
            throw FlotillaError.notApplied(
                            ErrorCode.OFFSET_OUT_OF_RANGE,
                            "the last redrive stopped at offset " + range.getFirstOffset()
                                    + ", but the dead-letter partition now ends at " + range.getEndOffset()
                                    + "; retry, or name the offset to start at")
                    .exception();
        }
        Map<PartitionId, List<DeadLetterSource>> sources = checkedSources(letters);
        Map<PartitionId, CompletableFuture<ShareResponse>> calls = new TreeMap<>();
        sources.forEach((id, some) -> calls.put(
                id,
                router.toLeader(
                        id,
                        message()
                                .setReopen(ReopenRecords.newBuilder()
                                        .setPartition(ShareGroups.message(id))
                                        .addAllOffsets(some.stream()
                                                .map(DeadLetterSource::getOffset)
                                                .toList())
                                        .addAllSources(some)
                                        .setDryRun(request.getDryRun()))
                                .build())));
        return CompletableFutures.allAsList(List.copyOf(calls.values())).thenApply(all -> {
            int reopened = 0;
            Set<Long> present = new TreeSet<>();
            for (var entry : sources.entrySet()) {
                ReopenedRecords result =
                        Objects.requireNonNull(calls.get(entry.getKey())).join().getReopened();
                reopened += result.getCount();
                entry.getValue().stream()
                        .filter(source -> source.getOffset() >= result.getLogStartOffset())
                        .forEach(source -> present.add(source.getLetterOffset()));
                result.getGoneLettersList().forEach(present::remove);
            }
            Set<DeadLetterSource> seen = new LinkedHashSet<>();
            List<Long> gone = letters.getSourcesList().stream()
                    .filter(source -> !(isOfQueue(source.getTopic()) && isQueue()))
                    .filter(source -> !present.contains(source.getLetterOffset()))
                    .filter(source -> seen.add(source.toBuilder()
                            .clearLetterOffset()
                            .clearFailedMs()
                            .clearBaseEpoch()
                            .build()))
                    .map(DeadLetterSource::getLetterOffset)
                    .toList();
            return letters.getRange().toBuilder()
                    .setReopened(reopened)
                    .addAllGoneOffsets(gone)
                    .setSkipped(letters.getRange().getSkipped() + letters.getSourcesCount() - reopened - gone.size())
                    .build();
        });
    }

    /**
     * The sources in partitions that the group has read, except in topics that may delete its finished records at any
     * time. Throws, before any is reopened, if one of them must not be.
     */
    private Map<PartitionId, List<DeadLetterSource>> checkedSources(DeadLetterSources letters) {
        Map<PartitionId, Long> unfinished = new TreeMap<>();
        stored.getPartitionsList()
                .forEach(each -> unfinished.put(
                        ShareGroups.partitionId(each.getNext()),
                        each.getScanned().getDepth()));
        Map<PartitionId, List<DeadLetterSource>> sources = new TreeMap<>();
        for (DeadLetterSource source : letters.getSourcesList()) {
            PartitionId id = router.image()
                    .topics()
                    .named(source.getTopic())
                    .filter(topic -> topic.partition(source.getPartition()).isPresent())
                    .filter(topic -> !Queues.retainingGroups(topic.configs()).contains(request.getGroup()))
                    .map(topic -> new PartitionId(topic.id(), source.getPartition()))
                    .filter(unfinished::containsKey)
                    .orElse(null);
            if (id == null) {
                continue;
            }
            authorizer.require(caller, AclOperation.READ, Resource.topic(source.getTopic()));
            if (unfinished.merge(id, 1L, Long::sum) > SharePartition.UNFINISHED_MAX && !request.getDryRun()) {
                throw FlotillaError.notApplied(
                                ErrorCode.POLICY_VIOLATION,
                                source.getTopic() + "-" + source.getPartition() + " would have more than "
                                        + SharePartition.UNFINISHED_MAX
                                        + " unfinished records; let the consumers catch up, then redrive again")
                        .exception();
            }
            sources.computeIfAbsent(id, absent -> new ArrayList<>()).add(source);
        }
        return sources;
    }

    private ShareRequest.Builder message() {
        return ShareRequest.newBuilder().setGroup(request.getGroup());
    }
}
