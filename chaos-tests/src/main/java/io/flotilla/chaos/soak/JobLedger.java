package io.flotilla.chaos.soak;

import io.flotilla.chaos.soak.SoakChecker.Kind;
import java.util.BitSet;

/** What clients were told about the jobs of one queue, which are numbered from 0. Not thread-safe. */
final class JobLedger {
    private final String queue;
    private final SoakChecker checker;
    /** Acknowledged to their producer, and never delivered. */
    private final BitSet pending = new BitSet();

    private final BitSet accepted = new BitSet();
    private int sent;

    JobLedger(String queue, SoakChecker checker) {
        this.queue = queue;
        this.checker = checker;
    }

    /** Numbers a job that is about to be sent. */
    int next() {
        return sent++;
    }

    void onPublished(int job) {
        pending.set(job);
    }

    void onDelivered(int job) {
        if (job >= sent || accepted.get(job)) {
            checker.report(Kind.WRONG_READ, queue + " delivered job " + job + ", which was accepted or never sent");
        }
        pending.clear(job);
    }

    void onAccepted(int job) {
        accepted.set(job);
    }

    /** Whether a job from {@code from} to below {@code to} awaits its first delivery. */
    boolean hasPending(int from, int to) {
        int first = pending.nextSetBit(from);
        return first >= 0 && first < to;
    }

    /** Takes the queue's depth, and the jobs in its log. A job whose publish or accept failed may count or not. */
    void check(long depth, BitSet stored) {
        pending.stream()
                .filter(job -> !stored.get(job))
                .forEach(job -> checker.report(Kind.LOSS, queue + " lacks the unfinished job " + job));
        int least = pending.cardinality();
        int most = sent - accepted.cardinality();
        if (depth < least || depth > most) {
            checker.report(
                    depth < least ? Kind.LOSS : Kind.WRONG_READ,
                    queue + " has depth " + depth + ", but " + least + " to " + most + " jobs are unfinished");
        }
    }

    @Override
    public String toString() {
        return "%s: %,d jobs accepted, %,d left".formatted(queue, accepted.cardinality(), pending.cardinality());
    }
}
