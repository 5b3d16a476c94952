package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.Decision.Nothing;
import io.flotilla.broker.coordinator.group.core.assignor.Assignor;
import io.flotilla.broker.coordinator.group.core.classic.ClassicJoin;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse;
import io.flotilla.broker.coordinator.group.core.classic.ClassicSync;
import io.flotilla.broker.coordinator.group.core.classic.MemberIdentity;
import io.flotilla.broker.coordinator.group.core.request.Assignment;
import io.flotilla.broker.coordinator.group.core.request.ConsumerHeartbeat;
import io.flotilla.broker.coordinator.group.core.request.FetchedOffset;
import io.flotilla.broker.coordinator.group.core.request.GroupDescription;
import io.flotilla.broker.coordinator.group.core.request.GroupOffsets;
import io.flotilla.broker.coordinator.group.core.request.GroupState;
import io.flotilla.broker.coordinator.group.core.request.Heartbeat;
import io.flotilla.broker.coordinator.group.core.request.JoinParams;
import io.flotilla.broker.coordinator.group.core.request.ListedGroup;
import io.flotilla.broker.coordinator.group.core.request.MemberNotification;
import io.flotilla.broker.coordinator.group.core.request.MemberStreamId;
import io.flotilla.broker.coordinator.group.core.request.NamedPartitions;
import io.flotilla.broker.coordinator.group.core.request.OffsetCommit;
import io.flotilla.broker.coordinator.group.core.request.OffsetResult;
import io.flotilla.broker.coordinator.group.core.request.TransactionRef;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.id.TopicId;
import io.flotilla.proto.internal.v1.CopiedOffset;
import io.flotilla.proto.internal.v1.SavedOffset;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The state machine for all groups of one {@code __consumer_offsets} partition. Its persistent state is the replay of
 * that partition's records. Its soft state, connections and session deadlines, is lost on failover.
 *
 * <p>Call {@link #replay} for every record of the log, then {@link #loaded} once, then pass inputs with non-decreasing
 * times. A decision's records are applied before it is returned, so the next decision builds on them. The runtime
 * appends them in order, and sends results and notifications in order once all earlier records are committed (R18). If
 * an append fails, its outcome is unknown, or leadership is lost, the runtime discards this object and loads a new one
 * from the log. Every prefix of the records is a valid state.
 *
 * <p>Target assignments are computed in {@link #tick}, so that one computation covers many inputs. Call it at
 * {@link #nextDeadlineNanos}. A group change usually makes it due at once; prefer to batch inputs first.
 *
 * <p>One thread. Call {@link #release} before discarding it.
 */
public final class GroupCore {
    private static final long UNSTABLE_RETRY_MS = 20;

    private static final int ENDED_TRANSACTIONS_MAX = 1_000;

    private final OffsetExpiry expiry = new OffsetExpiry();
    /** The transactions that ended last, oldest first, so that a delayed commit cannot add offsets to them. */
    private final Set<TransactionRef> ended = new LinkedHashSet<>();

    private final ClassicGroups classic;
    private final Predicate<String> isShareGroup;
    private GroupContext context;
    private boolean loaded;

    /** @param assignors at least one, with distinct names; the first is the default */
    public GroupCore(GroupSettings settings, List<Assignor> assignors) {
        this(settings, assignors, GroupQuota.unlimited());
    }

    /** @param quota shared by all cores of a broker; growth beyond it is rejected with POLICY_VIOLATION */
    public GroupCore(GroupSettings settings, List<Assignor> assignors, GroupQuota quota) {
        this(settings, assignors, new GroupAccounts(quota), group -> false);
    }

    /** @param isShareGroup selects the group ids that consumer groups cannot take */
    public GroupCore(
            GroupSettings settings, List<Assignor> assignors, GroupAccounts accounts, Predicate<String> isShareGroup) {
        this.isShareGroup = isShareGroup;
        if (assignors.isEmpty()) {
            throw new IllegalArgumentException("at least one assignor is required");
        }
        this.context = new GroupContext(
                settings,
                new Groups(accounts),
                new Sessions(),
                GroupTopics.NONE,
                new TopicPatterns(GroupTopics.NONE),
                List.copyOf(assignors));
        this.classic = new ClassicGroups(() -> context);
    }

    /** Applies to the decisions from now on. A member keeps the session timeout with which it joined. */
    public void configure(GroupSettings settings) {
        if (!settings.equals(context.settings())) {
            context = context.with(settings);
        }
    }

    /**
     * Applies the next record of the log; only before {@link #loaded}. Skips record types that this version does not
     * know.
     *
     * @throws IllegalArgumentException if the bytes are not a group record
     */
    public void replay(CoordinatorRecord record) {
        Invariant.check(!loaded, "a record was replayed after loading finished");
        GroupRecordSerde.decode(record).ifPresent(context.groups()::apply);
    }

    /**
     * Ends the replay. Every member gets time to reconnect, and changes that the previous coordinator logged only in
     * part are completed.
     *
     * @param topics from a metadata revision no older than the one that made this broker the leader, so that a missing
     *     topic is known to be deleted
     */
    public Decision<Nothing> loaded(GroupTopics topics, EventTime now) {
        Invariant.check(!loaded, "the log is loaded twice");
        loaded = true;
        context = context.with(topics);
        DecisionBuilder builder = new DecisionBuilder(context);
        for (Group group : List.copyOf(context.groups().all())) {
            new ClassicUpgrade(group, context).rollBackIfIncomplete(builder);
            classic.restore(group, now);
            GroupRefresh.run(group, context, builder, now);
        }
        expiry.start(context.settings(), now.nanos());
        return builder.done();
    }

    /** Applies new metadata. Cheap unless brokers changed, or topics were created or deleted, or gained partitions. */
    public Decision<Nothing> topicsChanged(GroupTopics topics, EventTime now) {
        GroupTopics before = context.topics();
        context = context.with(topics);
        DecisionBuilder builder = new DecisionBuilder(context);
        if (!topics.brokers().equals(before.brokers())) {
            var membership = new Membership(context, builder, now);
            context.groups().all().forEach(group -> membership.brokersChanged(group, before.brokers()));
        }
        if (!topics.sameAs(before)) {
            List<TopicId> deleted = before.deletedIn(topics);
            for (Group group : List.copyOf(context.groups().all())) {
                deleted.forEach(topic -> CommittedOffsets.deleteTopicOffsets(group, topic, builder));
                NewPartitionOffsets.onTopicsChanged(group, before, context, builder, now);
                GroupRefresh.maybeScheduleAssignment(group, context, builder, now);
            }
        } else if (topics.featureLevel() != before.featureLevel()) {
            List.copyOf(context.groups().all())
                    .forEach(group -> NewPartitionOffsets.storeCounts(group, context, builder));
        }
        return builder.done();
    }

    /**
     * Handles a join or rejoin. The result is the member's current assignment, often empty until the first
     * notification. An earlier stream of the member gets a {@link MemberNotification.Ended}.
     *
     * <p>Rejected with INVALID_GROUP_ID, INVALID_REQUEST (ids, epoch, timeouts, names), INVALID_SESSION_TIMEOUT,
     * INVALID_REGULAR_EXPRESSION, UNSUPPORTED_ASSIGNOR, GROUP_MAX_SIZE_REACHED, UNRELEASED_INSTANCE_ID (with a retry
     * delay if waiting helps), UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH, or an error of {@link ClassicUpgrade}.
     */
    public Decision<Assignment> join(JoinParams join, EventTime now) {
        Optional<FlotillaError> error = GroupRequestValidation.join(join, context)
                .or(() -> checkType(join.group(), ErrorCode.INCONSISTENT_GROUP_PROTOCOL))
                .or(() -> MemberValidation.validateJoin(join, context, now.nanos()))
                .or(() -> Admission.join(join, context));
        if (error.isPresent()) {
            return DecisionBuilder.reject(error.get());
        }
        DecisionBuilder builder = new DecisionBuilder(context);
        return builder.build(new Membership(context, builder, now).handleJoin(join));
    }

    /**
     * Handles a heartbeat; the result is the epoch last sent to the member. Rejected with UNKNOWN_MEMBER_ID unless it
     * arrives on the member's current stream, and with INVALID_REGULAR_EXPRESSION or INVALID_REQUEST for an invalid
     * subscription.
     */
    public Decision<Integer> heartbeat(Heartbeat heartbeat, EventTime now) {
        Session session = context.sessions().on(heartbeat.stream());
        if (session == null) {
            return rejectUnknownMember(heartbeat.stream());
        }
        Optional<FlotillaError> error = heartbeat
                .subscription()
                .flatMap(subscription -> GroupRequestValidation.subscription(subscription)
                        .or(() -> Admission.subscription(session.group(), session.memberId(), subscription, context)));
        if (error.isPresent()) {
            return DecisionBuilder.reject(error.get());
        }
        int sentEpoch = session.sentEpoch();
        DecisionBuilder builder = new DecisionBuilder(context);
        new Membership(context, builder, now).heartbeat(heartbeat, session);
        return builder.build(sentEpoch);
    }

    /**
     * Handles a leave. A static member keeps its partitions for its session timeout, unless it releases its instance
     * id. Rejected with UNKNOWN_MEMBER_ID unless it arrives on the member's current stream.
     */
    public Decision<Nothing> leave(MemberStreamId stream, boolean releaseInstanceId, EventTime now) {
        Session session = context.sessions().on(stream);
        if (session == null) {
            return rejectUnknownMember(stream);
        }
        DecisionBuilder builder = new DecisionBuilder(context);
        new Membership(context, builder, now).leave(session, releaseInstanceId);
        return builder.done();
    }

    /**
     * Handles a stream that ended without a leave. A dynamic member has {@link GroupSettings#RECONNECT_GRACE_MS} to
     * reconnect, a static one the rest of its session timeout. Ignored unless it is the member's current stream. Writes
     * no records, but may move {@link #nextDeadlineNanos} earlier.
     */
    public void disconnected(MemberStreamId stream, EventTime now) {
        Session session = context.sessions().on(stream);
        if (session != null) {
            new Membership(context, new DecisionBuilder(context), now).disconnect(session);
        }
    }

    /** Kafka's ConsumerGroupHeartbeat. Has the errors of {@link #join}. */
    public Decision<Assignment> poll(ConsumerHeartbeat heartbeat, EventTime now) {
        Optional<FlotillaError> error = checkType(heartbeat.group(), ErrorCode.GROUP_ID_NOT_FOUND);
        return error.isPresent()
                ? DecisionBuilder.reject(error.get())
                : new PollingMembers(context, now).heartbeat(heartbeat);
    }

    /**
     * Kafka's JoinGroup. An empty result means that the request is parked; a later decision then carries the response
     * as a {@link MemberNotification.Responded}.
     *
     * @param requestId unique among requests and member streams; at least 1
     */
    public Decision<Optional<ClassicResponse>> joinClassic(
            String group, ClassicJoin join, long requestId, EventTime now) {
        Optional<FlotillaError> error = GroupRequestValidation.group(group)
                .or(() -> classic.validate(join))
                .or(() -> checkType(group, ErrorCode.INCONSISTENT_GROUP_PROTOCOL));
        if (error.isPresent()) {
            return DecisionBuilder.reject(error.get());
        }
        return mixed(group, now)
                .map(mixed -> mixed.join(join))
                .orElseGet(() -> classic.join(group, join, requestId, now));
    }

    /** Kafka's SyncGroup, which may be parked as in {@link #joinClassic}. */
    public Decision<Optional<ClassicResponse>> syncClassic(
            String group, ClassicSync sync, long requestId, EventTime now) {
        return mixed(group, now)
                .map(mixed -> mixed.sync(sync))
                .orElseGet(() -> classic.sync(group, sync, requestId, now));
    }

    /** Kafka's Heartbeat. */
    public Decision<Nothing> heartbeatClassic(String group, MemberIdentity member, int generation, EventTime now) {
        return mixed(group, now)
                .map(mixed -> mixed.heartbeat(member, generation))
                .orElseGet(() -> classic.heartbeat(group, member, generation, now));
    }

    /** Kafka's LeaveGroup, with which an admin client removes members of any protocol. The result has their errors. */
    public Decision<List<Optional<FlotillaError>>> leaveClassic(
            String group, List<MemberIdentity> members, EventTime now) {
        return mixed(group, now).map(mixed -> mixed.leave(members)).orElseGet(() -> classic.leave(group, members, now));
    }

    /** The group, if it has members and uses server-side assignment. */
    private Optional<MixedGroup> mixed(String group, EventTime now) {
        return Optional.ofNullable(context.groups().named(group))
                .filter(Group::hasMembers)
                .map(known -> new MixedGroup(known, context, now));
    }

    /**
     * Computes the target assignments that are due, and expires members and offsets. The work per call is bounded; if
     * more remains, {@link #nextDeadlineNanos} is in the past.
     */
    public Decision<Nothing> tick(EventTime now) {
        DecisionBuilder builder = new DecisionBuilder(context);
        Membership membership = new Membership(context, builder, now);
        while (builder.size() < GroupSettings.RECORDS_PER_TICK_MAX) {
            Sessions.Timer timer = context.sessions().takeTimer(now.nanos());
            if (timer == null) {
                break;
            }
            Session session = context.sessions().of(timer);
            if (session != null) {
                membership.expire(session);
            } else if (timer.memberId() == null) {
                TargetAssignments.assignIfDue(timer.group(), builder, context, now);
            }
        }
        classic.tick(builder, now);
        expiry.run(context, builder, now);
        return builder.done();
    }

    /** When to call {@link #tick} next, in {@link EventTime#nanos}; Long.MAX_VALUE for never. */
    public long nextDeadlineNanos() {
        long sessions = Math.min(context.sessions().nextNanos(), classic.nextNanos());
        return context.groups().all().isEmpty() ? sessions : Math.min(sessions, expiry.nextNanos());
    }

    /**
     * Commits offsets, and returns one result per entry in request order.
     *
     * <p>The request is rejected with INVALID_GROUP_ID, INVALID_REQUEST (number of entries), UNKNOWN_MEMBER_ID (also
     * for a non-member while the group has members), STALE_MEMBER_EPOCH or FENCED_MEMBER_EPOCH (an epoch ahead of the
     * member's). An entry is rejected with UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, OFFSET_METADATA_TOO_LARGE,
     * INVALID_REQUEST, STALE_MEMBER_EPOCH (another member owns the partition) or POLICY_VIOLATION.
     */
    public Decision<List<OffsetResult>> commit(OffsetCommit commit, EventTime now) {
        return commit(commit, null, now);
    }

    /**
     * With a transaction, the offsets stay pending until {@link #endTransaction}. If it has ended, as by its timeout,
     * the error is INVALID_PRODUCER_EPOCH, as for a record that arrives after its marker.
     */
    public Decision<List<OffsetResult>> commit(
            OffsetCommit commit, @Nullable TransactionRef transaction, EventTime now) {
        if (transaction != null && ended.contains(transaction)) {
            return DecisionBuilder.reject(GroupRequestValidation.error(
                    ErrorCode.INVALID_PRODUCER_EPOCH, "the transaction ended before its offsets arrived"));
        }
        Group group = context.groups().named(commit.group());
        Optional<FlotillaError> error = GroupRequestValidation.group(commit.group(), commit.kafka())
                .or(() -> GroupRequestValidation.offsetCount(commit.offsets().size()))
                .or(() -> transaction == null
                        ? MemberValidation.validateCommit(commit, group, now.nanos())
                        : MemberValidation.validateTransactionalCommit(commit, group, now.nanos()))
                .or(() -> checkType(commit.group(), ErrorCode.GROUP_ID_NOT_FOUND))
                .or(() -> usage().checkGroup(commit.group(), group));
        if (error.isPresent()) {
            return DecisionBuilder.reject(error.get());
        }
        DecisionBuilder builder = new DecisionBuilder(context);
        return builder.build(CommittedOffsets.commit(commit, transaction, context, builder, now.wallMs()));
    }

    /** Applies a transaction's marker: commits or discards its pending offsets. Safe to repeat. */
    public Decision<Nothing> endTransaction(String group, TransactionRef transaction, boolean commit) {
        if (ended.add(transaction) && ended.size() > ENDED_TRANSACTIONS_MAX) {
            ended.remove(ended.iterator().next());
        }
        DecisionBuilder builder = new DecisionBuilder(context);
        Group known = context.groups().named(group);
        if (known != null) {
            known.pending().end(transaction, commit, builder);
        }
        return builder.done();
    }

    /** The transactions that have pending offsets, by group. */
    public Map<String, Set<TransactionRef>> openTransactions() {
        Map<String, Set<TransactionRef>> open = new TreeMap<>();
        for (String name : context.groups().withPending()) {
            open.put(
                    name,
                    new TreeSet<>(Objects.requireNonNull(context.groups().named(name))
                            .pending()
                            .transactions()));
        }
        return open;
    }

    public boolean hasOpenTransactions() {
        return !context.groups().withPending().isEmpty();
    }

    /**
     * A group's committed offsets, ordered by topic id and partition; none if the group does not exist. Omits negative
     * offsets. Rejected with INVALID_GROUP_ID, or with UNSTABLE_OFFSET_COMMIT while one has a pending offset.
     *
     * @param wanted empty means all
     */
    public Decision<List<FetchedOffset>> fetchOffsets(String group, List<NamedPartitions> wanted) {
        Optional<FlotillaError> error = GroupRequestValidation.group(group);
        if (error.isPresent()) {
            return DecisionBuilder.reject(error.get());
        }
        Group known = context.groups().named(group);
        List<FetchedOffset> unstable =
                CommittedOffsets.unstable(known, wanted.isEmpty() ? Optional.empty() : Optional.of(wanted), context);
        if (!unstable.isEmpty()) {
            return DecisionBuilder.reject(GroupRequestValidation.error(
                            ErrorCode.UNSTABLE_OFFSET_COMMIT,
                            "open transactions or a topic's restore hold " + unstable.size() + " offsets of group "
                                    + group + "; retry when they have ended")
                    .withRetryAfterMs(UNSTABLE_RETRY_MS));
        }
        return DecisionBuilder.readOnly(
                wanted.isEmpty() ? CommittedOffsets.all(known, context) : CommittedOffsets.of(known, wanted, context));
    }

    /**
     * Kafka's OffsetFetch: as {@link #fetchOffsets}, but also returns negative offsets.
     *
     * @param wanted absent means all
     * @param memberEpoch negative for a caller that is not a member
     * @param requireStable whether to append an {@link FetchedOffset#unstable} entry for each pending partition
     */
    public Decision<List<FetchedOffset>> storedOffsets(
            String group,
            Optional<List<NamedPartitions>> wanted,
            String memberId,
            int memberEpoch,
            boolean requireStable) {
        Group known = context.groups().named(group);
        Optional<FlotillaError> error = MemberValidation.validateFetch(known, memberId, memberEpoch);
        if (error.isPresent()) {
            return DecisionBuilder.reject(error.get());
        }
        List<FetchedOffset> offsets = new ArrayList<>(CommittedOffsets.stored(known, wanted, context));
        if (requireStable) {
            offsets.addAll(CommittedOffsets.unstable(known, wanted, context));
        }
        return DecisionBuilder.readOnly(offsets);
    }

    /** As {@link #fetchOffsets}, and restarts the retention period of the named partitions' offsets. */
    public Decision<List<FetchedOffset>> renewOffsets(String group, List<NamedPartitions> wanted, EventTime now) {
        Group known = context.groups().named(group);
        if (known == null
                || known.isActive()
                || wanted.isEmpty()
                || !known.pending().isEmpty()
                || !CommittedOffsets.unstable(known, Optional.of(wanted), context)
                        .isEmpty()) {
            return fetchOffsets(group, wanted);
        }
        DecisionBuilder builder = new DecisionBuilder(context);
        OffsetExpiry.renew(known, context.topics().existing(wanted), context.settings(), builder, now);
        return builder.build(CommittedOffsets.of(known, wanted, context));
    }

    /** Rejected with GROUP_ID_NOT_FOUND. */
    public Decision<GroupDescription> describe(String group) {
        Group known = context.groups().named(group);
        return known == null
                ? DecisionBuilder.reject(notFound(group))
                : DecisionBuilder.readOnly(Descriptions.describe(known, context));
    }

    /**
     * Lists the groups, ordered by name.
     *
     * @param states the states to include; empty means all
     */
    public Decision<List<ListedGroup>> list(Set<GroupState> states) {
        return DecisionBuilder.readOnly(Descriptions.list(states, context));
    }

    /** The committed offsets of every group that has any, ordered by group name. */
    public Decision<List<GroupOffsets>> offsets() {
        return DecisionBuilder.readOnly(context.groups().all().stream()
                .map(group -> new GroupOffsets(group.name(), CommittedOffsets.all(group, context)))
                .filter(group -> !group.offsets().isEmpty())
                .toList());
    }

    /** Deletes a group and its offsets. Rejected with GROUP_ID_NOT_FOUND or NON_EMPTY_GROUP. */
    public Decision<Nothing> delete(String group) {
        Group known = context.groups().named(group);
        if (known == null) {
            return DecisionBuilder.reject(notFound(group));
        }
        if (known.memberCount() > 0) {
            return DecisionBuilder.reject(nonEmpty(known));
        }
        DecisionBuilder builder = new DecisionBuilder(context);
        List.copyOf(known.offsets().keySet())
                .forEach(partition -> builder.add(new StateChange.Offset(group, partition, null)));
        known.pending().discardIf(partition -> true, builder);
        known.tombstones().forEach(builder::add);
        return builder.done();
    }

    /**
     * Sets or deletes offsets of an empty group atomically: one invalid entry rejects all. Has the errors of
     * {@link #commit}, and NON_EMPTY_GROUP.
     */
    public Decision<List<OffsetResult>> reset(String group, List<OffsetCommit.Entry> offsets, EventTime now) {
        Group known = context.groups().named(group);
        Optional<FlotillaError> error =
                GroupRequestValidation.group(group).or(() -> GroupRequestValidation.offsetCount(offsets.size()));
        if (error.isEmpty() && known != null && known.memberCount() > 0) {
            error = Optional.of(nonEmpty(known));
        }
        error = error.or(() -> checkType(group, ErrorCode.GROUP_ID_NOT_FOUND))
                .or(() -> usage().checkGroup(group, known))
                .or(() -> CommittedOffsets.overQuota(group, offsets, context));
        if (error.isPresent()) {
            return DecisionBuilder.reject(error.get());
        }
        DecisionBuilder builder = new DecisionBuilder(context);
        return builder.build(CommittedOffsets.reset(group, offsets, context, builder, now.wallMs()));
    }

    /**
     * Stores the offsets of a mirror's source, by the rules of {@link CopiedOffsets}. Has the errors of {@link #reset}.
     */
    public Decision<Nothing> copy(String group, List<CopiedOffset> offsets, EventTime now) {
        Group known = context.groups().named(group);
        DecisionBuilder builder = new DecisionBuilder(context);
        Optional<FlotillaError> error = GroupRequestValidation.group(group, true)
                .or(() -> GroupRequestValidation.offsetCount(offsets.size()))
                .or(() -> known != null && known.memberCount() > 0 ? Optional.of(nonEmpty(known)) : Optional.empty())
                .or(() -> checkType(group, ErrorCode.GROUP_ID_NOT_FOUND))
                .or(() -> usage().checkGroup(group, known))
                .or(() -> CopiedOffsets.store(group, offsets, context, builder, now.wallMs()));
        return error.isPresent() ? DecisionBuilder.reject(error.get()) : builder.done();
    }

    /** By the rules of {@link RestoredOffsets}. Returns the partitions for which the group keeps another offset. */
    public Decision<List<Integer>> restore(String group, TopicId topic, List<SavedOffset> offsets, EventTime now) {
        Optional<FlotillaError> error = GroupRequestValidation.group(group, true)
                .or(() -> GroupRequestValidation.offsetCount(offsets.size()))
                .or(() -> checkType(group, ErrorCode.GROUP_ID_NOT_FOUND))
                .or(() -> usage().checkGroup(group, context.groups().named(group)));
        return error.isPresent()
                ? DecisionBuilder.reject(error.get())
                : RestoredOffsets.store(group, topic, offsets, context, now.wallMs());
    }

    /**
     * Kafka's OffsetDelete; keeps the offsets of subscribed topics. Rejected with GROUP_ID_NOT_FOUND or
     * NON_EMPTY_GROUP.
     */
    public Decision<List<OffsetResult>> deleteOffsets(String group, List<NamedPartitions> partitions) {
        Group known = context.groups().named(group);
        if (known == null) {
            return DecisionBuilder.reject(GroupRequestValidation.group(group).orElseGet(() -> notFound(group)));
        }
        Optional<Predicate<TopicId>> subscribed = Descriptions.subscribedTopics(known, context);
        if (subscribed.isEmpty()) {
            return DecisionBuilder.reject(nonEmpty(known));
        }
        DecisionBuilder builder = new DecisionBuilder(context);
        return builder.build(CommittedOffsets.delete(known, partitions, subscribed.get(), context, builder));
    }

    /** The persistent state as records, whose replay gives an equal state. For tests. */
    public Collection<CoordinatorRecord> snapshot() {
        return context.groups().snapshot().stream()
                .map(GroupRecordSerde::encode)
                .toList();
    }

    /** Releases this core's share of the quota. The core must not be used afterwards. */
    public void release() {
        usage().release();
    }

    public boolean contains(String group) {
        return context.groups().named(group) != null;
    }

    /** Rejects the id of a share group, with the error that Kafka has for the request. */
    private Optional<FlotillaError> checkType(String group, ErrorCode code) {
        return isShareGroup.test(group)
                ? Optional.of(GroupRequestValidation.error(
                        code, "group '" + group + "' is a share group; use another group id, or read it as a queue"))
                : Optional.empty();
    }

    private GroupUsage usage() {
        return context.groups().usage();
    }

    private static <R> Decision<R> rejectUnknownMember(MemberStreamId stream) {
        return DecisionBuilder.reject(MemberValidation.unknownMember(stream.group(), stream.memberId()));
    }

    private static FlotillaError notFound(String group) {
        return GroupRequestValidation.error(ErrorCode.GROUP_ID_NOT_FOUND, "there is no group " + group);
    }

    private static FlotillaError nonEmpty(Group group) {
        return GroupRequestValidation.error(
                ErrorCode.NON_EMPTY_GROUP,
                "group " + group.name() + " has " + group.memberCount()
                        + " members; stop them, and wait until the group is empty");
    }
}
