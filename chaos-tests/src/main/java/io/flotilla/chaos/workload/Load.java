package io.flotilla.chaos.workload;

import io.flotilla.chaos.history.HistoryWriter;
import io.flotilla.chaos.history.Money;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Mop.SendOutcome;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import io.flotilla.client.TopicPartition;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/**
 * The state that a run's clients share: the partitions, the history, and unique process numbers and values.
 * Thread-safe.
 */
final class Load {
    private final String bootstrapServer;
    private final List<TopicPartition> partitions;
    private final HistoryWriter history;
    private final boolean transactional;
    private final AtomicInteger processes = new AtomicInteger();
    private final Map<TopicPartition, AtomicLong> values = new TreeMap<>();
    private final Map<TopicPartition, Long> readUpTo = new ConcurrentSkipListMap<>();
    private final AtomicLong acked = new AtomicLong();
    private final AtomicLong unknownOutcomes = new AtomicLong();
    private final Set<String> awaited = new ConcurrentSkipListSet<>();
    private volatile long jobs;
    private volatile boolean ending;

    Load(String bootstrapServer, String topic, int partitions, HistoryWriter history, boolean transactional) {
        this.bootstrapServer = bootstrapServer;
        this.partitions = IntStream.range(0, partitions)
                .mapToObj(partition -> new TopicPartition(topic, partition))
                .toList();
        this.history = history;
        this.transactional = transactional;
        this.partitions.forEach(partition -> values.put(partition, new AtomicLong()));
    }

    Map<String, String> config(Map<String, String> more) {
        Map<String, String> config = new TreeMap<>(more);
        config.put("bootstrap.servers", bootstrapServer);
        return config;
    }

    /** Sets the isolation level only under transactions, because the client of an earlier release lacks the key. */
    Map<String, String> readerConfig(Map<String, String> more) {
        Map<String, String> config = config(more);
        if (transactional) {
            config.put("isolation.level", "read_committed");
        }
        return config;
    }

    /** The settings of a consumer whose end offsets are the high watermarks. */
    Map<String, String> uncommitted() {
        return transactional ? Map.of("isolation.level", "read_uncommitted") : Map.of();
    }

    static List<Mop.Position> positions(Map<TopicPartition, Long> offsets) {
        return offsets.entrySet().stream()
                .map(offset -> new Mop.Position(offset.getKey().toString(), offset.getValue()))
                .toList();
    }

    /** The partition that has this key in the history. */
    TopicPartition partition(String key) {
        return partitions.get(Integer.parseInt(key.substring(topic().length() + 1)));
    }

    String topic() {
        return partitions.get(0).topic();
    }

    List<TopicPartition> partitions() {
        return partitions;
    }

    HistoryWriter history() {
        return history;
    }

    /** A process number that was never used. */
    int newProcess() {
        return processes.getAndIncrement();
    }

    /** Starts a process and records its workload. */
    int newProcess(Workload workload) {
        int process = newProcess();
        history.write(process, OpType.INFO, Act.CLIENT, List.of(new Mop.Client(workload)));
        return process;
    }

    /** Records an error that an application would have to handle. */
    void recordError(int process, String message) {
        history.write(process, OpType.INFO, Act.ERROR, List.of(new Mop.Failure(message)));
    }

    /** Records an error after which the client goes on as the API prescribes. No scenario forbids it. */
    void recordHandledError(int process, String message) {
        history.write(process, OpType.INFO, Act.HANDLED_ERROR, List.of(new Mop.Failure(message)));
    }

    /** Lists each partition in {@link #awaited} until the workload next makes progress on it. */
    void expectProgress(Workload workload) {
        partitions.forEach(partition -> awaited.add(workload + " " + partition));
    }

    void onProgress(Workload workload, String key) {
        awaited.remove(workload + " " + key);
    }

    List<String> awaited() {
        return List.copyOf(awaited);
    }

    /** Records the start of a send of one new value to each target. Among transactions, the values carry no money. */
    List<Mop.Send> beginSend(int process, List<TopicPartition> targets) {
        List<Mop.Send> sends = targets.stream()
                .map(target -> Mop.Send.unknown(
                        target.toString(), transactional ? Money.value(newValue(target), 0) : newValue(target)))
                .toList();
        history.write(process, OpType.INVOKE, Act.SEND, sends);
        return sends;
    }

    /** Records the results of a send. If this returns INFO, the caller must switch to a new process number. */
    OpType endSend(int process, Workload workload, List<Mop.Send> results) {
        List<Mop.Send> stored = results.stream()
                .filter(send -> send.outcome() == SendOutcome.ACKED)
                .toList();
        OpType type = OpType.INFO;
        if (stored.size() == results.size()) {
            type = OpType.OK;
        } else if (results.stream().allMatch(send -> send.outcome() == SendOutcome.NOT_APPLIED)) {
            type = OpType.FAIL;
        } else {
            unknownOutcomes.incrementAndGet();
        }
        history.write(process, type, Act.SEND, results);
        acked.addAndGet(stored.size());
        stored.forEach(send -> onProgress(workload, send.key()));
        return type;
    }

    /** Records a group's acknowledged commit. */
    void committed(int process, Workload workload, List<Mop.Position> offsets) {
        history.write(process, OpType.OK, Act.COMMIT, offsets);
        offsets.forEach(offset -> onProgress(workload, offset.key()));
    }

    /** Records a GROUP_ASSIGN or GROUP_REVOKE, unless it is empty. */
    void rebalanced(int process, OpType type, Act act, Collection<TopicPartition> moved) {
        if (!moved.isEmpty()) {
            history.write(
                    process,
                    type,
                    act,
                    moved.stream()
                            .map(partition -> new Mop.Position(partition.toString(), -1))
                            .toList());
        }
    }

    /** Sleeps; an interrupt ends the load. */
    void pause(int ms) {
        try {
            TimeUnit.MILLISECONDS.sleep(ms);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            end();
        }
    }

    /** A value that was never sent to the partition. */
    long newValue(TopicPartition partition) {
        AtomicLong last = values.get(partition);
        if (last == null) {
            throw new IllegalArgumentException(partition + " is not part of this load");
        }
        return last.incrementAndGet();
    }

    /** Records that a consumer has read this offset. */
    void readUpTo(TopicPartition partition, long offset) {
        readUpTo.merge(partition, offset, Math::max);
    }

    /** Resets {@link #readEnd} to 0, because after a log truncation the remembered offsets may be out of range. */
    void forgetReadEnds() {
        readUpTo.clear();
    }

    /** The offset after the highest that any consumer has read; initially 0. */
    long readEnd(TopicPartition partition) {
        return readUpTo.getOrDefault(partition, -1L) + 1;
    }

    long acked() {
        return acked.get();
    }

    /** Makes the producers send larger bursts until this many records are acknowledged. */
    void requireJobs(long count) {
        jobs = count;
    }

    boolean needsJobs() {
        return acked() < jobs;
    }

    long unknownOutcomes() {
        return unknownOutcomes.get();
    }

    /** Asks all clients to finish their operation and stop. */
    void end() {
        ending = true;
    }

    boolean isEnding() {
        return ending;
    }
}
