package io.flotilla.chaos.workload;

import io.flotilla.chaos.history.HistoryWriter;
import io.flotilla.chaos.history.Job;
import io.flotilla.chaos.history.Workload;
import io.flotilla.client.Producer;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Runs the workloads on a topic until a stop file appears, then reads everything back. Writes a history. */
@Command(
        name = "workload",
        description = "Send to and read from a topic until a file appears, then read everything; write a history.",
        mixinStandardHelpOptions = true)
public final class WorkloadCommand implements Callable<Integer> {
    /** Printed after the initial wait for progress, once a record is acknowledged. DriverContainer waits for it. */
    public static final String UNDER_WAY = "load is under way";

    private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long PROGRESS_NANOS = TimeUnit.SECONDS.toNanos(60);
    private static final int GROUP_MEMBERS = 3;
    private static final int POLL_INTERVAL_MS = 100;
    private static final List<Workload> PLAIN_WRITERS =
            List.of(Workload.PRODUCER, Workload.HASTY, Workload.PUBLISH, Workload.KAFKA_PRODUCER);

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Option(names = "--bootstrap-server", required = true, paramLabel = "HOST:PORT,...", description = "the brokers")
    private String bootstrapServer = "";

    @Option(names = "--topic", required = true, description = "an existing, empty, unused topic")
    private String topic = "";

    @Option(names = "--partitions", required = true, description = "how many the topic has")
    private int partitions;

    @Option(names = "--history", required = true, paramLabel = "FILE", description = "the history file to write")
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private Path history;

    @Option(
            names = "--until",
            required = true,
            paramLabel = "FILE",
            description = "stop when this file appears; all faults must be healed by then")
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private Path until;

    @Option(
            names = "--seed",
            defaultValue = "1",
            description = "seed for the generated load; default: ${DEFAULT-VALUE}")
    private long seed;

    @Option(
            names = "--senders",
            defaultValue = "2",
            description = "producers, each sending to every partition; default: ${DEFAULT-VALUE}")
    private int senders;

    @Option(names = "--hasty-senders", defaultValue = "2", description = "default: ${DEFAULT-VALUE}")
    private int hastySenders;

    @Option(names = "--readers", defaultValue = "2", description = "default: ${DEFAULT-VALUE}")
    private int readers;

    @Option(names = "--jobs", description = "with queues, send large bursts up to this many; default: ${DEFAULT-VALUE}")
    private int jobs = Job.required(false);

    @Option(names = "--acks", defaultValue = "all", description = "all, or 1 (may lose); default: ${DEFAULT-VALUE}")
    private String acks = "all";

    @Option(
            names = "--workloads",
            split = ",",
            paramLabel = "NAME",
            description = "any of ${COMPLETION-CANDIDATES}; default: producer to consume")
    private Set<Workload> workloads = EnumSet.range(Workload.PRODUCER, Workload.CONSUME);

    @Option(
            names = "--kafka-config",
            paramLabel = "KEY=VALUE",
            description = "a setting of Kafka's clients; repeatable")
    private Map<String, String> kafkaConfig = new TreeMap<>();

    private final Clock clock = new SystemClock();
    private final List<Thread> clients = new ArrayList<>();
    private final List<Producer> producers = new ArrayList<>();
    private final Map<Workload, JobQueue> queues = new EnumMap<>(Workload.class);
    private final List<Thread> workers = new ArrayList<>();
    private final List<Runnable> endings = new ArrayList<>();

    /** Runs this command without loading the others, so that an earlier release's jars can be on the class path. */
    public static void main(String[] args) {
        System.exit(new CommandLine(new WorkloadCommand()).execute(args));
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        List<Workload> selected = workloads.stream()
                .filter(workload -> clientCount(workload) > 0)
                .sorted()
                .toList();
        boolean transactional = selected.stream().anyMatch(Workload::isTransactional);
        validate(selected, transactional);
        try (HistoryWriter writer = new HistoryWriter(history, clock);
                GrpcBrokers brokers = new GrpcBrokers(bootstrapServer)) {
            Load load = new Load(bootstrapServer, topic, partitions, writer, transactional);
            for (Workload workload : selected) {
                if (workload.isQueue()) {
                    load.requireJobs(jobs);
                    queues.put(workload, JobQueue.create(load, workload, clock));
                }
            }
            SplittableRandom random = new SplittableRandom(seed);
            for (Workload workload : selected) {
                for (int i = 0; i < clientCount(workload); i++) {
                    startClient(workload, i, load, brokers, random.split());
                }
            }
            awaitProgress(load, selected);
            awaitEnd(load);
            awaitProgress(load, selected);
            endings.forEach(Runnable::run);
            load.end();
            for (Thread client : clients) {
                client.join();
            }
            producers.forEach(Producer::close);
            queues.values().forEach(JobQueue::drain);
            for (Thread worker : workers) {
                worker.join();
            }
            if (transactional) {
                new Bank(load, kafkaConfig).settle(selected, clock);
            }
            boolean all = new FinalReader(load, clock).readAll();
            out().println(all ? "everything was read" : "not everything could be read");
            out().flush();
            return all ? 0 : 1;
        }
    }

    private void validate(List<Workload> selected, boolean transactional) {
        if (partitions < 1) {
            throw new CommandLine.ParameterException(
                    spec.commandLine(), "--partitions must be at least 1, not " + partitions);
        }
        if (Collections.disjoint(selected, PLAIN_WRITERS) && !transactional) {
            throw new CommandLine.ParameterException(
                    spec.commandLine(), "the workloads " + selected + " write nothing; add producer, hasty or publish");
        }
        if (transactional && selected.stream().anyMatch(Workload::isQueue)) {
            throw new CommandLine.ParameterException(
                    spec.commandLine(), "queue workloads cannot run with transactional ones; choose one kind");
        }
        if (transactional && partitions < 2) {
            throw new CommandLine.ParameterException(
                    spec.commandLine(), "transactional workloads need at least 2 partitions");
        }
    }

    private int clientCount(Workload workload) {
        return switch (workload) {
            case PRODUCER -> senders;
            case HASTY -> hastySenders;
            case CONSUMER -> readers;
            case REREAD, KAFKA_CONSUMER, KV -> 1;
            case TRANSFER, TRANSFORM, KAFKA_TRANSFER, KAFKA_TRANSFORM -> Bank.PRODUCERS;
            case GROUP, CONSUME, KAFKA_GROUP, QUEUE, ORDERED_QUEUE -> GROUP_MEMBERS;
            case QUEUE_CONSUMER -> 2;
            case PUBLISH, KAFKA_PRODUCER -> partitions;
        };
    }

    private void startClient(Workload workload, int index, Load load, GrpcBrokers brokers, SplittableRandom random) {
        String name = workload + "-" + index;
        switch (workload) {
            case PRODUCER -> {
                Producer producer = new Producer(load.config(Map.of("acks", acks)));
                producers.add(producer);
                for (TopicPartition partition : load.partitions()) {
                    Sender sender = new Sender(load, acks, random.split());
                    start(name + "-" + partition, () -> sender.run(producer, partition));
                }
            }
            case HASTY -> start(name, new Sender(load, acks, random)::runHasty);
            case CONSUMER -> {
                start(name, () -> new Reader(load, random).follow(index > 0));
                if (index == 0) {
                    start("end-offsets", new EndOffsetPoller(load));
                }
            }
            case REREAD -> start(name, new Reader(load, random)::reread);
            case GROUP -> start(name, () -> GroupConsumer.run(load, index == 0, random));
            case PUBLISH ->
                start(name, new GrpcPublisher(load, brokers, load.partitions().get(index), random));
            case KAFKA_PRODUCER ->
                start(
                        name,
                        () -> KafkaWorkloads.produce(
                                load, kafkaConfig, load.partitions().get(index), random));
            case KAFKA_GROUP -> start(name, () -> KafkaWorkloads.consume(load, kafkaConfig));
            case KAFKA_CONSUMER -> start(name, () -> KafkaWorkloads.follow(load, kafkaConfig));
            case TRANSFER, TRANSFORM, KAFKA_TRANSFER, KAFKA_TRANSFORM ->
                start(name, () -> new Bank(load, kafkaConfig).run(workload, index, random));
            case KV -> {
                var kv = new GrpcKvLoad(load, brokers, bootstrapServer.split(",", -1).length, clock, random);
                endings.add(kv::end);
            }
            case CONSUME -> start(name, () -> GrpcConsumer.run(load, brokers, index, index == 0, random));
            case QUEUE, ORDERED_QUEUE, QUEUE_CONSUMER -> {
                JobQueue queue = Objects.requireNonNull(queues.get(workload));
                workers.add(startThread(
                        name,
                        workload == Workload.QUEUE_CONSUMER
                                ? new QueueConsumerWorker(queue)
                                : new GrpcWorker(queue, brokers, index)));
            }
        }
    }

    /** Gives every workload time to make progress on every partition. The checker reports those that did not. */
    private void awaitProgress(Load load, List<Workload> selected) {
        selected.stream().filter(Workload::isContinuous).forEach(load::expectProgress);
        long startNanos = clock.nanos();
        while (!load.awaited().isEmpty() && !load.isEnding()) {
            if (clock.nanos() - startNanos > PROGRESS_NANOS) {
                out().println("no progress: " + load.awaited());
                return;
            }
            load.pause(POLL_INTERVAL_MS);
        }
    }

    private void start(String name, Runnable client) {
        clients.add(startThread(name, client));
    }

    /** An uncaught exception in a client halts the JVM, because the history would be incomplete. */
    private static Thread startThread(String name, Runnable client) {
        Thread thread = new Thread(client, name);
        thread.setUncaughtExceptionHandler((dead, cause) -> {
            System.err.println(dead.getName() + " died");
            cause.printStackTrace();
            Runtime.getRuntime().halt(3);
        });
        thread.start();
        return thread;
    }

    private void awaitEnd(Load load) throws InterruptedException {
        boolean underWay = false;
        long reportedNanos = clock.nanos();
        while (!Files.exists(until) && !load.isEnding()) {
            TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
            if (!underWay && load.acked() > 0) {
                underWay = true;
                out().println(UNDER_WAY);
            }
            if (clock.nanos() - reportedNanos > REPORT_NANOS) {
                reportedNanos = clock.nanos();
                out().printf(
                                "%,d records acknowledged, %,d bursts with unknown outcome%n",
                                load.acked(), load.unknownOutcomes());
            }
            out().flush();
            load.history().flush();
        }
    }

    private PrintWriter out() {
        return spec.commandLine().getOut();
    }
}
