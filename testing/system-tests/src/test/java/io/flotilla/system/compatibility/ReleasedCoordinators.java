package io.flotilla.system.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerGroupMetadata;
import io.flotilla.client.Kv;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OffsetAndMetadata;
import io.flotilla.client.OperationResult;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.TopicResult;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.Acknowledgement;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.system.support.StubClient;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Writes, dumps and resumes the transactions, queue and keys of a fixture. Releases have them since 0.3.0. */
final class ReleasedCoordinators {
    static final String STATE = "coordinators.txt";

    private static final TopicPartition INPUT = new TopicPartition("codecs", 0);
    private static final TopicPartition JOBS = new TopicPartition("jobs", 0);
    private static final String WORKERS = "workers";

    private final ReleasedData data;

    ReleasedCoordinators(ReleasedData data) {
        this.data = data;
    }

    /** Leaves two clients running, so that a transaction is open and a lock is held when the node is killed. */
    void write() {
        assertThat(data.admin()
                        .createTopics(List.of(
                                new NewTopic("transactions", 1, 1),
                                new NewTopic(ReleasedData.OPEN_TRANSACTION, 1, 1),
                                new NewTopic(JOBS.topic(), 1, 1),
                                new NewTopic("jobs-dead", 1, 1)
                                        .withConfigs(Map.of("errors.deadletterqueue.group.enable", "true")))))
                .allMatch(TopicResult::succeeded);
        try (var producer = transactional("finished")) {
            begin(producer, "transactions", "committed", 5);
            producer.commitTransaction();
            begin(producer, "transactions", "aborted", 6);
            producer.abortTransaction();
        }
        begin(transactional("open"), ReleasedData.OPEN_TRANSACTION, "abandoned", 7);
        writeQueue();

        var kv = new Kv(data.config(Map.of()));
        kv.put("/overwritten", "old");
        kv.put("/overwritten", "new");
        kv.put("/deleted", "gone");
        kv.delete("/deleted");
        kv.add("/counter", 41);
        var lease = kv.lease(Duration.ofHours(1));
        kv.put("/leased", "alive", lease);
        kv.lock("/lock", lease);
    }

    /** Jobs 0 and 2 are accepted, 1 is released, 3 is dead-lettered, and 4 is never delivered. */
    private void writeQueue() {
        var deadLetters = ConfigChange.set("errors.deadletterqueue.topic.name", "jobs-dead");
        assertThat(data.admin().alterConfigs(Map.of(ConfigResource.group(WORKERS), List.of(deadLetters))))
                .allMatch(OperationResult::succeeded);
        var outcomes = List.of(
                AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT,
                AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE,
                AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT,
                AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT);
        try (var producer = new Producer(data.config(Map.of()))) {
            outcomes.forEach(outcome -> send(producer, JOBS.topic(), outcome.name()));
            work(WORKERS, JOBS.topic(), outcomes);
            send(producer, JOBS.topic(), "waiting");
        }
        Await.until("the dead letter is written", ReleasedData.TIMEOUT, () -> queue().contains("deadLettered=1"));
    }

    /** What does not depend on the age of the fixture. */
    List<String> state() {
        var lines = new ArrayList<String>();
        lines.add("transaction open producer="
                + data.admin().transactions().describeTransaction("open").producerId());
        lines.add(queue());
        try (var kv = new Kv(data.config(Map.of()))) {
            for (var entry : kv.list("/")) {
                lines.add("key %s=%s created=%d modified=%d lease=%d lock=%b"
                        .formatted(
                                entry.key(),
                                entry.text(),
                                entry.createRevision(),
                                entry.modRevision(),
                                entry.lease(),
                                entry.lock()));
            }
        }
        return lines;
    }

    private String queue() {
        var jobs = data.admin()
                .shareGroups()
                .describeShareGroup(WORKERS)
                .partitions()
                .get(JOBS);
        return "queue start=%d deadLettered=%d dropped=%d"
                .formatted(jobs.startOffset(), jobs.deadLettered(), jobs.dropped());
    }

    /** Call once, before any other write to the fixture. */
    void assertWorkResumes() {
        try (var successor = transactional("open");
                var consumer = new Consumer(data.config(Map.of("auto.offset.reset", "earliest")))) {
            successor.beginTransaction();
            send(successor, ReleasedData.OPEN_TRANSACTION, "resumed");
            successor.commitTransaction();
            consumer.assign(List.of(new TopicPartition(ReleasedData.OPEN_TRANSACTION, 0)));
            assertThat(consumer.poll(ReleasedData.TIMEOUT))
                    .extracting(record -> record.offset() + " " + new String(record.value(), UTF_8))
                    .containsExactly("2 resumed");
        }
        assertThat(data.admin()
                        .groups()
                        .listConsumerGroupOffsets("transform")
                        .get(INPUT)
                        .offset())
                .isEqualTo(5);

        var accept = AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT;
        assertThat(work(WORKERS, JOBS.topic(), List.of(accept, accept)))
                .extracting(job -> "job " + job.getRecord().getOffset() + ", delivery " + job.getDeliveryCount())
                .containsExactlyInAnyOrder("job 1, delivery 2", "job 4, delivery 1");

        try (var kv = new Kv(data.config(Map.of()));
                var lease = kv.lease(Duration.ofMinutes(1))) {
            assertThat(kv.add("/counter", 1)).isEqualTo(42);
            assertThat(kv.tryLock("/lock", lease, new byte[0], Duration.ZERO)).isEmpty();
        }
    }

    /** Receives one job per outcome, and then acknowledges them in order. */
    List<ReceivedRecord> work(String group, String topic, List<AcknowledgeType> outcomes) {
        var jobs = new ArrayList<ReceivedRecord>();
        try (var stub = new StubClient(data.config(Map.of()).get("bootstrap.servers"))) {
            var receive =
                    ReceiveRequest.newBuilder().setGroup(group).addTopics(topic).build();
            Await.until("the jobs are delivered", ReleasedData.TIMEOUT, () -> {
                jobs.addAll(stub.streams().receive(receive).getRecordsList());
                return jobs.size() >= outcomes.size();
            });
            var request = AcknowledgeRequest.newBuilder().setGroup(group);
            for (int i = 0; i < outcomes.size(); i++) {
                request.addAcknowledgements(Acknowledgement.newBuilder()
                        .setReceipt(jobs.get(i).getReceipt())
                        .setType(outcomes.get(i)));
            }
            assertThat(stub.streams().acknowledge(request.build()).getResultsList())
                    .noneMatch(result -> result.hasError());
        }
        return jobs;
    }

    private Producer transactional(String id) {
        var producer = new Producer(data.config(Map.of("transactional.id", id)));
        producer.initTransactions();
        return producer;
    }

    private static void begin(Producer producer, String topic, String value, long inputOffset) {
        producer.beginTransaction();
        send(producer, topic, value);
        producer.sendOffsetsToTransaction(
                Map.of(INPUT, new OffsetAndMetadata(inputOffset)), new ConsumerGroupMetadata("transform"));
    }

    private static void send(Producer producer, String topic, String value) {
        producer.send(new ProducerRecord(topic, 0, null, value.getBytes(UTF_8))).join();
    }
}
