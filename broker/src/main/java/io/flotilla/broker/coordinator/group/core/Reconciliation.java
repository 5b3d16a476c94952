package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.request.Assignment;
import io.flotilla.broker.coordinator.group.core.request.MemberNotification;
import io.flotilla.model.id.PartitionId;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * Moves each member independently towards its target assignment (KIP-848). The member first revokes the partitions that
 * are not in its target, then enters the target's epoch, then receives the target partitions that have no owner.
 * Created per run.
 *
 * <p>A partition counts as revoked only after the member has reported, on the same stream, first that it owns the
 * partition and then that it does not. Heartbeats race with assignments, so a heartbeat that omits a partition may have
 * been sent before the member received it. The join that opens a stream lists the owned partitions and races with
 * nothing.
 *
 * <p>Disconnected members are left unchanged, because they may reconnect with their epoch.
 */
final class Reconciliation {
    private final DecisionBuilder builder;
    private final Group group;
    private final GroupContext context;
    private final long nowNanos;

    private Reconciliation(DecisionBuilder builder, Group group, GroupContext context, long nowNanos) {
        this.builder = builder;
        this.group = group;
        this.context = context;
        this.nowNanos = nowNanos;
    }

    /**
     * Reconciles all members, and notifies those whose assignment or epoch changed. A member that is joining gets its
     * assignment in the join response instead.
     */
    static void run(DecisionBuilder builder, Group group, GroupContext context, long nowNanos) {
        Reconciliation reconciliation = new Reconciliation(builder, group, context, nowNanos);
        List<String> members = List.copyOf(group.members().keySet());
        members.forEach(reconciliation::revoke);
        members.forEach(reconciliation::assign);
        members.forEach(reconciliation::notifyMember);
    }

    /**
     * Whether a member has no partitions because its target is not computed yet, or is still owned by other members.
     */
    static boolean isPending(Group group, String memberId, StoredMember member) {
        return member.assigned().isEmpty()
                && (member.epoch() > group.assignmentEpoch()
                        || !group.target(memberId).isEmpty());
    }

    static Assignment assignment(StoredMember member, boolean pending, GroupContext context) {
        return new Assignment(
                member.epoch(),
                context.topics().names(member.assigned()),
                context.settings().heartbeatIntervalMs(),
                member.config().sessionTimeoutMs(),
                pending);
    }

    private void revoke(String memberId) {
        Session session = context.sessions().of(group.name(), memberId);
        if (session == null || !(session.isConnected() || session.hasLeft())) {
            return;
        }
        StoredMember member = member(memberId);
        PartitionSet target = group.target(memberId);
        PartitionSet assigned = member.assigned().where(this::exists);
        PartitionSet surplus = assigned.minus(target);
        PartitionSet confirmed = session.hasLeft() ? PartitionSet.EMPTY : surplus.and(session.owned());
        PartitionSet notOwned = session.hasSentAssignment() ? PartitionSet.EMPTY : surplus.minus(session.owned());
        PartitionSet revoking = member.revoking()
                .where(partition -> exists(partition) && session.owned().contains(partition))
                .plus(confirmed);
        PartitionSet unassigned = session.hasLeft() ? surplus : confirmed.plus(notOwned);
        put(memberId, member, member.holding(assigned.minus(unassigned), revoking));
    }

    private void assign(String memberId) {
        Session session = context.sessions().of(group.name(), memberId);
        if (session == null || !session.isConnected()) {
            return;
        }
        StoredMember member = member(memberId);
        PartitionSet target = group.target(memberId);
        if (!member.revoking().isEmpty() || !target.containsAll(member.assigned())) {
            session.revokeBy(
                    nowNanos + TimeUnit.MILLISECONDS.toNanos(member.config().rebalanceTimeoutMs()));
            context.sessions().schedule(session);
            return;
        }
        session.onRevoked();
        PartitionSet free = target.where(partition -> !group.isOwned(partition));
        StoredMember now = member.holding(member.assigned().plus(free), PartitionSet.EMPTY)
                .inEpoch(Math.max(member.epoch(), group.assignmentEpoch()));
        put(memberId, member, now);
    }

    private void notifyMember(String memberId) {
        Session session = context.sessions().of(group.name(), memberId);
        StoredMember member = member(memberId);
        boolean pending = isPending(group, memberId, member);
        if (session != null
                && session.isConnected()
                && session.hasSentAssignment()
                && !session.isAssignmentSent(member, pending)) {
            session.onAssignmentSent(member, pending);
            builder.addNotification(
                    new MemberNotification.Assigned(session.connection(), assignment(member, pending, context)));
        }
    }

    private StoredMember member(String memberId) {
        return Objects.requireNonNull(group.member(memberId));
    }

    /** A partition of a deleted topic need not be revoked, because it will never be reassigned. */
    private boolean exists(PartitionId partition) {
        return context.topics().has(partition.topic());
    }

    private void put(String memberId, StoredMember before, StoredMember now) {
        if (!now.equals(before)) {
            builder.add(new StateChange.Member(group.name(), memberId, now));
        }
    }
}
