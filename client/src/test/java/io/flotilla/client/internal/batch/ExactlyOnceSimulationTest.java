package io.flotilla.client.internal.batch;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.internal.batch.SimReplica.Batch;
import io.flotilla.client.internal.batch.SimReplica.Entry;
import io.flotilla.client.internal.routing.MetadataFollower;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.record.Codec;
import io.flotilla.model.retry.Backoff;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the {@link Sender} against simulated brokers that drop and delay messages, break streams, reject batches, change
 * leaders (including back to a former one) and expire producers. A failure prints its seed; {@code -Dflotilla.seed=N}
 * repeats that seed, and {@code -Dflotilla.seeds=N} sets the number of seeds.
 */
@Tag("system")
class ExactlyOnceSimulationTest {
    private static final int SEEDS = 60;
    private static final int PARTITIONS = 2;
    private static final int VALUES_MAX = 1_000_000;
    private static final long FAULTS_MS = 40_000;
    private static final long DELIVERY_TIMEOUT_MS = 3_000;
    /** Longer than any attempt can be in flight, as producer.id.expiration.ms guarantees. */
    private static final long PRODUCER_IDLE_MS = DELIVERY_TIMEOUT_MS + 2 * SimBrokers.LATE_MS_MAX;

    private int sequenceResets;
    private int failedAsUnknown;
    private int acknowledged;

    @Test
    void everyRecordIsStoredAtMostOnceInOrderAndNoneAcknowledgedIsLost() throws InterruptedException {
        Long only = Long.getLong("flotilla.seed");
        long first = only == null ? 0 : only;
        long count = only == null ? Integer.getInteger("flotilla.seeds", SEEDS) : 1;
        for (long seed = first; seed < first + count; seed++) {
            new Story(seed).run();
        }
        if (only == null) {
            assertThat(sequenceResets)
                    .as("partitions with more than one producer id")
                    .isGreaterThan(10);
            assertThat(failedAsUnknown)
                    .as("records failed as UNKNOWN after a sequence error")
                    .isGreaterThan(10);
            assertThat(acknowledged).as("records acknowledged").isGreaterThan(100 * (int) count);
        }
    }

    /** The run of one seed. */
    private final class Story implements SimBrokers.Observer {
        private final long seed;
        private final SimTime time;
        private final SimBrokers brokers;
        private final Inbox inbox = new Inbox(1 << 20, 1, () -> {});
        private final Sender sender;
        private final List<List<Sent>> sent = new ArrayList<>();
        /** For each value, the attempts that were not rejected as NOT_APPLIED. */
        private final Map<Long, TreeSet<Long>> possible = new TreeMap<>();

        private final Map<Long, Batch> attempts = new TreeMap<>();

        /** One record and its result. */
        private final class Sent implements PendingRecord.Listener {
            private final long value;
            private long offset = -1;
            private FlotillaError error;

            Sent(long value) {
                this.value = value;
            }

            @Override
            public void acknowledged(PendingRecord.Acknowledgement result) {
                check(!isDone(), "completed twice");
                offset = result.offset();
            }

            @Override
            public void failed(FlotillaError result) {
                check(!isDone(), "completed twice");
                error = result;
                boolean certain = possible.getOrDefault(value, new TreeSet<>()).isEmpty();
                check(
                        !certain || result.outcome() == Outcome.NOT_APPLIED,
                        "every attempt was rejected, but the outcome is unknown: " + result);
                check(
                        !isSequence(result) || result.outcome() == Outcome.UNKNOWN,
                        "failed although it could have been resent: " + result);
            }

            boolean isDone() {
                return offset >= 0 || error != null;
            }

            void check(boolean holds, String what) {
                assertThat(holds).as("seed %d, value %d: %s", seed, value, what).isTrue();
            }
        }

        Story(long seed) {
            this.seed = seed;
            this.time = new SimTime(new SplittableRandom(seed));
            this.brokers = new SimBrokers(PARTITIONS, time, this);
            var delivery = new ProducerSettings.Delivery(
                    Acks.ALL,
                    true,
                    1 + time.random.nextInt(5),
                    Integer.MAX_VALUE,
                    new ProducerSettings.Timing(
                            DELIVERY_TIMEOUT_MS, 800, new Backoff.Limits(10, 200), new Backoff.Limits(10, 200)));
            var batching = new ProducerSettings.Batching(
                    1 + time.random.nextInt(300), time.random.nextInt(3), 1 << 20, 1_000, Codec.NONE);
            var metadata =
                    new MetadataFollower(brokers, SimBrokers.endpoints(), new Backoff.Limits(10, 100), time.random);
            this.sender = new Sender(
                    new ProducerSettings(batching, delivery),
                    new Sender.Ports(
                            inbox,
                            metadata,
                            brokers,
                            PartitionChoice.KEYS_BY_LOAD.factory(batching.batchBytes(), time.random),
                            time.random));
        }

        @Override
        public void sent(long correlationId, Batch batch) {
            attempts.put(correlationId, batch);
            batch.values()
                    .forEach(value -> possible.computeIfAbsent(value, unseen -> new TreeSet<>())
                            .add(correlationId));
        }

        @Override
        public void rejected(long correlationId) {
            attempts.get(correlationId)
                    .values()
                    .forEach(value -> possible.get(value).remove(correlationId));
        }

        void run() throws InterruptedException {
            for (int number = 0; number < PARTITIONS; number++) {
                sent.add(new ArrayList<>());
                write(number);
            }
            replicate();
            fault();
            passUntil(FAULTS_MS);
            brokers.faults = 0;
            passUntil(FAULTS_MS + DELIVERY_TIMEOUT_MS + 2 * SimBrokers.LATE_MS_MAX);
            brokers.partitions.forEach(partition ->
                    partition.replicas.forEach(replica -> partition.replicate(replica, Integer.MAX_VALUE)));
            brokers.partitions.forEach(this::judge);
        }

        private void passUntil(long ms) {
            long endNanos = TimeUnit.MILLISECONDS.toNanos(ms);
            while (time.nanos() < endNanos) {
                long wait = sender.advance(time.nanos());
                long wakeNanos = wait > endNanos - time.nanos() ? endNanos : time.nanos() + Math.max(1_000, wait);
                time.step(wakeNanos);
            }
        }

        /** Sends bursts of records at random intervals until the faults end. */
        private void write(int partition) {
            int burst = 1 + time.random.nextInt(12);
            for (int i = 0; i < burst; i++) {
                List<Sent> log = sent.get(partition);
                Sent record = new Sent((long) partition * VALUES_MAX + log.size());
                log.add(record);
                offer(partition, record);
            }
            if (time.ms() < FAULTS_MS) {
                time.within(time.chance(0.05) ? 2_000 : 150, () -> write(partition));
            }
        }

        private void offer(int partition, Sent record) {
            PendingRecord pending = new PendingRecord(
                    new PendingRecord.Target(SimBrokers.TOPIC, partition, 0),
                    new PendingRecord.Content(
                            null, ByteBuffer.allocate(8).putLong(record.value).array(), List.of()),
                    record);
            pending.enqueuedAt(time.nanos());
            try {
                inbox.offer(pending, 0);
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }

        /** Replicates continuously, with occasional stalls. */
        private void replicate() {
            for (SimPartition partition : brokers.partitions) {
                SimReplica follower = partition.replicas.get(time.random.nextInt(3));
                partition.replicate(follower, 1 + time.random.nextInt(6));
            }
            boolean stalls = brokers.faults > 0 && time.chance(0.003);
            time.within(stalls ? 4_000 : 12, this::replicate);
        }

        private void fault() {
            if (time.ms() >= FAULTS_MS) {
                return;
            }
            SimPartition partition = brokers.partitions.get(time.random.nextInt(PARTITIONS));
            switch (time.random.nextInt(4)) {
                case 0 -> partition.elect();
                case 1, 2 -> brokers.breakAStream();
                default -> partition.replicas.get(time.random.nextInt(3)).forgetProducers(time.ms(), PRODUCER_IDLE_MS);
            }
            time.within(time.chance(0.3) ? 60 : 1_500, this::fault);
        }

        // Checks the committed log against each record's result.

        private void judge(SimPartition partition) {
            List<Sent> records = sent.get(partition.number);
            Map<Long, Long> stored = new TreeMap<>();
            TreeSet<Long> identities = new TreeSet<>();
            for (Entry entry : partition.committed()) {
                identities.add(entry.producerId());
                for (int i = 0; i < entry.values().size(); i++) {
                    Long twice = stored.put(entry.values().get(i), entry.offset() + i);
                    records.get((int) (entry.values().get(i) % VALUES_MAX))
                            .check(twice == null, "stored at " + twice + " and in " + entry);
                }
            }
            long last = -1;
            for (Sent record : records) {
                record.check(record.isDone(), "never completed");
                if (record.offset >= 0) {
                    record.check(
                            Long.valueOf(record.offset).equals(stored.get(record.value)),
                            "acknowledged at " + record.offset + ", stored at " + stored.get(record.value));
                    record.check(record.offset > last, "stored before an earlier one at " + last);
                    last = record.offset;
                    acknowledged++;
                } else {
                    boolean rejected = record.error.outcome() == Outcome.NOT_APPLIED;
                    record.check(
                            !rejected || !partition.everAppended.contains(record.value),
                            "was appended, contrary to " + record.error);
                    failedAsUnknown += isSequence(record.error) ? 1 : 0;
                }
            }
            sequenceResets += identities.size() > 1 ? 1 : 0;
        }
    }

    private static boolean isSequence(FlotillaError error) {
        return error.code() == ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER || error.code() == ErrorCode.UNKNOWN_PRODUCER_ID;
    }
}
