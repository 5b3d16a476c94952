package io.flotilla.client;

import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;

/** How a consumer gets its partitions; the modes are mutually exclusive. Owned by the application's thread. */
final class Subscription {
    private Mode mode = Mode.NONE;
    private final Set<String> topics = new TreeSet<>();

    enum Mode {
        NONE("nothing"),
        PARTITIONS("manually assigned partitions"),
        TOPICS("topics"),
        PATTERN("a pattern");

        private final String what;

        Mode(String what) {
            this.what = what;
        }
    }

    /**
     * Sets the mode and topics.
     *
     * @throws IllegalStateException if another mode is in use
     */
    void set(Mode next, Collection<String> names) {
        if (mode != Mode.NONE && mode != next) {
            throw new IllegalStateException("the consumer reads " + mode.what + " and cannot read " + next.what
                    + " as well: call unsubscribe first");
        }
        mode = next;
        topics.clear();
        topics.addAll(names);
    }

    void clear() {
        mode = Mode.NONE;
        topics.clear();
    }

    /** Whether a group assigns the partitions. */
    boolean isGroupManaged() {
        return mode == Mode.TOPICS || mode == Mode.PATTERN;
    }

    Mode mode() {
        return mode;
    }

    Set<String> topics() {
        return Set.copyOf(topics);
    }
}
