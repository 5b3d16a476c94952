package io.flotilla.chaos.workload;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import io.flotilla.client.CommitFailedException;
import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerRebalanceListener;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.OffsetAndMetadata;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.FlotillaException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;

/** One member of a consumer group, from subscribe to close. It commits after every poll. Owned by one thread. */
final class GroupConsumer implements ConsumerRebalanceListener {
    private static final int POLLS_MIN = 10;
    private static final int POLLS_MAX = 40;
    private static final int PAUSE_MS = 200;
    private static final int ABSENT_MS_MAX = 2_000;

    private final Load load;
    private final int process;
    private final Consumer consumer;
    /** The next offset of each owned partition that has delivered records. */
    private final Map<TopicPartition, OffsetAndMetadata> positions = new TreeMap<>();

    private GroupConsumer(Load load, Consumer consumer) {
        this.load = load;
        this.process = load.newProcess(Workload.GROUP);
        this.consumer = consumer;
    }

    /** Runs members in turn until the load ends. Each leaves after a failed poll or, with churn, 10 to 39 polls. */
    static void run(Load load, boolean churn, SplittableRandom random) {
        Map<String, String> config = Map.of(
                "group.id", load.topic() + "-group", "enable.auto.commit", "false", "auto.offset.reset", "earliest");
        while (!load.isEnding()) {
            try (Consumer consumer = new Consumer(load.config(config))) {
                new GroupConsumer(load, consumer)
                        .consume(churn ? random.nextInt(POLLS_MIN, POLLS_MAX) : Integer.MAX_VALUE);
            }
            load.pause(load.isEnding() ? 0 : random.nextInt(ABSENT_MS_MAX));
        }
    }

    private void consume(int polls) {
        consumer.subscribe(List.of(load.topic()), this);
        for (int i = 0; i < polls && !load.isEnding(); i++) {
            Optional<List<ConsumerRecord>> records = Reader.poll(load, process, consumer);
            if (records.isEmpty()) {
                return;
            }
            Map<TopicPartition, OffsetAndMetadata> advanced = new TreeMap<>();
            records.get()
                    .forEach(record ->
                            advanced.put(record.topicPartition(), new OffsetAndMetadata(record.offset() + 1)));
            positions.putAll(advanced);
            commit(advanced);
            load.pause(PAUSE_MS);
        }
    }

    /** Returns whether the coordinator acknowledged a commit. */
    private boolean commit(Map<TopicPartition, OffsetAndMetadata> offsets) {
        if (offsets.isEmpty()) {
            return false;
        }
        List<Mop.Position> mops = offsets.entrySet().stream()
                .map(entry -> new Mop.Position(
                        entry.getKey().toString(), entry.getValue().offset()))
                .toList();
        load.history().write(process, OpType.INVOKE, Act.COMMIT, mops);
        try {
            consumer.commitSync(offsets);
        } catch (FlotillaException | CommitFailedException e) {
            // Even if the last attempt was rejected, an earlier one may have been applied.
            load.history().write(process, OpType.INFO, Act.COMMIT, mops);
            load.recordError(process, e.toString());
            return false;
        }
        load.committed(process, Workload.GROUP, mops);
        return true;
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        load.rebalanced(process, OpType.OK, Act.GROUP_ASSIGN, partitions);
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new TreeMap<>(positions);
        offsets.keySet().retainAll(partitions);
        // close() also calls this for a member that has not yet learned of its removal.
        load.rebalanced(process, commit(offsets) ? OpType.OK : OpType.INFO, Act.GROUP_REVOKE, partitions);
        partitions.forEach(positions::remove);
    }

    @Override
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
        load.rebalanced(process, OpType.INFO, Act.GROUP_REVOKE, partitions);
        load.recordError(process, "the member lost its partitions " + partitions);
        partitions.forEach(positions::remove);
    }
}
