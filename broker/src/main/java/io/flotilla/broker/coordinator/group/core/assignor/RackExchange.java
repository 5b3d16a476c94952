package io.flotilla.broker.coordinator.group.core.assignor;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Improves rack locality by swapping the new owners of partitions that move anyway. A partition is local if its owner's
 * rack has a replica. A non-local partition displaces a second, which displaces a third, and so on, until the last goes
 * to the first one's owner: an augmenting path in a bipartite matching. Loads stay balanced and no further partition
 * moves. If all subscriptions are equal, no other exchange makes more partitions local. Single use.
 */
final class RackExchange {
    private final AssignmentIndex index;
    private final int[] owners;
    /** By cohort: the partitions that moved to it and are local. */
    private final List<NavigableSet<Integer>> local = new ArrayList<>();
    /** By cohort: the partitions that moved to it and are not local. */
    private final List<NavigableSet<Integer>> remote = new ArrayList<>();
    /** By cohort: whether searches skip it, because no augmenting path passes through it. */
    private final boolean[] exhausted;

    private RackExchange(AssignmentIndex index, int[] owners) {
        this.index = index;
        this.owners = owners;
        this.exhausted = new boolean[index.cohorts().size()];
        index.cohorts().forEach(cohort -> {
            local.add(new TreeSet<>());
            remote.add(new TreeSet<>());
        });
    }

    /** Improves the owners in place. */
    static void apply(AssignmentIndex index, int[] owners) {
        RackExchange exchange = new RackExchange(index, owners);
        List<Integer> moved = IntStream.range(0, owners.length)
                .filter(partition -> owners[partition] != index.before(partition))
                .boxed()
                .toList();
        moved.forEach(exchange::enter);
        moved.stream()
                .filter(partition -> !index.isLocal(exchange.home(partition), partition))
                .sorted(Comparator.comparingInt(
                                (Integer partition) -> exchange.owner(partition).load())
                        .reversed())
                .toList()
                .forEach(exchange::improve);
    }

    /** One step of a path: a partition moves to {@code cohort} and displaces one of that cohort's partitions. */
    private record Step(
            Cohort cohort, int partition, @Nullable Step before) {}

    private void improve(int partition) {
        Cohort home = home(partition);
        if (index.isLocal(home, partition)) {
            return; // an earlier exchange made it local
        }
        boolean[] reached = new boolean[exhausted.length];
        List<Step> steps = steps(partition, null, reached);
        for (int next = 0; next < steps.size(); next++) {
            Step step = steps.get(next);
            if (step.cohort() == home) {
                shift(chain(step), owner(partition));
                return;
            }
            Integer last = nonLocalSubscribedBy(step.cohort(), home);
            if (last != null) {
                Deque<Integer> chain = chain(step);
                chain.addLast(last);
                shift(chain, owner(partition));
                return;
            }
            Member lighter = step.cohort().lightest();
            if (lighter.load() < owner(partition).load()) {
                shift(chain(step), lighter);
                return;
            }
            local.get(step.cohort().number()).forEach(other -> steps.addAll(steps(other, step, reached)));
        }
        exhaust(steps);
    }

    /** The steps to the unvisited cohorts in which the partition would be local. */
    private List<Step> steps(int partition, @Nullable Step before, boolean[] reached) {
        List<Step> steps = new ArrayList<>();
        for (Cohort cohort : index.localSubscribers(partition)) {
            if (!reached[cohort.number()] && !exhausted[cohort.number()]) {
                reached[cohort.number()] = true;
                steps.add(new Step(cohort, partition, before));
            }
        }
        return steps;
    }

    private @Nullable Integer nonLocalSubscribedBy(Cohort cohort, Cohort home) {
        return remote.get(cohort.number()).stream()
                .filter(partition -> index.isSubscribed(home, partition))
                .findFirst()
                .orElse(null);
    }

    /**
     * After a failed search, excludes the visited cohorts from later searches if all partitions that moved to them are
     * local: no augmenting path can then leave them or end in them.
     */
    private void exhaust(List<Step> steps) {
        if (steps.stream().allMatch(step -> remote.get(step.cohort().number()).isEmpty())) {
            steps.forEach(step -> exhausted[step.cohort().number()] = true);
        }
    }

    /** The partitions of a path, in the order in which each displaces the next. */
    private static Deque<Integer> chain(Step last) {
        Deque<Integer> chain = new ArrayDeque<>();
        for (Step step = last; step != null; step = step.before()) {
            chain.addFirst(step.partition());
        }
        return chain;
    }

    /** Moves each partition to the owner of the next, and the last to {@code end}. */
    private void shift(Deque<Integer> chain, Member end) {
        List<Integer> partitions = List.copyOf(chain);
        List<Member> newOwners = new ArrayList<>();
        partitions.stream().skip(1).map(this::owner).forEach(newOwners::add);
        newOwners.add(end);
        for (int i = 0; i < partitions.size(); i++) {
            move(partitions.get(i), newOwners.get(i));
        }
    }

    private void move(int partition, Member target) {
        int topic = index.topicOf(partition);
        Member source = owner(partition);
        leave(partition);
        source.cohort().give(source, topic);
        target.cohort().take(target, topic);
        owners[partition] = target.number();
        enter(partition);
    }

    private void enter(int partition) {
        movedSetOf(partition).add(partition);
    }

    private void leave(int partition) {
        movedSetOf(partition).remove(partition);
    }

    private NavigableSet<Integer> movedSetOf(int partition) {
        Cohort home = home(partition);
        return (index.isLocal(home, partition) ? local : remote).get(home.number());
    }

    private Member owner(int partition) {
        return index.member(owners[partition]);
    }

    private Cohort home(int partition) {
        return owner(partition).cohort();
    }
}
