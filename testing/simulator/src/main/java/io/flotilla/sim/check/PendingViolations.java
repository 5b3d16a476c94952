package io.flotilla.sim.check;

import java.util.ArrayDeque;

/** Violations that components report during an event, held until the checks after it. Not thread-safe. */
public final class PendingViolations {
    private record Entry(String predicate, String what) {}

    private final ArrayDeque<Entry> open = new ArrayDeque<>();

    /** Records a violation of the named invariant. */
    public void add(String predicate, String what) {
        open.add(new Entry(predicate, what));
    }

    /** Throws the first recorded violation, if any. */
    public void throwFirst() {
        Entry first = open.peek();
        if (first != null) {
            throw new Violation(first.predicate(), first.what());
        }
    }
}
