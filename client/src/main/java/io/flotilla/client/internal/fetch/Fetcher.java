package io.flotilla.client.internal.fetch;

import io.flotilla.client.internal.fetch.FetchLinks.InFlightFetch;
import io.flotilla.client.internal.fetch.FetchTransport.FetchResult;
import io.flotilla.client.internal.fetch.FetchTransport.OffsetSpec;
import io.flotilla.client.internal.routing.BrokerNode;
import io.flotilla.client.internal.routing.ClusterView;
import io.flotilla.client.internal.routing.Location;
import io.flotilla.client.internal.routing.MetadataFollower;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.client.internal.routing.TopicView;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.retry.Backoff;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The consumer's fetch state machine: prefetches each assigned partition from its leader or {@link ReadReplica}, up to
 * the buffer limit. Owned by the client's loop, which calls {@link #advance}.
 */
public final class Fetcher implements FetchLinks.Listener {
    private static final long SUSPECT_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final int IDLE_READ_BYTES = 16 << 10;
    private static final long NEVER = Long.MAX_VALUE;
    private static final Comparator<PartitionName> ORDER =
            Comparator.comparing(PartitionName::topic).thenComparingInt(PartitionName::partition);

    private final FetchSettings settings;
    private final MetadataFollower metadata;
    private final FetchBuffer buffer;
    private final FetchLinks links;
    private final OffsetLookup lookup;
    private final PositionCheck positions;
    private final Backoff backoff;
    private final Map<PartitionName, Cursor> cursors = new TreeMap<>(ORDER);
    /** Rotates which partition may use the buffer first. */
    private int turn;

    private boolean leaderMissing;
    private long committed;

    /** The fetcher's dependencies. */
    public record Ports(
            MetadataFollower metadata,
            FetchTransport transport,
            FetchBuffer buffer,
            OffsetLookup lookup,
            RandomGenerator random) {}

    public Fetcher(FetchSettings settings, Ports ports) {
        this.settings = settings;
        this.metadata = ports.metadata();
        this.buffer = ports.buffer();
        this.lookup = ports.lookup();
        this.links = new FetchLinks(ports.transport(), this, settings, ports.random());
        this.backoff = new Backoff(settings.pauses().retries(), ports.random()::nextDouble);
        this.positions =
                new PositionCheck(settings, metadata, ports.transport(), lookup, this::report, this::isAssigned);
    }

    /** Starts or restarts a partition at an offset; {@link Cursor#NO_OFFSET} lets the reset policy find one. */
    public void assign(PartitionName partition, long generation, long offset) {
        metadata.follow(partition.topic());
        cursors.put(partition, new Cursor(partition, generation, offset));
    }

    /** Starts or restarts a partition at its log start offset or high watermark. */
    public void assign(PartitionName partition, long generation, OffsetSpec where) {
        assign(partition, generation, Cursor.NO_OFFSET);
        positions.find(cursor(partition), where);
    }

    /**
     * Starts or restarts a partition without a position, until {@link #place} or {@link #fail} is called.
     *
     * @param topic the required topic id; null accepts any
     */
    public void await(PartitionName partition, long generation, @Nullable TopicId topic) {
        assign(partition, generation, Cursor.NO_OFFSET);
        cursor(partition).lookupInFlight = true;
        pin(partition, topic);
    }

    /**
     * Sets the position of an awaited partition, unless it has been restarted since.
     *
     * @param offset {@link Cursor#NO_OFFSET} applies the reset policy
     * @param lastEpoch the leader epoch of the preceding record; {@link Cursor#NO_EPOCH} if unknown
     */
    public void place(PartitionName partition, long generation, long offset, int lastEpoch) {
        place(partition, generation, offset, lastEpoch, null);
    }

    /**
     * As {@link #place(PartitionName, long, long, int)}, for an offset of this topic id; null means the current one.
     */
    public void place(PartitionName partition, long generation, long offset, int lastEpoch, @Nullable TopicId topic) {
        Cursor cursor = cursors.get(partition);
        if (cursor != null && cursor.generation == generation) {
            cursor.lookupInFlight = false;
            cursor.lastEpoch = lastEpoch;
            if (offset != Cursor.NO_OFFSET) {
                cursor.offset = offset;
                if (cursor.topic == null) {
                    cursor.topic = topic;
                }
                bind(cursor);
                report(cursor, new FetchEvent.Positioned(partition, generation, offset, lastEpoch));
            }
        }
    }

    /** Skips the check for truncation until the partition has a later leader epoch than this. */
    public void markValidated(PartitionName partition, int leaderEpoch) {
        cursor(partition).checkedEpoch = leaderEpoch;
    }

    /** The latest leader epoch in which the partition's position was validated; -1 if there is none. */
    public int validatedEpoch(PartitionName partition) {
        Cursor cursor = cursors.get(partition);
        return cursor == null ? Cursor.NO_EPOCH : cursor.checkedEpoch;
    }

    /** Fails an awaited partition whose position could not be determined, unless it has been restarted since. */
    public void fail(PartitionName partition, long generation, FlotillaError error) {
        Cursor cursor = cursors.get(partition);
        if (cursor != null && cursor.generation == generation) {
            cursor.lookupInFlight = false;
            positions.fail(cursor, error);
        }
    }

    /** Requires a topic id: fetching waits until the metadata shows it. */
    public void pin(PartitionName partition, @Nullable TopicId topic) {
        Cursor cursor = cursor(partition);
        if (topic != null) {
            cursor.topic = topic;
            cursor.pinned = true;
        }
    }

    public void pause(PartitionName partition, boolean paused) {
        Cursor cursor = cursors.get(partition);
        if (cursor != null) {
            cursor.paused = paused;
        }
    }

    private Cursor cursor(PartitionName partition) {
        Cursor cursor = cursors.get(partition);
        if (cursor == null) {
            throw new IllegalStateException(partition + " is not assigned");
        }
        return cursor;
    }

    /** The id of the topic that a partition's position belongs to; null if it is unassigned or the id is unknown. */
    public @Nullable TopicId topicId(PartitionName partition) {
        Cursor cursor = cursors.get(partition);
        return cursor == null ? null : cursor.topic;
    }

    /** Ties a position that came without a topic id to the first id that the metadata shows. */
    private void bind(Cursor cursor) {
        if (cursor.topic == null && cursor.offset != Cursor.NO_OFFSET) {
            TopicView topic = metadata.view().topic(cursor.partition.topic());
            cursor.topic = topic == null ? null : topic.id();
        }
    }

    /** Stops fetching a partition and releases its share of the buffer, but keeps its topic id. */
    public void stop(PartitionName partition, long generation) {
        Cursor stopped = new Cursor(partition, generation, Cursor.NO_OFFSET);
        stopped.topic = topicId(partition);
        stopped.failed = true;
        cursors.put(partition, stopped);
    }

    /** Resumes a partition that failed because it did not exist. */
    public void retry(PartitionName partition) {
        Cursor cursor = cursor(partition);
        cursor.failed = false;
        cursor.missingSinceNanos = NEVER;
    }

    public void unassign(PartitionName partition) {
        cursors.remove(partition);
    }

    /** Releases the buffer space of a region that the application has consumed. */
    public void consumed(FetchEvent.Region region) {
        Cursor cursor = cursors.get(region.partition());
        if (cursor != null && cursor.generation == region.generation()) {
            cursor.bufferedBytes -= region.sizeBytes();
        }
    }

    /** Runs all due work. Returns nanoseconds until the next timer. */
    public long advance(long now) {
        long wait = metadata.advance(now);
        links.breakOverdue(now, timeoutNanos(settings.requestTimeoutMs()));
        leaderMissing = false;
        committed = committedBytes();
        Cursor[] all = cursors.values().toArray(Cursor[]::new);
        int first = all.length == 0 ? 0 : Math.floorMod(turn++, all.length);
        for (int i = 0; i < all.length; i++) {
            Cursor cursor = all[(first + i) % all.length];
            wait = Math.min(wait, advance(cursor, now));
            leaderMissing |= cursor.leaderUnconfirmed && !cursor.failed && !cursor.paused;
        }
        wait = Math.min(wait, lookup.advance(now));
        return Math.min(wait, suspectStale(now));
    }

    private long timeoutNanos(long extraMs) {
        return TimeUnit.MILLISECONDS.toNanos(settings.waitMsMax() + extraMs);
    }

    private long advance(Cursor cursor, long now) {
        if (cursor.completed != null) {
            cursor.fetchSize.onResponse(
                    cursor.completed.brokerId(),
                    now - cursor.completed.sentNanos(),
                    cursor.starved && !cursor.caughtUp);
            cursor.completed = null;
        }
        ClusterView view = metadata.view();
        boolean waiting = cursor.flight != null && cursor.announcedOffset == Cursor.NO_OFFSET;
        if (cursor.failed || (waiting && cursor.locatedIn == view)) { // the common case
            return NEVER;
        }
        bind(cursor);
        Location where = view.locate(cursor.partition, cursor.failedAttempts);
        if (where == null) {
            return missing(cursor, now);
        }
        cursor.locatedIn = view;
        cursor.missingSinceNanos = NEVER;
        InFlightFetch flight = cursor.flight;
        BrokerNode replica = cursor.readReplica.select(view, where);
        if (flight != null
                && (where.leaderEpoch() > flight.where().leaderEpoch()
                        || (flight.isToFollower() && flight.brokerId() != replica.id()))) {
            cursor.clearFetches();
            cursor.notBeforeNanos = Long.MIN_VALUE;
        } else if (flight != null && flight.brokerId() == replica.id() && mayPipeline(cursor)) {
            cursor.pipelined = send(cursor, flight.where(), replica, cursor.announcedOffset, now);
            cursor.announcedOffset = Cursor.NO_OFFSET;
        }
        if (cursor.pauseNanos > 0) {
            cursor.notBeforeNanos = now + cursor.pauseNanos;
            cursor.pauseNanos = 0;
        }
        if (cursor.isBusy()) {
            return NEVER;
        }
        if (now < cursor.notBeforeNanos) {
            return cursor.notBeforeNanos - now;
        }
        if (cursor.topic != null && !cursor.topic.equals(where.topic())) {
            if (cursor.pinned) {
                leaderMissing = true; // the coordinator's metadata may be newer than ours
                return NEVER;
            }
            positions.fail(cursor, anotherTopic(cursor));
            return NEVER;
        }
        return positions.isValid(cursor, where) && !cursor.paused && hasRoom(cursor)
                ? fetch(cursor, where, replica, now)
                : NEVER;
    }

    private static FlotillaError anotherTopic(Cursor cursor) {
        return FlotillaError.notApplied(
                ErrorCode.UNKNOWN_TOPIC_ID,
                "topic " + cursor.partition.topic() + " was deleted and recreated; position " + cursor.offset + " in "
                        + cursor.partition + " is no longer valid: seek to a new offset");
    }

    private long missing(Cursor cursor, long now) {
        leaderMissing = true;
        if (!metadata.isSettled() || metadata.view().has(cursor.partition) || cursor.pinned || cursor.lookupInFlight) {
            return NEVER;
        }
        if (cursor.missingSinceNanos == NEVER) {
            cursor.missingSinceNanos = now;
        }
        long left = cursor.missingSinceNanos + OffsetLookup.UNKNOWN_PARTITION_GRACE_NANOS - now;
        if (left <= 0) {
            positions.fail(
                    cursor,
                    metadata.missing(cursor.partition.topic(), "partition " + cursor.partition + " does not exist"));
            return NEVER;
        }
        return left;
    }

    /** Bytes that are buffered or reserved for in-flight fetches. */
    private long committedBytes() {
        long bytes = 0;
        for (Cursor cursor : cursors.values()) {
            bytes += cursor.bufferedBytes + cursor.reservedBytes();
        }
        return bytes;
    }

    /** A caught-up partition reserves little, so that many idle partitions can have a fetch waiting at once. */
    private int readBytes(Cursor cursor) {
        int most = backlogReadBytes(cursor);
        return cursor.caughtUp ? Math.min(most, IDLE_READ_BYTES) : most;
    }

    /** A grown fetch leaves half of the free buffer to the other partitions. */
    private int backlogReadBytes(Cursor cursor) {
        FetchSettings.Sizes sizes = settings.sizes();
        long limit = Math.min(sizes.distantReadMax(), (sizes.bufferMax() - committed) / 2);
        return (int) Math.max(sizes.readMax(), Math.min(limit, cursor.fetchSize.bytes(sizes.readMax())));
    }

    private boolean hasRoom(Cursor cursor) {
        FetchSettings.Sizes sizes = settings.sizes();
        boolean ownRoom = cursor.bufferedBytes < 2L * backlogReadBytes(cursor);
        return ownRoom && (committed == 0 || committed + readBytes(cursor) <= sizes.bufferMax());
    }

    /** A fetch of the smallest size is sent alone, since {@link FetchSize} takes its duration for the distance. */
    private boolean mayPipeline(Cursor cursor) {
        return cursor.announcedOffset != Cursor.NO_OFFSET
                && !cursor.paused
                && readBytes(cursor) > settings.sizes().readMax()
                && hasRoom(cursor);
    }

    private @Nullable InFlightFetch send(Cursor cursor, Location where, BrokerNode replica, long offset, long now) {
        InFlightFetch sent = links.read(cursor, where, replica, offset, readBytes(cursor), now);
        if (sent != null) {
            committed += sent.bytesMax();
            cursor.fetchSize.onSent();
        }
        return sent;
    }

    private long fetch(Cursor cursor, Location where, BrokerNode replica, long now) {
        cursor.flight = send(cursor, where, replica, cursor.offset, now);
        if (cursor.flight == null) {
            leaderMissing = true;
            return links.pauseLeftNanos(replica, now);
        }
        return NEVER;
    }

    private long suspectStale(long now) {
        long oldest = links.oldestSentNanos();
        long silentAfterNanos = timeoutNanos(0) + SUSPECT_AFTER_NANOS;
        boolean silent = oldest != NEVER && now - oldest >= silentAfterNanos;
        if (silent || leaderMissing || lookup.isStuck()) {
            return metadata.suspectStale(now);
        }
        metadata.clearSuspicion();
        return oldest == NEVER ? NEVER : oldest + silentAfterNanos - now;
    }

    @Override
    public void onNextOffset(InFlightFetch flight, long nextOffset) {
        Cursor cursor = flight.cursor();
        if (flight.equals(cursor.flight) && cursor.pipelined == null) {
            cursor.announcedOffset = nextOffset;
        }
    }

    @Override
    public void onResponse(InFlightFetch flight, FetchResult response) {
        Cursor cursor = complete(flight);
        if (cursor == null) {
            return;
        }
        InFlightFetch next = cursor.pipelined;
        cursor.clearFetches();
        FlotillaError error = response.error();
        if (error != null) {
            rejected(cursor, flight, error);
            return;
        }
        backoff.reset();
        cursor.leaderUnconfirmed = false;
        cursor.outOfRange = false;
        cursor.storageErrorsLogged.clear();
        cursor.wasRead = true;
        cursor.caughtUp = !response.batches().hasRemaining();
        cursor.checkedEpoch = Math.max(cursor.checkedEpoch, flight.where().leaderEpoch());
        if (response.batches().hasRemaining()) {
            cursor.completed = flight;
            cursor.starved = cursor.bufferedBytes == 0;
            positions.accept(cursor, response);
            cursor.flight = next != null && next.offset() == cursor.offset ? next : null;
        } else if (response.preferredReadReplica() >= 0) {
            cursor.readReplica.onRedirect(
                    response.preferredReadReplica(), flight.where().leaderEpoch());
        }
    }

    private void rejected(Cursor cursor, InFlightFetch flight, FlotillaError error) {
        Location where = flight.where();
        cursor.failedAttempts++;
        cursor.leaderUnconfirmed |= MetadataFollower.isOutdatedBy(error.code());
        error.leader().ifPresent(hint -> metadata.hint(where.topic(), where.partition(), hint));
        if (flight.isToFollower()) {
            cursor.readReplica.onRejected(); // only the leader's error may move or fail the position
        } else if (error.code() == ErrorCode.OFFSET_OUT_OF_RANGE) {
            positions.outOfRange(cursor, error);
        } else if (error.code() == ErrorCode.KAFKA_STORAGE_ERROR) {
            positions.unreadable(cursor, error);
            pause(cursor, error);
        } else if (error.code().mayPass()) {
            pause(cursor, error);
        } else {
            positions.fail(cursor, error);
        }
    }

    private void pause(Cursor cursor, FlotillaError error) {
        cursor.pauseNanos = backoff.nextNanos(error);
    }

    @Override
    public void broken(InFlightFetch flight, FlotillaError error) {
        Cursor cursor = complete(flight);
        if (cursor != null) {
            cursor.clearFetches();
            cursor.failedAttempts++;
            cursor.fetchSize.reset();
            if (flight.isToFollower()) {
                cursor.readReplica.onUnreachable();
            }
        }
    }

    /** Returns the cursor that is waiting for this fetch; null if it was abandoned, or overtook the fetch before it. */
    private static @Nullable Cursor complete(InFlightFetch flight) {
        Cursor cursor = flight.cursor();
        if (flight.equals(cursor.pipelined)) {
            cursor.pipelined = null;
        }
        return flight.equals(cursor.flight) ? cursor : null;
    }

    private boolean isAssigned(Cursor cursor) {
        return cursors.get(cursor.partition) == cursor;
    }

    private void report(Cursor cursor, FetchEvent event) {
        if (isAssigned(cursor)) {
            buffer.put(event);
        }
    }

    /** Closes streams and the metadata watch. */
    public void close() {
        links.close();
        metadata.close();
    }
}
