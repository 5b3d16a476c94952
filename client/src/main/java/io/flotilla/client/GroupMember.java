package io.flotilla.client;

import io.flotilla.client.internal.group.GroupPartition;
import io.flotilla.client.internal.group.GroupSnapshot;
import io.flotilla.client.internal.group.GroupSubscription;
import io.flotilla.client.internal.group.Membership;
import io.flotilla.client.internal.group.OffsetCommits;
import io.flotilla.model.error.FlotillaError;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The application thread's side of group membership. Reconciles the owned partitions with the coordinator's target
 * assignment, calls the rebalance listener and reports the result. Only partitions that move are revoked: after their
 * auto-commit, and before new ones are assigned.
 */
final class GroupMember {
    private static final ConsumerRebalanceListener NOBODY = new ConsumerRebalanceListener() {
        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}
    };

    private final ConsumerCore core;
    private final Positions positions;
    private final long timeoutMs;
    private ConsumerRebalanceListener listener = NOBODY;
    private boolean subscribed;
    private int life;
    /** The snapshot revision at the time of subscribing. Failures up to it belong to an earlier subscription. */
    private long since;

    /** The revision of the last reconciled snapshot. */
    private long followed = -1;

    private final Map<TopicPartition, GroupPartition> owned = new TreeMap<>();
    private @Nullable Revocation revocation;

    /** The member has joined or revoked partitions, and onPartitionsAssigned has not been called since. */
    private boolean rebalancing;

    /** Partitions to revoke once their positions are committed. */
    private record Revocation(Set<TopicPartition> going, CompletableFuture<Void> commit) {}

    GroupMember(ConsumerCore core, ConsumerConfig config, Positions positions) {
        this.core = core;
        this.positions = positions;
        this.timeoutMs = config.apiTimeoutMs();
    }

    /** The member incarnation to which commits belong. */
    int life() {
        return subscribed ? life : OffsetCommits.NO_LIFE;
    }

    void subscribe(GroupSubscription wanted, @Nullable ConsumerRebalanceListener heard) {
        core.groupOrRefuse();
        listener = heard == null ? NOBODY : heard;
        since = core.membership().revision();
        rebalancing |= !subscribed;
        subscribed = true;
        core.polls().left(core.clock().nanos());
        tell(membership -> membership.subscribe(wanted));
    }

    private void tell(Consumer<Membership> task) {
        core.loop().execute(() -> task.accept(core.groupOrRefuse().membership()));
    }

    /**
     * Moves towards the target assignment as far as possible without blocking.
     *
     * @throws io.flotilla.model.error.FlotillaException if the group has rejected the member permanently
     */
    void reconcile(Commits commits) {
        while (subscribed) {
            GroupSnapshot latest = core.membership();
            NavigableSet<GroupPartition> target = catchUp(latest) ? latest.target() : null;
            Revocation pending = revocation;
            if (target == null || (pending != null && !pending.commit().isDone())) {
                return;
            }
            if (pending != null) {
                finish(pending);
            } else if (latest.revision() == followed) {
                return;
            } else if (!revoke(target, commits)) {
                followed = latest.revision();
                take(target, latest.pending());
            }
        }
    }

    /** Handles a lost or failed membership. Returns false if the member must rejoin before it has a target. */
    private boolean catchUp(GroupSnapshot latest) {
        if (latest.life() != life) {
            try {
                lose();
            } finally {
                life = latest.life();
                rebalancing = true;
                revocation = null;
            }
        }
        FlotillaError failure = latest.failure();
        if (failure != null && latest.revision() > since) {
            throw failure.exception();
        }
        if (latest.idle()) {
            tell(Membership::comeBack);
            return false;
        }
        return true;
    }

    private void lose() {
        if (owned.isEmpty()) {
            return;
        }
        Set<TopicPartition> lost = new TreeSet<>(owned.keySet());
        try {
            listener.onPartitionsLost(lost);
        } finally {
            drop(lost);
        }
    }

    /** Starts revoking the partitions that are not in the target. Returns false if there are none. */
    private boolean revoke(NavigableSet<GroupPartition> target, Commits commits) {
        Set<TopicPartition> going = new TreeSet<>();
        owned.forEach((name, partition) -> {
            if (!target.contains(partition)) {
                going.add(name);
            }
        });
        if (going.isEmpty()) {
            return false;
        }
        going.forEach(name -> positions.get(name).leave());
        revocation = new Revocation(going, commits.settle(going, timeoutMs));
        return true;
    }

    private void finish(Revocation pending) {
        rebalancing = true;
        revocation = null;
        try {
            listener.onPartitionsRevoked(new TreeSet<>(pending.going()));
        } finally {
            drop(pending.going());
            tellOwned();
        }
    }

    private void take(NavigableSet<GroupPartition> target, boolean pending) {
        Map<TopicPartition, GroupPartition> added = new TreeMap<>();
        for (GroupPartition partition : target) {
            TopicPartition name = new TopicPartition(
                    partition.name().topic(), partition.name().partition());
            if (!owned.containsKey(name)) {
                added.put(name, partition);
            }
        }
        owned.putAll(added);
        positions.begin(added.values());
        tellOwned();
        // Not if it keeps partitions: a listener that passes its argument to seekToEnd would skip their records.
        if (!added.isEmpty() || (rebalancing && !pending && owned.isEmpty())) {
            rebalancing = false;
            listener.onPartitionsAssigned(new TreeSet<>(added.keySet()));
        }
    }

    private void drop(Collection<TopicPartition> partitions) {
        positions.end(partitions);
        List.copyOf(partitions).forEach(owned::remove);
    }

    private void tellOwned() {
        int told = life;
        long seen = followed;
        Set<GroupPartition> holds = new TreeSet<>(owned.values());
        tell(membership -> membership.own(told, seen, holds));
    }

    /** Revokes all partitions and leaves the group, waiting for the coordinator's response until the deadline. */
    void leave(Commits commits, Waits waits, long deadline) {
        if (!subscribed) {
            return;
        }
        try {
            giveUp(commits, waits, deadline);
        } finally {
            subscribed = false;
            revocation = null;
            drop(new TreeSet<>(owned.keySet()));
            listener = NOBODY;
            CompletableFuture<Void> gone = new CompletableFuture<>();
            tell(membership -> membership.leave(() -> {
                gone.complete(null);
                core.buffer().nudge();
            }));
            waits.forEnd(gone::isDone, deadline);
            life = core.membership().life();
            followed = core.membership().revision();
        }
    }

    private void giveUp(Commits commits, Waits waits, long deadline) {
        if (core.membership().life() != life) {
            lose();
            return;
        }
        Set<TopicPartition> going = new TreeSet<>(owned.keySet());
        CompletableFuture<Void> commit =
                commits.settle(going, Math.max(1, Math.min(timeoutMs, waits.left(deadline) / 1_000_000)));
        waits.forEnd(commit::isDone, deadline);
        if (!going.isEmpty()) {
            listener.onPartitionsRevoked(going);
        }
    }
}
