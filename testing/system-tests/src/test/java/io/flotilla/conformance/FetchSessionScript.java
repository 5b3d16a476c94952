package io.flotilla.conformance;

import static io.flotilla.conformance.SessionClient.IDS_VERSION;
import static io.flotilla.conformance.SessionClient.NAMES_VERSION;

import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.jspecify.annotations.Nullable;

/**
 * Fetch sessions (KIP-227). The transcript shows a partition as "topic-index logStart..highWatermark", followed by its
 * records' offsets.
 */
final class FetchSessionScript extends KafkaScript {
    private static final int PARTITIONS = 3;

    FetchSessionScript() {
        super("fetch-sessions");
    }

    @Override
    void run() throws Exception {
        for (int version : List.of(7, NAMES_VERSION, IDS_VERSION)) {
            transcript.add("version " + version);
            try (var client = new SessionClient(bootstrap, version)) {
                incrementalResponses(client, create("inc" + version));
            }
        }
        try (var client = new SessionClient(bootstrap, IDS_VERSION)) {
            String topic = create("epochs");
            epochs(client, topic);
            closing(client, topic);
        }
        try (var client = new SessionClient(bootstrap, IDS_VERSION)) {
            String topic = create("turns");
            turns(client, topic);
            throttling(client, topic);
        }
        recreation(create("again"));
    }

    private void incrementalResponses(SessionClient client, String topic) throws Exception {
        step("full", client.add(topic, 0, 0).add(topic, 1, 1));
        step("records not consumed", client);
        step("records consumed", client.add(topic, 0, 1));
        step("idle", client);
        produce(topic, 1);
        step("after an append", client);
        step("partition added", client.add(topic, 1, 2).add(topic, 2, 1));
        admin.deleteRecords(Map.of(new TopicPartition(topic, 1), RecordsToDelete.beforeOffset(1)))
                .all()
                .get();
        step("after DeleteRecords", client);
        step("offset out of range", client.add(topic, 1, 0));
        step("error again", client);
        step("error gone", client.add(topic, 1, 2));
        step("forgotten", client.forget(topic, 0, 7));
        produce(topic, 0);
        step("append to a forgotten partition", client);
        step("added and forgotten at once", client.add(topic, 0, 0).forget(topic, 0));
        step("added again, named twice", client.add(topic, 0, 0).add(topic, 0, 2));
        client.longPoll(1).send();
        produce(topic, 2);
        transcript.add("long poll: " + client.receive());
        step("unknown partition", client.add(topic, 2, 2).add(topic, 9, 0));
        step("all forgotten", client.forget(topic, 0, 1, 2, 9));
    }

    private void epochs(SessionClient client, String topic) throws IOException {
        step("epoch -1", client.at(0, -1).add(topic, 0, 1));
        step("epoch 1 without an id", client.at(0, 1));
        step("epoch 0", client.at(0, 0).add(topic, 0, 1));
        int id = client.id;
        step("epoch 2 first", client.at(id, 2));
        step("epoch -2", client.at(id, -2));
        step("epoch 1", client.at(id, 1));
        step("epoch 1 again", client.at(id, 1));
        step("another id", client.at(id ^ 1, 2));
        client.version = NAMES_VERSION;
        step("names in a session of ids", client.at(id, 2));
        client.version = IDS_VERSION;
        step("epoch 2 on another connection", client.reconnect());
        client.version = NAMES_VERSION;
        step("session of names", client.at(id, 0).add(topic, 0, 1));
        client.version = IDS_VERSION;
        step("ids in a session of names", client);
        step("the replaced session", client.at(id, 3));
    }

    private void closing(SessionClient client, String topic) {
        step("full, to be closed", client.at(0, 0).add(topic, 0, 1));
        int id = client.id;
        step("closed", client.at(id, -1).add(topic, 1, 0));
        step("the closed session", client.at(id, 1));
        step("full without partitions", client.at(0, 0));
        step("still without partitions", client);
        step("unknown id", client.alias("unknown", new Uuid(7, 7)).add("unknown", 0, 0));
        step("unknown id again", client);
        step("unknown id forgotten", client.add(topic, 0, 1).forget("unknown", 0));
    }

    private void turns(SessionClient client, String topic) {
        step(
                "1 byte, full",
                client.add(topic, 0, 0).add(topic, 1, 0).add(topic, 2, 0).maxBytes(1));
        for (int i = 1; i <= 4; i++) {
            step("1 byte, incremental " + i, client.maxBytes(1));
        }
        step("no limit", client);
    }

    private void throttling(SessionClient client, String topic) throws Exception {
        setConsumerByteRate(2.0);
        try {
            Await.until("the quota applies", TIMEOUT, () -> probe(topic).contains("throttled"));
            produce(topic, 0);
            step("over the quota", client.add(topic, 0, 2).add(topic, 1, 1));
            transcript.add("full over the quota: " + probe(topic).split(" \\[", -1)[0]);
        } finally {
            setConsumerByteRate(null);
        }
        Await.until("the quota is gone", TIMEOUT, () -> !probe(topic).contains("throttled"));
        step("without the quota", client.reconnect());
    }

    private void recreation(String topic) throws Exception {
        try (var byId = new SessionClient(bootstrap, IDS_VERSION);
                var byName = new SessionClient(bootstrap, NAMES_VERSION)) {
            step("by id", byId.add(topic, 0, 1));
            step("by name", byName.add(topic, 0, 1));
            admin.deleteTopics(List.of(topic)).all().get();
            Await.until("the topic is gone", TIMEOUT, () -> byName.fetch().contains("UNKNOWN_TOPIC_OR_PARTITION"));
            // Kafka's exact error code depends on whether the session has ever resolved the topic id.
            transcript.add("deleted, by id, fails: " + byId.fetch().contains("UNKNOWN_TOPIC"));
            step("deleted, by name", byName);
            create(topic);
            produce(topic, 0);
            step("created again, by name", byName);
            transcript.add(
                    "created again, by the old id, records: " + byId.fetch().contains("@"));
            try (var fresh = new SessionClient(bootstrap, IDS_VERSION)) {
                byId.alias("successor", fresh.topicId(topic));
            }
            step("id replaced", byId.add("successor", 0, 0).forget(topic, 0));
        }
    }

    private void step(String what, SessionClient client) {
        transcript.add(what + ": " + client.fetch());
    }

    /** A full fetch on its own connection. */
    private String probe(String topic) {
        try (var client = new SessionClient(bootstrap, NAMES_VERSION)) {
            return client.add(topic, 0, 0).fetch();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Creates a topic with one record in each partition. */
    private String create(String topic) throws Exception {
        admin.createTopics(List.of(new NewTopic(topic, PARTITIONS, (short) 1)))
                .all()
                .get();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            produce(topic, partition);
        }
        return topic;
    }

    private void produce(String topic, int partition) {
        Await.until(
                "the partition has a leader",
                TIMEOUT,
                () -> SessionClient.produce(bootstrap, topic, partition) == Errors.NONE);
    }

    private void setConsumerByteRate(@Nullable Double rate) throws Exception {
        var everyClient = new ClientQuotaEntity(Collections.singletonMap(ClientQuotaEntity.CLIENT_ID, null));
        var change = new ClientQuotaAlteration.Op("consumer_byte_rate", rate);
        admin.alterClientQuotas(List.of(new ClientQuotaAlteration(everyClient, List.of(change))))
                .all()
                .get();
    }
}
