package io.flotilla.client.internal.fetch;

import io.flotilla.client.internal.fetch.FetchTransport.FoundOffset;
import io.flotilla.client.internal.fetch.FetchTransport.OffsetQuestion;
import io.flotilla.client.internal.routing.Backoff;
import io.flotilla.client.internal.routing.Location;
import io.flotilla.client.internal.routing.MetadataFollower;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Looks up offsets at partition leaders, retrying until the timeout. Owned by the client's loop. */
public final class OffsetLookup {
    /** How long to wait for an unknown partition to appear in the metadata. */
    static final long UNKNOWN_PARTITION_GRACE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final long STUCK_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long ATTEMPT_TIMEOUT_MS = 5_000;
    /** Limits how many lookups wait for the slowest one in their request. */
    private static final int QUESTIONS_PER_CALL = 200;

    private static final long NEVER = Long.MAX_VALUE;

    private final MetadataFollower metadata;
    private final FetchTransport transport;
    private final Backoff.Limits pauses;
    /** All lookups share one jitter seed, so that those that failed together are retried in one request. */
    private final long variation;

    private final Set<Inquiry> open = new LinkedHashSet<>();
    /** The lookups to send at the end of this advance, by leader. */
    private final Map<Endpoint, List<FetchTransport.OffsetCall>> due = new LinkedHashMap<>();

    public OffsetLookup(
            MetadataFollower metadata, FetchTransport transport, Backoff.Limits pauses, RandomGenerator random) {
        this.metadata = metadata;
        this.transport = transport;
        this.pauses = pauses;
        this.variation = random.nextLong();
    }

    /** One lookup, across its retries. */
    private final class Inquiry implements FetchTransport.OffsetListener {
        private final PartitionName partition;
        private final OffsetQuestion question;
        private final long timeoutNanos;
        private final FetchTransport.OffsetListener asker;
        private final Backoff backoff = new Backoff(pauses, new SplittableRandom(variation));
        private @Nullable Location where;
        private long startedNanos;
        private boolean started;
        private boolean asked;
        private boolean overdue;
        private int refusals;
        private long pauseNanos;
        private long notBeforeNanos = Long.MIN_VALUE;
        private FlotillaError last = FlotillaError.notApplied(ErrorCode.LEADER_NOT_AVAILABLE, "no leader is known");

        Inquiry(PartitionName partition, OffsetQuestion question, long timeoutMs, FetchTransport.OffsetListener asker) {
            this.partition = partition;
            this.question = question;
            this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos(timeoutMs);
            this.asker = asker;
        }

        @Override
        public void found(FoundOffset offset) {
            if (open.remove(this)) {
                asker.foundIn(Objects.requireNonNull(where).topic(), offset);
            }
        }

        @Override
        public void failed(FlotillaError error) {
            asked = false;
            refusals++;
            last = error;
            pauseNanos = backoff.nextNanos(error);
            Location refusedBy = where;
            if (refusedBy != null) {
                error.leader().ifPresent(hint -> metadata.hint(refusedBy.topic(), refusedBy.partition(), hint));
            }
            if (!error.code().mayPass()) {
                end(error);
            }
        }

        void end(FlotillaError error) {
            if (open.remove(this)) {
                asker.failed(error);
            }
        }
    }

    /** Starts a lookup. Exactly one listener method is called, on the loop. */
    public void ask(
            PartitionName partition, OffsetQuestion question, long timeoutMs, FetchTransport.OffsetListener asker) {
        metadata.follow(partition.topic());
        open.add(new Inquiry(partition, question, timeoutMs, asker));
    }

    /** Runs all due work. Returns nanoseconds until the next timer. */
    public long advance(long now) {
        long next = NEVER;
        for (Inquiry inquiry : new ArrayList<>(open)) {
            next = Math.min(next, advance(inquiry, now));
            long untilOverdue = inquiry.startedNanos + STUCK_NANOS - now;
            inquiry.overdue = untilOverdue <= 0;
            next = Math.min(next, inquiry.overdue ? NEVER : untilOverdue);
        }
        Map<Endpoint, List<FetchTransport.OffsetCall>> calls = new LinkedHashMap<>(due);
        due.clear();
        calls.forEach((leader, questions) -> {
            for (int from = 0; from < questions.size(); from += QUESTIONS_PER_CALL) {
                int to = Math.min(questions.size(), from + QUESTIONS_PER_CALL);
                transport.findOffsets(leader, List.copyOf(questions.subList(from, to)), ATTEMPT_TIMEOUT_MS);
            }
        });
        return next;
    }

    /** Whether a lookup has no leader or is overdue, which suggests stale metadata. */
    public boolean isStuck() {
        return open.stream().anyMatch(inquiry -> !inquiry.asked || inquiry.overdue);
    }

    private long advance(Inquiry inquiry, long now) {
        if (!inquiry.started) {
            inquiry.started = true;
            inquiry.startedNanos = now;
        }
        long left = inquiry.startedNanos + inquiry.timeoutNanos - now;
        if (inquiry.asked && left > 0) {
            return left;
        }
        boolean missing = metadata.isSettled() && !metadata.view().has(inquiry.partition);
        if (missing && now - inquiry.startedNanos >= UNKNOWN_PARTITION_GRACE_NANOS) {
            inquiry.end(
                    metadata.missing(inquiry.partition.topic(), "partition " + inquiry.partition + " does not exist"));
            return NEVER;
        }
        if (left <= 0) {
            inquiry.end(FlotillaError.notApplied(
                    ErrorCode.REQUEST_TIMED_OUT,
                    "offset lookup for " + inquiry.partition + " timed out; the last attempt failed with "
                            + inquiry.last));
            return NEVER;
        }
        if (inquiry.pauseNanos > 0) {
            inquiry.notBeforeNanos = now + inquiry.pauseNanos;
            inquiry.pauseNanos = 0;
        }
        if (now < inquiry.notBeforeNanos) {
            return Math.min(left, inquiry.notBeforeNanos - now);
        }
        Location where = metadata.view().locate(inquiry.partition, inquiry.refusals);
        if (where == null) {
            return Math.min(left, missing ? UNKNOWN_PARTITION_GRACE_NANOS : left);
        }
        inquiry.where = where;
        inquiry.asked = true;
        due.computeIfAbsent(where.leader().endpoint(), leader -> new ArrayList<>())
                .add(new FetchTransport.OffsetCall(where, inquiry.question, inquiry));
        return left;
    }
}
