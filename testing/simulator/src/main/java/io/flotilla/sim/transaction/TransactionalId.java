package io.flotilla.sim.transaction;

/** A transactional id, with the state that its application keeps across restarts. */
final class TransactionalId {
    final String name;
    final int timeoutMs;
    /** Of the current Transact request. */
    long sequence = 1;

    TransactionalId(String name, int timeoutMs) {
        this.name = name;
        this.timeoutMs = timeoutMs;
    }
}
