package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.request.Assignment;
import io.flotilla.broker.coordinator.group.core.request.Heartbeat;
import io.flotilla.broker.coordinator.group.core.request.JoinParams;
import io.flotilla.broker.coordinator.group.core.request.MemberLease;
import io.flotilla.broker.coordinator.group.core.request.MemberNotification;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BrokersImage;
import io.flotilla.model.image.FeatureRange;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Adds, updates and removes members. A change that may affect the target assignment bumps the group epoch in its first
 * record, so a coordinator that loads only part of the change recomputes the assignment. Created per decision.
 */
final class Membership {
    private final GroupContext context;
    private final DecisionBuilder builder;
    private final EventTime now;

    Membership(GroupContext context, DecisionBuilder builder, EventTime now) {
        this.context = context;
        this.builder = builder;
        this.now = now;
    }

    /** The join must have been validated. */
    Assignment handleJoin(JoinParams join) {
        return handleJoin(join, StoredMember.MemberConfig.of(join, context.settings()));
    }

    Assignment handleJoin(JoinParams join, StoredMember.MemberConfig config) {
        String group = join.group();
        String memberId = join.memberId();
        Group before = context.groups().named(group);
        if (before != null && before.hasClassicGeneration()) {
            new ClassicUpgrade(before, context).run(builder, now);
        }
        StoredMember known = before == null ? null : before.member(memberId);
        String owner = join.memberEpoch() > 0 ? null : MemberValidation.instanceOwner(join, before);
        if (before != null && owner != null && known == null) {
            replaceStaticMember(before, owner, memberId, config);
        } else if (before != null && known != null) {
            if (owner != null) {
                remove(before, owner, replaced(owner));
            }
            rejoin(before, memberId, known, config.withLease(known.config().lease()));
        } else {
            join(group, before, memberId, config);
        }
        return connect(join, memberId, config);
    }

    void heartbeat(Heartbeat heartbeat, Session session) {
        Group group = group(session);
        StoredMember member = member(group, session);
        session.expireAt(deadlineAfter(member.config().sessionTimeoutMs()));
        Optional<StoredMember.MemberConfig> config = heartbeat
                .subscription()
                .filter(subscription -> !subscription.equals(member.config().subscription()))
                .map(member.config()::withSubscription);
        config.ifPresent(changed -> rejoin(group, session.memberId(), member, changed));
        heartbeat.lease().ifPresent(lease -> grantLease(group, session, lease));
        heartbeat
                .owned()
                .ifPresent(owned ->
                        session.setOwned(context.topics().existing(owned).and(member.held())));
        if (heartbeat.owned().isPresent() && !group.isSettled()) {
            Reconciliation.run(builder, group, context, now.nanos());
        }
        context.sessions().schedule(session);
    }

    /** Stores the lease if it differs from the last, so that the next coordinator knows its broker and duration. */
    private void grantLease(Group group, Session session, MemberLease lease) {
        extendLease(session, lease);
        if (context.topics().featureLevel() >= FeatureRange.STREAM_BROKERS) {
            StoredMember member = member(group, session);
            rejoin(group, session.memberId(), member, member.config().withLease(Optional.of(lease)));
        }
    }

    private void extendLease(Session session, MemberLease lease) {
        session.extendLease(deadlineAfter(lease.durationMs() + GroupSettings.LEASE_MARGIN_MS));
    }

    /**
     * Gives the members of newly fenced brokers until the end of their leases to send a heartbeat. A broker in
     * controlled shutdown ends its open streams itself, after it has committed their offsets.
     */
    void brokersChanged(Group group, BrokersImage before) {
        BrokersImage brokers = context.topics().brokers();
        group.members().forEach((memberId, member) -> {
            if (isOnFencedBroker(member, brokers) && !isOnFencedBroker(member, before)) {
                Session session = Objects.requireNonNull(context.sessions().of(group.name(), memberId));
                int brokerId = member.config().lease().orElseThrow().brokerId();
                if (!session.isConnected()
                        || !brokers.broker(brokerId).orElseThrow().shuttingDown()) {
                    session.expireBy(now.nanos());
                    context.sessions().schedule(session);
                }
            }
        });
    }

    private static boolean isOnFencedBroker(StoredMember member, BrokersImage brokers) {
        return member.config()
                .lease()
                .filter(lease -> brokers.isFenced(lease.brokerId(), lease.brokerEpoch()))
                .isPresent();
    }

    /** Handles a KIP-848 heartbeat, which is the only time at which such a member can be reconciled. */
    void poll(Heartbeat heartbeat, Session session, int sessionTimeoutMs) {
        StoredMember member = member(group(session), session);
        rejoin(group(session), session.memberId(), member, member.config().withSessionTimeoutMs(sessionTimeoutMs));
        heartbeat(heartbeat, session);
        if (!group(session).isReconciled(session.memberId())) {
            Reconciliation.run(builder, group(session), context, now.nanos());
        }
    }

    void leave(Session session, boolean releaseInstanceId) {
        Group group = group(session);
        StoredMember member = member(group, session);
        if (releaseInstanceId || !member.isStatic()) {
            session.disconnect();
            remove(group, session.memberId(), MemberValidation.unknownMember(group.name(), session.memberId()));
            return;
        }
        session.markLeft();
        session.expireAt(deadlineAfter(member.config().sessionTimeoutMs()));
        context.sessions().schedule(session);
        Reconciliation.run(builder, group, context, now.nanos());
    }

    /** A dynamic member gets a short grace period to reconnect; a static one keeps its session deadline. */
    void disconnect(Session session) {
        StoredMember member = member(group(session), session);
        session.disconnect();
        if (isOnFencedBroker(member, context.topics().brokers())) {
            session.expireBy(now.nanos());
        } else if (!member.isStatic()) {
            session.expireBy(deadlineAfter(GroupSettings.RECONNECT_GRACE_MS));
        }
        context.sessions().schedule(session);
    }

    /**
     * Starts a session for a stored member, which then has its session timeout to reconnect. If its broker is fenced,
     * it has only as long as a lease from the previous coordinator can last.
     */
    Session restoreSession(Group group, String memberId, StoredMember member) {
        Session session = context.sessions().begin(group.name(), memberId, now.nanos());
        session.expireAt(deadlineAfter(member.config().sessionTimeoutMs()));
        member.config().lease().ifPresent(stored -> extendLease(session, stored));
        if (isOnFencedBroker(member, context.topics().brokers())) {
            session.expireBy(now.nanos());
        }
        context.sessions().schedule(session);
        return session;
    }

    /** Removes the member if its session or revocation deadline has passed, and otherwise reschedules its timer. */
    void expire(Session session) {
        Group group = group(session);
        StoredMember member = member(group, session);
        if (session.expiryNanos() <= now.nanos()) {
            remove(group, session.memberId(), removed(session, expiryReason(session, member)));
        } else if (session.revocationDeadlineNanos() <= now.nanos()) {
            String reason =
                    "did not revoke its partitions within " + member.config().rebalanceTimeoutMs() + " ms";
            remove(group, session.memberId(), removed(session, reason));
        } else {
            context.sessions().schedule(session);
        }
    }

    private String expiryReason(Session session, StoredMember member) {
        if (isOnFencedBroker(member, context.topics().brokers())) {
            return "ran in broker " + member.config().lease().orElseThrow().brokerId() + ", which is fenced";
        }
        return session.isLive()
                ? "sent no heartbeat for " + member.config().sessionTimeoutMs() + " ms"
                : "disconnected and did not reconnect";
    }

    private Assignment connect(JoinParams join, String memberId, StoredMember.MemberConfig config) {
        Group group = Objects.requireNonNull(context.groups().named(join.group()));
        Session known = context.sessions().of(join.group(), memberId);
        if (known != null && known.isConnected()) {
            builder.addNotification(new MemberNotification.Ended(known.connection(), replaced(memberId)));
        }
        Session session = known == null ? context.sessions().begin(join.group(), memberId, now.nanos()) : known;
        StoredMember member = member(group, session);
        PartitionSet owned = join.memberEpoch() == 0
                ? PartitionSet.EMPTY
                : context.topics().existing(join.owned()).and(member.held());
        session.connect(join.peer(), owned);
        session.expireAt(deadlineAfter(config.sessionTimeoutMs()));
        context.sessions().schedule(session);
        Reconciliation.run(builder, group, context, now.nanos());
        StoredMember reconciled = member(group, session);
        boolean pending = Reconciliation.isPending(group, memberId, reconciled);
        session.onAssignmentSent(reconciled, pending);
        return Reconciliation.assignment(reconciled, pending, context);
    }

    private void join(String name, @Nullable Group before, String memberId, StoredMember.MemberConfig config) {
        StoredHeader header = before == null ? null : before.header();
        boolean first = before == null || !before.hasMembers();
        StoredHeader next = (header == null ? StoredHeader.created(now.wallMs()) : header).nextEpoch();
        builder.add(new StateChange.Header(name, next));
        if (before != null && before.storedGeneration() != null) {
            builder.add(new StateChange.Classic(name, null));
        }
        builder.addSubscription(
                new StateChange.Member(name, memberId, StoredMember.joining(config, next.epoch())), now);
        targetsDue(name, first ? context.settings().initialRebalanceDelayMs() : 0);
    }

    private void rejoin(Group group, String memberId, StoredMember member, StoredMember.MemberConfig config) {
        if (config.equals(member.config())) {
            return;
        }
        maybeBumpGroupEpoch(group, member.config(), config);
        builder.addSubscription(new StateChange.Member(group.name(), memberId, member.with(config)), now);
    }

    /**
     * The previous member is deleted first, so a prefix of these records may leave a partition without an owner, but
     * never with two.
     */
    private void replaceStaticMember(Group group, String owner, String memberId, StoredMember.MemberConfig config) {
        StoredMember member = Objects.requireNonNull(group.member(owner));
        PartitionSet target = group.target(owner);
        maybeBumpGroupEpoch(group, member.config(), config);
        removeTarget(group, owner);
        builder.add(new StateChange.Member(group.name(), owner, null));
        context.sessions().end(group.name(), owner);
        builder.addSubscription(
                new StateChange.Member(
                        group.name(),
                        memberId,
                        StoredMember.joining(config, group.epoch()).holding(member.assigned(), PartitionSet.EMPTY)),
                now);
        if (!target.isEmpty()) {
            builder.add(new StateChange.Target(group.name(), memberId, target));
        }
    }

    private void maybeBumpGroupEpoch(Group group, StoredMember.MemberConfig before, StoredMember.MemberConfig after) {
        if (!after.assignsLike(before)) {
            builder.add(new StateChange.Header(
                    group.name(), Objects.requireNonNull(group.header()).nextEpoch()));
            targetsDue(group.name(), 0);
        }
    }

    void remove(Group group, String memberId, FlotillaError reason) {
        StoredHeader next = Objects.requireNonNull(group.header()).nextEpoch();
        boolean last = group.members().size() == 1;
        builder.add(new StateChange.Header(group.name(), last ? next.emptySince(now.wallMs()) : next));
        removeTarget(group, memberId);
        builder.add(new StateChange.Member(group.name(), memberId, null));
        Session session = context.sessions().of(group.name(), memberId);
        if (session != null && session.isConnected()) {
            builder.addNotification(new MemberNotification.Ended(session.connection(), reason));
        }
        context.sessions().end(group.name(), memberId);
        if (last) {
            context.groups().usage().reserve(group.name(), 0);
        } else {
            targetsDue(group.name(), 0);
        }
    }

    private void removeTarget(Group group, String memberId) {
        if (group.targets().containsKey(memberId)) {
            builder.add(new StateChange.Target(group.name(), memberId, null));
        }
    }

    private void targetsDue(String group, int delayMs) {
        context.sessions().targetsDueAt(group, deadlineAfter(delayMs));
    }

    private long deadlineAfter(int ms) {
        return now.nanos() + TimeUnit.MILLISECONDS.toNanos(ms);
    }

    private Group group(Session session) {
        return Objects.requireNonNull(context.groups().named(session.group()));
    }

    private static StoredMember member(Group group, Session session) {
        return Objects.requireNonNull(group.member(session.memberId()));
    }

    private static FlotillaError replaced(String memberId) {
        return GroupRequestValidation.error(
                ErrorCode.UNKNOWN_MEMBER_ID, "member " + memberId + " opened a newer stream; closing this one");
    }

    private static FlotillaError removed(Session session, String reason) {
        return GroupRequestValidation.error(
                ErrorCode.UNKNOWN_MEMBER_ID,
                "member " + session.memberId() + " was removed from group " + session.group() + ": it " + reason
                        + "; join with member epoch 0");
    }
}
