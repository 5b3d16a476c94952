package io.flotilla.broker.coordinator.transaction.core;

import java.util.Comparator;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds the idle ids that their application has moved on from. Flink's sink uses each id once, and names it
 * PREFIX-SUBTASK-CHECKPOINT. Such an id is superseded once a higher one of its series has been used after it. Only a
 * commit supersedes a commit, because a restored job repeats those of its last checkpoint. One thread.
 */
final class SerialIds {
    private static final Pattern SUFFIX = Pattern.compile("-\\d{1,5}-(\\d{1,18})\\z");

    private record Position(String series, boolean committed, long number) {}

    /** The serial ids that are not superseded. */
    private final NavigableMap<Position, TransactionalIdState> latest =
            new TreeMap<>(Comparator.comparing(Position::series)
                    .thenComparing(Position::committed)
                    .thenComparingLong(Position::number));

    private final NavigableSet<TransactionalIdState> superseded = new TreeSet<>(TransactionalIdState.OLDEST_FIRST);

    /** @param state of an id that has become idle */
    void add(TransactionalIdState state) {
        Position position = positionOf(state);
        if (position == null) {
            return;
        }
        long startMs = state.latest().map(Transaction::startMs).orElse(state.updatedMs());
        var earlier = latest.subMap(new Position(position.series(), position.committed(), 0), true, position, false);
        while (!earlier.isEmpty() && earlier.firstEntry().getValue().updatedMs() < startMs) {
            superseded.add(earlier.pollFirstEntry().getValue());
        }
        latest.put(position, state);
    }

    void remove(TransactionalIdState state) {
        Position position = positionOf(state);
        if (position != null && !superseded.remove(state)) {
            latest.remove(position, state);
        }
    }

    /** The oldest superseded id, unless it was updated after the given time. */
    @Nullable
    String supersededSince(long timeMs) {
        return superseded.isEmpty() || superseded.first().updatedMs() > timeMs
                ? null
                : superseded.first().id();
    }

    /** Null for an id that has another form, has had several transactions, or fences requests by its state. */
    private static @Nullable Position positionOf(TransactionalIdState state) {
        if (state.nextNumber() > 2 || state.sequence() != null || state.lockToken() != 0) {
            return null;
        }
        Matcher suffix = SUFFIX.matcher(state.id());
        return suffix.find()
                ? new Position(
                        state.id().substring(0, suffix.start(1)),
                        state.phase() == TransactionalIdState.Phase.COMPLETE_COMMIT,
                        Long.parseLong(suffix.group(1)))
                : null;
    }
}
