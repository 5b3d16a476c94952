package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.request.Assignment;
import io.flotilla.broker.coordinator.group.core.request.ConsumerHeartbeat;
import io.flotilla.broker.coordinator.group.core.request.Heartbeat;
import io.flotilla.broker.coordinator.group.core.request.JoinParams;
import io.flotilla.broker.coordinator.group.core.request.MemberStreamId;
import io.flotilla.broker.coordinator.group.core.request.Subscription;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.GroupConfigKey;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Handles the heartbeats of Kafka's KIP-848 consumers, which share groups with native members. Such a member counts as
 * connected only during its heartbeat, so its epoch and assignment change only when the response can report them.
 * Created per decision.
 */
record PollingMembers(GroupContext context, EventTime now) {
    /** The heartbeat interval during a rebalance; short, because assignments cannot be pushed to these members. */
    private static final int REBALANCING_INTERVAL_MS = 200;

    private static final Subscription NO_TOPICS = new Subscription(new TreeSet<>(), Optional.empty());

    Decision<Assignment> heartbeat(ConsumerHeartbeat heartbeat) {
        if (heartbeat.memberEpoch() == ConsumerHeartbeat.JOIN) {
            return join(asJoin(heartbeat, heartbeat.options().instanceId(), subscription(heartbeat, NO_TOPICS)));
        }
        Group group = context.groups().named(heartbeat.group());
        StoredMember member = group == null ? null : group.member(heartbeat.memberId());
        Session session = context.sessions().of(heartbeat.group(), heartbeat.memberId());
        if (member == null
                || session == null
                || session.isConnected()
                || member.config().classic()) {
            return DecisionBuilder.reject(MemberValidation.unknownMember(heartbeat.group(), heartbeat.memberId()));
        }
        var builder = new DecisionBuilder(context);
        if (heartbeat.memberEpoch() < 0) {
            new Membership(context, builder, now).leave(session, heartbeat.memberEpoch() == ConsumerHeartbeat.LEAVE);
            return builder.build(new Assignment(heartbeat.memberEpoch(), List.of(), 0, 0, false));
        }
        Subscription subscription = subscription(heartbeat, member.config().subscription());
        Optional<FlotillaError> error =
                validate(asJoin(heartbeat, member.config().instanceId(), subscription), member, session);
        if (error.isPresent()) {
            return DecisionBuilder.reject(error.get());
        }
        PartitionSet sent = session.isLive() ? member.assigned() : null;
        session.beginPoll(heartbeat.options().host(), member);
        new Membership(context, builder, now)
                .poll(
                        new Heartbeat(
                                new MemberStreamId(heartbeat.group(), heartbeat.memberId(), Session.POLL),
                                heartbeat.owned(),
                                Optional.of(subscription)),
                        session,
                        sessionTimeoutMs(heartbeat.group()));
        return builder.build(endPoll(session, sent));
    }

    private static Subscription subscription(ConsumerHeartbeat heartbeat, Subscription before) {
        return new Subscription(
                heartbeat.topics().<SortedSet<String>>map(TreeSet::new).orElse(before.topics()),
                heartbeat.regex().or(before::regex).filter(pattern -> !pattern.isEmpty()));
    }

    /** The native join that is equivalent to the heartbeat. */
    private JoinParams asJoin(ConsumerHeartbeat heartbeat, Optional<String> instanceId, Subscription subscription) {
        ConsumerHeartbeat.Options options = heartbeat.options();
        return new JoinParams(
                heartbeat.group(),
                heartbeat.memberId(),
                heartbeat.memberEpoch(),
                instanceId,
                options.rack(),
                subscription,
                options.assignor(),
                sessionTimeoutMs(heartbeat.group()),
                options.rebalanceTimeoutMs(),
                heartbeat.owned().orElse(List.of()),
                new JoinParams.Peer(Session.POLL, options.clientId(), options.host()));
    }

    private int sessionTimeoutMs(String group) {
        return context.topics()
                .groupConfig(
                        group,
                        GroupConfigKey.CONSUMER_SESSION_TIMEOUT_MS,
                        context.settings().kafkaSessionTimeoutMs());
    }

    private Optional<FlotillaError> validate(JoinParams rejoin, StoredMember member, Session session) {
        if (session.hasLeft()) {
            return Optional.of(GroupRequestValidation.error(
                    ErrorCode.FENCED_MEMBER_EPOCH, "member " + rejoin.memberId() + " has left; join with epoch 0"));
        }
        return MemberValidation.validateJoin(rejoin, context, now.nanos())
                .or(() -> rejoin.subscription().equals(member.config().subscription())
                        ? Optional.empty()
                        : GroupRequestValidation.size(rejoin.subscription()))
                .or(() -> Admission.subscription(rejoin.group(), rejoin.memberId(), rejoin.subscription(), context));
    }

    private Decision<Assignment> join(JoinParams join) {
        Optional<FlotillaError> error = GroupRequestValidation.member(join, context)
                .or(() -> GroupRequestValidation.size(join.subscription()))
                .or(() -> MemberValidation.validateJoin(join, context, now.nanos()))
                .or(() -> Admission.join(join, context));
        if (error.isPresent()) {
            return DecisionBuilder.reject(error.get());
        }
        var builder = new DecisionBuilder(context);
        Group before = context.groups().named(join.group());
        boolean first = before == null || (!before.hasMembers() && !before.hasClassicGeneration());
        if (first) {
            // As in Kafka, the initial rebalance delay does not apply. The join keeps a deadline that is set.
            context.sessions().targetsDueAt(join.group(), now.nanos());
        }
        new Membership(context, builder, now).handleJoin(join);
        if (first) {
            TargetAssignments.assignIfDue(join.group(), builder, context, now);
        }
        return builder.build(
                endPoll(Objects.requireNonNull(context.sessions().of(join.group(), join.memberId())), null));
    }

    /**
     * Responses carry the full assignment until the member confirms it, so the next one makes up for a lost one.
     *
     * @param sent the assignment of this coordinator's previous response
     */
    private Assignment endPoll(Session session, @Nullable PartitionSet sent) {
        session.endPoll();
        Group group = Objects.requireNonNull(context.groups().named(session.group()));
        StoredMember member = Objects.requireNonNull(group.member(session.memberId()));
        int intervalMs = context.topics()
                .groupConfig(
                        session.group(),
                        GroupConfigKey.CONSUMER_HEARTBEAT_INTERVAL_MS,
                        context.settings().heartbeatIntervalMs());
        return new Assignment(
                member.epoch(),
                context.topics().names(member.assigned()),
                group.isReconciled(session.memberId()) ? intervalMs : Math.min(intervalMs, REBALANCING_INTERVAL_MS),
                member.config().sessionTimeoutMs(),
                false,
                member.assigned().equals(sent)
                        ? Optional.of(context.topics().names(session.owned()))
                        : Optional.empty());
    }
}
