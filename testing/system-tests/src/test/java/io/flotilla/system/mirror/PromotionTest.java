package io.flotilla.system.mirror;

import static com.google.common.util.concurrent.Futures.getUnchecked;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.NewTopic;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The differences that {@code flotilla mirror --promote} corrects or names. A test's topic and group share a name. */
@Tag("slow")
@Tag("ci")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class PromotionTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(40);

    @RegisterExtension
    static final InProcessCluster SOURCE = InProcessCluster.ofNodes(
            1, Map.of("log.retention.check.interval.ms", "3600000", "transaction.state.log.num.partitions", "1"));

    @Order(1)
    @RegisterExtension
    static final InProcessCluster TARGET = InProcessCluster.ofNodes(1);

    @AutoClose
    private final Admin source = Admin.create(config(SOURCE));

    @AutoClose
    private final Admin target = Admin.create(config(TARGET));

    @BeforeAll
    static void writeExpiredRecord() {
        SOURCE.createTopic(new NewTopic("expired", 1, 1).withConfigs(Map.of("retention.ms", "1")));
        send(SOURCE, "expired", 1);
    }

    @AfterEach
    void deleteMirror() {
        mirror(0, "--delete --force");
    }

    @Test
    void topicsAndGroupsAreSelectedByLists() {
        for (String name : List.of("a", "b", "c", "d")) {
            fill(name, 1);
            commit(source, name, 1);
        }
        assertThat(create("a,b,c,d --exclude-topics c,d --groups a,b"))
                .containsPattern("(?s)\\na .*\\nb ")
                .doesNotContain("\nc ");
        assertThat(mirror(0, "--describe --topics a,b")).containsPattern("\\nb +0 ");
        assertThat(mirror(1, "--promote --topics a,typo")).contains("no topic of mirror 'old' matches 'typo'");

        assertThat(mirror(0, "--promote --topics a,b")).containsPattern("the source's topics: .* c, d");

        assertThat(send(TARGET, "b", 1)).isEqualTo(1);
        assertThat(committed("b")).isEqualTo(1);
    }

    @Test
    void selectionThatMatchesNothingIsNotPromoted() {
        fill("real", 1);
        String created = create("typo");
        assertThat(mirror(1, "--promote")).contains("it selects none");
        assertThat(created).contains("BLOCKING --topics typo");
        assertThat(mirror(1, "--promote --force")).contains("has no topics");

        mirror(0, "--alter --topics real,typo --groups misspelt");

        assertThat(mirror(1, "--promote")).contains("--accept selection:typo", "--accept selection:misspelt");
        assertThat(mirror(1, "--promote --topics real")).contains("--accept selection:misspelt");
        assertThat(mirror(1, "--promote --accept selektion")).contains("cannot accept 'selektion'", "selection, topic");
        mirror(0, "--promote --accept selection:typo,selection:misspelt");
    }

    @Test
    void offsetOfAConsumerThatWasTriedOnTheCopyIsNamed() {
        fill("tried", 100);
        commit(source, "tried", 40);
        create("tried");
        awaitCommitted("tried", 40);

        commit(target, "tried", 100);

        String problem = "is 100 here and 40 in the source, so it skips the 60 offsets 40 to 99";
        assertThat(mirror(1, "--promote"))
                .contains(problem, "--delete-offsets", "--accept offsets:tried", "not promoted");
        assertThat(mirror(0, "--check --topics tried --source-bootstrap-server " + SOURCE.address(1)))
                .contains(problem);
        Await.until("it is described", TIMEOUT, () -> mirror(0, "--describe").contains(problem));
        var deleted = InProcessCommand.run(
                "consumer-groups", TARGET.address(1), "--delete-offsets --group tried --topic tried".split(" "));
        assertThat(deleted.code()).as(deleted.output()).isZero();
        mirror(0, "--promote");
        assertThat(committed("tried")).isEqualTo(40);
    }

    @Test
    void acceptingOneDifferenceKeepsTheOtherChecks() {
        fill("moved", 5);
        create("moved");
        commit(target, "moved", 3);
        Map<String, Object> config = config(SOURCE);
        config.put("transactional.id", "moved");
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            getUnchecked(producer.send(new ProducerRecord<>("moved", "open")));

            assertThat(mirror(1, "--promote --accept offsets:moved"))
                    .contains("Accepted: offsets:moved", "--accept transaction:moved");
            mirror(0, "--promote --accept offsets:moved --accept transaction");
            mirror(0, "--promote --accept offsets:moved --accept transaction");
        }
        assertThat(committed("moved")).isEqualTo(3);
    }

    @Test
    void groupThatTheSourceHasDeletedLosesItsCopiedOffsets() {
        fill("gone", 5);
        commit(source, "gone", 5);
        create("gone");
        awaitCommitted("gone", 5);
        getUnchecked(source.deleteConsumerGroups(List.of("gone")).all());

        mirror(0, "--promote");

        assertThat(committed("gone")).isEqualTo(-1);
    }

    /** Runs late, because the first retention check comes 30 s after a start. */
    @Test
    @Order(Integer.MAX_VALUE - 1)
    void unreadRecordsThatRetentionWouldDeleteAreNamed() {
        var expired = new TopicPartition("expired", 0);
        Await.until(
                "the source has run its only retention check",
                TIMEOUT,
                () -> getUnchecked(source.listOffsets(Map.of(expired, OffsetSpec.earliest()))
                                        .partitionResult(expired))
                                .offset()
                        > 0);
        SOURCE.createTopic(new NewTopic("unread", 1, 1).withConfigs(Map.of("retention.ms", "1")));
        send(SOURCE, "unread", 10);
        commit(source, "unread", 4);
        create("unread");

        assertThat(mirror(1, "--promote"))
                .contains("group unread has not read the 6 offsets 4 to 9", "--accept retention:unread");

        commit(source, "unread", 10);
        assertThat(mirror(0, "--promote")).contains("10 offsets are beyond its retention");
    }

    @Test
    void repeatAfterAForcedPromotionListsWhatWasLeftInTheSource() {
        fill("left", 10);
        commit(source, "left", 10);
        create("left");
        awaitCommitted("left", 10);
        mirror(0, "--pause");
        send(SOURCE, "left", 247);
        fill("left-too", 1);
        mirror(0, "--alter --topics left.*");
        commit(target, "left", 7);
        String forced = mirror(0, "--promote --force");
        send(TARGET, "left", 300);

        assertThat(mirror(1, "--promote"))
                .contains(
                        "partition left-0: only the source has the 247 offsets 10 to 256",
                        "topic left-too: it is only in the source",
                        "is 7 here and 10 in the source",
                        "promoted and writable");
        assertThat(forced).contains("the source: it was not checked", "its offset 7 of left-0 was committed here");
        mirror(0, "--promote --accept records:left,topic:left-too,offsets");
    }

    @Test
    void repeatAfterAForcedPromotionNamesAGroupThatTheSourceHadDeleted() {
        fill("dropped", 5);
        commit(source, "dropped", 5);
        create("dropped");
        awaitCommitted("dropped", 5);
        mirror(0, "--pause");
        getUnchecked(source.deleteConsumerGroups(List.of("dropped")).all());
        mirror(0, "--promote --force");

        assertThat(mirror(1, "--promote")).contains("is 5 here and missing in the source", "--accept offsets:dropped");
    }

    @Test
    void repeatAfterAForcedPromotionNamesATopicConfigThatWasNotCopied() {
        fill("raised", 1);
        create("raised");
        mirror(0, "--pause");
        var altered = InProcessCommand.run(
                "configs",
                SOURCE.address(1),
                "--alter --entity-type topics --entity-name raised --add-config retention.ms=-1".split(" "));
        assertThat(altered.code()).as(altered.output()).isZero();
        mirror(0, "--promote --force");

        assertThat(mirror(1, "--promote --accept records"))
                .contains("retention.ms is 604800000 here and -1 in the source", "--accept config:raised");
    }

    @Test
    void pausedMirrorStillComparesItsPromotedTopics() {
        Stream.of("half-1", "half-2").forEach(name -> fill(name, 1));
        create("half-.*");
        mirror(0, "--promote --topics half-1");
        mirror(0, "--pause");
        send(SOURCE, "half-1", 1);

        assertThat(mirror(1, "--promote --topics half-1")).contains("only the source has offset 1", "are promoted");
        assertThat(mirror(1, "--promote")).contains("not promoted: the mirror is paused");
    }

    @Test
    void deletionTellsWhereEachUnverifiedCopyEnds() {
        Stream.of("end-verified", "end-forced", "end-copying").forEach(name -> fill(name, 3));
        commit(source, "end-forced", 3);
        create("end-.*");
        mirror(0, "--promote --topics end-verified");
        awaitCommitted("end-forced", 3);
        mirror(0, "--promote --force --topics end-forced");
        send(TARGET, "end-forced", 2);

        String deleted = mirror(0, "--delete --force");

        create("end-none");
        assertThat(deleted)
                .contains("partition end-forced-0: the source's records from offset 3 on", "partition end-copying-0")
                .doesNotContain("end-verified");
    }

    @Test
    void alteredSelectionThatMatchesNothingIsReported() {
        fill("kept", 1);
        create("kept");

        assertThat(mirror(0, "--alter --topics kept,kpet")).contains("--topics kpet: it matches no topic");
    }

    /** Runs last, because the restart schedules another retention check. */
    @Test
    @Order(Integer.MAX_VALUE)
    void groupThatIsBehindByMoreThanTheLifetimeOfATombstoneIsNamed() {
        SOURCE.createTopic(new NewTopic("keys", 1, 1).withConfigs(Map.of("cleanup.policy", "compact")));
        long monthAgoMs = System.currentTimeMillis() - Duration.ofDays(30).toMillis();
        try (var producer = new KafkaProducer<>(config(SOURCE), new StringSerializer(), new StringSerializer())) {
            getUnchecked(producer.send(new ProducerRecord<>("keys", 0, monthAgoMs, "key", "value")));
            getUnchecked(producer.send(new ProducerRecord<>("keys", 0, monthAgoMs, "key", (String) null)));
            getUnchecked(producer.send(new ProducerRecord<>("keys", "recent", "value")));
        }
        commit(source, "keys", 3);
        create("keys");
        awaitCommitted("keys", 3);
        TARGET.stop(1); // a leader does not know what was cleaned before it started
        commit(source, "keys", 1);
        TARGET.startInOrder(1);

        assertThat(mirror(1, "--promote")).contains("group keys has not read offset 1", "--accept tombstones:keys");

        commit(source, "keys", 2);
        mirror(0, "--promote");
    }

    @Test
    void promotedTopicThatIsDeletedOrCreatedAgainHereIsNoDifference() {
        Stream.of("reset-1", "reset-2", "reset-3").forEach(name -> fill(name, 1));
        create("reset-1,reset-2,reset-3");
        mirror(0, "--promote --topics reset-[12]");
        getUnchecked(target.deleteTopics(List.of("reset-1", "reset-2")).all());
        TARGET.createTopic(new NewTopic("reset-2", 1, 1));

        assertThat(mirror(0, "--promote")).contains("reset-1: it was deleted here", "reset-2: it was deleted here");
        assertThat(getUnchecked(target.listTopics().names())).doesNotContain("reset-1");
    }

    @Test
    void queueIsNotPromotedWithoutItsDeadLetterTopic() {
        SOURCE.admin().queues().createQueue("work", 1, 1, Map.of());
        create("work.*");

        assertThat(mirror(1, "--promote --topics work")).contains("--accept topic:work.dlq");
        assertThat(mirror(0, "--promote --topics work,work.dlq")).contains("promote without --topics to end it");
    }

    @Test
    void acceptingStoppedTopicsDoesNotHideTheGrowthOfAnother() {
        fill("healthy", 1);
        create("healthy");
        mirror(0, "--promote --accept stopped");
        send(SOURCE, "healthy", 1);

        assertThat(mirror(1, "--promote --accept stopped")).contains("--accept records:healthy");
    }

    private static String create(String selection) {
        return mirror(0, "--create --source-bootstrap-server " + SOURCE.address(1) + " --topics " + selection);
    }

    private static String mirror(int exitCode, String arguments) {
        var result = InProcessCommand.run("mirror", TARGET.address(1), ("--name old " + arguments).split(" "));
        assertThat(result.code()).as(result.output()).isEqualTo(exitCode);
        return result.output();
    }

    private static void commit(Admin cluster, String name, long offset) {
        getUnchecked(cluster.alterConsumerGroupOffsets(
                        name, Map.of(new TopicPartition(name, 0), new OffsetAndMetadata(offset)))
                .all());
    }

    private long committed(String name) {
        var offset = getUnchecked(target.listConsumerGroupOffsets(name).partitionsToOffsetAndMetadata())
                .get(new TopicPartition(name, 0));
        return offset == null ? -1 : offset.offset();
    }

    private void awaitCommitted(String name, long offset) {
        Await.until("the offset is copied", TIMEOUT, () -> committed(name) == offset);
    }

    private static void fill(String topic, int records) {
        SOURCE.createTopic(new NewTopic(topic, 1, 1));
        send(SOURCE, topic, records);
    }

    /** Returns the last offset. */
    private static long send(InProcessCluster cluster, String topic, int records) {
        try (var producer = new KafkaProducer<>(config(cluster), new StringSerializer(), new StringSerializer())) {
            var sent = Stream.generate(() -> producer.send(new ProducerRecord<>(topic, "value")))
                    .limit(records)
                    .toList();
            return getUnchecked(sent.get(records - 1)).offset();
        }
    }

    private static Map<String, Object> config(InProcessCluster cluster) {
        return new HashMap<>(Map.of("bootstrap.servers", cluster.address(1)));
    }
}
