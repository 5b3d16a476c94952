package io.flotilla.broker.coordinator.group.core.assignor;

import io.flotilla.model.id.TopicId;
import java.util.Collections;
import java.util.Comparator;
import java.util.NavigableMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Members that are interchangeable because they have the same subscription and rack. Partitions are assigned to
 * cohorts, and within a cohort to the least loaded member. One thread.
 */
final class Cohort {
    /** The rack of members that sent none. */
    static final int NO_RACK = -1;

    private final int number;
    private final int rack;
    private final SortedSet<TopicId> subscribed;
    private final TreeSet<Member> byLoad =
            new TreeSet<>(Comparator.comparingInt(Member::load).thenComparingInt(Member::number));
    private final NavigableMap<Integer, Integer> held = new TreeMap<>();

    Cohort(int number, int rack, SortedSet<TopicId> subscribed) {
        this.number = number;
        this.rack = rack;
        this.subscribed = subscribed;
    }

    int number() {
        return number;
    }

    int rack() {
        return rack;
    }

    boolean isSubscribedTo(TopicId topic) {
        return subscribed.contains(topic);
    }

    int size() {
        return byLoad.size();
    }

    /** The member with the fewest partitions; the first by id on a tie. */
    Member lightest() {
        return byLoad.first();
    }

    /** The member with the most partitions; the last by id on a tie. */
    Member heaviest() {
        return byLoad.last();
    }

    /** The topics of which the cohort is assigned at least one partition. */
    SortedSet<Integer> topics() {
        return Collections.unmodifiableSortedSet(held.navigableKeySet());
    }

    /** The most loaded member that is assigned a partition of the topic. The cohort must have one. */
    Member holderOf(int topic) {
        return byLoad.descendingSet().stream()
                .filter(member -> member.held(topic) > 0)
                .findFirst()
                .orElseThrow();
    }

    /** In ascending order of load. */
    SortedSet<Member> members() {
        return Collections.unmodifiableSortedSet(byLoad);
    }

    void join(Member member) {
        byLoad.add(member);
    }

    /** Counts a partition that the member owned before, and keeps unless balancing moves it. */
    void keep(Member member, int topic) {
        byLoad.remove(member);
        member.keeps(topic);
        held.merge(topic, 1, Integer::sum);
        byLoad.add(member);
    }

    void take(Member member, int topic) {
        byLoad.remove(member);
        member.takes(topic);
        held.merge(topic, 1, Integer::sum);
        byLoad.add(member);
    }

    void give(Member member, int topic) {
        byLoad.remove(member);
        member.gives(topic);
        held.computeIfPresent(topic, (same, count) -> count == 1 ? null : Integer.valueOf(count - 1));
        byLoad.add(member);
    }
}
