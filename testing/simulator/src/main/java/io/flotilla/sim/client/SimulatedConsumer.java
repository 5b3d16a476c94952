package io.flotilla.sim.client;

import io.flotilla.client.internal.fetch.FetchBuffer;
import io.flotilla.client.internal.fetch.FetchEvent;
import io.flotilla.client.internal.fetch.FetchSettings;
import io.flotilla.client.internal.fetch.FetchTransport;
import io.flotilla.client.internal.fetch.FetchTransport.FoundOffset;
import io.flotilla.client.internal.fetch.FetchTransport.OffsetQuestion;
import io.flotilla.client.internal.fetch.FetchTransport.OffsetSpec;
import io.flotilla.client.internal.fetch.Fetcher;
import io.flotilla.client.internal.fetch.OffsetLookup;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.world.Delays;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.Racks;
import io.flotilla.sim.world.World;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/** A simulated consumer: reads every partition through the client's real fetcher, and queries the latest offsets. */
public final class SimulatedConsumer {
    private static final long QUERY_INTERVAL_MS_MAX = 3_000;
    /** Long enough that each attempt gets the constant maximum timeout, rather than a varying remainder. */
    private static final int REQUEST_TIMEOUT_MS = 60_000;

    private final ClientContext context;
    private final Random random;
    private final OsProcess process;
    private final ClientWiring client;
    private final FetchBuffer buffer = new FetchBuffer();
    private final Fetcher fetcher;
    private final OffsetLookup lookup;
    private final TopicNames topics = new TopicNames();
    private final Map<String, Position> positions = new TreeMap<>();
    private final boolean protobufOnly;
    private long generation;
    private long read;
    private long corruptResponses;
    private long kafkaBatches;

    /**
     * The next offset to read from a partition.
     *
     * @param history the partition's history at the last read; it is replaced after a permitted data loss
     */
    private record Position(PartitionId partition, PartitionHistory history, long next) {}

    /** @param host its network host id, distinct from every node's */
    public SimulatedConsumer(ClientContext context, int host) {
        this.context = context;
        this.random = context.world().random("reader" + host);
        this.process = new OsProcess(
                context.world(), host, new Delays(context.world().random("client delays" + host)), () -> 0);
        this.client = new ClientWiring(process, context.wire(), context.bootstrap(), random, this::advance);
        this.protobufOnly = context.world().random("encoding" + host).nextInt(3) == 0;
        FetchTransport transport = protobufOnly ? client.protobufFetches() : client.fetches();
        this.lookup = new OffsetLookup(client.metadata(), transport, ClientWiring.RETRIES, random);
        this.fetcher = new Fetcher(
                new FetchSettings(
                        new FetchSettings.Sizes(1, 200 + random.nextInt(4_000), 64 << 10),
                        100 + random.nextInt(400),
                        FetchSettings.ResetPolicy.NONE,
                        REQUEST_TIMEOUT_MS,
                        new FetchSettings.Pauses(ClientWiring.RETRIES, ClientWiring.RECONNECTS),
                        Racks.of(context.world(), 1 + host % 3)),
                new Fetcher.Ports(client.metadata(), transport, buffer, lookup, random));
        context.names().forEach(name -> assign(name, random.nextInt(3_000) * World.MS));
        process.at(random.nextLong(QUERY_INTERVAL_MS_MAX) * World.MS, this::queryLatestOffset);
    }

    private void assign(PartitionName name, long nanos) {
        process.at(nanos, () -> client.thread().execute(() -> fetcher.assign(name, ++generation, OffsetSpec.EARLIEST)));
    }

    /** Reads the partition again from its earliest offset. */
    public void rewind(PartitionName name) {
        client.thread().execute(() -> restart(name));
    }

    /** Looks up an offset. A failure is not reported. */
    public void find(PartitionName name, OffsetQuestion query, ObjLongConsumer<PartitionId> onFound) {
        client.thread()
                .execute(() -> lookup.find(name, query, REQUEST_TIMEOUT_MS, new FetchTransport.OffsetListener() {
                    @Override
                    public void foundIn(TopicId topic, FoundOffset found) {
                        onFound.accept(new PartitionId(topic, name.partition()), found.offset());
                    }

                    @Override
                    public void found(FoundOffset offset) {
                        throw new IllegalStateException("the lookup did not name its topic");
                    }

                    @Override
                    public void failed(FlotillaError error) {}
                }));
    }

    /** The number of records received. */
    public long read() {
        return read;
    }

    /** The number of responses with a batch that failed its checksum. */
    public long corruptResponses() {
        return corruptResponses;
    }

    /** The number of batches received in Kafka's encoding. */
    public long kafkaBatches() {
        return kafkaBatches;
    }

    private long advance(long nowNanos) {
        long wait = fetcher.advance(nowNanos);
        for (FetchEvent event = buffer.take(); event != null; event = buffer.take()) {
            take(event);
            wait = 0;
        }
        topics.update(client.metadata().view());
        return wait;
    }

    private void take(FetchEvent event) {
        if (event instanceof FetchEvent.Region region) {
            if (BatchCheck.storedRegion(region.batches().duplicate()) != null) {
                corruptResponses++; // read from a corrupt disk; drop the response and start over
                restart(region.partition());
                return;
            }
            take(new PartitionId(region.topic(), region.partition().partition()), region);
            fetcher.consumed(region);
        } else if (event instanceof FetchEvent.Failed failed) {
            reportFailure(failed);
            restart(failed.partition());
        }
    }

    private void reportFailure(FetchEvent.Failed failed) {
        Position at = positions.get(failed.partition().toString());
        if (at != null
                && failed.failure().error().code() == ErrorCode.OFFSET_OUT_OF_RANGE
                && topics.id(failed.partition()).equals(Optional.of(at.partition()))
                && context.checks().histories().of(at.partition()).equals(at.history())) {
            context.checks().observer().outOfRange(at.partition(), topics.leader(failed.partition()), at.next());
        }
    }

    private void restart(PartitionName partition) {
        positions.remove(partition.toString());
        fetcher.unassign(partition);
        assign(partition, (100 + random.nextInt(900)) * World.MS);
    }

    private void take(PartitionId partition, FetchEvent.Region region) {
        int server = topics.leader(region.partition());
        for (BatchView batch : BatchRegion.of(region.batches())) {
            if (batch.isKafkaEncoded()) {
                kafkaBatches++;
                if (protobufOnly) {
                    throw new IllegalStateException(
                            "node " + server + " did not convert " + batch + " of " + partition);
                }
            }
            if (batch.recordCount() == 0) {
                context.checks().observer().skipped(partition, server, batch.baseOffset(), batch.nextOffset());
            }
            RecordReader records = RecordReader.of(batch);
            while (records.next()) {
                read++;
                positions.put(
                        region.partition().toString(),
                        new Position(partition, context.checks().histories().of(partition), records.offset() + 1));
                context.checks()
                        .observer()
                        .served(partition, server, records.offset(), value(records), region.endOffset());
            }
        }
    }

    private static long value(RecordReader records) {
        @Nullable ByteBuffer value = records.value();
        return value == null ? -1 : value.getLong(value.position());
    }

    private void queryLatestOffset() {
        PartitionName name = context.names().get(random.nextInt(context.names().size()));
        client.thread().execute(() -> {
            Optional<PartitionId> queried = topics.id(name);
            Optional<PartitionHistory> history =
                    queried.map(id -> context.checks().histories().of(id));
            lookup.find(
                    name,
                    new OffsetQuestion(OffsetSpec.LATEST, 0),
                    REQUEST_TIMEOUT_MS,
                    new LatestOffsetListener(
                            name,
                            queried,
                            history,
                            history.map(PartitionHistory::stableAckedEnd).orElse(0L)));
        });
        process.at((1 + random.nextLong(QUERY_INTERVAL_MS_MAX)) * World.MS, this::queryLatestOffset);
    }

    /** Reports the latest offset to the observer, unless the topic was recreated or its history reset meanwhile. */
    private final class LatestOffsetListener implements FetchTransport.OffsetListener {
        private final PartitionName name;
        private final Optional<PartitionId> queried;
        /** The partition's history at the time of the request; it is replaced after a permitted data loss. */
        private final Optional<PartitionHistory> history;

        private final long ackedEnd;

        LatestOffsetListener(
                PartitionName name, Optional<PartitionId> queried, Optional<PartitionHistory> history, long ackedEnd) {
            this.name = name;
            this.queried = queried;
            this.history = history;
            this.ackedEnd = ackedEnd;
        }

        @Override
        public void found(FoundOffset offset) {
            if (queried.isPresent()
                    && queried.equals(topics.id(name))
                    && history.equals(
                            queried.map(id -> context.checks().histories().of(id)))) {
                context.checks()
                        .observer()
                        .latestOffsetReturned(queried.get(), topics.leader(name), offset.offset(), ackedEnd);
            }
        }

        @Override
        public void failed(FlotillaError error) {
            // The next periodic query retries.
        }
    }
}
