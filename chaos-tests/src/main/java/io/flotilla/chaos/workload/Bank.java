package io.flotilla.chaos.workload;

import io.flotilla.chaos.history.Money;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import io.flotilla.chaos.workload.Transactor.Entry;
import io.flotilla.client.Consumer;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;

/** The transactional workloads, which treat each partition as an account. Thread-safe. */
final class Bank {
    /**
     * Producers per workload. The first waits through a failover; the second gives up, which leaves unknown outcomes.
     */
    static final int PRODUCERS = 2;

    private static final List<String> MAX_BLOCK_MS = List.of("20000", "2000");

    /** Several times the transaction timeout plus the interval at which leaders ask about open transactions. */
    private static final Duration STABLE_TIMEOUT = Duration.ofSeconds(90);

    private static final int POLL_INTERVAL_MS = 200;

    private final Load load;
    private final Map<String, String> kafkaConfig;

    Bank(Load load, Map<String, String> kafkaConfig) {
        this.load = load;
        this.kafkaConfig = kafkaConfig;
    }

    /** Runs one producer of the workload until the load ends. */
    void run(Workload workload, int index, SplittableRandom random) {
        try (TransactionalClient client = client(workload, index);
                Transactor transactor = new Transactor(load, workload, client, random)) {
            if (workload.isTransform()) {
                transform(client, transactor);
            } else {
                transfer(transactor, random);
            }
        }
    }

    private TransactionalClient client(Workload workload, int index) {
        Map<String, String> producer = load.config(Map.of(
                "transactional.id", workload.transactionalId(load.topic(), index),
                "transaction.timeout.ms", "10000",
                "max.block.ms", MAX_BLOCK_MS.get(index),
                "request.timeout.ms", "5000",
                "delivery.timeout.ms", "20000"));
        Map<String, String> consumer = load.readerConfig(Map.of(
                "group.id", load.topic() + "-" + workload,
                "enable.auto.commit", "false",
                "auto.offset.reset", "earliest"));
        return workload == Workload.KAFKA_TRANSFER || workload == Workload.KAFKA_TRANSFORM
                ? new KafkaTransactionalClient(load, producer, consumer, kafkaConfig)
                : new FlotillaTransactionalClient(load, producer, consumer);
    }

    private void transfer(Transactor transactor, SplittableRandom random) {
        while (!load.isEnding()) {
            if (transactor.ensureProducer()) {
                transactor.run(debitAndCredit(random), Map.of());
            }
        }
        if (transactor.ensureProducer()) {
            transactor.leaveOpen(debitAndCredit(random));
        }
    }

    private List<Entry> debitAndCredit(SplittableRandom random) {
        List<TopicPartition> accounts = load.partitions();
        int from = random.nextInt(accounts.size());
        int to = (from + random.nextInt(1, accounts.size())) % accounts.size();
        int amount = 1 + random.nextInt(Money.AMOUNT_MAX);
        return List.of(new Entry(accounts.get(from), -amount), new Entry(accounts.get(to), amount));
    }

    /** Unless a transaction is known to have committed, the consumer returns to the group's committed offsets. */
    private void transform(TransactionalClient client, Transactor transactor) {
        boolean rewind = false;
        while (!load.isEnding()) {
            if (transactor.ensureProducer() && (!rewind || transactor.succeeds(client::rewind))) {
                List<Mop.Read> reads = new ArrayList<>();
                load.history().write(transactor.process(), OpType.INVOKE, Act.POLL, List.of());
                boolean polled = transactor.succeeds(() -> reads.addAll(client.poll()));
                load.history().write(transactor.process(), polled ? OpType.OK : OpType.FAIL, Act.POLL, reads);
                rewind = !polled || !writeReceipts(transactor, reads);
            }
        }
    }

    /**
     * Writes a receipt to the partition of each debit and credit. Returns false unless all are known to be committed.
     */
    private boolean writeReceipts(Transactor transactor, List<Mop.Read> reads) {
        List<Entry> receipts = new ArrayList<>();
        Map<TopicPartition, Long> offsets = new TreeMap<>();
        for (Mop.Read read : reads) {
            TopicPartition partition = load.partition(read.key());
            offsets.put(partition, read.offset() + 1);
            if (Money.amount(read.value()) != 0) {
                receipts.add(new Entry(partition, 0));
            }
        }
        return receipts.isEmpty() || transactor.run(receipts, offsets);
    }

    /** After the load: waits until no transaction is open, and records the last stable and the committed offsets. */
    void settle(List<Workload> workloads, Clock clock) {
        int process = load.newProcess();
        long beganNanos = clock.nanos();
        try (Consumer uncommitted = new Consumer(load.config(load.uncommitted()));
                Consumer committed = new Consumer(load.readerConfig(Map.of()))) {
            Map<TopicPartition, Long> ends;
            Map<TopicPartition, Long> stable;
            do {
                load.pause(POLL_INTERVAL_MS);
                ends = EndOffsetPoller.fetchEndOffsets(load, process, uncommitted);
                stable = committed.endOffsets(load.partitions());
            } while (!stable.equals(ends) && clock.nanos() - beganNanos < STABLE_TIMEOUT.toNanos());
            load.history().write(process, OpType.OK, Act.STABLE_OFFSETS, Load.positions(stable));
        }
        workloads.stream().filter(Workload::isTransform).forEach(this::recordCommittedOffsets);
    }

    private void recordCommittedOffsets(Workload workload) {
        int process = load.newProcess(workload);
        try (TransactionalClient client = client(workload, 0)) {
            load.history().write(process, OpType.OK, Act.COMMITTED_OFFSETS, Load.positions(client.committed()));
        } catch (RuntimeException e) {
            load.recordError(process, e.toString());
            load.history().write(process, OpType.FAIL, Act.COMMITTED_OFFSETS, List.of());
        }
    }
}
