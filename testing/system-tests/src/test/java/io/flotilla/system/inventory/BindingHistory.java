package io.flotilla.system.inventory;

import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.QueueAdmin;
import io.flotilla.client.QueueSource;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.system.support.StubQueue;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.NewTopic;

/** Gives a {@link LivedInCluster} a bound queue, a paused queue and a group with a failed record. None has a worker. */
final class BindingHistory {
    static final String SOURCE = "returns";
    static final String QUEUE = "refunds";
    static final String PAUSED_QUEUE = "reminders";
    static final String FAILED_TOPIC = "receipts";
    static final String SKIPPED = "skipped " + QUEUE + " " + SOURCE + "-0";

    private static final String FAILED_GROUP = "auditors";

    private BindingHistory() {}

    /** Writes nothing below the feature level of bound queues. */
    static void write(Bootstrap cluster) {
        try (Admin admin = new Admin(cluster.config(Map.of()));
                var kafka = cluster.admin();
                StubCalls stub = new StubCalls(cluster)) {
            if (admin.describeFeatures().level() < FeatureRange.BOUND_QUEUES) {
                return;
            }
            for (String topic : List.of(SOURCE, FAILED_TOPIC)) {
                LivedInCluster.create(kafka, new NewTopic(topic, Optional.of(1), Optional.empty()));
            }
            boundQueue(admin.queues(), stub);
            failedRecord(admin, stub);
            admin.queues().createQueue(PAUSED_QUEUE, 1, 0, Map.of());
            admin.queues().pauseQueue(PAUSED_QUEUE);
            stub.publish(PAUSED_QUEUE, StubQueue.record("held"));
        }
    }

    private static void boundQueue(QueueAdmin queues, StubCalls stub) {
        stub.publish(SOURCE, StubQueue.record("before-the-binding"));
        queues.createQueue(
                QUEUE,
                new QueueSource(SOURCE, "$value NOT LIKE 'skipped%'"),
                0,
                0,
                Map.of("share.delivery.count.limit", "50", "share.retry.backoff.ms", "0"),
                false);
        stub.publish(
                SOURCE,
                StubQueue.record("delayed").setDelayMs(Duration.ofDays(1).toMillis()));
        stub.publish(SOURCE, StubQueue.record("skipped"));
        run(stub, "finished", ACKNOWLEDGE_TYPE_ACCEPT);
        run(stub, "redriven", ACKNOWLEDGE_TYPE_REJECT);
        run(stub, "dead", ACKNOWLEDGE_TYPE_REJECT);
        run(stub, "failed-once", ACKNOWLEDGE_TYPE_RELEASE);
        Await.until("both dead letters are written", Bootstrap.TIMEOUT, () -> {
            var queue = queues.describeQueue(QUEUE);
            return queue.deadLetters().orElse(0) == 2 && queue.deadLettering() == 0;
        });
        queues.redriveDeadLetter(QUEUE, queues.oldestDeadLetters(QUEUE).getFirst());
        stub.publish(SOURCE, StubQueue.record("ready"));
    }

    private static void failedRecord(Admin admin, StubCalls stub) {
        admin.alterConfigs(Map.of(
                        ConfigResource.group(FAILED_GROUP),
                        List.of(
                                ConfigChange.set("share.delivery.count.limit", "2"),
                                ConfigChange.set("share.retry.backoff.ms", "0"))))
                .forEach(result -> result.orThrow());
        stub.publish(FAILED_TOPIC, StubQueue.record("failed"));
        Await.until("the record has used up its attempts", Bootstrap.TIMEOUT, () -> {
            stub.receive(FAILED_GROUP, List.of(FAILED_TOPIC), 1)
                    .forEach(record -> stub.acknowledge(FAILED_GROUP, record, ACKNOWLEDGE_TYPE_RELEASE));
            var state = admin.shareGroups()
                    .describeShareGroup(FAILED_GROUP)
                    .partitions()
                    .get(new TopicPartition(FAILED_TOPIC, 0));
            return state != null && state.deadLettering() == 1;
        });
    }

    static void assertIsIn(Inventory inventory) {
        assertThat(inventory.facts())
                .containsEntry("config group refunds share.source.topic", "returns from DYNAMIC_GROUP_CONFIG")
                .containsEntry("queue refunds", "ready=3 delayed=1 dead=1 warnings=[]")
                .containsEntry("job refunds failed-once", "ready for delivery 2")
                .containsEntry("job refunds redriven", "ready for delivery 1")
                .containsEntry("job refunds ready", "ready for delivery 1")
                .containsKey("record refunds null=redriven")
                .containsEntry(SKIPPED, "1")
                .containsEntry("queue reminders", "paused depth=1")
                .containsEntry("failed auditors receipts-0", "1");
    }

    /** After an operation, the queue must still skip one new record of its source, and get the other. */
    static void probe(Bootstrap cluster, Inventory before, Journal journal) {
        String selected = "selected-" + UUID.randomUUID();
        try (StubCalls stub = new StubCalls(cluster)) {
            for (String value : List.of("skipped-" + UUID.randomUUID(), selected)) {
                long offset = stub.publish(SOURCE, StubQueue.record(value)).getOffset();
                journal.acknowledged(Inventory.recordFact(SOURCE, null, value), Inventory.storedAt(0, offset));
            }
        }
        journal.acknowledged(SKIPPED, "" + (Long.parseLong(before.get(SKIPPED)) + 1));
        journal.acknowledged("job " + QUEUE + " " + selected, "ready for delivery 1");
        String[] queue =
                before.get("queue " + QUEUE).substring("ready=".length()).split(" ", 2);
        journal.acknowledged(
                "queue " + QUEUE, "ready=" + (Integer.parseInt(queue[0]) + 1) + " " + Pattern.quote(queue[1]));
    }

    private static void run(StubCalls stub, String value, AcknowledgeType outcome) {
        stub.publish(SOURCE, StubQueue.record(value));
        Await.until(
                "job " + value + " has run",
                Bootstrap.TIMEOUT,
                () -> stub.receive(QUEUE, 1).stream().anyMatch(job -> stub.acknowledge(QUEUE, job, outcome)));
    }
}
