package io.flotilla.sim.group;

import com.google.protobuf.ByteString;
import io.flotilla.broker.coordinator.group.core.classic.ClassicMember;
import io.flotilla.broker.coordinator.group.core.classic.Generation;
import io.flotilla.sim.check.Violation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/**
 * A classic group's generations fence each other: once any member has a newer assignment, the coordinator neither hands
 * out an older one nor accepts commits under it. No member gets two assignments in one generation. Not thread-safe.
 */
final class GenerationsFence {
    private final BooleanSupplier checked;
    private final List<Plan> plans = new ArrayList<>();

    /** When each plan first reached a member, which proves that it was committed by then. */
    private final Map<Integer, Long> receivedNanos = new TreeMap<>();

    /** The assignment that a group leader computed for one generation. */
    record Plan(int number, int generation, List<String> members, long madeNanos) {}

    /** @param checked whether the group's offsets partition has lost no data */
    GenerationsFence(BooleanSupplier checked) {
        this.checked = checked;
    }

    ByteString newPlan(Generation generation, long nowNanos) {
        List<String> members =
                generation.members().stream().map(ClassicMember::id).toList();
        plans.add(new Plan(plans.size(), generation.id(), members, nowNanos));
        return ByteString.copyFromUtf8(Integer.toString(plans.size() - 1));
    }

    Plan onSynced(ByteString assignment, int generation, long sentNanos, long nowNanos) {
        check(!assignment.isEmpty(), "a member of generation " + generation + " got no assignment");
        if (assignment.isEmpty()) {
            return new Plan(-1, generation, List.of(), nowNanos);
        }
        Plan plan = plans.get(Integer.parseInt(assignment.toStringUtf8()));
        receivedNanos.putIfAbsent(plan.number(), nowNanos);
        check(plan.generation() == generation, "a member of generation " + generation + " got " + plan);
        for (int number : receivedNanos.keySet()) {
            Plan other = plans.get(number);
            check(
                    number == plan.number()
                            || other.generation() != generation
                            || Collections.disjoint(other.members(), plan.members()),
                    "one generation has both " + plan + " and " + other);
        }
        requireCurrent("a SyncGroup", plan, sentNanos);
        return plan;
    }

    /**
     * Throws if a request under {@code plan} succeeded although a member had received a newer plan before it was sent.
     * A plan is known to be newer if it was computed after {@code plan} had reached a member.
     */
    void requireCurrent(String request, Plan plan, long sentNanos) {
        long committedNanos = receivedNanos.getOrDefault(plan.number(), Long.MAX_VALUE);
        receivedNanos.forEach((number, nanos) -> check(
                nanos >= sentNanos || plans.get(number).madeNanos() <= committedNanos,
                request + " under " + plan + " succeeded, although a member already had plan " + number));
    }

    /** The number of assignments that have reached a member. */
    int generations() {
        return receivedNanos.size();
    }

    private void check(boolean holds, String violation) {
        if (!holds && checked.getAsBoolean()) {
            throw new Violation("GenerationsFence", violation);
        }
    }
}
