package io.flotilla.client.internal.fetch;

import io.flotilla.client.internal.fetch.FetchEvent.Failure;
import io.flotilla.client.internal.fetch.FetchSettings.ResetPolicy;
import io.flotilla.client.internal.fetch.FetchTransport.FetchResult;
import io.flotilla.client.internal.fetch.FetchTransport.FoundOffset;
import io.flotilla.client.internal.fetch.FetchTransport.OffsetQuestion;
import io.flotilla.client.internal.fetch.FetchTransport.OffsetSpec;
import io.flotilla.client.internal.routing.Location;
import io.flotilla.client.internal.routing.MetadataFollower;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchView;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves and validates positions. A missing position is set by the reset policy. After a leader change, the end
 * offset of the last consumed epoch is requested to detect truncation (KIP-320). A position is changed automatically
 * only if the log was truncated below it or it is out of range. Owned by the client's loop.
 */
final class PositionCheck {
    private static final Logger LOG = LoggerFactory.getLogger(PositionCheck.class);
    private static final long ATTEMPT_TIMEOUT_MS = 5_000;
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final int STORAGE_ERRORS_LOGGED_MAX = 8;
    private static final long SEARCH_MS = Integer.MAX_VALUE;

    private final FetchSettings settings;
    private final MetadataFollower metadata;
    private final FetchTransport transport;
    private final OffsetLookup lookup;
    private final Reports reports;
    private final Predicate<Cursor> assigned;

    /** Passes events on, unless the cursor has been replaced. */
    interface Reports {
        void report(Cursor cursor, FetchEvent event);
    }

    PositionCheck(
            FetchSettings settings,
            MetadataFollower metadata,
            FetchTransport transport,
            OffsetLookup lookup,
            Reports reports,
            Predicate<Cursor> assigned) {
        this.settings = settings;
        this.metadata = metadata;
        this.transport = transport;
        this.lookup = lookup;
        this.reports = reports;
        this.assigned = assigned;
    }

    /** Whether the position is valid for this leader. If not, starts the lookup or validation that it needs. */
    boolean isValid(Cursor cursor, Location where) {
        if (cursor.seeking != null) {
            find(cursor, cursor.seeking);
            return false;
        }
        if (cursor.offset == Cursor.NO_OFFSET) {
            reset(cursor, "no position is known");
            return false;
        }
        if (cursor.lastEpoch != Cursor.NO_EPOCH && where.leaderEpoch() > cursor.checkedEpoch) {
            check(cursor, where);
            return false;
        }
        return true;
    }

    private void reset(Cursor cursor, String why) {
        if (settings.reset() == ResetPolicy.NONE) {
            fail(
                    cursor,
                    FlotillaError.notApplied(
                            ErrorCode.OFFSET_OUT_OF_RANGE,
                            cursor.partition + ": " + why + ", and auto.offset.reset is none: seek to a valid offset"));
            return;
        }
        find(cursor, settings.reset() == ResetPolicy.EARLIEST ? OffsetSpec.EARLIEST : OffsetSpec.LATEST);
    }

    /** Moves the cursor to the log start offset or the high watermark. */
    void find(Cursor cursor, OffsetSpec where) {
        cursor.lookupInFlight = true;
        cursor.seeking = where;
        cursor.offset = Cursor.NO_OFFSET;
        cursor.lastEpoch = Cursor.NO_EPOCH;
        lookup.find(cursor.partition, new OffsetQuestion(where, 0), SEARCH_MS, new FetchTransport.OffsetListener() {
            @Override
            public boolean isAbandoned() {
                return !assigned.test(cursor);
            }

            @Override
            public void foundIn(TopicId topic, FoundOffset found) {
                cursor.lookupInFlight = false;
                if (cursor.topic == null || cursor.topic.equals(topic)) {
                    cursor.topic = topic;
                    found(found);
                }
            }

            @Override
            public void found(FoundOffset found) {
                cursor.seeking = null;
                move(cursor, found.offset());
            }

            @Override
            public void failed(FlotillaError error) {
                cursor.lookupInFlight = false;
                if (cursor.pinned && error.code() == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
                    cursor.pauseNanos = RETRY_NANOS;
                } else {
                    fail(cursor, error);
                }
            }
        });
    }

    private void move(Cursor cursor, long offset) {
        cursor.offset = offset;
        cursor.outOfRange = false;
        reports.report(
                cursor, new FetchEvent.Positioned(cursor.partition, cursor.generation, offset, cursor.lastEpoch));
    }

    private void check(Cursor cursor, Location where) {
        cursor.lookupInFlight = true;
        cursor.leaderUnconfirmed = true;
        transport.endOfEpoch(where, cursor.lastEpoch, ATTEMPT_TIMEOUT_MS, new FetchTransport.EpochListener() {
            @Override
            public void ended(long endOffset) {
                cursor.lookupInFlight = false;
                cursor.leaderUnconfirmed = false;
                cursor.checkedEpoch = where.leaderEpoch();
                if (endOffset >= 0 && endOffset < cursor.offset) {
                    truncated(cursor, endOffset);
                }
            }

            @Override
            public void failed(FlotillaError error) {
                cursor.lookupInFlight = false;
                cursor.failedAttempts++;
                cursor.pauseNanos = Math.max(RETRY_NANOS, TimeUnit.MILLISECONDS.toNanos(error.retryAfterMs()));
                error.leader().ifPresent(hint -> metadata.hint(where.topic(), where.partition(), hint));
                if (!error.code().mayPass()) {
                    fail(cursor, error);
                }
            }
        });
    }

    private void truncated(Cursor cursor, long endOffset) {
        String what = cursor.partition + " was truncated to " + endOffset + ", below the position " + cursor.offset;
        if (settings.reset() == ResetPolicy.NONE) {
            cursor.failed = true;
            FlotillaError error = FlotillaError.notApplied(
                    ErrorCode.OFFSET_OUT_OF_RANGE, what + ", and auto.offset.reset is none: seek to a valid offset");
            reports.report(
                    cursor, new FetchEvent.Failed(cursor.partition, cursor.generation, new Failure(error, endOffset)));
            return;
        }
        LOG.warn("{}; resuming from the truncation offset", what);
        cursor.lastEpoch = Cursor.NO_EPOCH;
        move(cursor, endOffset);
    }

    /** Handles OFFSET_OUT_OF_RANGE: checks for truncation first, then applies the reset policy. */
    void outOfRange(Cursor cursor, FlotillaError error) {
        if (cursor.lastEpoch != Cursor.NO_EPOCH && !cursor.outOfRange) {
            cursor.outOfRange = true;
            cursor.checkedEpoch = Cursor.NO_EPOCH;
            return;
        }
        if (settings.reset() != ResetPolicy.NONE) { // otherwise poll throws
            LOG.info("{}: {}; auto.offset.reset is {}", cursor.partition, error.message(), settings.reset());
        }
        reset(cursor, "offset " + cursor.offset + " is out of range");
    }

    /** Logs each distinct storage error once. The fetch is retried. */
    void unreadable(Cursor cursor, FlotillaError error) {
        // Later messages can add information, such as that no other replica has the records.
        if (cursor.storageErrorsLogged.size() < STORAGE_ERRORS_LOGGED_MAX
                && cursor.storageErrorsLogged.add(error.message())) {
            LOG.warn("Fetch of {} at offset {} failed: {}", cursor.partition, cursor.offset, error.message());
        }
    }

    /** Passes the batches on and advances the cursor past them, stopping at the first malformed one. */
    void accept(Cursor cursor, FetchResult response) {
        ByteBuffer batches = response.batches();
        long next = cursor.offset;
        int epoch = cursor.lastEpoch;
        int at = batches.position();
        while (at < batches.limit()) {
            BatchDefect defect =
                    response.checked() ? null : BatchCheck.prefix(batches, at, batches.limit(), batches.limit() - at);
            if (defect != null && at == batches.position()) {
                fail(cursor, FlotillaError.notApplied(ErrorCode.CORRUPT_MESSAGE, defect.toString()));
                return;
            }
            if (defect != null) {
                batches = batches.slice(batches.position(), at - batches.position()); // the next fetch starts there
                break;
            }
            BatchView batch = BatchView.at(batches, at);
            next = Math.max(next, batch.nextOffset());
            epoch = batch.leaderEpoch();
            at = batch.end();
        }
        cursor.offset = next;
        cursor.caughtUp = next >= response.endOffset();
        cursor.lastEpoch = epoch;
        cursor.bufferedBytes += batches.remaining();
        reports.report(
                cursor,
                new FetchEvent.Region(
                        cursor.partition,
                        cursor.generation,
                        Objects.requireNonNull(cursor.topic, "the fetched partition has no topic id"),
                        batches,
                        response.endOffset(),
                        response.checked()));
    }

    /** Stops the cursor until the application seeks. */
    void fail(Cursor cursor, FlotillaError error) {
        cursor.failed = true;
        reports.report(
                cursor,
                new FetchEvent.Failed(cursor.partition, cursor.generation, new Failure(error, Failure.NOT_TRUNCATED)));
    }
}
