package io.flotilla.gateway.consume;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import io.flotilla.client.internal.fetch.FetchSettings.ResetPolicy;
import io.flotilla.client.internal.group.GroupCore;
import io.flotilla.client.internal.group.GroupPartition;
import io.flotilla.client.internal.group.GroupSnapshot;
import io.flotilla.client.internal.group.GroupTransport.Committed;
import io.flotilla.client.internal.group.GroupTransport.Offsets;
import io.flotilla.client.internal.group.GroupTransport.ResponseListener;
import io.flotilla.client.internal.group.PollDeadline;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.consume.Delivery.Range;
import io.flotilla.gateway.json.JsonContext;
import io.flotilla.gateway.stream.AbstractSession;
import io.flotilla.gateway.stream.LeaderCheck;
import io.flotilla.gateway.stream.Limits;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.v1.AssignedPartitions;
import io.flotilla.proto.v1.ConsumeAssignment;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The group member behind a Consume stream. It follows the coordinator's assignment, commits acknowledged offsets, and
 * releases a revoked partition once all its delivered records are committed. Confined to the loop.
 */
final class GatewayMember implements RecordFeed.Listener {
    private static final int OFFSETS_PER_REQUEST_MAX = 10_000;

    /** A client may still repeat an acknowledgement for this many deleted topics. */
    private static final int DELETED_TOPICS_MAX = 16;

    /** The only incarnation. A member never rejoins, as its client may still be processing lost partitions. */
    private static final int LIFE = GroupSnapshot.NONE.incarnation();

    private final AbstractSession<?> session;
    private final SubscribeSettings settings;
    private final GroupCore group;
    private final RecordFeed feed;
    private final AckWindow window;
    private final DeliveryPacer pacer;
    private final CommitPacer commits;
    private final LeaderCheck leaders;
    private final DeliveryLease lease;
    /** Null unless the stream is transactional. */
    private final @Nullable TransactionalOffsets transactional;

    private final Map<GroupPartition, PartitionPosition> owned = new TreeMap<>();
    private final Set<GroupPartition> revoking = new TreeSet<>();

    /** The partitions whose deliveries a serial client must acknowledge or give back, before any partition moves. */
    private final Set<GroupPartition> recalled = new TreeSet<>();

    /** The topics that the feed follows, in the order of their first assignment. */
    private final Set<String> topics = new LinkedHashSet<>();

    /** Acknowledged offsets, until their commit has succeeded. */
    private final Map<GroupPartition, Committed> uncommitted = new LinkedHashMap<>();

    /** Partitions that start at the latest offset, until that is committed. */
    private final Set<GroupPartition> uncommittedStarts = new TreeSet<>();

    private GroupSnapshot snapshot = GroupSnapshot.NONE;
    private long seenRevision = -1;
    private long followedRevision = -1;
    private long assignmentVersion;
    private long committedDeliveryId;
    private long nextCommitNanos = Long.MIN_VALUE;
    private boolean committing;
    private boolean commitFailed;
    private boolean leaving;
    private boolean leased;
    private @Nullable FlotillaError readFailure;

    GatewayMember(
            AbstractSession<?> session,
            SharedChunks chunks,
            CommitPacer commits,
            SubscribeSettings settings,
            @Nullable JsonContext json) {
        GatewayContext context = session.context;
        this.session = session;
        this.settings = settings;
        this.feed = new RecordFeed(
                session, chunks, json, /* filter= */ null, settings.reset(), settings.readCommitted(), this);
        this.window = new AckWindow(session.sink.memory(), this::onAcked);
        this.pacer = new DeliveryPacer(settings);
        this.leaders = new LeaderCheck(context, context.unreachable(), this::neededPartitions);
        String memberId = context.uuids().get().toString();
        this.transactional =
                settings.transactional() ? new TransactionalOffsets(session, settings.group(), memberId) : null;
        this.group = new GroupCore(
                settings.groupSettings(),
                memberId,
                new GroupCore.Ports(
                        context.transports().group(settings.group(), session.caller, session::execute),
                        () -> List.of(context.self()),
                        new PollDeadline(Long.MAX_VALUE),
                        this::onSnapshot,
                        context.newRandom()));
        this.lease = new DeliveryLease(context, group.membership());
        this.commits = commits;
        commits.onMemberOpened();
    }

    void join() {
        group.membership().subscribe(settings.subscription());
    }

    /** A transactional stream commits only a position that it reached after its last token, without a record. */
    private void onAcked(PartitionPosition partition, Committed offset) {
        if (transactional == null
                || (offset.offset() == partition.offset
                        && (offset.offset() != partition.tokenOffset || uncommittedStarts.contains(key(partition))))) {
            uncommitted.put(key(partition), offset);
        }
    }

    /** The ack token of a delivery that has records; empty unless the stream is transactional. */
    String ackToken(long deliveryId, List<Range> ranges) {
        if (transactional == null) {
            return "";
        }
        ranges.stream()
                .filter(range -> range.end > range.start)
                .forEach(range -> uncommitted.remove(key(range.partition)));
        return transactional.issueToken(deliveryId, ranges);
    }

    private void onSnapshot(GroupSnapshot latest) {
        snapshot = latest;
        session.wake();
    }

    /** @throws FlotillaException if the member was rejected or has lost its partitions */
    void reconcile() {
        if (snapshot.failure() != null) {
            throw snapshot.failure().exception();
        }
        if (snapshot.incarnation() != LIFE) {
            throw unavailable("the member was removed from the group or lost contact with its coordinator");
        }
        leased = lease.check(feed.hasBuffered());
        Set<GroupPartition> target = snapshot.target();
        if (target == null || snapshot.revision() == followedRevision) {
            return;
        }
        if (seenRevision != snapshot.revision()) {
            seenRevision = snapshot.revision();
            owned.forEach((partition, position) -> {
                if (!target.contains(partition) && revoking.add(partition)) {
                    feed.remove(position);
                }
            });
            if (settings.serial() && !isRecalling() && revoking.stream().anyMatch(this::hasUnacked)) {
                owned.keySet().stream().filter(this::hasUnacked).forEach(recalled::add);
                recalled.forEach(partition -> feed.remove(Objects.requireNonNull(owned.get(partition))));
            }
        }
        if (isRecalling()) {
            if (window.unackedRecords() > 0 || !uncommitted.isEmpty()) {
                return;
            }
            uncommittedStarts.removeAll(recalled);
            recalled.removeAll(revoking);
            start(List.copyOf(recalled));
            recalled.clear();
        }
        List<GroupPartition> released = revoking.stream()
                .filter(partition -> !hasUnacked(partition) && !uncommitted.containsKey(partition))
                .toList();
        if (!released.isEmpty()) {
            released.forEach(revoking::remove);
            released.forEach(owned::remove);
            assignmentVersion++;
            group.membership().own(LIFE, followedRevision, owned.keySet());
        }
        if (revoking.isEmpty()) {
            acquire(target);
        }
    }

    private boolean hasUnacked(GroupPartition partition) {
        return window.hasUnacked(partition.name());
    }

    boolean isRecalling() {
        return !recalled.isEmpty();
    }

    /** Identifies the current recall: no delivery is made while it lasts. */
    long recallId() {
        return window.lastDeliveryId();
    }

    /**
     * Drops the unacknowledged records. A recall whose records were all acknowledged has ended without this answer.
     *
     * @throws FlotillaException if there was no such recall
     */
    void giveBack(long recallId) {
        if (isRecalling() && recallId == recallId()) {
            window.dropUnacked();
        } else if (recallId < 1 || recallId > window.ackedDeliveryId()) {
            throw Limits.invalid("ack_recall is " + recallId + ", but this stream has sent no such recall_id");
        }
    }

    private void acquire(Set<GroupPartition> target) {
        List<GroupPartition> added = target.stream()
                .filter(partition -> !owned.containsKey(partition))
                .toList();
        added.forEach(partition -> topics.add(partition.name().topic()));
        forgetDeletedTopics(target);
        session.reserveState(target.size(), topics);
        start(added);
        if (!added.isEmpty() || (assignmentVersion == 0 && !snapshot.pending())) {
            assignmentVersion++;
        }
        followedRevision = snapshot.revision();
        group.membership().own(LIFE, followedRevision, owned.keySet());
    }

    /** A pattern subscription can outlive any number of topics. */
    private void forgetDeletedTopics(Set<GroupPartition> target) {
        Set<String> unassigned = new LinkedHashSet<>(topics);
        target.forEach(partition -> unassigned.remove(partition.name().topic()));
        List<String> deleted = unassigned.stream()
                .filter(topic -> session.currentTopic(topic).isEmpty())
                .toList();
        for (String topic : deleted.subList(0, Math.max(0, deleted.size() - DELETED_TOPICS_MAX))) {
            topics.remove(topic);
            feed.forget(topic);
            window.forget(topic);
        }
    }

    /** Reads the partitions from their committed offsets. */
    private void start(List<GroupPartition> partitions) {
        List<PartitionPosition> positions = partitions.stream()
                .map(partition -> new PartitionPosition(
                        partition.name(), partition.topic().orElseThrow()))
                .toList();
        positions.forEach(position -> owned.put(key(position), position));
        Lists.partition(positions, OFFSETS_PER_REQUEST_MAX).forEach(this::fetchOffsets);
    }

    private void fetchOffsets(List<PartitionPosition> positions) {
        group.offsets()
                .fetch(
                        positions.stream().map(GatewayMember::key).toList(),
                        Limits.TIMEOUT_MS,
                        new ResponseListener<>() {
                            @Override
                            public void onResponse(Offsets offsets) {
                                positions.forEach(position ->
                                        startAt(position, offsets.committed().get(key(position))));
                            }

                            @Override
                            public void failed(FlotillaError error) {
                                if (error.code() != ErrorCode.REQUEST_TIMED_OUT) {
                                    throw error.exception();
                                }
                                // An open transaction can hold an offset for longer. A lost coordinator ends the
                                // membership instead.
                                fetchOffsets(positions);
                            }
                        });
    }

    private void startAt(PartitionPosition position, @Nullable Committed committed) {
        if (owned.get(key(position)) != position || revoking.contains(key(position))) {
            return;
        }
        if (committed != null) {
            position.offset = committed.offset();
            position.tokenOffset = committed.offset();
            position.epoch = committed.leaderEpoch().orElse(PartitionPosition.UNKNOWN);
        }
        position.tokenBytes = transactional == null ? 0 : AckToken.charsMax(settings.group());
        feed.add(position);
    }

    /**
     * Commits a start at the latest offset. Otherwise the next owner would reset again and skip records. A
     * transactional stream also commits a reset to a lower offset, so that its next token continues from the committed
     * offset.
     */
    @Override
    public void onReset(PartitionPosition partition) {
        if (settings.reset() == ResetPolicy.LATEST
                || (transactional != null && partition.offset < partition.tokenOffset)) {
            uncommittedStarts.add(key(partition));
            window.add(
                    List.of(new Range(partition, partition.offset, partition.epoch)),
                    session.context.clock().nanos());
        }
    }

    @Override
    public void onFailure(PartitionPosition partition, FlotillaError error) {
        readFailure = error;
    }

    void checkLeaders(long now) {
        leaders.advance(now);
    }

    /** After the join, the session timeout detects an unreachable coordinator. */
    private Stream<PartitionName> neededPartitions() {
        if (hasJoined()) {
            return owned.keySet().stream()
                    .filter(partition -> !revoking.contains(partition))
                    .map(GroupPartition::name);
        }
        return session.currentTopic(InternalTopic.OFFSETS.name()).stream()
                .map(topic -> new PartitionName(
                        topic.name(),
                        InternalTopic.partitionOf(
                                settings.group(), topic.partitions().size())));
    }

    /** Commits and sends heartbeats; returns nanoseconds until the next timed work. */
    long advance(long now) {
        if (!committing && !commitFailed && !uncommitted.isEmpty()) {
            if (now < nextCommitNanos && !isCommitAwaited()) {
                return Math.min(nextCommitNanos - now, group.advance(now));
            }
            nextCommitNanos = now + commits.intervalNanos();
            Map<GroupPartition, Committed> offsets = new TreeMap<>();
            uncommitted.entrySet().stream()
                    .limit(OFFSETS_PER_REQUEST_MAX)
                    .forEach(entry -> offsets.put(entry.getKey(), entry.getValue()));
            long deliveryId = offsets.size() == uncommitted.size() ? window.ackedDeliveryId() : committedDeliveryId;
            committing = true;
            if (transactional == null) {
                group.commits()
                        .commit(
                                LIFE,
                                offsets,
                                Limits.TIMEOUT_MS,
                                errors -> session.execute(() -> onCommit(offsets, deliveryId, errors)));
            } else {
                transactional.commitPositions(
                        new TreeMap<>(Maps.asMap(offsets.keySet(), key -> Objects.requireNonNull(owned.get(key)))),
                        errors -> onCommit(offsets, 0, errors));
            }
        }
        return group.advance(now);
    }

    /** Whether a rebalance, or the first delivery from a new start position, waits for the next commit. */
    private boolean isCommitAwaited() {
        return hasUncommittedStart()
                || (isRecalling() && window.unackedRecords() == 0)
                || revoking.stream().anyMatch(partition -> !hasUnacked(partition));
    }

    private void onCommit(
            Map<GroupPartition, Committed> offsets, long deliveryId, Map<GroupPartition, FlotillaError> errors) {
        committing = false;
        errors.forEach((partition, error) -> {
            if (!isDeleted(partition, error)) {
                commitFailed = true;
                throw switch (error.code()) {
                    case UNKNOWN_MEMBER_ID,
                            FENCED_MEMBER_EPOCH,
                            STALE_MEMBER_EPOCH,
                            UNKNOWN_TOPIC_ID,
                            UNKNOWN_TOPIC_OR_PARTITION ->
                        unavailable("the commit of " + partition + " failed: " + error.message());
                    default -> error.exception();
                };
            }
        });
        offsets.forEach((partition, offset) -> {
            if (uncommitted.remove(partition, offset) && !window.hasUnacked(partition.name())) {
                uncommittedStarts.remove(partition);
            }
        });
        committedDeliveryId = deliveryId;
    }

    /** Whether both the coordinator and this broker see the topic as deleted; either one's metadata may lag. */
    private boolean isDeleted(GroupPartition partition, FlotillaError error) {
        return (error.code() == ErrorCode.UNKNOWN_TOPIC_ID || error.code() == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
                && !session.currentTopic(partition.name().topic())
                        .map(TopicImage::id)
                        .equals(partition.topic());
    }

    /** Replaces {@link #advance} at the end: commits what is acknowledged, leaves, and runs {@code onLeft}. */
    long leave(long now, Runnable onLeft) {
        nextCommitNanos = now;
        boolean lost = snapshot.incarnation() != LIFE;
        if (!leaving && (commitFailed || uncommitted.isEmpty())) {
            leaving = true;
            if (!lost) {
                group.advance(now); // the timeout for leaving starts at the last advance
            }
            group.membership().leave(() -> session.execute(onLeft));
        } else if (!leaving && lost) {
            commitFailed = true;
            throw unavailable("the member lost its partitions before its last acknowledgements were committed");
        }
        return advance(now);
    }

    static FlotillaException unavailable(String reason) {
        return FlotillaError.unknown(ErrorCode.COORDINATOR_NOT_AVAILABLE, reason + "; subscribe again on any broker")
                .exception();
    }

    private static GroupPartition key(PartitionPosition partition) {
        return new GroupPartition(partition.name, Optional.of(partition.topic));
    }

    ConsumeAssignment assignment() {
        ConsumeAssignment.Builder assignment = ConsumeAssignment.newBuilder();
        AssignedPartitions.Builder topic = null;
        for (GroupPartition partition : owned.keySet()) {
            if (topic == null || !topic.getTopic().equals(partition.name().topic())) {
                topic = assignment.addTopicsBuilder().setTopic(partition.name().topic());
            }
            topic.addPartitions(partition.name().partition());
        }
        return assignment.build();
    }

    /** Increases when {@link #assignment} changes; 0 before the first one. */
    long assignmentVersion() {
        return assignmentVersion;
    }

    /** An empty feed is polled even without a lease: it fetches only on demand, and only records renew the lease. */
    boolean isSuspended() {
        return snapshot.suspended() || (!leased && feed.hasBuffered());
    }

    boolean hasJoined() {
        return seenRevision >= 0;
    }

    /** Whether a partition is still looking up its latest offset, and so could skip a record published now. */
    boolean isFindingLatest() {
        return settings.reset() == ResetPolicy.LATEST
                && owned.values().stream().anyMatch(position -> position.offset == PartitionPosition.UNKNOWN);
    }

    boolean hasUncommittedStart() {
        return !uncommittedStarts.isEmpty();
    }

    long committedDeliveryId() {
        return committedDeliveryId;
    }

    /** Why a partition cannot be read any further. */
    @Nullable
    FlotillaError readFailure() {
        return readFailure != null ? readFailure : leaders.error();
    }

    SubscribeSettings settings() {
        return settings;
    }

    RecordFeed feed() {
        return feed;
    }

    AckWindow window() {
        return window;
    }

    DeliveryPacer pacer() {
        return pacer;
    }

    void close() {
        commits.onMemberClosed();
        feed.close();
        group.close();
        window.close();
    }
}
