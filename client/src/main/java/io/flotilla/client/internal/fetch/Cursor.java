package io.flotilla.client.internal.fetch;

import io.flotilla.client.internal.fetch.FetchLinks.InFlightFetch;
import io.flotilla.client.internal.routing.ClusterView;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.id.TopicId;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The fetch state of one partition. Owned by the client's loop. */
final class Cursor {
    static final long NO_OFFSET = -1;

    /** The leader epoch of the record before the offset is unknown. */
    static final int NO_EPOCH = -1;

    final PartitionName partition;
    /** Incremented by each seek. Responses and events of an older generation are discarded. */
    final long generation;

    /** The next offset to fetch; {@link #NO_OFFSET} until it is known. */
    long offset;
    /** The leader epoch of the last record before the offset; {@link #NO_EPOCH} if unknown. */
    int lastEpoch = NO_EPOCH;
    /** The latest leader epoch in which the position was validated. */
    int checkedEpoch = NO_EPOCH;

    /** The id of the topic that the position belongs to; null until it is known, and never changed after that. */
    @Nullable
    TopicId topic;

    /**
     * The group assigned a specific topic id. If the metadata shows another or none, fetching waits and does not fail.
     */
    boolean pinned;

    /** The pending lookup, EARLIEST or LATEST. Kept so that a retry does not fall back to the reset policy. */
    FetchTransport.@Nullable OffsetSpec seeking;

    /** The last fetch used a stale leader or leader epoch, or the leader has not yet validated the position. */
    boolean leaderUnconfirmed;

    boolean paused;

    final ReadReplica readReplica = new ReadReplica();

    @Nullable
    InFlightFetch flight;

    /** Where the broker expects the response to that fetch to end; NO_OFFSET if unknown, or already fetched from. */
    long announcedOffset = NO_OFFSET;

    /** The fetch from the announced offset. It counts only if the response before it does end there. */
    @Nullable
    InFlightFetch pipelined;

    /** The number of failed requests, which selects the replica to try when the partition has no leader. */
    int failedAttempts;
    /** The storage errors logged since the last successful fetch. */
    final Set<String> storageErrorsLogged = new HashSet<>();

    /** The newest view in which the partition had a leader. */
    @Nullable
    ClusterView locatedIn;

    /** A lookup or validation of the position is in flight. */
    boolean lookupInFlight;
    /** The leader returned OFFSET_OUT_OF_RANGE, and the position is being checked for truncation. */
    boolean outOfRange;
    /** Fetching has stopped until the application seeks. */
    boolean failed;

    /** Fetched and not yet consumed. */
    long bufferedBytes;

    final FetchSize fetchSize = new FetchSize();

    /** The fetch that has just returned records. The next advance times it, since callbacks do not know the time. */
    @Nullable
    InFlightFetch completed;

    /** Nothing was buffered when those records arrived. */
    boolean starved;
    /** The last response reached the last readable offset. */
    boolean caughtUp;
    /** A fetch has completed. The first fetch returns immediately; later ones may wait for data. */
    boolean wasRead;

    long pauseNanos;
    long notBeforeNanos = Long.MIN_VALUE;
    /** When the partition was first missing from the metadata; Long.MAX_VALUE while it is present. */
    long missingSinceNanos = Long.MAX_VALUE;

    Cursor(PartitionName partition, long generation, long offset) {
        this.partition = partition;
        this.generation = generation;
        this.offset = offset;
    }

    /** Stops waiting for the fetches in flight. Their responses are discarded. */
    void clearFetches() {
        flight = null;
        pipelined = null;
        announcedOffset = NO_OFFSET;
    }

    /** The maximum size of the responses to the fetches in flight. */
    long reservedBytes() {
        return (flight == null ? 0L : flight.bytesMax()) + (pipelined == null ? 0 : pipelined.bytesMax());
    }

    /** Whether a request is in flight or the partition has failed. */
    boolean isBusy() {
        return lookupInFlight || flight != null || failed;
    }
}
