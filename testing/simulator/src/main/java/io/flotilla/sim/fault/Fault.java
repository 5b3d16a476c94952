package io.flotilla.sim.fault;

/** One kind of fault. Stateless: it registers its own repair with the {@link FaultContext}. */
public interface Fault {
    /** A hyphenated name for the statistics. */
    String kind();

    /**
     * Injects the fault at a random target, and returns whether it took effect. A fault that takes effect later returns
     * false, and calls {@code FaultContext.countInjected} at that time.
     */
    boolean inject(FaultContext context);
}
