package io.flotilla.broker.coordinator.transaction.core;

import java.util.Comparator;
import java.util.Map;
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
    private static final Pattern SUFFIX = Pattern.compile("-(\\d{1,5})-(\\d{1,18})\\z");

    private record Job(long owner, String prefix) {
        static final Comparator<Job> ORDER =
                Comparator.comparingLong(Job::owner).thenComparing(Job::prefix);
    }

    private record Position(Job job, int subtask, boolean committed, long number) {}

    /** The serial ids that are not superseded. */
    private final NavigableMap<Position, TransactionalIdState> latest =
            new TreeMap<>(Comparator.comparing(Position::job, Job.ORDER)
                    .thenComparingInt(Position::subtask)
                    .thenComparing(Position::committed)
                    .thenComparingLong(Position::number));

    /** Has no empty set. */
    private final Map<Job, NavigableSet<TransactionalIdState>> superseded = new TreeMap<>(Job.ORDER);

    /** @param state of an id that has become idle */
    void add(TransactionalIdState state) {
        Position position = positionOf(state);
        if (position == null) {
            return;
        }
        long startMs = state.latest().map(Transaction::startMs).orElse(state.updatedMs());
        var first = new Position(position.job(), position.subtask(), position.committed(), 0);
        var earlier = latest.subMap(first, true, position, false);
        while (!earlier.isEmpty() && earlier.firstEntry().getValue().updatedMs() < startMs) {
            superseded
                    .computeIfAbsent(position.job(), job -> new TreeSet<>(TransactionalIdState.OLDEST_FIRST))
                    .add(earlier.pollFirstEntry().getValue());
        }
        latest.put(position, state);
    }

    void remove(TransactionalIdState state) {
        Position position = positionOf(state);
        if (position != null && !latest.remove(position, state)) {
            superseded.computeIfPresent(position.job(), (job, ids) -> ids.remove(state) && ids.isEmpty() ? null : ids);
        }
    }

    /** The oldest superseded id of the new id's job, if that has more than {@code kept}. */
    @Nullable
    TransactionalIdState oldestSuperseded(long owner, String newId, int kept) {
        Position position = parse(owner, newId, false);
        NavigableSet<TransactionalIdState> ids = position == null ? null : superseded.get(position.job());
        return ids == null || ids.size() <= kept ? null : ids.first();
    }

    /** Null for an id that has another form, has had several transactions, or fences requests by its state. */
    private static @Nullable Position positionOf(TransactionalIdState state) {
        if (state.nextNumber() > 2 || state.sequence() != null || state.lockToken() != 0) {
            return null;
        }
        return parse(state.owner(), state.id(), state.phase() == TransactionalIdState.Phase.COMPLETE_COMMIT);
    }

    private static @Nullable Position parse(long owner, String id, boolean committed) {
        Matcher suffix = SUFFIX.matcher(id);
        return suffix.find()
                ? new Position(
                        new Job(owner, id.substring(0, suffix.start())),
                        Integer.parseInt(suffix.group(1)),
                        committed,
                        Long.parseLong(suffix.group(2)))
                : null;
    }
}
