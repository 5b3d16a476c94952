package io.flotilla.sim.fault;

/** One kind of fault. Stateless: it registers its own repair with the {@link FaultContext}. */
public interface Fault {
    /** A hyphenated name for the statistics. */
    String kind();

    /**
     * Injects the fault at a random target. Returns whether it took effect; one that takes effect later counts itself.
     */
    boolean inject(FaultContext context);
}
