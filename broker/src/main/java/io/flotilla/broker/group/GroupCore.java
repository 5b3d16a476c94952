package io.flotilla.broker.group;

import io.flotilla.broker.group.Decision.Nothing;
import io.flotilla.broker.group.classic.ClassicJoin;
import io.flotilla.broker.group.classic.ClassicResponse;
import io.flotilla.broker.group.classic.ClassicSync;
import io.flotilla.broker.group.classic.MemberIdentity;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.id.TopicId;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.concurrent.TimeUnit;

/**
 * All groups of one partition of {@code __consumer_offsets}: what survives a fail-over, which is the replay of that
 * partition's records, and what does not, which is who is connected and when it was heard.
 *
 * <p>Life: {@link #replay} every record of the log, then {@link #loaded} once, then any inputs, each with a time that
 * never goes back. Every decision's records are replayed here before it is returned, so that the next one builds on
 * them; the shell appends them in order, and gives answers and pushes, in order, once all that was decided before is
 * committed (R18). When an append is refused, or its outcome unknown, or the leader epoch is lost, this object is
 * thrown away and another one is loaded from the log. Any prefix of the records is a state to go on from.
 *
 * <p>Targets are computed in {@link #tick}, for many inputs at once: call it when {@link #nextDeadlineNanos} has come,
 * which after a change of a group is at once, best after a batch of inputs.
 *
 * <p>One thread. Call {@link #release} before discarding it.
 */
public final class GroupCore {
    private static final long ASSIGNMENT_RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final OffsetExpiry expiry = new OffsetExpiry();
    private final ClassicGroups classic;
    private GroupContext context;
    private boolean loaded;

    /**
     * Groups of which nothing is known yet.
     *
     * @param settings limits and times
     * @param assignors one or more with different names; the first is the default
     */
    public GroupCore(GroupSettings settings, List<Assignor> assignors) {
        this(settings, assignors, GroupQuota.unlimited());
    }

    /** @param quota shared by all cores of a broker; growth beyond it is refused with POLICY_VIOLATION */
    public GroupCore(GroupSettings settings, List<Assignor> assignors, GroupQuota quota) {
        if (assignors.isEmpty()) {
            throw new IllegalArgumentException("at least one assignor is required");
        }
        this.context = new GroupContext(
                settings,
                new Groups(quota),
                new Sessions(),
                GroupTopics.NONE,
                new TopicPatterns(GroupTopics.NONE),
                List.copyOf(assignors));
        this.classic = new ClassicGroups(context.groups(), settings);
    }

    /**
     * One record of the log, oldest first; before {@link #loaded} only. Records of other kinds than this version knows
     * are skipped. Throws IllegalArgumentException where the bytes are no record of groups.
     */
    public void replay(GroupRecord record) {
        Invariant.check(!loaded, "a record was replayed after loading finished");
        GroupRecordSerde.decode(record).ifPresent(context.groups()::apply);
    }

    /**
     * The whole log was replayed. Every member gets its session timeout to be heard again. What a predecessor left
     * half-done is completed.
     *
     * @param topics of a metadata revision that is not before the leadership's, so that a topic that is not there was
     *     deleted
     */
    public Decision<Nothing> loaded(GroupTopics topics, EventTime now) {
        Invariant.check(!loaded, "the log is loaded twice");
        loaded = true;
        context = context.with(topics);
        DecisionBuilder builder = new DecisionBuilder(context.groups());
        for (Group group : List.copyOf(context.groups().all())) {
            new ClassicUpgrade(group, context).rollBackIfIncomplete(builder);
            classic.restore(group, now);
            GroupRefresh.run(group, context, builder, now);
        }
        expiry.start(context.settings(), now.nanos());
        return builder.done();
    }

    /** The metadata changed; costs next to nothing unless topics were created, deleted or extended. */
    public Decision<Nothing> topicsChanged(GroupTopics topics, EventTime now) {
        GroupTopics before = context.topics();
        context = context.with(topics);
        DecisionBuilder builder = new DecisionBuilder(context.groups());
        if (!topics.sameAs(before)) {
            List<TopicId> deleted = before.deletedIn(topics);
            for (Group group : List.copyOf(context.groups().all())) {
                deleted.forEach(topic -> CommittedOffsets.forget(group, topic, builder));
                NewPartitionOffsets.onTopicsChanged(group, before, context, builder, now);
                GroupRefresh.renewTargets(group, context, builder, now);
            }
        }
        return builder.done();
    }

    /**
     * A member joins, or comes back. The answer is what it is to hold so far, often nothing until the first push. An
     * earlier stream of the member gets a {@link MemberNotification.Ended}.
     *
     * <p>Refused with INVALID_GROUP_ID, INVALID_REQUEST (ids, epoch, timeouts, names), INVALID_SESSION_TIMEOUT,
     * INVALID_REGULAR_EXPRESSION, UNSUPPORTED_ASSIGNOR, GROUP_MAX_SIZE_REACHED, UNRELEASED_INSTANCE_ID (with a retry
     * delay where waiting helps), UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH, and the errors of {@link ClassicUpgrade}.
     */
    public Decision<Assignment> join(JoinParams join, EventTime now) {
        Optional<FlotillaError> refusal = GroupRequestValidation.join(join, context)
                .or(() -> MemberValidation.validateJoin(join, context, now.nanos()))
                .or(() -> Admission.join(join, context));
        if (refusal.isPresent()) {
            return DecisionBuilder.reject(refusal.get());
        }
        DecisionBuilder builder = new DecisionBuilder(context.groups());
        return builder.build(new Membership(context, builder, now).handleJoin(join));
    }

    /**
     * A member was heard. The answer is its epoch. Refused with UNKNOWN_MEMBER_ID where the connection is not, or no
     * longer, the member's, and with INVALID_REGULAR_EXPRESSION or INVALID_REQUEST for a subscription that cannot be.
     */
    public Decision<Integer> heartbeat(Heartbeat heartbeat, EventTime now) {
        Session session = context.sessions().on(heartbeat.stream());
        if (session == null) {
            return rejectUnknownMember(heartbeat.stream());
        }
        Optional<FlotillaError> refusal = heartbeat
                .subscription()
                .flatMap(subscription -> GroupRequestValidation.subscription(subscription)
                        .or(() -> Admission.subscription(session.group(), session.memberId(), subscription, context)));
        if (refusal.isPresent()) {
            return DecisionBuilder.reject(refusal.get());
        }
        int told = session.sentEpoch();
        DecisionBuilder builder = new DecisionBuilder(context.groups());
        new Membership(context, builder, now).heartbeat(heartbeat, session);
        return builder.build(told);
    }

    /**
     * A member goes. A static one keeps its partitions for its session timeout, unless it gives up its place. Refused
     * with UNKNOWN_MEMBER_ID where the connection is not the member's.
     */
    public Decision<Nothing> leave(MemberStreamId stream, boolean releaseInstanceId, EventTime now) {
        Session session = context.sessions().on(stream);
        if (session == null) {
            return rejectUnknownMember(stream);
        }
        DecisionBuilder builder = new DecisionBuilder(context.groups());
        new Membership(context, builder, now).leave(session, releaseInstanceId);
        return builder.done();
    }

    /**
     * A member's stream broke, or ended without a leave: it has {@link GroupSettings#RETURN_GRACE_MS} to come back, a
     * static one its session timeout. Nothing happens when the connection is not, or no longer, the member's. Changes
     * nothing that is logged; {@link #nextDeadlineNanos} may come nearer.
     */
    public void disconnected(MemberStreamId stream, EventTime now) {
        Session session = context.sessions().on(stream);
        if (session != null) {
            new Membership(context, new DecisionBuilder(context.groups()), now).disconnect(session);
        }
    }

    /** Kafka's ConsumerGroupHeartbeat. Refused as {@link #join} is. */
    public Decision<Assignment> poll(ConsumerHeartbeat heartbeat, EventTime now) {
        return new PollingMembers(context, now).heartbeat(heartbeat);
    }

    /**
     * Kafka's JoinGroup. Without a result the request is parked, and a later decision has a
     * {@link MemberNotification.Responded} for it.
     *
     * @param requestId unique among requests and member streams; at least 1
     */
    public Decision<Optional<ClassicResponse>> joinClassic(
            String group, ClassicJoin join, long requestId, EventTime now) {
        Optional<FlotillaError> error = GroupRequestValidation.group(group).or(() -> classic.validate(join));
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

    /** The group, if it has members that the coordinator assigns. */
    private Optional<MixedGroup> mixed(String group, EventTime now) {
        return Optional.ofNullable(context.groups().named(group))
                .filter(Group::hasMembers)
                .map(known -> new MixedGroup(known, context, now));
    }

    /**
     * Does what is due: targets, members whose time is over, offsets that expired. Does at most a bounded amount, and
     * has a deadline in the past when there is more.
     */
    public Decision<Nothing> tick(EventTime now) {
        DecisionBuilder builder = new DecisionBuilder(context.groups());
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
                assign(timer.group(), builder, now);
            }
        }
        classic.tick(builder, now);
        expiry.run(context, builder, now);
        return builder.done();
    }

    /**
     * When to call {@link #tick} next, nanoseconds of {@link EventTime}; Long.MAX_VALUE when nothing will ever be due.
     */
    public long nextDeadlineNanos() {
        long sessions = Math.min(context.sessions().nextNanos(), classic.nextNanos());
        return context.groups().all().isEmpty() ? sessions : Math.min(sessions, expiry.nextNanos());
    }

    /**
     * Commits offsets. The answer has a result for each entry, in their order.
     *
     * <p>Refused as a whole with INVALID_GROUP_ID, INVALID_REQUEST (number of entries), UNKNOWN_MEMBER_ID (also from
     * outside where the group has members), STALE_MEMBER_EPOCH and FENCED_MEMBER_EPOCH (of an epoch that the member
     * cannot know). An entry is refused with UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, OFFSET_METADATA_TOO_LARGE or
     * INVALID_REQUEST.
     */
    public Decision<List<OffsetResult>> commit(OffsetCommit commit, EventTime now) {
        Optional<FlotillaError> refusal = GroupRequestValidation.group(commit.group(), commit.kafka())
                .or(() -> GroupRequestValidation.offsetCount(commit.offsets().size()))
                .or(() ->
                        MemberValidation.validateCommit(commit, context.groups().named(commit.group()), now.nanos()))
                .or(() -> usage().checkGroup(context.groups().named(commit.group())));
        if (refusal.isPresent()) {
            return DecisionBuilder.reject(refusal.get());
        }
        DecisionBuilder builder = new DecisionBuilder(context.groups());
        return builder.build(CommittedOffsets.commit(commit, context, builder, now.wallMs()));
    }

    /**
     * Committed offsets of a group, in the order of topic ids and partitions; none for a group that does not exist.
     * Omits negative offsets. Refused with INVALID_GROUP_ID.
     *
     * @param wanted empty means all
     */
    public Decision<List<FetchedOffset>> fetchOffsets(String group, List<NamedPartitions> wanted) {
        Optional<FlotillaError> refusal = GroupRequestValidation.group(group);
        if (refusal.isPresent()) {
            return DecisionBuilder.reject(refusal.get());
        }
        Group known = context.groups().named(group);
        return DecisionBuilder.readOnly(
                wanted.isEmpty() ? CommittedOffsets.all(known, context) : CommittedOffsets.of(known, wanted, context));
    }

    /**
     * Kafka's OffsetFetch: as {@link #fetchOffsets}, but also returns negative offsets.
     *
     * @param wanted absent means all
     */
    public Decision<List<FetchedOffset>> storedOffsets(String group, Optional<List<NamedPartitions>> wanted) {
        return DecisionBuilder.readOnly(CommittedOffsets.stored(context.groups().named(group), wanted, context));
    }

    /** As {@link #fetchOffsets}, and restarts the retention period of the named partitions' offsets. */
    public Decision<List<FetchedOffset>> renewOffsets(String group, List<NamedPartitions> wanted, EventTime now) {
        Group known = context.groups().named(group);
        if (known == null || known.isActive() || wanted.isEmpty()) {
            return fetchOffsets(group, wanted);
        }
        DecisionBuilder builder = new DecisionBuilder(context.groups());
        OffsetExpiry.renew(known, context.topics().existing(wanted), context.settings(), builder, now);
        return builder.build(CommittedOffsets.of(known, wanted, context));
    }

    /** A group. Refused with GROUP_ID_NOT_FOUND. */
    public Decision<GroupDescription> describe(String group) {
        Group known = context.groups().named(group);
        return known == null
                ? DecisionBuilder.reject(notFound(group))
                : DecisionBuilder.readOnly(Descriptions.describe(known, context));
    }

    /**
     * All groups, in the order of their names.
     *
     * @param states only groups in these; empty means all
     */
    public Decision<List<ListedGroup>> list(Set<GroupState> states) {
        return DecisionBuilder.readOnly(Descriptions.list(states, context));
    }

    /** What every group has committed that has committed anything, in the order of their names. */
    public Decision<List<GroupOffsets>> offsets() {
        return DecisionBuilder.readOnly(context.groups().all().stream()
                .map(group -> new GroupOffsets(group.name(), CommittedOffsets.all(group, context)))
                .filter(group -> !group.offsets().isEmpty())
                .toList());
    }

    /** Deletes a group with its offsets. Refused with GROUP_ID_NOT_FOUND and NON_EMPTY_GROUP. */
    public Decision<Nothing> delete(String group) {
        Group known = context.groups().named(group);
        if (known == null) {
            return DecisionBuilder.reject(notFound(group));
        }
        if (known.memberCount() > 0) {
            return DecisionBuilder.reject(nonEmpty(known));
        }
        DecisionBuilder builder = new DecisionBuilder(context.groups());
        List.copyOf(known.offsets().keySet())
                .forEach(partition -> builder.add(new StateChange.Offset(group, partition, null)));
        known.tombstones().forEach(builder::add);
        return builder.done();
    }

    /**
     * Sets or takes away offsets of a group without members: all, or none where one entry is refused. Refused as
     * {@link #commit} is, and with NON_EMPTY_GROUP.
     */
    public Decision<List<OffsetResult>> reset(String group, List<OffsetCommit.Entry> offsets, EventTime now) {
        Group known = context.groups().named(group);
        Optional<FlotillaError> refusal =
                GroupRequestValidation.group(group).or(() -> GroupRequestValidation.offsetCount(offsets.size()));
        if (refusal.isEmpty() && known != null && known.memberCount() > 0) {
            refusal = Optional.of(nonEmpty(known));
        }
        refusal = refusal.or(() -> usage().checkGroup(known))
                .or(() -> CommittedOffsets.overQuota(group, offsets, context));
        if (refusal.isPresent()) {
            return DecisionBuilder.reject(refusal.get());
        }
        DecisionBuilder builder = new DecisionBuilder(context.groups());
        return builder.build(CommittedOffsets.reset(group, offsets, context, builder, now.wallMs()));
    }

    /**
     * Kafka's OffsetDelete: keeps the offsets of subscribed topics. Refused with GROUP_ID_NOT_FOUND, NON_EMPTY_GROUP.
     */
    public Decision<List<OffsetResult>> deleteOffsets(String group, List<NamedPartitions> partitions) {
        Group known = context.groups().named(group);
        if (known == null) {
            return DecisionBuilder.reject(GroupRequestValidation.group(group).orElseGet(() -> notFound(group)));
        }
        Optional<SortedSet<TopicId>> subscribed = Descriptions.subscribedTopics(known, context);
        if (subscribed.isEmpty()) {
            return DecisionBuilder.reject(nonEmpty(known));
        }
        DecisionBuilder builder = new DecisionBuilder(context.groups());
        return builder.build(CommittedOffsets.delete(known, partitions, subscribed.get(), context, builder));
    }

    /** The state that survives, as records: replaying them into another core gives an equal state. For tests. */
    public Collection<GroupRecord> snapshot() {
        return context.groups().snapshot().stream()
                .map(GroupRecordSerde::encode)
                .toList();
    }

    /** Returns this core's share of the quota; it takes no input afterwards. */
    public void release() {
        usage().release();
    }

    private GroupUsage usage() {
        return context.groups().usage();
    }

    private void assign(String name, DecisionBuilder builder, EventTime now) {
        Group group = context.groups().named(name);
        if (context.sessions().takeTargetsDue(name, now.nanos()) && group != null && group.hasMembers()) {
            if (!usage().admitAssignment(
                            name, TargetAssignments.subscribedPartitions(group.subscriptions(), context))) {
                // The subscribed topics outgrew the quota. Members keep their partitions until there is room.
                context.sessions().targetsDueAt(name, now.nanos() + ASSIGNMENT_RETRY_NANOS);
                return;
            }
            TargetAssignments.compute(builder, group, context);
            Reconciliation.run(builder, group, context, now.nanos());
        }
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
