package io.flotilla.conformance;

import io.flotilla.system.support.KafkaSocket;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Kafka's Java consumers migrate a running group from the classic protocol to the KIP-848 protocol. */
final class MigrationScript extends KafkaScript {
    private static final String TOPIC = "migration";
    private static final int PARTITIONS = 6;

    /** By client id. */
    private final Map<String, KafkaConsumer<String, String>> members = new TreeMap<>();

    MigrationScript() {
        super("migration");
    }

    @Override
    void run() throws Exception {
        admin.createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) 1)))
                .all()
                .get();
        try {
            start("eager", classic(RangeAssignor.class, CooperativeStickyAssignor.class));
            settle("a classic group");
            start("new", Map.of("group.protocol", "consumer"));
            settle("a KIP-848 member joins");
            start("cooperative", classic(CooperativeStickyAssignor.class));
            settle("a classic member joins");
            members.remove("eager").close();
            settle("a classic member leaves");
        } finally {
            members.values().forEach(KafkaConsumer::close);
            members.clear();
        }
        otherProtocolType();
    }

    private static Map<String, Object> classic(Class<?>... assignors) {
        return Map.of("partition.assignment.strategy", List.of(assignors), "heartbeat.interval.ms", 100);
    }

    private void start(String client, Map<String, Object> overrides) {
        Map<String, Object> config =
                new HashMap<>(Map.of("bootstrap.servers", bootstrap, "group.id", TOPIC, "client.id", client));
        config.putAll(overrides);
        var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        members.put(client, consumer);
        consumer.subscribe(List.of(TOPIC));
    }

    /** Waits until the partitions are evenly assigned, commits from each member, and records the group's state. */
    private void settle(String what) {
        pollUntil(
                what,
                () -> members.values().stream()
                        .allMatch(member -> member.assignment().size() == PARTITIONS / members.size()));
        List<Integer> partitions = new ArrayList<>();
        for (var member : members.values()) {
            member.assignment().forEach(partition -> partitions.add(partition.partition()));
            member.commitSync(member.assignment().stream()
                    .collect(Collectors.toMap(partition -> partition, partition -> new OffsetAndMetadata(0))));
        }
        record(
                what,
                admin.describeConsumerGroups(List.of(TOPIC))
                        .describedGroups()
                        .get(TOPIC)
                        .thenApply(group -> group.type() + " "
                                + partitions.stream().sorted().toList() + " "
                                + group.members().stream()
                                        .map(member -> member.clientId() + " upgraded="
                                                + member.upgraded().orElse(false))
                                        .sorted()
                                        .toList()));
    }

    private void pollUntil(String what, BooleanSupplier condition) {
        Await.until(what, TIMEOUT, () -> {
            members.values().forEach(member -> member.poll(Duration.ofMillis(20)));
            return condition.getAsBoolean();
        });
    }

    /** Joins a Connect group as a consumer. Omits the error code, which intentionally differs from Kafka's. */
    private void otherProtocolType() throws Exception {
        var join = new JoinGroupRequestData()
                .setGroupId(TOPIC)
                .setGroupInstanceId("worker")
                .setProtocolType("connect")
                .setSessionTimeoutMs(60_000)
                .setRebalanceTimeoutMs(60_000);
        join.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("sessioned"));
        try (var socket = new KafkaSocket(bootstrap)) {
            transcript.add("a worker joins the empty group: "
                    + Errors.forCode(
                            socket.call(join, 9, JoinGroupResponseData.class).errorCode()));
        }
        start("new", Map.of("group.protocol", "consumer"));
        try (var consumer = members.remove("new")) {
            consumer.poll(TIMEOUT);
            transcript.add("a KIP-848 member joins the worker: no error");
        } catch (KafkaException e) {
            transcript.add("a KIP-848 member joins the worker: poll fails, and names the group: "
                    + e.getMessage().contains(TOPIC));
        }
    }
}
