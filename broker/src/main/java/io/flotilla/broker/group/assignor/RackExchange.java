package io.flotilla.broker.group.assignor;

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
    private final AssignmentIndex roster;
    private final int[] owners;
    /** By cohort: the partitions that moved to it and are local. */
    private final List<NavigableSet<Integer>> local = new ArrayList<>();
    /** By cohort: the partitions that moved to it and are not local. */
    private final List<NavigableSet<Integer>> remote = new ArrayList<>();
    /** By cohort: whether searches skip it, because no augmenting path passes through it. */
    private final boolean[] exhausted;

    private RackExchange(AssignmentIndex roster, int[] owners) {
        this.roster = roster;
        this.owners = owners;
        this.exhausted = new boolean[roster.cohorts().size()];
        roster.cohorts().forEach(cohort -> {
            local.add(new TreeSet<>());
            remote.add(new TreeSet<>());
        });
    }

    /** Improves the owners in place. */
    static void apply(AssignmentIndex roster, int[] owners) {
        RackExchange exchange = new RackExchange(roster, owners);
        List<Integer> moved = IntStream.range(0, owners.length)
                .filter(partition -> owners[partition] != roster.before(partition))
                .boxed()
                .toList();
        moved.forEach(exchange::enter);
        moved.stream()
                .filter(partition -> !roster.isLocal(exchange.home(partition), partition))
                .sorted(Comparator.comparingInt(
                                (Integer partition) -> exchange.owner(partition).load())
                        .reversed())
                .toList()
                .forEach(exchange::improve);
    }

    /** One step of a path: a partition moves to {@code cohort} and displaces one of that cohort's partitions. */
    private record Step(Cohort cohort, int comer, @Nullable Step before) {}

    private void improve(int partition) {
        Cohort home = home(partition);
        if (roster.isLocal(home, partition)) {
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
            Integer last = remoteThatSuits(step.cohort(), home);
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
        for (Cohort cohort : roster.localSubscribers(partition)) {
            if (!reached[cohort.number()] && !exhausted[cohort.number()]) {
                reached[cohort.number()] = true;
                steps.add(new Step(cohort, partition, before));
            }
        }
        return steps;
    }

    private @Nullable Integer remoteThatSuits(Cohort cohort, Cohort home) {
        return remote.get(cohort.number()).stream()
                .filter(partition -> roster.isSubscribed(home, partition))
                .findFirst()
                .orElse(null);
    }

    /**
     * After a failed search no path leaves the visited cohorts. If all their partitions are local, none ever ends
     * there.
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
            chain.addFirst(step.comer());
        }
        return chain;
    }

    /** Moves each partition to the owner of the next, and the last to {@code end}. */
    private void shift(Deque<Integer> chain, Member end) {
        List<Integer> comers = List.copyOf(chain);
        List<Member> places = new ArrayList<>();
        comers.stream().skip(1).map(this::owner).forEach(places::add);
        places.add(end);
        for (int index = 0; index < comers.size(); index++) {
            hand(comers.get(index), places.get(index));
        }
    }

    private void hand(int partition, Member taker) {
        int topic = roster.topicOf(partition);
        Member giver = owner(partition);
        leave(partition);
        giver.cohort().give(giver, topic);
        taker.cohort().take(taker, topic);
        owners[partition] = taker.number();
        enter(partition);
    }

    private void enter(int partition) {
        placesOf(partition).add(partition);
    }

    private void leave(int partition) {
        placesOf(partition).remove(partition);
    }

    private NavigableSet<Integer> placesOf(int partition) {
        Cohort home = home(partition);
        return (roster.isLocal(home, partition) ? local : remote).get(home.number());
    }

    private Member owner(int partition) {
        return roster.member(owners[partition]);
    }

    private Cohort home(int partition) {
        return owner(partition).cohort();
    }
}
