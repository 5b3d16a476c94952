package io.flotilla.quorum.liveness;

/** What a probe of a broker's endpoint found. */
public enum ProbeAnswer {
    /** The connection was refused: the registered process is dead. */
    REFUSED(true, "its endpoint refuses connections"),
    /** Another incarnation responded: the registered process is dead. */
    ANOTHER_INCARNATION(true, "another process answers at its endpoint"),
    /** The registered incarnation responded. */
    ALIVE(false, "it answers"),
    /** Inconclusive: a timeout, an unreachable host, a DNS failure or a local error. */
    NO_ANSWER(false, "its endpoint does not answer");

    private final boolean proof;
    private final String finding;

    ProbeAnswer(boolean proof, String finding) {
        this.proof = proof;
        this.finding = finding;
    }

    /** Whether the registered process is dead, provided that a second probe agrees. */
    public boolean proof() {
        return proof;
    }

    /** A description for log messages. */
    public String finding() {
        return finding;
    }
}
