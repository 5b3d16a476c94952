package io.flotilla.bench.drive;

import java.util.BitSet;

/** Checks that a group receives each record, numbered from 0, exactly once. Used by one thread at a time. */
final class GroupLedger {
    private final BitSet received = new BitSet();
    private final String group;
    private int firstMissing;

    GroupLedger(String group) {
        this.group = group;
    }

    void receive(int number) {
        if (received.get(number)) {
            throw new IllegalStateException("group " + group + " received record " + number + " twice");
        }
        received.set(number);
        firstMissing = received.nextClearBit(firstMissing);
    }

    /** Polls until every record below {@code end} has arrived. The poll throws when no more records come. */
    void awaitAll(int end, Runnable poll) {
        try {
            while (firstMissing < end) {
                poll.run();
            }
        } catch (IllegalStateException e) {
            throw new IllegalStateException(
                    "group " + group + " lacks record " + firstMissing + " of " + end + ": " + e.getMessage(), e);
        }
    }
}
