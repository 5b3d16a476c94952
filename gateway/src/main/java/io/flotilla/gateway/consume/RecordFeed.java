package io.flotilla.gateway.consume;

import io.flotilla.broker.request.api.data.LocalReplica;
import io.flotilla.broker.storage.segment.AbortedTransactions;
import io.flotilla.client.internal.fetch.FetchBuffer;
import io.flotilla.client.internal.fetch.FetchEvent;
import io.flotilla.client.internal.fetch.FetchSettings;
import io.flotilla.client.internal.fetch.FetchSettings.ResetPolicy;
import io.flotilla.client.internal.fetch.FetchTransport;
import io.flotilla.client.internal.fetch.FetchTransport.OffsetListener;
import io.flotilla.client.internal.fetch.FetchTransport.OffsetQuestion;
import io.flotilla.client.internal.fetch.Fetcher;
import io.flotilla.client.internal.fetch.OffsetLookup;
import io.flotilla.client.internal.routing.MetadataFollower;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.json.JsonContext;
import io.flotilla.gateway.stream.AbstractSession;
import io.flotilla.gateway.stream.ConsumeMemory;
import io.flotilla.gateway.stream.Limits;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The records of a stream's partitions, delivered in order of arrival. A partition is read from this broker's own
 * replica while that is possible, and otherwise fetched ahead by the client's {@link Fetcher}. If the client does not
 * take the records while other streams wait for memory, they are dropped and read again later. Confined to the loop.
 */
final class RecordFeed {
    /** How long a client may keep one fetch response waiting before its stream yields memory. */
    private static final long STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

    /** Extends that time, so that decompressing a large batch again does not dominate the loop. */
    private static final long STALL_NANOS_PER_DECOMPRESSED_BYTE = 10;

    private static final long OUT_OF_MEMORY_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Per partition, so that a busy partition does not delay the others. */
    private static final int BUFFERED_RESPONSES_MAX = 2;

    /** How often the fetcher's partitions are offered to the local replicas. */
    private static final long HANDOVER_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final AbstractSession<?> session;
    private final ConsumeMemory memory;
    private final BooleanSupplier controllerLost;
    private final Runnable wake;
    private final Listener listener;
    private final @Nullable FeedDecoder decoder;
    private final @Nullable FeedFilter filter;
    private final BudgetedFetchTransport transport;
    private final OffsetLookup lookup;
    private final OffsetLookup uncommittedLookup;
    private final FetchBuffer events = new FetchBuffer();
    private final Fetcher fetcher;
    private final MetadataFollower metadata;
    private final LocalPartitions local;

    /** The partitions of the fetcher. */
    private final Map<PartitionName, Assigned> assigned = new LinkedHashMap<>();

    private final SequencedSet<RecordSource> buffered = new LinkedHashSet<>();
    private long handoverNanos = Long.MIN_VALUE;

    /** Of fetch responses. */
    private long bufferedBytes;

    private long deliveredBytes;
    private long generation;
    private boolean polled;
    private boolean outOfMemory;
    private boolean wasBlocked;
    private long advancedNanos;

    /** How long the first buffered response has waited for the client. */
    private long blockedNanos;

    /** Called once the partition's earlier records are in a delivery. */
    interface Listener {
        /** The position was found by the reset policy, or moved back because the log was truncated. */
        void onReset(PartitionPosition partition);

        /** The partition has been removed from the feed. */
        void onFailure(PartitionPosition partition, FlotillaError error);
    }

    private static final class Assigned {
        final PartitionPosition partition;
        final long generation;
        int bufferedResponses;

        /** The readable end of the log in the last response with records. */
        long readableEnd = Long.MIN_VALUE;

        /**
         * A reset or failure arrived behind buffered records. Fetching restarts once they are delivered, and hits it
         * again.
         */
        boolean suspended;

        /** Where the local replica could not be read. The fetcher must get past it, or report why it cannot. */
        long failedOffset = PartitionPosition.UNKNOWN;

        Assigned(PartitionPosition partition, long generation) {
            this.partition = partition;
            this.generation = generation;
        }
    }

    /** @param json null unless the stream decodes its records */
    RecordFeed(
            AbstractSession<?> session,
            SharedChunks shared,
            @Nullable JsonContext json,
            @Nullable FeedFilter filter,
            ResetPolicy reset,
            boolean readCommitted,
            Listener listener) {
        GatewayContext context = session.context;
        CallContext caller = session.caller;
        Executor loop = session::execute;
        this.session = session;
        this.memory = session.memory;
        this.decoder = json == null ? null : new FeedDecoder(session, json);
        this.filter = filter;
        this.controllerLost = context.controllerLost();
        this.wake = () -> loop.execute(() -> {});
        this.listener = listener;
        RandomGenerator random = context.newRandom();
        this.metadata = new MetadataFollower(
                context.transports().watch(caller, loop), List.of(context.self()), Limits.RETRY_BACKOFF, random);
        FetchTransport direct = context.transports().fetch(caller, loop, readCommitted);
        this.transport =
                new BudgetedFetchTransport(direct, context.self(), memory, context.clock(), wake, this::takeEvents);
        this.lookup = new OffsetLookup(metadata, transport, Limits.RETRY_BACKOFF, random);
        this.uncommittedLookup = new OffsetLookup(
                metadata, context.transports().fetch(caller, loop, false), Limits.RETRY_BACKOFF, random);
        // The fetcher's buffer limit, wait and timeout are unbounded: BudgetedFetchTransport enforces its own.
        FetchSettings settings = new FetchSettings(
                new FetchSettings.Sizes(
                        1,
                        BudgetedFetchTransport.FETCH_BYTES,
                        Long.MAX_VALUE,
                        BudgetedFetchTransport.distantFetchBytes(memory)),
                Integer.MAX_VALUE,
                reset,
                Integer.MAX_VALUE,
                new FetchSettings.Pauses(Limits.RETRY_BACKOFF, Limits.RETRY_BACKOFF),
                context.rack());
        this.fetcher = new Fetcher(settings, new Fetcher.Ports(metadata, transport, events, lookup, random));
        this.local = new LocalPartitions(
                new LogCursor.Ports(
                        session,
                        shared,
                        new SliceLoader(loop),
                        readCommitted,
                        json != null || filter != null,
                        this::close),
                buffered::add,
                this::onUnavailable);
    }

    void findOffset(PartitionPosition partition, OffsetQuestion query, OffsetListener listener) {
        local.findOffset(
                partition,
                query.spec(),
                listener,
                () -> lookup.find(partition.name, query, Limits.TIMEOUT_MS, listener));
    }

    void findEpochEnd(PartitionPosition partition, int epoch, OffsetListener listener) {
        local.findEpochEnd(
                partition,
                epoch,
                listener,
                () -> lookup.findEndOfEpoch(partition.name, epoch, Limits.TIMEOUT_MS, listener));
    }

    /** Finds offsets up to the high watermark, whatever the feed's isolation level. */
    OffsetLookup uncommittedLookup() {
        return uncommittedLookup;
    }

    /** The error of a partition that has no intact replica online, once the buffered records are delivered. */
    @Nullable
    FlotillaError corruptOnlyCopy() {
        return buffered.isEmpty() ? transport.corruptOnlyCopy() : null;
    }

    boolean hasBuffered() {
        return !buffered.isEmpty();
    }

    /** The partitions that are known to have undelivered records. */
    Stream<PartitionName> backlogged() {
        return Stream.concat(
                local.backlogged(),
                assigned.values().stream()
                        .filter(state -> state.partition.offset < state.readableEnd)
                        .map(state -> state.partition.name));
    }

    /** Starts reading at the partition's position, or by the reset policy if that is unknown. */
    void add(PartitionPosition partition) {
        if (!readLocally(partition, partition.validatedEpoch, 0)) {
            fetch(partition);
        }
    }

    private boolean readLocally(PartitionPosition partition, int validatedEpoch, int backlogBytesMin) {
        Optional<LocalReplica> replica = local.findReplica(partition, validatedEpoch, backlogBytesMin);
        if (replica.isPresent()) {
            remove(partition);
            local.add(partition, replica.get());
            wake.run();
        }
        return replica.isPresent();
    }

    private Assigned fetch(PartitionPosition partition) {
        var state = new Assigned(partition, ++generation);
        assigned.put(partition.name, state);
        fetcher.await(partition.name, generation, partition.topic);
        fetcher.place(partition.name, generation, partition.offset, partition.epoch);
        fetcher.markValidated(partition.name, partition.validatedEpoch);
        return state;
    }

    private void onUnavailable(LogCursor cursor) {
        fetch(cursor.partition()).failedOffset =
                cursor.hasFailed() ? cursor.partition().offset : PartitionPosition.UNKNOWN;
    }

    /** Needs no timer, since the fetcher's responses wake the stream. */
    private void handOver(long now) {
        if (assigned.isEmpty() || now < handoverNanos) {
            return;
        }
        handoverNanos = now + HANDOVER_INTERVAL_NANOS;
        takeEvents(null); // a validation counts only with the truncation that it has found
        for (Assigned state : List.copyOf(assigned.values())) {
            PartitionPosition partition = state.partition;
            if (!state.suspended && partition.offset != state.failedOffset) {
                readLocally(partition, fetcher.validatedEpoch(partition.name), BudgetedFetchTransport.FETCH_BYTES);
            }
        }
    }

    /** Stops reading the partition and drops its buffered records. */
    void remove(PartitionPosition partition) {
        Assigned removed = assigned.remove(partition.name);
        fetcher.unassign(partition.name);
        LogCursor cursor = local.remove(partition);
        if (cursor != null) {
            buffered.remove(cursor);
        } else if (removed != null && removed.bufferedResponses > 0) {
            fetchedBatches().filter(batches -> batches.partition() == partition).forEach(this::release);
            buffered.removeIf(source -> source.partition() == partition);
        }
    }

    private @Nullable RecordSource head() {
        return buffered.isEmpty() ? null : buffered.getFirst();
    }

    private Stream<FetchedBatches> fetchedBatches() {
        return buffered.stream().filter(FetchedBatches.class::isInstance).map(FetchedBatches.class::cast);
    }

    /** Stops following the metadata of a topic that has no partition in the feed. */
    void forget(String topic) {
        metadata.unfollow(topic);
    }

    /** Takes the records for one response, which the caller must send before it returns to the loop. */
    Delivery poll(int recordsMax, int messageBytesMax) {
        Delivery delivery = new Delivery(memory, recordsMax, messageBytesMax, deliveredBytes, decoder, filter);
        if (isWaitingForRegistry()) {
            return delivery;
        }
        for (RecordSource head = head(); head != null; head = head()) {
            try {
                if (!head.drainTo(delivery)) {
                    break;
                }
            } catch (FlotillaException e) {
                fail(head.partition(), e.error());
                break;
            }
            switch (buffered.removeFirst()) {
                case FetchedBatches batches -> onDrained(batches);
                case LogCursor cursor when cursor.partition().isAtEnd() -> local.remove(cursor.partition());
                case LogCursor cursor -> local.onTurnEnded(cursor);
            }
            blockedNanos = 0;
        }
        deliveredBytes += delivery.bytes();
        polled = true;
        outOfMemory = delivery.isOutOfMemory();
        if (!buffered.isEmpty() && (delivery.isFull() || !delivery.ranges().isEmpty())) {
            wake.run(); // other streams of the loop go first
        }
        return delivery;
    }

    /** Such a stream yields its memory, and fetches nothing, like one whose client is not reading. */
    private boolean isWaitingForRegistry() {
        return (decoder != null && decoder.isWaitingForRegistry()) || (filter != null && filter.isWaitingForRegistry());
    }

    private void onDrained(FetchedBatches batches) {
        release(batches);
        Assigned state = Objects.requireNonNull(assigned.get(batches.partition().name));
        state.bufferedResponses--;
        fetcher.pause(state.partition.name, false);
        if (state.partition.isAtEnd()) {
            remove(state.partition);
        } else if (state.suspended && state.bufferedResponses == 0) {
            add(state.partition);
        }
    }

    /**
     * Returns nanoseconds until the next timed work.
     *
     * @param blocked whether the stream cannot send records now
     */
    long advance(long now, boolean blocked) {
        boolean wasEmpty = buffered.isEmpty();
        long wait = yieldMemory(now, blocked || isWaitingForRegistry());
        handOver(now);
        wait = Math.min(wait, local.advance(now));
        if (wasEmpty && !buffered.isEmpty()) {
            wake.run();
        }
        wait = Math.min(wait, fetcher.advance(now));
        wait = Math.min(wait, uncommittedLookup.advance(now));
        takeEvents(null);
        wait = Math.min(wait, transport.advance(now, polled, bufferedBytes));
        boolean starved = buffered.isEmpty() && !assigned.isEmpty() && local.size() == 0;
        wait = Math.min(wait, transport.checkProgress(now, starved, controllerLost));
        wait = Math.min(wait, polled && outOfMemory ? OUT_OF_MEMORY_RETRY_NANOS : Long.MAX_VALUE);
        polled = false;
        session.useEventLoop(hasOnlyShortTurns());
        return wait;
    }

    /** Filters, decoders and fetched batches can each take the loop for many milliseconds. */
    private boolean hasOnlyShortTurns() {
        return filter == null
                && decoder == null
                && assigned.isEmpty()
                && local.size() > 0
                && !(head() instanceof LogCursor cursor && cursor.isOversized());
    }

    private long yieldMemory(long now, boolean blocked) {
        blockedNanos += wasBlocked ? now - advancedNanos : 0;
        advancedNanos = now;
        wasBlocked = blocked && (bufferedBytes > 0 || (head() instanceof LogCursor head && head.holdsMemory()));
        if (!wasBlocked
                || !(memory.fetches().watchContention(wake)
                        || memory.copies().watchContention(wake)
                        || memory.decompression().watchContention(wake))) {
            return Long.MAX_VALUE;
        }
        long allowedNanos = STALL_NANOS + buffered.getFirst().decompressedBytes() * STALL_NANOS_PER_DECOMPRESSED_BYTE;
        if (blockedNanos < allowedNanos) {
            return allowedNanos - blockedNanos;
        }
        if (head() instanceof LogCursor head) {
            head.dropBuffers();
        }
        for (PartitionPosition partition :
                fetchedBatches().map(FetchedBatches::partition).distinct().toList()) {
            remove(partition);
            add(partition);
        }
        blockedNanos = 0;
        wasBlocked = false;
        if (decoder != null) {
            decoder.onBatchesDropped();
        }
        return Long.MAX_VALUE;
    }

    /** @param release frees the memory of the response that the fetcher has just received, if any */
    private void takeEvents(@Nullable Runnable release) {
        Runnable unused = release;
        for (FetchEvent event = events.take(); event != null; event = events.take()) {
            Assigned state = assigned.get(event.partition());
            if (state == null || state.generation != event.generation() || state.suspended) {
                continue;
            }
            PartitionPosition partition = state.partition;
            if (event instanceof FetchEvent.Region region) {
                Runnable releaseResponse = Objects.requireNonNull(unused);
                Runnable consumed = () -> {
                    fetcher.consumed(region);
                    releaseResponse.run();
                };
                buffered.add(new FetchedBatches(
                        partition, region.batches(), region.checked(), AbortedTransactions.NONE, consumed, session));
                unused = null;
                bufferedBytes += region.sizeBytes();
                state.bufferedResponses++;
                state.readableEnd = region.endOffset();
                fetcher.pause(partition.name, state.bufferedResponses >= BUFFERED_RESPONSES_MAX);
            } else if (state.bufferedResponses > 0) {
                state.suspended = true;
                fetcher.unassign(partition.name);
            } else if (event instanceof FetchEvent.Failed failed) {
                FlotillaError error = failed.failure().error();
                boolean corrupt = error.code() == ErrorCode.CORRUPT_MESSAGE;
                fail(partition, corrupt ? FetchedBatches.corrupt(partition, error.message()) : error);
            } else if (event instanceof FetchEvent.Positioned moved && moved.offset() != partition.offset) {
                partition.offset = moved.offset();
                partition.epoch = moved.lastEpoch();
                handoverNanos = Long.MIN_VALUE;
                listener.onReset(partition);
                wake.run();
            }
        }
        if (unused != null) {
            unused.run();
        }
    }

    private void fail(PartitionPosition partition, FlotillaError error) {
        remove(partition);
        listener.onFailure(partition, error);
        wake.run();
    }

    private void release(FetchedBatches batches) {
        bufferedBytes -= batches.sizeBytes();
        close(batches);
    }

    private void close(FetchedBatches batches) {
        if (filter == null) {
            batches.close();
        } else {
            filter.release(batches);
        }
    }

    void close() {
        fetchedBatches().forEach(this::release);
        buffered.clear();
        local.close();
        if (decoder != null) {
            decoder.close();
        }
        memory.fetches().unwatchContention(wake);
        memory.copies().unwatchContention(wake);
        memory.decompression().unwatchContention(wake);
        fetcher.close();
    }
}
