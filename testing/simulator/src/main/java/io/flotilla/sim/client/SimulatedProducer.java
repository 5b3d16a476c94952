package io.flotilla.sim.client;

import io.flotilla.client.internal.batch.Acks;
import io.flotilla.client.internal.batch.Inbox;
import io.flotilla.client.internal.batch.PartitionChoice;
import io.flotilla.client.internal.batch.PartitionChooser;
import io.flotilla.client.internal.batch.PendingRecord;
import io.flotilla.client.internal.batch.ProduceResult;
import io.flotilla.client.internal.batch.ProduceTransport;
import io.flotilla.client.internal.batch.ProducerSettings;
import io.flotilla.client.internal.batch.Sender;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.record.Codec;
import io.flotilla.sim.check.AckedRecord;
import io.flotilla.sim.world.Delays;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeSet;

/**
 * A simulated application that writes numbered records in bursts, through the real idempotent producer with acks=all.
 */
public final class SimulatedProducer {
    static final long VALUES_MAX = 1L << 32;
    private static final int BUFFER_BYTES = 1 << 20;
    private static final long RETRY_NANOS = 100 * World.MS;
    private static final long TOPIC_WAIT_MS = 60_000;
    private static final int KEYS = 20;

    private final ClientContext context;
    private final int host;
    private final Random random;
    /** A separate generator for keys, so that using keys does not change the other random choices. */
    private final Random keys;

    private final OsProcess process;
    private final ClientWiring client;
    private final Sender sender;
    private final Inbox inbox;
    private final TopicNames topics = new TopicNames();
    private int pauseMsMax;
    private int burstMax;
    private long nextValue;
    private long inFlight;
    private long failed;
    private boolean stopping;
    /** Partitions whose final record the producer has not accepted yet. */
    private final ArrayDeque<PartitionName> finalUnsent = new ArrayDeque<>();
    /** Partitions whose final record is not acknowledged yet. */
    private final TreeSet<String> unacknowledged = new TreeSet<>();

    private String finalFailure = "";

    /** @param host its network host id, distinct from every node's */
    public SimulatedProducer(ClientContext context, int host) {
        this.context = context;
        this.host = host;
        this.random = context.world().random("writer" + host);
        this.keys = context.world().random("keys" + host);
        this.nextValue = host * VALUES_MAX;
        this.pauseMsMax = 60 + random.nextInt(500);
        this.burstMax = 1 + random.nextInt(6);
        this.process = new OsProcess(
                context.world(), host, new Delays(context.world().random("client delays" + host)), () -> 0);
        this.client = new ClientWiring(process, context.wire(), context.bootstrap(), random, this::advance);
        this.inbox = new Inbox(BUFFER_BYTES, 1, client.thread()::wake);
        ProducerSettings settings = settings();
        PartitionChooser.Factory choosers =
                PartitionChoice.KEYS_BY_LOAD.factory(settings.batching().batchBytes(), random);
        boolean kafka = context.world().random("encoding" + host).nextBoolean();
        ProduceTransport transport = kafka ? client.kafkaProduces() : client.produces();
        this.sender = new Sender(settings, new Sender.Ports(inbox, client.metadata(), transport, choosers, random));
        process.at(random.nextInt(1_000) * World.MS, this::write);
    }

    /** Replaces the drawn pace with about 15 records per second, in few requests. */
    public void slowDown() {
        pauseMsMax = 800;
        burstMax = 11;
    }

    private ProducerSettings settings() {
        return new ProducerSettings(
                new ProducerSettings.Batching(
                        40 + random.nextInt(400), random.nextInt(6), BUFFER_BYTES, TOPIC_WAIT_MS, codec()),
                new ProducerSettings.Delivery(
                        Acks.ALL,
                        true,
                        1 + random.nextInt(5),
                        Integer.MAX_VALUE,
                        new ProducerSettings.Timing(
                                20_000L + random.nextInt(60_000),
                                5_000L + random.nextInt(10_000),
                                ClientWiring.RETRIES,
                                ClientWiring.RECONNECTS)));
    }

    private Codec codec() {
        return random.nextInt(4) == 0 ? Codec.GZIP : Codec.NONE;
    }

    private long advance(long nowNanos) {
        long wait = sender.advance(nowNanos);
        topics.update(client.metadata().view());
        return wait;
    }

    private void write() {
        if (stopping) {
            return;
        }
        int burst = 1 + random.nextInt(burstMax);
        for (int i = 0; i < burst; i++) {
            offer(context.names().get(random.nextInt(context.names().size())), false);
        }
        process.at((1 + random.nextInt(pauseMsMax)) * World.MS, this::write);
    }

    /** Returns whether the producer accepted the record. */
    private boolean offer(PartitionName name, boolean last) {
        Sent sent = new Sent(name, nextValue++, last);
        PendingRecord record = new PendingRecord(
                new PendingRecord.Target(
                        name.topic(), name.partition(), process.clock().wallMs()),
                new PendingRecord.Content(
                        TopicPlan.isCompacted(name.topic()) ? key() : null,
                        ByteBuffer.allocate(Long.BYTES).putLong(sent.value).array(),
                        List.of()),
                sent);
        record.enqueuedAt(context.world().nowNanos());
        inFlight++;
        try {
            inbox.offer(record, 0);
            return true;
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        } catch (FlotillaException full) {
            inFlight--; // the buffer is full of unacknowledged records
            return false;
        }
    }

    /** One of only a few keys, so that compaction soon has records to remove. */
    private byte[] key() {
        return ByteBuffer.allocate(Integer.BYTES).putInt(keys.nextInt(KEYS)).array();
    }

    /**
     * Stops the random load, and writes one final record to each partition as soon as the producer's buffer has room.
     * {@link #unacknowledged} reports their progress.
     */
    public void writeFinalRecords(List<PartitionName> names) {
        stopping = true;
        finalUnsent.addAll(names);
        names.forEach(name -> unacknowledged.add(name.toString()));
        process.at(0, this::sendFinalRecords);
    }

    private void sendFinalRecords() {
        while (!finalUnsent.isEmpty() && offer(finalUnsent.peek(), true)) {
            finalUnsent.remove();
        }
        if (!finalUnsent.isEmpty()) {
            process.at(RETRY_NANOS, this::sendFinalRecords);
        }
    }

    /** Describes a final record that failed or is still unacknowledged; empty once all are acknowledged. */
    public Optional<String> unacknowledged() {
        if (!finalFailure.isEmpty()) {
            return Optional.of(finalFailure);
        }
        return unacknowledged.isEmpty()
                ? Optional.empty()
                : Optional.of("client " + host + " has no acknowledgement of its final records to " + unacknowledged);
    }

    public void stop() {
        stopping = true;
    }

    public long inFlight() {
        return inFlight;
    }

    /** The number of records that failed. */
    public long failed() {
        return failed;
    }

    private final class Sent implements PendingRecord.Listener {
        private final PartitionName name;
        private final long value;
        private final boolean last;

        Sent(PartitionName name, long value, boolean last) {
            this.name = name;
            this.value = value;
            this.last = last;
        }

        @Override
        public void acknowledged(PendingRecord.Acknowledgement ack) {
            inFlight--;
            if (last) {
                unacknowledged.remove(name.toString());
            }
            ProduceResult response = ack.response();
            Optional<PartitionId> partition = topics.id(name);
            if (response != null && partition.isPresent()) {
                context.checks()
                        .observer()
                        .acked(
                                partition.get(),
                                new AckedRecord(
                                        value,
                                        ack.offset(),
                                        response.leaderEpoch(),
                                        response.durability(),
                                        context.world().nowNanos()));
            }
        }

        @Override
        public void failed(FlotillaError error) {
            inFlight--;
            failed++;
            if (last) {
                finalFailure = "client " + host + " failed to send its final record to " + name + ": " + error;
            }
            context.world().trace().say("client " + host, "failed to send a record: %s", error);
        }
    }
}
