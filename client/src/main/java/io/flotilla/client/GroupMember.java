package io.flotilla.client;

import io.flotilla.client.internal.group.GroupPartition;
import io.flotilla.client.internal.group.GroupSettings;
import io.flotilla.client.internal.group.GroupSnapshot;
import io.flotilla.client.internal.group.GroupSubscription;
import io.flotilla.client.internal.group.Membership;
import io.flotilla.client.internal.group.OffsetCommits;
import io.flotilla.model.error.FlotillaError;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The application thread's side of group membership. Reconciles the owned partitions with the coordinator's target
 * assignment, calls the rebalance listener and reports the result. Only partitions that move are revoked. They are
 * auto-committed first, and revoked before new ones are assigned.
 */
final class GroupMember {
    private static final ConsumerRebalanceListener NO_LISTENER = new ConsumerRebalanceListener() {
        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}
    };

    private final ConsumerCore core;
    private final Positions positions;
    private final long timeoutMs;
    private final Optional<GroupSettings> settings;
    private ConsumerRebalanceListener listener = NO_LISTENER;
    private boolean subscribed;
    private int incarnation;
    /** The snapshot revision at the time of subscribing. Failures up to it belong to an earlier subscription. */
    private long subscribedAtRevision;

    /** The revision of the last reconciled snapshot. */
    private long reconciledRevision = -1;

    private final Map<TopicPartition, GroupPartition> owned = new TreeMap<>();
    private @Nullable Revocation revocation;

    /** The member has joined or revoked partitions, and onPartitionsAssigned has not been called since. */
    private boolean rebalancing;

    private boolean suspended;

    /** Partitions to revoke once their positions are committed. */
    private record Revocation(Set<TopicPartition> revoked, CompletableFuture<Void> commit) {}

    GroupMember(ConsumerCore core, ConsumerConfig config, Positions positions) {
        this.core = core;
        this.positions = positions;
        this.timeoutMs = config.apiTimeoutMs();
        this.settings = config.group();
    }

    /** The {@link GroupSnapshot#incarnation} to commit in; NO_INCARNATION without a subscription. */
    int incarnation() {
        return subscribed ? incarnation : OffsetCommits.NO_INCARNATION;
    }

    ConsumerGroupMetadata metadata() {
        Membership membership = core.requireGroup().membership();
        GroupSettings group = settings.orElseThrow();
        return new ConsumerGroupMetadata(
                group.group(),
                membership.epochIn(incarnation()).orElse(-1),
                subscribed ? membership.memberId() : "",
                group.place().instanceId());
    }

    void subscribe(GroupSubscription wanted, @Nullable ConsumerRebalanceListener newListener) {
        core.requireGroup();
        listener = newListener == null ? NO_LISTENER : newListener;
        subscribedAtRevision = core.membership().revision();
        rebalancing |= !subscribed;
        subscribed = true;
        core.polls().left(core.clock().nanos());
        onLoop(membership -> membership.subscribe(wanted));
    }

    private void onLoop(Consumer<Membership> task) {
        core.loop().execute(() -> task.accept(core.requireGroup().membership()));
    }

    /**
     * Moves towards the target assignment as far as possible without blocking.
     *
     * @throws io.flotilla.model.error.FlotillaException if the group has rejected the member permanently
     */
    void reconcile(Commits commits) {
        while (subscribed) {
            GroupSnapshot latest = core.membership();
            suspended = latest.suspended();
            NavigableSet<GroupPartition> target = catchUp(latest) ? latest.target() : null;
            Revocation pending = revocation;
            if (target == null || (pending != null && !pending.commit().isDone())) {
                return;
            }
            if (pending != null) {
                finish(pending);
            } else if (latest.revision() == reconciledRevision) {
                return;
            } else if (!revoke(target, commits)) {
                reconciledRevision = latest.revision();
                assign(target, latest.pending());
            }
        }
    }

    /** {@link GroupSnapshot#suspended} as of the last {@link #reconcile}, which has dropped any lost partitions. */
    boolean isSuspended() {
        return subscribed && suspended;
    }

    /** Handles a lost or failed membership. Returns false if the member must rejoin before it has a target. */
    private boolean catchUp(GroupSnapshot latest) {
        if (latest.incarnation() != incarnation) {
            try {
                loseAll();
            } finally {
                incarnation = latest.incarnation();
                rebalancing = true;
                revocation = null;
            }
        }
        FlotillaError failure = latest.failure();
        if (failure != null && latest.revision() > subscribedAtRevision) {
            throw failure.exception();
        }
        if (latest.idle()) {
            onLoop(Membership::rejoin);
            return false;
        }
        return true;
    }

    private void loseAll() {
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
        Set<TopicPartition> revoked = new TreeSet<>();
        owned.forEach((name, partition) -> {
            if (!target.contains(partition)) {
                revoked.add(name);
            }
        });
        if (revoked.isEmpty()) {
            return false;
        }
        revoked.forEach(name -> positions.get(name).leave());
        revocation = new Revocation(revoked, commits.settle(revoked, timeoutMs));
        return true;
    }

    private void finish(Revocation pending) {
        rebalancing = true;
        revocation = null;
        try {
            listener.onPartitionsRevoked(new TreeSet<>(pending.revoked()));
        } finally {
            drop(pending.revoked());
            reportOwned();
        }
    }

    private void assign(NavigableSet<GroupPartition> target, boolean pending) {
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
        reportOwned();
        // Passes an empty set only if nothing is owned: to seekToEnd, an empty set means all assigned partitions.
        if (!added.isEmpty() || (rebalancing && !pending && owned.isEmpty())) {
            rebalancing = false;
            listener.onPartitionsAssigned(new TreeSet<>(added.keySet()));
        }
    }

    private void drop(Collection<TopicPartition> partitions) {
        positions.end(partitions);
        List.copyOf(partitions).forEach(owned::remove);
    }

    private void reportOwned() {
        int ownerIncarnation = incarnation;
        long seen = reconciledRevision;
        Set<GroupPartition> ownedNow = new TreeSet<>(owned.values());
        onLoop(membership -> membership.own(ownerIncarnation, seen, ownedNow));
    }

    /** Revokes all partitions and leaves the group, waiting for the coordinator's response until the deadline. */
    void leave(Commits commits, Waits waits, long deadline) {
        if (!subscribed) {
            return;
        }
        try {
            revokeAll(commits, waits, deadline);
        } finally {
            subscribed = false;
            revocation = null;
            drop(new TreeSet<>(owned.keySet()));
            listener = NO_LISTENER;
            CompletableFuture<Void> left = new CompletableFuture<>();
            onLoop(membership -> membership.leave(() -> {
                left.complete(null);
                core.buffer().signal();
            }));
            waits.forCondition(left::isDone, deadline);
            incarnation = core.membership().incarnation();
            reconciledRevision = core.membership().revision();
        }
    }

    private void revokeAll(Commits commits, Waits waits, long deadline) {
        if (core.membership().incarnation() != incarnation) {
            loseAll();
            return;
        }
        Set<TopicPartition> revoked = new TreeSet<>(owned.keySet());
        CompletableFuture<Void> commit =
                commits.settle(revoked, Math.max(1, Math.min(timeoutMs, waits.left(deadline) / 1_000_000)));
        waits.forCondition(commit::isDone, deadline);
        if (!revoked.isEmpty()) {
            listener.onPartitionsRevoked(revoked);
        }
    }
}
