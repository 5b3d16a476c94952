package io.flotilla.system.group;

import com.google.common.util.concurrent.Uninterruptibles;
import io.flotilla.chaos.history.HistoryWriter;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.client.CommitFailedException;
import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerRebalanceListener;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.OffsetAndMetadata;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.time.SystemClock;
import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.NodeProcess;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A group member in its own JVM, which leaves the group on SIGTERM. It flushes each poll to a history file before the
 * records can be committed.
 */
final class GroupReader implements ConsumerRebalanceListener {
    private static final int POLLS_PER_MANUAL_COMMIT = 5;
    private static final Duration POLL = Duration.ofMillis(100);

    private final Consumer consumer;
    private final boolean manualCommits;
    private final int process;
    private final HistoryWriter history;
    /** The next offset of each owned partition that has delivered records. */
    private final Map<TopicPartition, OffsetAndMetadata> positions = new TreeMap<>();

    private volatile boolean leaving;

    private GroupReader(Consumer consumer, boolean manualCommits, int process, HistoryWriter history) {
        this.consumer = consumer;
        this.manualCommits = manualCommits;
        this.process = process;
        this.history = history;
    }

    /** The arguments are the bootstrap servers, the topic, the history file and the process number. */
    public static void main(String[] args) throws IOException {
        int process = Integer.parseInt(args[3]);
        boolean manualCommits = process % 2 == 1;
        Consumer consumer = new Consumer(Map.of(
                "bootstrap.servers",
                args[0],
                "group.id",
                args[1],
                "auto.offset.reset",
                "earliest",
                "auto.commit.interval.ms",
                "500",
                "enable.auto.commit",
                Boolean.toString(!manualCommits)));
        HistoryWriter history = new HistoryWriter(Path.of(args[2]), new SystemClock());
        GroupReader reader = new GroupReader(consumer, manualCommits, process, history);
        Thread polls = Thread.currentThread();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> reader.leave(polls), "leave"));
        reader.run(args[1]);
    }

    private void leave(Thread polls) {
        leaving = true;
        Uninterruptibles.joinUninterruptibly(polls);
    }

    private void run(String topic) {
        try (consumer) {
            consumer.subscribe(List.of(topic), this);
            for (int polls = 1; !leaving; polls++) {
                record(
                        OpType.OK,
                        Act.POLL,
                        consumer.poll(POLL).stream().map(this::read).toList());
                if (manualCommits && polls % POLLS_PER_MANUAL_COMMIT == 0) {
                    commit(positions);
                }
            }
        }
    }

    private Mop read(ConsumerRecord record) {
        int number = Integer.parseInt(new String(record.value(), StandardCharsets.UTF_8));
        String key = new String(record.key(), StandardCharsets.UTF_8);
        if (!key.equals(AckedLoad.key(number))) {
            throw new IllegalStateException(number + " has the key " + key);
        }
        positions.put(record.topicPartition(), new OffsetAndMetadata(record.offset() + 1));
        return new Mop.Read(record.topicPartition().toString(), record.offset(), number);
    }

    /** Records the commit only if the coordinator acknowledges it. */
    private void commit(Map<TopicPartition, OffsetAndMetadata> offsets) {
        try {
            consumer.commitSync(offsets);
        } catch (CommitFailedException | FlotillaException failed) {
            return;
        }
        List<Mop> committed = new ArrayList<>();
        offsets.forEach((partition, offset) -> committed.add(new Mop.Position(partition.toString(), offset.offset())));
        record(OpType.OK, Act.COMMIT, committed);
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        recordRebalance(OpType.OK, Act.GROUP_ASSIGN, partitions);
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        Map<TopicPartition, OffsetAndMetadata> revoked = new TreeMap<>(positions);
        revoked.keySet().retainAll(partitions);
        if (manualCommits) {
            commit(revoked);
        }
        positions.keySet().removeAll(partitions);
        recordRebalance(OpType.OK, Act.GROUP_REVOKE, partitions);
    }

    @Override
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
        positions.keySet().removeAll(partitions);
        recordRebalance(OpType.INFO, Act.GROUP_REVOKE, partitions);
    }

    private void recordRebalance(OpType type, Act act, Collection<TopicPartition> partitions) {
        record(
                type,
                act,
                partitions.stream()
                        .map(partition -> new Mop.Position(partition.toString(), -1))
                        .toList());
    }

    private void record(OpType type, Act act, List<? extends Mop> mops) {
        if (!mops.isEmpty()) {
            history.write(process, type, act, mops);
            history.flush();
        }
    }

    /**
     * Starts a member whose group id is the topic name. Its output goes to a file next to the history.
     *
     * @param process its number in the history; an odd one commits manually, an even one auto-commits twice a second
     */
    static Process start(String bootstrap, String topic, Path history, int process) throws IOException {
        List<String> command = new ArrayList<>();
        command.add(ProcessHandle.current().info().command().orElse("java"));
        command.addAll(NodeProcess.quickStart());
        String classPath = NodeProcess.distribution() + "/*:" + location(Op.class) + ":" + location(GroupReader.class);
        command.addAll(List.of("-Xmx128m", "-XX:+UseSerialGC", "-cp", classPath, GroupReader.class.getName()));
        command.addAll(List.of(bootstrap, topic, history.toString(), Integer.toString(process)));
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(new File(history + ".log"))
                .start();
    }

    private static Path location(Class<?> type) {
        return Path.of(URI.create(
                type.getProtectionDomain().getCodeSource().getLocation().toString()));
    }
}
