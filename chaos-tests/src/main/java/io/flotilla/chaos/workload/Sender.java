package io.flotilla.chaos.workload;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.error.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/** Sends bursts of records through an idempotent producer, one burst at a time. Owned by one thread. */
final class Sender {
    private static final int BURST_MAX = 6;
    private static final int PAUSE_MS_MAX = 200;
    /** Shorter, because with acks=1 a fault loses a record only in the brief time before it is replicated. */
    private static final int ACKS_1_PAUSE_MS_MAX = 20;

    /** Writes a queue scenario's jobs in about the time that its faults take. */
    private static final int JOBS_BURST_MAX = 40;

    private final Load load;
    private final String acks;
    private final SplittableRandom random;

    Sender(Load load, String acks, SplittableRandom random) {
        this.load = load;
        this.acks = acks;
        this.random = random;
    }

    /** Sends to one partition, so that waiting for it never delays the sends to another. */
    void run(Producer shared, TopicPartition partition) {
        while (!load.isEnding()) {
            runProcess(Workload.PRODUCER, shared, List.of(partition));
        }
    }

    /** Sends to all partitions with timeouts shorter than a failover, and replaces the producer after each timeout. */
    void runHasty() {
        Map<String, String> config =
                Map.of("acks", acks, "linger.ms", "2", "delivery.timeout.ms", "400", "request.timeout.ms", "300");
        while (!load.isEnding()) {
            Producer producer = new Producer(load.config(config));
            try {
                runProcess(Workload.HASTY, producer, load.partitions());
            } finally {
                producer.close(Duration.ZERO);
            }
        }
    }

    /** Sends until the load ends or a burst has an unknown outcome. */
    private void runProcess(Workload workload, Producer producer, List<TopicPartition> partitions) {
        int process = load.newProcess(workload);
        OpType last = OpType.OK;
        while (!load.isEnding() && last != OpType.INFO) {
            List<TopicPartition> targets = random.ints(
                            1
                                    + random.nextInt(
                                            load.needsJobs() && workload != Workload.HASTY
                                                    ? JOBS_BURST_MAX
                                                    : BURST_MAX),
                            0,
                            partitions.size())
                    .mapToObj(partitions::get)
                    .toList();
            last = load.endSend(process, workload, sendBurst(process, producer, targets));
            load.pause(random.nextInt(acks.equals("1") ? ACKS_1_PAUSE_MS_MAX : PAUSE_MS_MAX));
        }
    }

    private List<Mop.Send> sendBurst(int process, Producer producer, List<TopicPartition> targets) {
        List<Mop.Send> invoked = load.beginSend(process, targets);
        List<CompletableFuture<Mop.Send>> results = new ArrayList<>();
        for (int i = 0; i < targets.size(); i++) {
            results.add(send(process, producer, targets.get(i), invoked.get(i)));
        }
        return results.stream().map(CompletableFuture::join).toList();
    }

    private CompletableFuture<Mop.Send> send(
            int process, Producer producer, TopicPartition partition, Mop.Send invoked) {
        long value = invoked.value();
        Mop.Send rejected = Mop.Send.notApplied(invoked.key(), value);
        ProducerRecord record = new ProducerRecord(
                partition.topic(),
                partition.partition(),
                null,
                Payload.key(value),
                Payload.encode(partition, value),
                List.of());
        try {
            return producer.send(record).handle((metadata, failure) -> {
                if (failure == null) {
                    return Mop.Send.acked(invoked.key(), value, metadata.offset());
                }
                load.recordError(process, failure.toString());
                return failure instanceof FlotillaException known
                                && known.error().outcome() == Outcome.NOT_APPLIED
                        ? rejected
                        : invoked;
            });
        } catch (FlotillaException e) {
            load.recordError(process, e.toString());
            return CompletableFuture.completedFuture(rejected);
        }
    }
}
