package io.flotilla.quorum.liveness;

/** The result of probing a broker's endpoint. */
public enum ProbeResult {
    /** The connection was refused: the registered process is dead. */
    REFUSED(true, "its endpoint refuses connections"),
    /** Another incarnation responded: the registered process is dead. */
    ANOTHER_INCARNATION(true, "another process answers at its endpoint"),
    /** The registered incarnation responded. */
    ALIVE(false, "it answers"),
    /** Inconclusive: a timeout, an unreachable host, a DNS failure or a local error. */
    NO_RESPONSE(false, "its endpoint does not answer");

    private final boolean provesDead;
    private final String finding;

    ProbeResult(boolean provesDead, String finding) {
        this.provesDead = provesDead;
        this.finding = finding;
    }

    /** Whether the registered process is dead, provided that a second probe agrees. */
    public boolean provesDead() {
        return provesDead;
    }

    /** A description for log messages. */
    public String finding() {
        return finding;
    }
}
