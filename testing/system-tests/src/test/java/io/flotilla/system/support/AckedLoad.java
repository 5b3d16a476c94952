package io.flotilla.system.support;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Strings;
import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.RecordMetadata;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.error.Outcome;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.LocalCluster;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Sends numbered records from its own thread through an idempotent producer with acks=all, and verifies afterwards that
 * the topic holds the acknowledged ones. The test's thread controls and closes it.
 *
 * <p>Unlike the chaos workloads it allows up to 2,000 records in flight, and it needs a few bytes per record where the
 * chaos checker needs several objects, so that long runs of millions of records fit in the test's heap.
 *
 * <p>The cost of a load follows its requests, so it sends only 25 bursts a second, and is idle between them. A fault
 * that must hit requests in flight belongs in {@link #during}.
 */
public final class AckedLoad implements AutoCloseable {
    /** The number of keys. Record n has the value n and the key "key-" followed by {@code n % KEYS}. */
    public static final int KEYS = 97;

    private static final int IN_FLIGHT_MAX = 2_000;
    private static final int UNCONSUMED_MAX = 5_000;
    private static final int BURSTS_PER_SECOND = 25;
    private static final int CONTINUOUS_BURSTS_PER_SECOND = 250;
    private static final Duration PROGRESS_TIMEOUT = Duration.ofSeconds(90);
    /** PROGRESS_TIMEOUT applies to each step of this many acknowledgements. */
    private static final int PROGRESS_RECORDS = 10_000;

    private static final Duration POLL = Duration.ofSeconds(1);
    private static final int EMPTY_POLLS_MAX = 20;

    private final LocalCluster<?> cluster;
    private final String topic;
    private final Semaphore inFlight = new Semaphore(IN_FLIGHT_MAX);
    private Producer producer;
    private Thread sender;

    // The outcomes, guarded by this. The bit sets are indexed by record number.
    private final BitSet acked = new BitSet();
    private final BitSet notApplied = new BitSet();
    private final Map<TopicPartition, List<Integer>> ackedByOffset = new TreeMap<>();
    private final List<FlotillaError> failures = new ArrayList<>();

    private volatile int sent;
    private volatile int valueChars = 1;
    private volatile int sentAtFormerLength;
    private volatile int recordsPerSecond = 5_000;
    private volatile int burstsPerSecond = BURSTS_PER_SECOND;
    private volatile LongSupplier consumed = () -> Long.MAX_VALUE;
    private volatile boolean ending;

    private AckedLoad(LocalCluster<?> cluster, String topic) {
        this.cluster = cluster;
        this.topic = topic;
    }

    /** Starts sending, at most 5,000 records per second. */
    public static AckedLoad on(LocalCluster<?> cluster, String topic) {
        AckedLoad load = new AckedLoad(cluster, topic);
        load.start();
        return load;
    }

    public static String key(int number) {
        return "key-" + number % KEYS;
    }

    private void start() {
        producer = new Producer(cluster.config(Map.of("linger.ms", "2", "delivery.timeout.ms", "120000")));
        sender = new Thread(this::send, "load-" + topic);
        sender.start();
    }

    private void send() {
        while (!ending) {
            inFlight.acquireUninterruptibly();
            int number = sent;
            sent = number + 1;
            String value = Strings.padStart(Integer.toString(number), valueChars, '0');
            var unused = producer.send(
                    ProducerRecord.of(topic, key(number), value),
                    (metadata, failure) -> onCompletion(number, metadata, failure));
            if (number % Math.max(1, recordsPerSecond / burstsPerSecond) == 0) {
                do {
                    LockSupport.parkNanos(1_000_000_000L / burstsPerSecond);
                } while (!ending && acked() - consumed.getAsLong() > UNCONSUMED_MAX);
            }
        }
    }

    private synchronized void onCompletion(int number, RecordMetadata metadata, @Nullable FlotillaException failure) {
        inFlight.release();
        if (failure != null) {
            notApplied.set(number, failure.error().outcome() == Outcome.NOT_APPLIED);
            failures.add(failure.error());
            return;
        }
        acked.set(number);
        List<Integer> numbers = ackedByOffset.computeIfAbsent(
                new TopicPartition(topic, metadata.partition()), partition -> new ArrayList<>());
        while (numbers.size() <= metadata.offset()) {
            numbers.add(-1);
        }
        numbers.set(Math.toIntExact(metadata.offset()), number);
    }

    /** Pads later values with leading zeros to this length. */
    public AckedLoad valuesOf(int chars) {
        valueChars = chars;
        sentAtFormerLength = sent;
        return this;
    }

    /** Changes the rate limit. The minimum is one record per burst. */
    public AckedLoad atMost(int recordsPerSecond) {
        this.recordsPerSecond = recordsPerSecond;
        return this;
    }

    /** Spreads the records over 250 bursts a second, which keeps requests in flight but takes most of a core. */
    public AckedLoad continuously() {
        burstsPerSecond = CONTINUOUS_BURSTS_PER_SECOND;
        return this;
    }

    /** Sends {@link #continuously} from shortly before the fault until it returns. Writes must succeed before it. */
    public void during(Runnable fault) {
        int before = burstsPerSecond;
        try {
            continuously().awaitMore(recordsPerSecond / 10); // more than two bursts, so the long pause has ended
            fault.run();
        } finally {
            burstsPerSecond = before;
        }
    }

    /** Sends up to 10,000 records per second, but pauses while {@code consumedRecords} lags by more than 5,000. */
    public AckedLoad pacedBy(LongSupplier consumedRecords) {
        consumed = consumedRecords;
        return atMost(10_000);
    }

    public synchronized int acked() {
        return acked.cardinality();
    }

    /** For each partition, the record number that was acknowledged at each offset, or -1. Call after {@link #end}. */
    public synchronized Map<TopicPartition, List<Integer>> ackedByOffset() {
        return Collections.unmodifiableMap(ackedByOffset);
    }

    public synchronized List<FlotillaError> failures() {
        return List.copyOf(failures);
    }

    /** Waits for this many more acknowledgements of values of the current length, and fails only if they stall. */
    public void awaitMore(int records) {
        int wanted = Math.max(acked(), sentAtFormerLength) + records;
        while (acked() < wanted) {
            int next = Math.min(wanted, acked() + PROGRESS_RECORDS);
            Await.untilNoneMissing(
                    PROGRESS_TIMEOUT, () -> acked() >= next ? "" : "acknowledgements: " + acked() + " of " + next);
        }
    }

    /** Stops sending and waits for the outstanding responses. */
    public void end() {
        ending = true;
        try {
            sender.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        producer.flush();
    }

    /** Ends the load, reads the topic with a new consumer and compares it with the acknowledgements. */
    public Result verify() {
        end();
        int[] copies = new int[sent];
        Map<TopicPartition, Integer> lastNumbers = new TreeMap<>();
        int[] reordered = {0};
        readAll(record -> {
            int number = Integer.parseInt(new String(record.value(), StandardCharsets.UTF_8));
            copies[number]++;
            Integer previous = lastNumbers.put(record.topicPartition(), number);
            if (previous != null && previous > number) {
                reordered[0]++;
            }
        });
        synchronized (this) {
            return new Result(
                    acked(),
                    count(number -> acked.get(number) && copies[number] == 0),
                    count(number -> copies[number] > 1),
                    reordered[0],
                    count(number -> notApplied.get(number) && copies[number] > 0),
                    failures());
        }
    }

    private int count(IntPredicate matches) {
        return (int) IntStream.range(0, sent).filter(matches).count();
    }

    private void readAll(java.util.function.Consumer<ConsumerRecord> reader) {
        List<TopicPartition> partitions = cluster.admin().describeTopics(List.of(topic)).values().stream()
                .flatMap(found -> found.partitions().stream())
                .map(partition -> new TopicPartition(topic, partition.partition()))
                .toList();
        try (Consumer consumer = new Consumer(cluster.config(Map.of("max.poll.records", "10000")))) {
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            Map<TopicPartition, Long> left = new TreeMap<>(consumer.endOffsets(partitions));
            left.values().removeIf(end -> end == 0);
            int emptyPolls = 0;
            while (!left.isEmpty()) {
                List<ConsumerRecord> records = consumer.poll(POLL);
                emptyPolls = records.isEmpty() ? emptyPolls + 1 : 0;
                if (emptyPolls > EMPTY_POLLS_MAX) {
                    throw new AssertionError("the consumer stalled before the end offsets " + left);
                }
                for (ConsumerRecord record : records) {
                    reader.accept(record);
                    left.computeIfPresent(
                            record.topicPartition(), (partition, end) -> record.offset() + 1 >= end ? null : end);
                }
            }
        }
    }

    /**
     * Record counts from comparing the topic with the acknowledgements.
     *
     * @param lost acknowledged but missing
     * @param duplicated stored more than once
     * @param reordered stored after a record of the same partition that was sent later
     * @param aborted stored although the send failed with NOT_APPLIED
     */
    public record Result(
            int acked, int lost, int duplicated, int reordered, int aborted, List<FlotillaError> failures) {
        /** Asserts that no send failed. */
        public Result assertNoFailures() {
            assertThat(failures).isEmpty();
            return this;
        }

        /** Asserts that records were acknowledged, and that none is lost, duplicated, reordered or aborted. */
        public void assertIntact() {
            assertThat(acked).as("%s", this).isPositive();
            assertThat(lost + duplicated + reordered + aborted).as("%s", this).isZero();
        }
    }

    @Override
    public void close() {
        end();
        producer.close();
    }
}
