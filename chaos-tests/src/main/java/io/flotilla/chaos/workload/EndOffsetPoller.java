package io.flotilla.chaos.workload;

import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.client.Consumer;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.FlotillaException;
import java.util.List;
import java.util.Map;

/** Periodically requests the partitions' end offsets. Owned by one thread. */
final class EndOffsetPoller implements Runnable {
    private static final int PAUSE_MS = 200;

    private final Load load;

    EndOffsetPoller(Load load) {
        this.load = load;
    }

    @Override
    public void run() {
        int process = load.newProcess();
        try (Consumer consumer = new Consumer(load.config(load.uncommitted()))) {
            while (!load.isEnding()) {
                try {
                    fetchEndOffsets(load, process, consumer);
                } catch (FlotillaException e) {
                    load.history().write(process, OpType.FAIL, Act.END_OFFSETS, List.of());
                    load.recordError(process, e.toString());
                }
                load.pause(PAUSE_MS);
            }
        }
    }

    static Map<TopicPartition, Long> fetchEndOffsets(Load load, int process, Consumer consumer) {
        load.history().write(process, OpType.INVOKE, Act.END_OFFSETS, List.of());
        Map<TopicPartition, Long> ends = consumer.endOffsets(load.partitions());
        load.history().write(process, OpType.OK, Act.END_OFFSETS, Load.positions(ends));
        return ends;
    }
}
