package io.flotilla.broker.coordinator.group.core.assignor;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Balances the members' partition counts as far as their subscriptions allow. While a chain of moves, each to a
 * subscriber of the moved partition's topic, leads from a member to one with at least two fewer partitions, the chain
 * is applied. The result minimizes the largest load, then the second largest, and so on; members with equal
 * subscriptions differ by at most one (Harvey, Ladner, Lovász, Tamir: Semi-matchings for bipartite graphs and load
 * balancing, 2006). The shortest chain from the most loaded member goes first, so if all subscriptions are equal, no
 * equally balanced assignment moves fewer partitions. Single use.
 */
final class LoadBalancing {
    private final AssignmentIndex index;
    /** By cohort: whether its load is final, because no chain from it can improve the balance. */
    private final boolean[] settled;

    private LoadBalancing(AssignmentIndex index) {
        this.index = index;
        this.settled = new boolean[index.cohorts().size()];
    }

    static void apply(AssignmentIndex index) {
        LoadBalancing balance = new LoadBalancing(index);
        for (Member most = balance.heaviest(); most != null; most = balance.heaviest()) {
            balance.moveOneFrom(most);
        }
    }

    /** One move of a chain: a partition of {@code topic} goes to {@code cohort}. */
    private record Hop(Cohort cohort, int topic, @Nullable Hop before) {}

    /** The most loaded member of the unsettled cohorts; null if their loads differ by less than two. */
    private @Nullable Member heaviest() {
        List<Cohort> open = index.cohorts().stream()
                .filter(cohort -> !settled[cohort.number()])
                .toList();
        if (open.isEmpty()) {
            return null;
        }
        int least =
                open.stream().mapToInt(cohort -> cohort.lightest().load()).min().orElseThrow();
        Member most = open.stream()
                .map(Cohort::heaviest)
                .max(Comparator.comparingInt(Member::load))
                .orElseThrow();
        return most.load() - least >= 2 ? most : null;
    }

    private void moveOneFrom(Member member) {
        boolean[] reached = new boolean[settled.length];
        boolean[] visitedTopics = new boolean[index.topicCount()];
        List<Hop> ends = expand(member.topicsToGive(), null, reached, visitedTopics);
        while (!ends.isEmpty()) {
            Hop best = ends.stream()
                    .min(Comparator.comparingInt(hop -> hop.cohort().lightest().load()))
                    .orElseThrow();
            if (best.cohort().lightest().load() <= member.load() - 2) {
                applyChain(member, best);
                return;
            }
            List<Hop> next = new ArrayList<>();
            ends.forEach(hop -> next.addAll(expand(hop.cohort().topics(), hop, reached, visitedTopics)));
            ends = next;
        }
        settle(member.cohort(), reached);
    }

    /** One step of the breadth-first search: the unvisited cohorts that subscribe to one of the topics. */
    private List<Hop> expand(Iterable<Integer> topics, @Nullable Hop from, boolean[] reached, boolean[] visitedTopics) {
        List<Hop> hops = new ArrayList<>();
        for (int topic : topics) {
            if (visitedTopics[topic]) {
                continue;
            }
            visitedTopics[topic] = true;
            for (Cohort cohort : index.subscribers(topic)) {
                if (!settled[cohort.number()] && !reached[cohort.number()]) {
                    reached[cohort.number()] = true;
                    hops.add(new Hop(cohort, topic, from));
                }
            }
        }
        return hops;
    }

    private static void applyChain(Member from, Hop last) {
        Deque<Hop> chain = new ArrayDeque<>();
        for (Hop hop = last; hop != null; hop = hop.before()) {
            chain.addFirst(hop);
        }
        Member source = from;
        while (!chain.isEmpty()) {
            Hop hop = chain.removeFirst();
            Member target = chain.isEmpty()
                    ? hop.cohort().lightest()
                    : hop.cohort().holderOf(chain.getFirst().topic());
            source.cohort().give(source, hop.topic());
            target.cohort().take(target, hop.topic());
            source = target;
        }
    }

    /** Marks the visited cohorts as final: no chain leads out of them, or to a member with two fewer partitions. */
    private void settle(Cohort source, boolean[] reached) {
        settled[source.number()] = true;
        for (int cohort = 0; cohort < reached.length; cohort++) {
            settled[cohort] |= reached[cohort];
        }
    }
}
