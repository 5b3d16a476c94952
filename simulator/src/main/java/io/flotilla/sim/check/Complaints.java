package io.flotilla.sim.check;

import java.util.ArrayDeque;

/** Violations that components report during an event, held until the checks after it. Not thread-safe. */
public final class Complaints {
    private record Complaint(String predicate, String what) {}

    private final ArrayDeque<Complaint> open = new ArrayDeque<>();

    /** Records a violation of the named invariant. */
    public void add(String predicate, String what) {
        open.add(new Complaint(predicate, what));
    }

    /** Throws the first recorded violation, if any. */
    public void look() {
        Complaint first = open.peek();
        if (first != null) {
            throw new Violation(first.predicate(), first.what());
        }
    }
}
