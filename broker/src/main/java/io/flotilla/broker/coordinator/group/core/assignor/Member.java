package io.flotilla.broker.coordinator.group.core.assignor;

import io.flotilla.broker.coordinator.group.core.assignor.AssignmentRequest.MemberSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/** A member's previous and new partition counts per topic, while an assignment is computed. One thread. */
final class Member {
    private final int number;
    private final String id;
    private final MemberSpec spec;
    private final Cohort cohort;
    private final NavigableMap<Integer, Integer> before = new TreeMap<>();
    private final NavigableMap<Integer, Integer> held = new TreeMap<>();
    private int load;

    /** @param number the member's index in id order */
    Member(int number, String id, MemberSpec spec, Cohort cohort) {
        this.number = number;
        this.id = id;
        this.spec = spec;
        this.cohort = cohort;
    }

    int number() {
        return number;
    }

    String id() {
        return id;
    }

    MemberSpec spec() {
        return spec;
    }

    Cohort cohort() {
        return cohort;
    }

    /** The number of partitions assigned to the member, over all topics. */
    int load() {
        return load;
    }

    int held(int topic) {
        return held.getOrDefault(topic, 0);
    }

    /**
     * The topics of which the member has a partition. Topics in which it has gained partitions come first, because
     * reassigning a partition that moves anyway costs nothing.
     */
    List<Integer> topicsToGive() {
        List<Integer> gained = new ArrayList<>();
        List<Integer> kept = new ArrayList<>();
        held.forEach((topic, count) -> (count > before.getOrDefault(topic, 0) ? gained : kept).add(topic));
        gained.addAll(kept);
        return gained;
    }

    /** Counts a partition that the member owned before. Called only by its cohort. */
    void keeps(int topic) {
        before.merge(topic, 1, Integer::sum);
        takes(topic);
    }

    /** Called only by its cohort, which orders its members by load. */
    void takes(int topic) {
        held.merge(topic, 1, Integer::sum);
        load++;
    }

    /** Called only by its cohort. */
    void gives(int topic) {
        held.computeIfPresent(topic, (same, count) -> count == 1 ? null : Integer.valueOf(count - 1));
        load--;
    }
}
