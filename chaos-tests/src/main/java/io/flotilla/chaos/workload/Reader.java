package io.flotilla.chaos.workload;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.LogTruncationException;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.FlotillaException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Function;

/** Reads all partitions with a manually assigned consumer, without a group. Owned by one thread. */
final class Reader {
    private static final int POLLS_MIN = 50;
    private static final int POLLS_MAX = 200;
    private static final int STEPS_BACK_MAX = 200;
    private static final int PAUSE_MS = 100;
    private static final int REREAD_PAUSE_MS = 2_000;
    private static final Duration POLL = Duration.ofMillis(200);
    private static final Map<String, String> CONFIG = Map.of("auto.offset.reset", "none");

    private final Load load;
    private final SplittableRandom random;

    Reader(Load load, SplittableRandom random) {
        this.load = load;
        this.random = random;
    }

    /**
     * Follows the log end, starting a little before it.
     *
     * @param restarts whether to replace the consumer periodically, which tests bootstrapping but would hide a stuck
     *     client
     */
    void follow(boolean restarts) {
        while (!load.isEnding()) {
            int process = load.newProcess(Workload.CONSUMER);
            try (Consumer consumer = new Consumer(load.readerConfig(CONFIG))) {
                assign(
                        load,
                        process,
                        consumer,
                        offsets(partition -> Math.max(0, load.readEnd(partition) - random.nextInt(STEPS_BACK_MAX))));
                int polls = restarts ? random.nextInt(POLLS_MIN, POLLS_MAX) : Integer.MAX_VALUE;
                while (polls-- > 0 && !load.isEnding()) {
                    Optional<List<ConsumerRecord>> records = poll(load, process, consumer);
                    load.pause(PAUSE_MS);
                    if (records.isEmpty()) {
                        load.forgetReadEnds();
                        break;
                    }
                    records.get()
                            .forEach(record -> load.onProgress(
                                    Workload.CONSUMER, record.topicPartition().toString()));
                }
            }
        }
    }

    /** Repeatedly reads from offset 0 to the log end, so that brokers keep serving their closed segments. */
    void reread() {
        while (!load.isEnding()) {
            int process = load.newProcess(Workload.REREAD);
            try (Consumer consumer = new Consumer(load.readerConfig(CONFIG))) {
                Map<TopicPartition, Long> unread = offsets(partition -> Math.max(1, load.readEnd(partition)));
                assign(load, process, consumer, offsets(partition -> 0L));
                while (!unread.isEmpty() && !load.isEnding()) {
                    Optional<List<ConsumerRecord>> records = poll(load, process, consumer);
                    if (records.isEmpty()) {
                        break;
                    }
                    records.get().forEach(record -> unread.remove(record.topicPartition(), record.offset() + 1));
                    load.pause(PAUSE_MS);
                }
            }
            load.pause(load.isEnding() ? 0 : REREAD_PAUSE_MS);
        }
    }

    private Map<TopicPartition, Long> offsets(Function<TopicPartition, Long> offset) {
        Map<TopicPartition, Long> offsets = new TreeMap<>();
        load.partitions().forEach(partition -> offsets.put(partition, offset.apply(partition)));
        return offsets;
    }

    static void assign(Load load, int process, Consumer consumer, Map<TopicPartition, Long> starts) {
        List<Mop.Position> positions = Load.positions(starts);
        load.history().write(process, OpType.INVOKE, Act.ASSIGN, positions);
        consumer.assign(starts.keySet());
        starts.forEach(consumer::seek);
        load.history().write(process, OpType.OK, Act.ASSIGN, positions);
    }

    /** Polls once; empty if the poll failed. */
    static Optional<List<ConsumerRecord>> poll(Load load, int process, Consumer consumer) {
        load.history().write(process, OpType.INVOKE, Act.POLL, List.of());
        List<ConsumerRecord> records;
        try {
            records = consumer.poll(POLL);
        } catch (FlotillaException | LogTruncationException e) {
            load.history().write(process, OpType.FAIL, Act.POLL, List.of());
            load.recordError(process, e.toString());
            return Optional.empty();
        }
        load.history().write(process, OpType.OK, Act.POLL, reads(records));
        records.forEach(record -> load.readUpTo(record.topicPartition(), record.offset()));
        return Optional.of(records);
    }

    static List<Mop.Read> reads(List<ConsumerRecord> records) {
        return records.stream()
                .map(record ->
                        new Mop.Read(record.topicPartition().toString(), record.offset(), Payload.decode(record)))
                .toList();
    }
}
