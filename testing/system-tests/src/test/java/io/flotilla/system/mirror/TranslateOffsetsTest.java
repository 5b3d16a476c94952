package io.flotilla.system.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.NewTopic;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What {@code flotilla translate-offsets} refuses. Each test has a topic and a group of one name. */
class TranslateOffsetsTest {
    private static final long NOW_MS = System.currentTimeMillis();
    private static final Map<String, String> CONFIG = Map.of(
            "offsets.topic.num.partitions", "1",
            "transaction.state.log.num.partitions", "1",
            "group.initial.rebalance.delay.ms", "0");

    @RegisterExtension
    static final InProcessCluster SOURCE = InProcessCluster.ofNodes(1, CONFIG);

    @RegisterExtension
    static final InProcessCluster TARGET = InProcessCluster.ofNodes(1, CONFIG);

    @Test
    void nothingIsCommittedUntilTheCopyHasCaughtUp() throws Exception {
        create(SOURCE, "late", "a", "b");
        commit(SOURCE, "late", 1);
        assertRefused(translate("late"), "partition late-0: is not in the target", "group late, offset 1 of late-0");
        create(TARGET, "late", "older", "a");
        assertRefused(translate("late"), "partition late-0", "wait until MirrorMaker has caught up");
        assertThat(committed("late")).isEmpty();

        send(TARGET, "late", "b");
        InProcessCommand result = translate("x{1,2}, late", "--output=json");
        assertThat(result.code()).as(result.output()).isZero();
        assertThat(result.output()).contains("\"targetOffset\" : 2");
        assertThat(committed("late")).containsExactly(2L);
    }

    @Test
    void aRepeatFollowsTheSourceButNeverRewindsTheTarget() throws Exception {
        createCopied("again");
        commit(TARGET, "again", 0);
        commit(SOURCE, "again", 1);
        assertThat(translate("again").code()).isZero();
        assertThat(committed("again")).containsExactly(1L);

        commit(TARGET, "again", 2);
        assertRefused(translate("again"), "translates to 1, but the target has 2");
        assertThat(committed("again")).containsExactly(2L);
    }

    @Test
    void aGroupWithMembersIsNamed() throws Exception {
        createCopied("busy");
        commit(SOURCE, "busy", 1);
        Map.of("source", SOURCE, "target", TARGET).forEach((role, cluster) -> {
            Map<String, Object> config =
                    Map.of("bootstrap.servers", cluster.address(1), "group.id", "busy", "enable.auto.commit", "false");
            try (var member = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
                member.subscribe(List.of("busy"));
                Await.until("the member has joined", Duration.ofSeconds(60), () -> {
                    member.poll(Duration.ofMillis(50));
                    return !member.assignment().isEmpty();
                });
                assertRefused(translate("busy"), "group busy: has members in the " + role);
            }
        });
        assertThat(committed("busy")).isEmpty();
    }

    @Test
    void anOpenTransactionIsNamed() throws Exception {
        createCopied("open");
        try (var producer = producer(Map.of("bootstrap.servers", SOURCE.address(1), "transactional.id", "open"))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("open", "c")).get();
            assertRefused(translate("open"), "partition open-0: has an open transaction at offset 2 of the source");
        }
    }

    @Test
    void aShareGroupIsNamed() throws Exception {
        createCopied("jobs");
        try (Admin admin = admin(SOURCE)) {
            admin.alterShareGroupOffsets("jobs", Map.of(new TopicPartition("jobs", 0), 1L))
                    .all()
                    .get();
        }
        assertRefused(translate("jobs"), "group jobs: is a share group");
    }

    @Test
    void mistakenArgumentsDoNotSucceed() throws Exception {
        createCopied("typo");
        assertRefused(translate("typo", "--exclude-topics=t.*"), "no topic of the source is selected");
        commit(SOURCE, "typo", 1);
        assertRefused(translate("typo", "--groups=ty po"), "no group of the source is selected");
        assertRefused(translate("("), "not a valid regular expression");
        String address = SOURCE.address(1);
        assertRefused(
                InProcessCommand.run("translate-offsets", address, "--target-bootstrap-server", address),
                "same cluster");
    }

    private static void assertRefused(InProcessCommand result, String... reasons) {
        assertThat(result.output()).contains(reasons);
        assertThat(result.code()).isEqualTo(1);
    }

    private static InProcessCommand translate(String topics, String... options) {
        Stream<String> common = Stream.of("--target-bootstrap-server", TARGET.address(1), "--topics", topics);
        return InProcessCommand.run(
                "translate-offsets",
                SOURCE.address(1),
                Stream.concat(common, Stream.of(options)).toArray(String[]::new));
    }

    private static void createCopied(String topic) throws Exception {
        create(SOURCE, topic, "a", "b");
        create(TARGET, topic, "a", "b");
    }

    private static void create(InProcessCluster cluster, String topic, String... values) throws Exception {
        cluster.createTopic(new NewTopic(topic, 1, 1));
        send(cluster, topic, values);
    }

    private static void send(InProcessCluster cluster, String topic, String... values) throws Exception {
        try (var producer = producer(Map.of("bootstrap.servers", cluster.address(1)))) {
            for (String value : values) {
                producer.send(new ProducerRecord<>(topic, 0, NOW_MS, null, value))
                        .get();
            }
        }
    }

    private static void commit(InProcessCluster cluster, String name, long offset) throws Exception {
        try (Admin admin = admin(cluster)) {
            admin.alterConsumerGroupOffsets(name, Map.of(new TopicPartition(name, 0), new OffsetAndMetadata(offset)))
                    .all()
                    .get();
        }
    }

    private static List<Long> committed(String group) throws Exception {
        try (Admin admin = admin(TARGET)) {
            return admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get().values().stream()
                    .map(OffsetAndMetadata::offset)
                    .toList();
        }
    }

    private static KafkaProducer<String, String> producer(Map<String, Object> config) {
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    private static Admin admin(InProcessCluster cluster) {
        return Admin.create(Map.of("bootstrap.servers", cluster.address(1)));
    }
}
