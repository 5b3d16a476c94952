package io.flotilla.chaos.soak;

import io.flotilla.chaos.cluster.ContainerNode;
import io.flotilla.chaos.cluster.Host;
import io.flotilla.chaos.runbook.Deployment;
import io.flotilla.chaos.soak.Churn.ClientType;
import io.flotilla.chaos.workload.GrpcSession;
import io.flotilla.chaos.workload.KafkaSessions;
import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.Consumer;
import io.flotilla.client.Kv;
import io.flotilla.client.KvLease;
import io.flotilla.client.KvWatch;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OffsetSpec;
import io.flotilla.client.OperationResult;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.QueueConsumer;
import io.flotilla.client.QueueRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.TopicResult;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The short-lived clients. Each uses new ids, and leaves behind whatever the brokers should expire. Thread-safe. */
final class Sessions {
    private static final String EVENTS = "events";
    private static final String JOBS = "jobs";
    private static final int EVENT_PARTITIONS = 6;
    private static final int JOB_COUNT = 12;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Map<String, String> FREQUENT_COMPACTION =
            Map.of("cleanup.policy", "compact", "segment.ms", "10000", "min.cleanable.dirty.ratio", "0.001");

    /** Nothing, a truncated Kafka request, and the HTTP/2 preface. */
    private static final List<String> OPENINGS = List.of("", "\0\0\1\0\0\3", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");

    private final Deployment deployment;
    private final Ledger ledger;

    private volatile List<ContainerNode> nodes;

    Sessions(Deployment deployment, Ledger ledger) {
        this.deployment = deployment;
        this.ledger = ledger;

        this.nodes = deployment.nodes();
    }

    /** Creates the topics, and makes the coordinators' topics roll and compact as often as the others. */
    void prepare() {
        deployment.createTopic(new NewTopic(ledger.topic(), Ledger.PARTITIONS, 3).withConfigs(FREQUENT_COMPACTION));
        deployment.createTopic(new NewTopic(JOBS, 3, 3));
        deployment.createTopic(
                Bucket.tiered(new NewTopic(EVENTS, EVENT_PARTITIONS, 3).withConfigs(Map.of("retention.ms", "20000"))));
        try (Producer producer = new Producer(config(Map.of()))) {
            for (int i = 0; i < JOB_COUNT; i++) {
                producer.send(new ProducerRecord(JOBS, i % 3, null, new byte[100]))
                        .join();
            }
        }
        consume("first", JOBS);
        transaction("first", 0);
        // Loads Kafka's classes now, so that this does not count against the timeouts of its first clients.
        kafkaGroup("first-kafka", 0);
        List<ConfigChange> changes = Stream.of("segment.ms", "min.cleanable.dirty.ratio")
                .map(key -> ConfigChange.set(key, Objects.requireNonNull(FREQUENT_COMPACTION.get(key))))
                .toList();
        deployment
                .admin(admin -> admin.alterConfigs(Map.of(
                        ConfigResource.topic("__consumer_offsets"), changes,
                        ConfigResource.topic("__transaction_state"), changes)))
                .forEach(OperationResult::orThrow);
    }

    /** Sets the nodes that new clients connect to. */
    void connectTo(List<ContainerNode> current) {
        nodes = current;
    }

    List<ClientType> types() {
        return List.of(
                new ClientType("producer", 300, this::producer),
                new ClientType("group", 1_400, (name, number) -> consume(name, JOBS)),
                new ClientType("transaction", 1_000, this::transaction),
                new ClientType("queue", 2_000, this::queue),
                new ClientType("lease", 1_400, (name, number) -> lease(name)),
                new ClientType(
                        "stub",
                        1_400,
                        (name, number) -> GrpcSession.run(address(number) + ":9092", EVENTS, "/services/" + name)),
                new ClientType("topic", 4_000, this::topic),
                new ClientType("connection", 100, (name, number) -> connection(number)),
                new ClientType("scrape", 4_000, (name, number) -> scrape(number)),
                new ClientType("kafka-producer", 1_000, (name, number) -> kafkaProducer(name)),
                new ClientType("kafka-group", 2_000, this::kafkaGroup),
                new ClientType("kafka-queue", 4_000, (name, number) -> kafkaQueue(name)));
    }

    /** Returns whether each kind of state that the first clients left behind still exists. */
    Map<String, Boolean> firstState() {
        try (Admin admin = new Admin(config(Map.of()));
                Kv kv = new Kv(config(Map.of()))) {
            return Map.of(
                    "segment",
                            admin.listOffsets(Map.of(new TopicPartition(EVENTS, 0), OffsetSpec.earliest()))
                                    .containsValue(0L),
                    "group",
                            admin.groups().listConsumerGroups(List.of()).groups().stream()
                                    .anyMatch(group -> group.group().equals("first")),
                    "transactional id",
                            admin.transactions().listTransactions(-1).transactions().stream()
                                    .anyMatch(transaction ->
                                            transaction.transactionalId().equals("first")),
                    "lease", kv.get("/services/stub-0").isPresent());
        }
    }

    private void producer(String name, int number) {
        try (Producer producer = new Producer(config(Map.of("client.id", name)))) {
            var event = producer.send(new ProducerRecord(EVENTS, number % EVENT_PARTITIONS, null, new byte[16 << 10]));
            ledger.write(producer, name);
            event.join();
        }
    }

    private void consume(String group, String topic) {
        try (Consumer consumer = new Consumer(config(Map.of("group.id", group, "auto.offset.reset", "earliest")))) {
            consumer.subscribe(List.of(topic));
            requireRecords(consumer.poll(TIMEOUT).size());
            consumer.commitSync();
        }
    }

    /** Of eight transactions, six commit, one aborts and one is still open when its producer closes. */
    private void transaction(String name, int number) {
        Producer producer = new Producer(config(Map.of("transactional.id", name, "transaction.timeout.ms", "10000")));
        try {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(ledger.record(name)).join();
            if (number % 8 < 6) {
                ledger.commit(name, producer::commitTransaction);
            } else if (number % 8 == 6) {
                producer.abortTransaction();
            }
        } finally {
            producer.close(Duration.ZERO);
        }
    }

    /** Every other worker leaves its jobs unfinished. Share groups never expire, so the session deletes its own. */
    private void queue(String name, int number) {
        try (QueueConsumer worker = new QueueConsumer(config(Map.of("group.id", name)))) {
            worker.subscribe(List.of(JOBS));
            List<QueueRecord> jobs = worker.poll(TIMEOUT);
            requireRecords(jobs.size());
            if (number % 2 == 0) {
                jobs.forEach(worker::acknowledge);
                worker.commitSync()
                        .forEach(outcome -> outcome.error().ifPresent(error -> {
                            throw error.exception();
                        }));
            }
        }
        try (Admin admin = new Admin(config(Map.of()))) {
            admin.shareGroups().deleteShareGroup(name);
        }
    }

    /** Closing the client revokes the lease, and so removes its key and its lock. */
    private void lease(String name) {
        try (Kv kv = new Kv(config(Map.of()));
                KvWatch watch = kv.watch("/services/")) {
            KvLease lease = kv.lease(Duration.ofSeconds(10));
            kv.put("/services/" + name, name, lease);
            kv.lock("/locks/" + name, lease);
            requireRecords(watch.poll(TIMEOUT).isPresent() ? 1 : 0);
        }
    }

    /** Every other topic has the name of a deleted one. */
    private void topic(String name, int number) {
        String topic = "topic-" + number / 2;
        try (Admin admin = new Admin(config(Map.of()))) {
            try (Producer producer = new Producer(config(Map.of()))) {
                admin.createTopics(List.of(Bucket.tiered(new NewTopic(topic, 2, 3))))
                        .forEach(TopicResult::orThrow);
                producer.send(ProducerRecord.of(topic, name, name)).join();
                consume(name, topic);
            } finally {
                admin.deleteTopics(List.of(topic)).forEach(TopicResult::orThrow);
            }
        }
    }

    /** Connects and leaves without a request, every other time with a reset. */
    private void connection(int number) throws IOException {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(address(number / OPENINGS.size()), 9092), (int) TIMEOUT.toMillis());
            socket.setSoLinger(number % 2 == 0, 0);
            socket.getOutputStream()
                    .write(OPENINGS.get(number % OPENINGS.size()).getBytes(StandardCharsets.US_ASCII));
        }
    }

    private void scrape(int number) {
        Host.run("curl", "-fsS", "--noproxy", "*", "--max-time", "30", address(number) + ":9095/metrics");
    }

    private void kafkaProducer(String name) {
        ledger.commit(name, () -> KafkaSessions.produce(config(Map.of()), ledger.topic(), name));
    }

    private void kafkaGroup(String name, int number) {
        String protocol = number % 2 == 0 ? "classic" : "consumer";
        requireRecords(KafkaSessions.consume(
                config(Map.of("group.id", name, "group.protocol", protocol, "auto.offset.reset", "earliest")), JOBS));
    }

    /** Reads the topic that keeps getting records, because a new share group of Kafka's client starts at the end. */
    private void kafkaQueue(String name) {
        requireRecords(KafkaSessions.receive(config(Map.of("group.id", name)), EVENTS));
        try (Admin admin = new Admin(config(Map.of()))) {
            admin.shareGroups().deleteShareGroup(name);
        }
    }

    private static void requireRecords(int count) {
        if (count == 0) {
            throw new IllegalStateException("the poll timed out without a record");
        }
    }

    private String address(int number) {
        List<ContainerNode> current = nodes;
        return current.get(number % current.size()).address();
    }

    Map<String, String> config(Map<String, String> more) {
        Map<String, String> config = new HashMap<>(more);
        config.put(
                "bootstrap.servers", nodes.stream().map(ContainerNode::endpoint).collect(Collectors.joining(",")));
        return config;
    }
}
