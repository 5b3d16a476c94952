package io.flotilla.sim.check;

/** An invariant does not hold. */
public final class Violation extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String predicate;

    public Violation(String predicate, String seen) {
        super(predicate + ": " + seen);
        this.predicate = predicate;
    }

    /** The name of the invariant. */
    public String predicate() {
        return predicate;
    }
}
