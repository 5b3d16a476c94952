package io.flotilla.broker.coordinator.share.core;

import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.broker.coordinator.group.core.GroupAccounts;
import io.flotilla.broker.coordinator.group.core.GroupQuota;
import io.flotilla.broker.coordinator.group.core.GroupRequestValidation;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.CopiedOffset;
import io.flotilla.proto.internal.v1.ExportShareState;
import io.flotilla.proto.internal.v1.ExportedShareState;
import io.flotilla.proto.internal.v1.FinishedShareOffsets;
import io.flotilla.proto.internal.v1.ImportShareState;
import io.flotilla.proto.internal.v1.LoadShareState;
import io.flotilla.proto.internal.v1.LoadedShareState;
import io.flotilla.proto.internal.v1.ReadFinishedOffsets;
import io.flotilla.proto.internal.v1.SavedGroupState;
import io.flotilla.proto.internal.v1.SavedSharePartition;
import io.flotilla.proto.internal.v1.ShareGroupValue;
import io.flotilla.proto.internal.v1.ShareHead;
import io.flotilla.proto.internal.v1.SharePage;
import io.flotilla.proto.internal.v1.SharePartitionId;
import io.flotilla.proto.internal.v1.SharePosition;
import io.flotilla.proto.internal.v1.ShareProgress;
import io.flotilla.proto.internal.v1.ShareSlice;
import io.flotilla.proto.internal.v1.WriteShareState;
import io.flotilla.proto.internal.v1.WrittenShareState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The coordinator's state machine for the share groups of one offsets partition. It stores what partition leaders
 * write, and fences all but the latest load of each share partition. Call {@link #replay} for every record of the log,
 * then {@link #loaded}, then pass requests, and finally {@link #release}. One thread.
 */
public final class ShareGroups {

    /** Keeps a group's record within one batch. */
    private static final int REDRIVE_POSITIONS_MAX = 10_000;

    private final ShareGroupStore store;
    private final ShareMembers members;
    private final GroupAccounts accounts;
    private final GroupQuota quota;
    private final Predicate<String> isConsumerGroup;
    private MetadataImage image = MetadataImage.EMPTY;

    /**
     * Whether an unknown group may be one that a coordinator deleted as unused. Its expired members must then be told
     * to rejoin, because GROUP_ID_NOT_FOUND is fatal to librdkafka.
     */
    private boolean hasEvicted;

    /** @param quota shared with the consumer groups; share partitions count as offsets */
    public ShareGroups(GroupQuota quota, Predicate<String> isConsumerGroup) {
        this(new GroupAccounts(quota), isConsumerGroup);
    }

    public ShareGroups(GroupAccounts accounts, Predicate<String> isConsumerGroup) {
        this.store = new ShareGroupStore(accounts);
        this.members = new ShareMembers(accounts);
        this.accounts = accounts;
        this.quota = accounts.quota();
        this.isConsumerGroup = isConsumerGroup;
    }

    public void replay(CoordinatorRecord record) {
        hasEvicted |= store.replay(record); // the log does not tell an eviction from a requested deletion
    }

    /** Ends the replay. Deletes the pages that an interrupted reset or deletion has left. */
    public List<CoordinatorRecord> loaded(MetadataImage metadata) {
        forEachPartition((group, id) -> {
            StoredSharePartition partition = Objects.requireNonNull(store.get(group, id));
            for (SharePage page : partition.decodePages()) {
                if (partition.head == null || page.getBaseEpoch() != partition.head.getBaseEpoch()) {
                    store.writePage(group, id, page.getNumber(), null);
                }
            }
        });
        members.inherit(store.groups.keySet());
        return topicsChanged(metadata);
    }

    /**
     * Deletes the state of deleted topics. Their groups stay, as in Kafka, until half of the broker's group quota is in
     * use.
     */
    public List<CoordinatorRecord> topicsChanged(MetadataImage metadata) {
        image = metadata;
        forEachPartition((group, id) -> {
            if (image.topics().withId(id.topic()).isEmpty()) {
                replace(group, id, null);
            }
        });
        if (quota.groups().used() > quota.groups().limit() / 2) {
            groupIds().stream().filter(this::isUnused).forEach(group -> {
                hasEvicted = true;
                members.onDeleted(group);
                store.writeGroup(group, false);
            });
        }
        return store.takeWritten();
    }

    /** Whether only the group's name is left, so that deleting it loses nothing. */
    private boolean isUnused(String group) {
        return Objects.requireNonNull(store.groups.get(group)).isEmpty()
                && memberCount(group) == 0
                && redrivePositions(group).stream()
                        .allMatch(position ->
                                image.topics().partition(partitionId(position)).isEmpty());
    }

    private void forEachPartition(BiConsumer<String, PartitionId> action) {
        store.groups.forEach(
                (group, partitions) -> List.copyOf(partitions.keySet()).forEach(id -> action.accept(group, id)));
    }

    public boolean contains(String group) {
        return store.groups.containsKey(group);
    }

    // ---- Kafka members -------------------------------------------------------------------------------------------

    /** A join creates the group. Only the topics that the member may describe are assigned to it. */
    public ShareDecision<ShareHeartbeat.Result> heartbeat(
            String group,
            ShareHeartbeat heartbeat,
            Predicate<String> mayDescribe,
            int sessionTimeoutMs,
            EventTime now) {
        boolean mayCreate = members.readmits(group, now.nanos()) || heartbeat.epoch() == 0;
        if (!contains(group) && !mayCreate) {
            return reject(hasEvicted ? ShareMembers.unknownMember(group, heartbeat) : ShareErrors.notFound(group));
        }
        Optional<FlotillaError> error = contains(group) ? Optional.empty() : checkNew(group, List.of());
        if (error.isPresent()) {
            return reject(error.get());
        }
        ShareDecision<ShareHeartbeat.Result> decision =
                members.heartbeat(group, heartbeat, image.topics(), mayDescribe, sessionTimeoutMs, now.nanos());
        if (contains(group) || memberCount(group) == 0) {
            return decision;
        }
        store.writeGroup(group, true);
        return accept(Objects.requireNonNull(decision.value()));
    }

    public ShareDecision<ShareMembers.Description> describeMembers(String group) {
        return contains(group) ? accept(members.describe(group)) : reject(ShareErrors.notFound(group));
    }

    /** Counts Kafka's consumers; those that use Receive do not join. */
    public int memberCount(String group) {
        return members.count(group);
    }

    private Optional<FlotillaError> checkEmpty(String group) {
        return memberCount(group) == 0
                ? Optional.empty()
                : Optional.of(FlotillaError.notApplied(
                        ErrorCode.NON_EMPTY_GROUP,
                        "share group '" + group + "' has " + memberCount(group)
                                + " members; stop them, and wait until the group is empty"));
    }

    /** When to call {@link #tick} next, in {@link EventTime#nanos}; Long.MAX_VALUE for never. */
    public long nextDeadlineNanos() {
        return members.nextDeadlineNanos();
    }

    /** Removes the members whose session has expired. */
    public void tick(EventTime now) {
        members.expire(now.nanos());
    }

    // ---- partition leaders ---------------------------------------------------------------------------------------

    /** Starts a new state epoch, and creates the group and the share partition if the request has an initial offset. */
    public ShareDecision<LoadedShareState> load(String group, LoadShareState request) {
        PartitionId id = partitionId(request.getPartition());
        if (image.topics().withId(id.topic()).filter(TopicImage::isReadOnly).isPresent()) {
            return reject(ShareErrors.unloaded("its topic is being restored or mirrored"));
        }
        StoredSharePartition stored = store.get(group, id);
        List<SharePage> pages = stored == null ? List.of() : stored.decodePages();
        ShareHead.Builder head;
        if (stored != null && stored.head != null) {
            if (request.getLeaderEpoch() < stored.head.getLeaderEpoch()) {
                return reject(ShareErrors.unloaded("leader epoch " + stored.head.getLeaderEpoch() + " has loaded it"));
            }
            long neededBytes = pages.stream().mapToLong(SharePages::loadBytes).sum();
            if (request.hasReservedBytes() && neededBytes > request.getReservedBytes()) {
                return accept(LoadedShareState.newBuilder()
                        .setNeededBytes(neededBytes)
                        .build());
            }
            head = stored.head.toBuilder()
                    .setStateEpoch(store.nextEpoch(image.firstEpochSinceRecovery()))
                    .setWriteNumber(0);
        } else {
            Optional<FlotillaError> error = mayCreate(group, id, request)
                    ? checkNew(group, List.of(id))
                    : Optional.of(ShareErrors.notFound(group));
            if (error.isPresent()) {
                return reject(error.get());
            }
            boolean fromEarliest =
                    request.hasEarliestOffset() && (request.getFromEarliest() || startsAtEarliest(group));
            long offset = fromEarliest ? request.getEarliestOffset() : request.getInitialOffset();
            TopicImage topic = image.topics().withId(id.topic()).orElseThrow();
            if (wasAddedLater(group, id)) {
                offset = 0;
            } else if (members.awaited(group, topic)) {
                offset = Math.min(offset, Math.max(topic.initialOffset(id.partition()), request.getEarliestOffset()));
            }
            head = newHead(group, id, offset).setFromEarliest(fromEarliest);
        }
        store.writeHead(group, id, head.setLeaderEpoch(request.getLeaderEpoch()));
        return accept(
                LoadedShareState.newBuilder().setHead(head).addAllPages(pages).build());
    }

    private boolean mayCreate(String group, PartitionId id, LoadShareState request) {
        var partitions = store.groups.get(group);
        if (!request.hasInitialOffset() || partitions == null) {
            return request.hasInitialOffset() && !request.getExistingGroup();
        }
        if (!request.getExistingTopic()) {
            return true;
        }
        // Otherwise the first consumer decides: Receive starts at the earliest offset, and Kafka's at the end.
        boolean startIsKnown = !request.hasEarliestOffset() || startsAtEarliest(group) || wasAddedLater(group, id);
        return startIsKnown
                && !partitions
                        .subMap(new PartitionId(id.topic(), 0), new PartitionId(id.topic(), Integer.MAX_VALUE))
                        .isEmpty();
    }

    /** Never rejected for lack of memory, since acknowledgements are what frees it. */
    public ShareDecision<WrittenShareState> write(String group, WriteShareState request) {
        PartitionId id = partitionId(request.getPartition());
        StoredSharePartition stored = store.get(group, id);
        ShareHead head = stored == null ? null : stored.head;
        if (stored == null
                || head == null
                || request.getStateEpoch() != head.getStateEpoch()
                || request.getNumber() > head.getWriteNumber() + 1) {
            return reject(FlotillaError.notApplied(
                    ErrorCode.FENCED_STATE_EPOCH, "the share partition was loaded again, reset or deleted"));
        }
        if (request.getNumber() > head.getWriteNumber()) {
            store.writeHead(
                    group,
                    id,
                    head.toBuilder().setWriteNumber(request.getNumber()).setProgress(request.getProgress()));
            for (SharePage page : request.getPagesList()) {
                if (page.getRunsCount() > 0 || page.hasParked()) {
                    store.writePage(
                            group, id, page.getNumber(), page.toBuilder().setBaseEpoch(head.getBaseEpoch()));
                } else if (stored.pages.containsKey(page.getNumber())) {
                    store.writePage(group, id, page.getNumber(), null);
                }
            }
        }
        return accept(WrittenShareState.newBuilder()
                .setFull(accounts.exceeds(quota.offsetBytes(), group))
                .build());
    }

    /** For retention. A group without state has finished nothing. */
    public ShareDecision<FinishedShareOffsets> readFinished(String group, ReadFinishedOffsets request) {
        PartitionId id = partitionId(request.getFrom());
        // A restore stores the pages of unfinished records after the head.
        return accept(FinishedOffsetsReader.read(isRestoring(id) ? null : store.get(group, id), request));
    }

    private boolean isRestoring(PartitionId id) {
        return image.topics().withId(id.topic()).filter(TopicImage::isRestoring).isPresent();
    }

    /** Checks that the group and these share partitions may be created, where they do not exist. */
    private Optional<FlotillaError> checkNew(String group, Collection<PartitionId> ids) {
        long added = ids.stream().filter(id -> store.get(group, id) == null).count();
        return ShareErrors.checkFeatureLevel(image.featureLevel())
                .or(() -> GroupRequestValidation.group(group))
                .or(() ->
                        isConsumerGroup.test(group) ? Optional.of(ShareErrors.consumerGroup(group)) : Optional.empty())
                .or(() -> ids.stream()
                        .filter(id -> image.topics().partition(id).isEmpty())
                        .findFirst()
                        .map(id -> FlotillaError.notApplied(
                                ErrorCode.UNKNOWN_TOPIC_ID,
                                "the group's coordinator does not know partition "
                                        + image.topics().nameOf(id))))
                .or(() -> accounts.check(quota.groups(), group, contains(group) ? 0 : 1))
                .or(() -> accounts.check(quota.offsetBytes(), group, added * ShareGroupStore.HEAD_BYTES));
    }

    /**
     * Whether the partition is newer than the group's use of its topic. Starting at "latest" would then skip records.
     */
    private boolean wasAddedLater(String group, PartitionId id) {
        var partitions = store.groups.get(group);
        return partitions != null
                && partitions.subMap(new PartitionId(id.topic(), 0), id).values().stream()
                        .anyMatch(other -> other.head != null && other.head.getTopicPartitions() <= id.partition());
    }

    /** How many partitions the topic had when this share partition was created or reset; 0 if it does not exist. */
    public int topicPartitions(String group, PartitionId id) {
        StoredSharePartition stored = store.get(group, id);
        return stored == null || stored.head == null ? 0 : stored.head.getTopicPartitions();
    }

    /** Whether the group's new share partitions start at the earliest offset, unless a config says otherwise. */
    public boolean startsAtEarliest(String group) {
        var partitions = store.groups.get(group);
        return partitions != null
                && partitions.values().stream().anyMatch(other -> other.head != null && other.head.getFromEarliest());
    }

    private ShareHead.Builder newHead(String group, PartitionId id, long offset) {
        if (!contains(group)) {
            store.writeGroup(group, true);
        }
        long epoch = store.nextEpoch(image.firstEpochSinceRecovery());
        ShareHead.Builder head = ShareHead.newBuilder();
        if (image.featureLevel() >= FeatureRange.QUEUES) {
            head.setBaseOffset(offset);
        }
        return head.setStateEpoch(epoch)
                .setBaseEpoch(epoch)
                .setTopicPartitions(image.topics()
                        .withId(id.topic())
                        .orElseThrow()
                        .partitions()
                        .size())
                .setProgress(ShareProgress.newBuilder().setNextOffset(offset));
    }

    // ---- administration ------------------------------------------------------------------------------------------

    /** Rejected with GROUP_ID_NOT_FOUND. */
    public ShareDecision<ShareGroupSummary> describe(String group, EventTime now) {
        return contains(group) ? accept(summarize(group, now)) : reject(ShareErrors.notFound(group));
    }

    /** In ascending order. */
    public List<String> groupIds() {
        return List.copyOf(store.groups.keySet());
    }

    /** Ordered by group id. */
    public List<ShareGroupSummary> describeAll(EventTime now) {
        return store.groups.keySet().stream()
                .map(group -> summarize(group, now))
                .toList();
    }

    private ShareGroupSummary summarize(String group, EventTime now) {
        List<SharePartitionSummary> partitions = new ArrayList<>();
        Objects.requireNonNull(store.groups.get(group)).forEach((id, stored) -> {
            if (stored.head != null) {
                partitions.add(
                        SharePartitionSummary.of(id, stored.head.getProgress(), stored.decodePages(), now.wallMs()));
            }
        });
        return new ShareGroupSummary(group, partitions);
    }

    /**
     * Creates the group if necessary, and restarts the partitions at the offsets. Fences their leaders' state and all
     * locks.
     */
    public ShareDecision<Boolean> reset(String group, Map<PartitionId, Long> offsets) {
        Optional<FlotillaError> error = checkEmpty(group)
                .or(() -> checkNew(group, offsets.keySet()))
                .or(() -> offsets.keySet().stream()
                        .filter(this::isRestoring)
                        .findFirst()
                        .flatMap(id -> image.topics().withId(id.topic()).flatMap(TopicImage::readOnlyError)));
        if (error.isPresent()) {
            return reject(error.get());
        }
        offsets.forEach((id, offset) -> {
            StoredSharePartition stored = store.get(group, id);
            int leaderEpoch = stored == null || stored.head == null ? 0 : stored.head.getLeaderEpoch();
            replace(group, id, newHead(group, id, offset).setLeaderEpoch(leaderEpoch));
        });
        return accept(true);
    }

    /**
     * Restarts mirrored partitions at their source's start offsets. Never moves one back, because retention may have
     * removed the finished records.
     */
    public ShareDecision<Boolean> copy(String group, List<CopiedOffset> copies) {
        Map<PartitionId, Long> offsets = new TreeMap<>();
        copies.forEach(copy ->
                offsets.put(new PartitionId(Ids.topic(copy.getTopicId()), copy.getPartition()), copy.getOffset()));
        Optional<FlotillaError> error = checkNew(group, offsets.keySet());
        if (error.isPresent()) {
            return reject(error.get());
        }
        offsets.forEach((id, offset) -> {
            TopicImage topic = image.topics().withId(id.topic()).orElseThrow();
            StoredSharePartition stored = store.get(group, id);
            ShareHead head = stored == null ? null : stored.head;
            if (topic.isMirrored()
                    && (head == null || offset > head.getProgress().getNextOffset())) {
                // Retention counts only the records up to this epoch as finished.
                int leaderEpoch = topic.partitions().get(id.partition()).leaderEpoch();
                replace(
                        group,
                        id,
                        newHead(group, id, offset)
                                .setLeaderEpoch(Math.max(leaderEpoch, head == null ? 0 : head.getLeaderEpoch())));
            }
        });
        return accept(true);
    }

    /** For a mirror in another cluster, or in this one. Leaves out the topics that are being restored. */
    public ShareDecision<ExportedShareState> exportState(String group, ExportShareState request) {
        var state = ExportedShareState.newBuilder();
        if (request.hasFrom()) {
            PartitionId id = partitionId(request.getFrom());
            StoredSharePartition stored = store.get(group, id);
            if (stored != null && !isRestoring(id)) {
                state.addSlices(ShareSlices.read(stored, request.getFrom()));
            }
        } else if (contains(group)) {
            state.addAllRedriven(redrivePositions(group));
            Objects.requireNonNull(store.groups.get(group)).forEach((id, stored) -> {
                if (stored.head != null && !isRestoring(id)) {
                    state.addSlicesBuilder().setFrom(position(id, 0)).setHead(stored.head);
                }
            });
        }
        return accept(state.build());
    }

    /** Stores a part of a mirror's source, and returns the new head, if any. Members may be waiting meanwhile. */
    public ShareDecision<ShareHead> importState(String group, ImportShareState request) {
        ShareSlice slice = request.getSlice();
        PartitionId id = partitionId(request.hasSlice() ? slice.getFrom() : request.getRedriven());
        StoredSharePartition stored = store.get(group, id);
        boolean mirrored =
                image.topics().withId(id.topic()).filter(TopicImage::isMirrored).isPresent();
        Optional<FlotillaError> error = FeatureRange.check(
                        "a copy of job states needs", FeatureRange.MIRRORED_SHARE_STATE, image.featureLevel())
                .or(() -> checkNew(group, List.of(id)))
                .or(() -> ShareSlices.check(request, stored, mirrored))
                .or(() -> checkRedriven(request.getRedriven()))
                .or(() -> accounts.check(quota.offsetBytes(), group, ShareSlices.growthBytes(slice, stored)));
        if (error.isPresent()) {
            return reject(error.get());
        } else if (request.hasRedriven()) {
            writeRedriven(group, request.getRedriven());
            return accept(ShareHead.getDefaultInstance());
        } else if (!slice.hasHead()) {
            replace(group, id, null);
            return accept(ShareHead.getDefaultInstance());
        }
        if (!ShareSlices.continues(request.getPrevious(), slice)) {
            replace(group, id, newHead(group, id, 0).setLeaderEpoch(request.getLeaderEpoch()));
        }
        return accept(ShareSlices.write(store, group, id, request));
    }

    /**
     * Stores a part of a checkpoint's state for a topic that is being restored, after its records. No leader loads that
     * state, and no reset changes it, until the restore is complete.
     */
    public ShareDecision<Boolean> restore(String group, TopicId topicId, SavedGroupState state) {
        SavedSharePartition saved = state.getShare();
        var id = new PartitionId(
                topicId,
                state.hasShare() ? saved.getPartition() : state.getRedriven().getPartition());
        Optional<TopicImage> topic = image.topics().withId(topicId);
        Optional<FlotillaError> error = TopicImage.checkRestoring(topicId, topic)
                .or(() -> checkNew(group, List.of(id)))
                .or(() -> accounts.check(quota.offsetBytes(), group, saved.getSerializedSize()))
                .or(() -> checkRedriven(state.getRedriven()))
                .or(() -> defect(saved).map(defect -> FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, defect)));
        if (error.isPresent()) {
            return reject(error.get());
        } else if (!state.hasShare()) {
            writeRedriven(group, position(id, state.getRedriven().getOffset()));
            return accept(true);
        }
        StoredSharePartition stored = store.get(group, id);
        ShareHead.Builder head = stored == null || stored.head == null
                ? newHead(group, id, saved.getHead().getBaseOffset())
                : stored.head.toBuilder();
        // The restored batches have this cluster's leader epochs, none of them above the current one.
        head.setLeaderEpoch(topic.orElseThrow().partitions().get(id.partition()).leaderEpoch())
                .setProgress(saved.getHead().getProgress().toBuilder().clearScannedEpoch())
                .setTopicPartitions(saved.getHead().getTopicPartitions())
                .setFromEarliest(saved.getHead().getFromEarliest());
        store.writeHead(group, id, head);
        for (SharePage page : saved.getPagesList()) {
            store.writePage(group, id, page.getNumber(), page.toBuilder().setBaseEpoch(head.getBaseEpoch()));
        }
        return accept(true);
    }

    private static Optional<FlotillaError> checkRedriven(SharePosition position) {
        return position.getOffset() >= 0
                ? Optional.empty()
                : Optional.of(FlotillaError.notApplied(
                        ErrorCode.INVALID_REQUEST,
                        "the source's redrive position is " + position.getOffset() + ", and must be at least 0"));
    }

    private static Optional<String> defect(SavedSharePartition saved) {
        long next = saved.getHead().getProgress().getNextOffset();
        if (next < 0) {
            return Optional.of("the next offset is " + next + ", and must be at least 0; restore another checkpoint");
        }
        return saved.getPagesList().stream()
                .filter(page -> !SharePages.isWellFormed(page))
                .findFirst()
                .map(page -> "page " + page.getNumber() + " is malformed");
    }

    /** Returns the topics that had state. */
    public ShareDecision<Set<TopicId>> deleteTopics(String group, Set<TopicId> topics) {
        Optional<FlotillaError> error = contains(group) ? checkEmpty(group) : Optional.of(ShareErrors.notFound(group));
        if (error.isPresent()) {
            return reject(error.get());
        }
        Set<TopicId> deleted = new TreeSet<>();
        for (PartitionId id :
                List.copyOf(Objects.requireNonNull(store.groups.get(group)).keySet())) {
            if (topics.contains(id.topic())) {
                replace(group, id, null);
                deleted.add(id.topic());
            }
        }
        return accept(deleted);
    }

    /** Where the next redrive starts, for each dead-letter partition that has been redriven. */
    public List<SharePosition> redrivePositions(String group) {
        return store.value(group).getRedrivenList();
    }

    /** A position never moves back. */
    public ShareDecision<Boolean> advanceRedrive(String group, SharePosition position) {
        if (!contains(group)) {
            return reject(ShareErrors.notFound(group));
        }
        writeRedriven(group, position);
        return accept(true);
    }

    /** Creates the group if necessary. */
    private void writeRedriven(String group, SharePosition position) {
        ShareGroupValue.Builder value = ShareGroupValue.newBuilder().addRedriven(position);
        for (SharePosition old : redrivePositions(group)) {
            if (partitionId(old).equals(partitionId(position))) {
                value.getRedrivenBuilder(0).setOffset(Math.max(old.getOffset(), position.getOffset()));
            } else if (value.getRedrivenCount() < REDRIVE_POSITIONS_MAX
                    && image.topics().partition(partitionId(old)).isPresent()) {
                value.addRedriven(old);
            }
        }
        store.writeGroup(group, value);
    }

    public ShareDecision<Boolean> delete(String group) {
        var partitions = store.groups.get(group);
        if (partitions == null) {
            return reject(ShareErrors.notFound(group));
        }
        Optional<FlotillaError> error = checkEmpty(group);
        if (error.isPresent()) {
            return reject(error.get());
        }
        members.onDeleted(group);
        List.copyOf(partitions.keySet()).forEach(id -> replace(group, id, null));
        store.writeGroup(group, false);
        return accept(true);
    }

    /** Writes the head first: it voids the pages, whose tombstones may not fit into the same batch. */
    private void replace(String group, PartitionId id, ShareHead.@Nullable Builder head) {
        StoredSharePartition stored = store.get(group, id);
        store.writeHead(group, id, head);
        if (stored != null) {
            List.copyOf(stored.pages.keySet()).forEach(number -> store.writePage(group, id, number, null));
        }
    }

    /** Releases this instance's share of the quota. It must not be used afterwards. */
    public void release() {
        accounts.release();
    }

    public static PartitionId partitionId(SharePartitionId message) {
        return new PartitionId(Ids.topic(message.getTopicId()), message.getPartition());
    }

    public static PartitionId partitionId(SharePosition message) {
        return new PartitionId(Ids.topic(message.getTopicId()), message.getPartition());
    }

    public static SharePosition position(PartitionId id, long offset) {
        return SharePosition.newBuilder()
                .setTopicId(Ids.bytes(id.topic()))
                .setPartition(id.partition())
                .setOffset(offset)
                .build();
    }

    public static SharePartitionId message(PartitionId id) {
        return SharePartitionId.newBuilder()
                .setTopicId(Ids.bytes(id.topic()))
                .setPartition(id.partition())
                .build();
    }

    private <R> ShareDecision<R> accept(R value) {
        return new ShareDecision<>(store.takeWritten(), value, null);
    }

    private static <R> ShareDecision<R> reject(FlotillaError error) {
        return new ShareDecision<>(List.of(), null, error);
    }
}
