package io.flotilla.cli.carry;

import io.flotilla.client.Admin;
import io.flotilla.client.ClusterDescription;
import io.flotilla.client.ClusterDescription.BrokerDescription;
import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Produces each line of a text file as a record, optionally kills a node midway, and reads the topic back with
 * Flotilla's and Kafka's Java consumers. Not thread-safe.
 */
final class Carrier {
    private static final int REPLICAS_MAX = 3;
    private static final double KILL_AT_SHARE = 0.4;
    private static final double SENT_BEFORE_KILL_SHARE_MAX = 0.75;
    private static final long ACK_POLL_NANOS = 100_000;
    private static final Duration POLL = Duration.ofMillis(500);
    private static final int EMPTY_POLLS_MAX = 60;
    private static final long FAILOVER_NANOS_MAX = 30_000_000_000L;

    private final Clock clock = new SystemClock();
    private final String bootstrapServer;
    private final TextLines text;
    private final KillTarget target;
    private final NodeProcesses processes;
    private final PrintWriter out;
    private final String topic = "quickstart-" + UUID.randomUUID().toString().substring(0, 8);
    private final AckTimeline acks = new AckTimeline();

    Carrier(String bootstrapServer, TextLines text, KillTarget target, NodeProcesses processes, PrintWriter out) {
        this.bootstrapServer = bootstrapServer;
        this.text = text;
        this.target = target;
        this.processes = processes;
        this.out = out;
    }

    CarryReport carry(ProducerClient producer, @Nullable String durability) throws IOException, InterruptedException {
        try (Admin admin = new Admin(config(Map.of()))) {
            Roles before = createTopic(admin, durability);
            out.printf(
                    "topic       %s, 1 partition, replicas %s, leader %d in epoch %d; controller %d in epoch %d%n",
                    topic,
                    before.partition().replicas(),
                    before.partition().leader(),
                    before.partition().leaderEpoch(),
                    before.controllerId(),
                    before.controllerEpoch());
            Kill kill = producer == ProducerClient.KAFKA ? sendWithKafka(before) : sendWithFlotilla(before);
            ReadBack readBack = readBack();
            ReadBack kafkaReadBack = new ReadBack(text.count());
            KafkaTopicClient.readAll(bootstrapServer, topic, kafkaReadBack::accept);
            Roles after = awaitFailover(admin, before);
            return new CarryReport(
                    topic,
                    text,
                    acks,
                    readBack,
                    kafkaReadBack,
                    new CarryReport.Roles(
                            target,
                            kill.ackedBefore(),
                            kill.node(),
                            before.partition().leaderEpoch(),
                            after.partition().leaderEpoch(),
                            before.controllerEpoch(),
                            after.controllerEpoch()));
        }
    }

    private record Roles(PartitionDescription partition, int controllerId, long controllerEpoch) {}

    private record Kill(int node, int ackedBefore) {}

    private Map<String, String> config(Map<String, String> extra) {
        Map<String, String> config = new TreeMap<>(extra);
        config.put("bootstrap.servers", bootstrapServer);
        return config;
    }

    /** Orders the replicas so that the active controller leads the partition only if the target is BOTH. */
    private Roles createTopic(Admin admin, @Nullable String durability) {
        ClusterDescription cluster = admin.describeCluster();
        int controller = admin.describeQuorum().leaderId();
        List<Integer> replicas = new ArrayList<>(cluster.brokers().stream()
                .filter(broker -> !broker.fenced())
                .map(BrokerDescription::id)
                .toList());
        replicas.remove((Integer) controller);
        replicas.add(target == KillTarget.BOTH ? 0 : replicas.size(), controller);
        List<Integer> chosen = replicas.subList(0, Math.min(REPLICAS_MAX, replicas.size()));
        admin.createTopics(List.of(new NewTopic(
                        topic,
                        0,
                        0,
                        durability == null ? Map.of() : Map.of("durability", durability),
                        Map.of(0, chosen))))
                .get(0)
                .orThrow();
        return roles(admin);
    }

    private Roles roles(Admin admin) {
        var quorum = admin.describeQuorum();
        PartitionDescription partition = Objects.requireNonNull(
                        admin.describeTopics(List.of(topic)).get(topic), "the newly created topic is missing")
                .partitions()
                .get(0);
        return new Roles(partition, quorum.leaderId(), quorum.leaderEpoch());
    }

    private Kill sendWithKafka(Roles before) throws IOException {
        out.println("producer    Kafka's Java client, zstd");
        try (KafkaTopicClient producer = new KafkaTopicClient(bootstrapServer, topic, "zstd")) {
            return send(before, line -> producer.send(line.key(), line.value(), this::onCompletion));
        }
    }

    private Kill sendWithFlotilla(Roles before) throws IOException {
        try (Producer producer = new Producer(
                config(Map.of("linger.ms", "5", "batch.size", "65536", "delivery.timeout.ms", "120000")))) {
            Kill kill = send(before, line -> {
                var unused = producer.send(
                        new ProducerRecord(topic, line.key(), line.value()), (done, failure) -> onCompletion(failure));
            });
            producer.flush();
            return kill;
        }
    }

    private void onCompletion(@Nullable Throwable failure) {
        if (failure == null) {
            acks.acknowledged(0, clock.nanos(), clock.wallMs());
        } else {
            acks.failed(failure);
        }
    }

    /** Holds back the end of the text until the kill, so that it is acknowledged afterwards however short the text. */
    private Kill send(Roles before, java.util.function.Consumer<NumberedLine> producer) throws IOException {
        Kill kill = new Kill(-1, 0);
        int killAt = (int) (text.count() * KILL_AT_SHARE);
        int heldBackFrom = (int) (text.count() * SENT_BEFORE_KILL_SHARE_MAX);
        for (int number = 0; number < text.count(); number++) {
            if (target != KillTarget.NONE && kill.node() < 0) {
                while (number == heldBackFrom && acks.acknowledged() < killAt && acks.failed() == 0) {
                    LockSupport.parkNanos(ACK_POLL_NANOS);
                }
                if (acks.acknowledged() >= killAt) {
                    kill = kill(before);
                }
            }
            producer.accept(text.line(number));
        }
        return kill;
    }

    private Kill kill(Roles before) throws IOException {
        int node = target.leadsPartition() ? before.partition().leader() : before.controllerId();
        int acked = acks.acknowledged();
        long pid = processes.kill(node);
        out.printf(
                "kill -9     node %d, process %d, after %,d of %,d acknowledgements (%.0f %%)%n",
                node, pid, acked, text.count(), 100.0 * acked / text.count());
        return new Kill(node, acked);
    }

    private ReadBack readBack() {
        ReadBack readBack = new ReadBack(text.count());
        TopicPartition partition = new TopicPartition(topic, 0);
        try (Consumer consumer =
                new Consumer(config(Map.of("auto.offset.reset", "none", "max.poll.records", "10000")))) {
            consumer.assign(List.of(partition));
            consumer.seekToBeginning(List.of(partition));
            long end = consumer.endOffsets(List.of(partition)).getOrDefault(partition, 0L);
            int emptyPolls = 0;
            for (long position = 0; position < end && emptyPolls < EMPTY_POLLS_MAX; ) {
                List<ConsumerRecord> records = consumer.poll(POLL);
                emptyPolls = records.isEmpty() ? emptyPolls + 1 : 0;
                for (ConsumerRecord record : records) {
                    readBack.accept(record.value() == null ? new byte[0] : record.value());
                    position = record.offset() + 1;
                }
            }
        }
        return readBack;
    }

    /** Waits until the epochs show the failover, or until the timeout, and returns the roles at that time. */
    private Roles awaitFailover(Admin admin, Roles before) throws InterruptedException {
        long beganNanos = clock.nanos();
        Roles now = roles(admin);
        while (!hasFailedOver(before, now) && clock.nanos() - beganNanos < FAILOVER_NANOS_MAX) {
            Thread.sleep(POLL.toMillis());
            now = roles(admin);
        }
        return now;
    }

    private boolean hasFailedOver(Roles before, Roles now) {
        return (!target.leadsPartition()
                        || now.partition().leaderEpoch() > before.partition().leaderEpoch())
                && (!target.isController() || now.controllerEpoch() > before.controllerEpoch());
    }
}
