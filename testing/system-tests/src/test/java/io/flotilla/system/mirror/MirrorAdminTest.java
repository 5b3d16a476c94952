package io.flotilla.system.mirror;

import static com.google.common.util.concurrent.Futures.getUnchecked;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.client.MirrorAdmin;
import io.flotilla.client.NewTopic;
import io.flotilla.mirror.source.Credentials;
import io.flotilla.mirror.source.NetworkSources;
import io.flotilla.proto.v1.MirrorDescription;
import io.flotilla.proto.v1.MirrorSettings;
import io.flotilla.proto.v1.MirrorState;
import io.flotilla.proto.v1.MirrorTopic;
import io.flotilla.proto.v1.PromoteMirrorRequest;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What a mirror copies besides records, and its promotion. A test's mirror, topic and group share one name. */
@Tag("slow")
class MirrorAdminTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

    @RegisterExtension
    static final InProcessCluster SOURCE = InProcessCluster.ofNodes(
            1,
            Map.of(
                    "authorizer.class.name",
                    AUTHORIZER,
                    "super.users",
                    "User:ANONYMOUS",
                    "log.retention.hours",
                    "1000",
                    "group.initial.rebalance.delay.ms",
                    "0"));

    @RegisterExtension
    static final InProcessCluster TARGET = InProcessCluster.of(
            new ClusterLayout(List.of(1), List.of(1), List.of(1, 2), false),
            Map.of(
                    "authorizer.class.name",
                    AUTHORIZER,
                    "super.users",
                    "User:ANONYMOUS",
                    "default.replication.factor",
                    "1",
                    "offsets.topic.replication.factor",
                    "1"));

    private final Admin source = Admin.create(config(SOURCE));
    private final Admin target = Admin.create(config(TARGET));

    /** The fixture's own client times out sooner than a promotion may take. */
    private final io.flotilla.client.Admin operator = new io.flotilla.client.Admin(TARGET.config(Map.of()));

    private final MirrorAdmin mirrors = operator.mirrors();

    @AfterEach
    void deleteMirrorsAndAcls() {
        mirrors.describeMirrors("", List.of()).forEach(mirror -> mirrors.deleteMirror(mirror.getName(), true));
        operator.close();
        for (Admin admin : List.of(source, target)) {
            getUnchecked(admin.deleteAcls(List.of(AclBindingFilter.ANY)).all());
            admin.close(Duration.ZERO);
        }
    }

    @Test
    void followsTopicsPartitionsConfigsAndOffsets() {
        fill("follow", 5);
        commit("follow", 99);
        var created = mirrors.createMirror(
                "follow", settings("follow").setExcludeTopics("follow-not").build());
        assertThat(created.getMirror().getTopicsList())
                .extracting(MirrorTopic::getName)
                .containsExactly("follow");
        assertThat(retention("follow")).isEqualTo("3600000000");
        Await.until(
                "the offset is clamped", TIMEOUT, () -> new OffsetAndMetadata(5, "mark").equals(committed("follow")));

        commit("follow", 2);
        getUnchecked(source.createPartitions(Map.of("follow", NewPartitions.increaseTo(3)))
                .all());
        var change = new AlterConfigOp(new ConfigEntry("retention.ms", "-1"), AlterConfigOp.OpType.SET);
        getUnchecked(source.incrementalAlterConfigs(
                        Map.of(new ConfigResource(ConfigResource.Type.TOPIC, "follow"), List.of(change)))
                .all());
        fill("follow-not", 0);
        fill("follow-new", 0);

        Await.until(
                "the changes are copied",
                TIMEOUT,
                () -> describe("follow").getTopicsCount() > 1
                        && retention("follow").equals("-1")
                        && committed("follow").offset() == 2);
        assertThat(describe("follow").getTopicsList())
                .extracting(topic -> topic.getName() + " " + topic.getPartitionCount())
                .containsExactly("follow 3", "follow-new 2");
    }

    @Test
    void promotionCopiesTheLastChangesAndARepeatDetectsLaterWrites() {
        fill("move", 3);
        create("move");
        assertThat(mirrors.createMirror("move", settings("move").build()).getCreated())
                .isFalse();
        assertRefused("move", "other", "no topic of mirror 'move' matches 'other'");
        send(SOURCE, "move", 2);
        commit("move", 4);

        mirrors.promoteMirror("move", "move", false);

        assertThat(committed("move")).isEqualTo(new OffsetAndMetadata(4, "mark"));
        assertThat(send(TARGET, "move", 1)).isEqualTo(5);
        assertThat(describe("move").getState()).isEqualTo(MirrorState.MIRROR_STATE_COPYING);
        fill("move-late", 1);
        assertThat(mirrors.promoteMirror("move", "", false).getTopicsCount()).isEqualTo(2);
        assertThat(send(TARGET, "move-late", 1)).isEqualTo(1);
        assertThat(describe("move").getState()).isEqualTo(MirrorState.MIRROR_STATE_PROMOTED);
        send(SOURCE, "move", 2);
        assertRefused(
                "move",
                "",
                "promoted and writable, but the source differs",
                "move-0: only the source has the 2 offsets 5 to 6");
    }

    @Test
    void growthOfATopicThatWasPromotedEarlierMustBeAccepted() {
        fill("back", 0);
        fill("back-last", 0);
        create("back");
        mirrors.promoteMirror("back", "back", false);
        send(SOURCE, "back", 1);

        assertRefused("back", "", "not promoted", "--accept records:back");
        var request = PromoteMirrorRequest.newBuilder().setName("back").addAccept("records:back");
        assertThat(mirrors.promoteMirror(request.build()).getFindingsList())
                .filteredOn(finding -> finding.getRemedy().contains("copied back"))
                .extracting(finding -> finding.getResource() + " " + finding.getBlocking())
                .containsExactly("partition back-0 false");
    }

    @Test
    void openTransactionNameConflictAndWritesPreventThePromotion() {
        fill("busy", 1);
        fill("busy-taken", 0);
        TARGET.createTopic(new NewTopic("busy-taken", 1, 1));
        create("busy");
        try (var transactional = beginTransaction("busy")) {
            getUnchecked(transactional.send(new ProducerRecord<>("busy", 1, "k", "v")));
            assertRefused(
                    "busy",
                    "",
                    "partition busy-1: the source has an open transaction at offset 0",
                    "topic busy-taken: it already exists");

            Await.until("a promotion sees a write", TIMEOUT, () -> {
                var refusal = CompletableFuture.runAsync(() -> mirrors.promoteMirror("busy", "", false))
                        .handle((none, failure) -> String.valueOf(failure));
                Await.until("it fails", TIMEOUT, () -> send(SOURCE, "busy", 1) > 0 && refusal.isDone());
                return refusal.join().contains("partition busy-0: producers are still writing");
            });
            transactional.abortTransaction();
        }
    }

    @Test
    void memberAndPendingCommitInTheSourcePreventThePromotion() {
        fill("read", 3);
        commit("read", 1);
        create("read");
        Map<String, Object> config = config(SOURCE);
        config.putAll(Map.of("group.id", "read", "enable.auto.commit", "false"));
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
                var transactional = beginTransaction("read")) {
            consumer.subscribe(List.of("read"));
            Await.until(
                    "it reads",
                    TIMEOUT,
                    () -> !consumer.poll(Duration.ofMillis(100)).isEmpty());
            transactional.sendOffsetsToTransaction(
                    Map.of(new TopicPartition("read", 0), new OffsetAndMetadata(3)), consumer.groupMetadata());
            assertRefused("read", "", "group read: it still has members", "group read: it has a pending commit");
            transactional.commitTransaction();
        }
        mirrors.promoteMirror("read", "", false);
        assertThat(committed("read").offset()).isEqualTo(3);
    }

    @Test
    void pausedMirrorAndLostSourceNeedForce() {
        try (var lost = InProcessCluster.ofNodes(1).start()) {
            lost.createTopic(new NewTopic("lost", 1, 1));
            mirrors.createMirror(
                    "lost",
                    MirrorSettings.newBuilder()
                            .setSourceBootstrapServers(lost.address(1))
                            .build());
            assertThatThrownBy(
                            () -> mirrors.alterMirror("lost", settings("lost").build()))
                    .hasMessageContaining("copies cluster");
            lost.stop(1);
            assertRefused("lost", "", lost.address(1), "--force");
            mirrors.alterMirror(
                    "lost", MirrorSettings.newBuilder().setGroups("").build()); // starts a pass
            Await.until(
                    "the failure is logged",
                    TIMEOUT,
                    () -> TARGET.log().toString().contains("Mirror lost cannot copy topics and offsets: source"));
            assertThatThrownBy(() -> mirrors.createMirror(
                            "dead",
                            settings("dead")
                                    .setSourceBootstrapServers(lost.address(1))
                                    .build()))
                    .hasMessageContaining(lost.address(1));
            mirrors.alterMirror(
                    "lost", MirrorSettings.newBuilder().setPaused(true).build());
            assertRefused("lost", "", "paused");

            assertThat(mirrors.promoteMirror("lost", "", true).getTopicsList())
                    .extracting(MirrorTopic::getName)
                    .containsExactly("lost");
            assertThat(send(TARGET, "lost", 1)).isZero();
        }
    }

    @Test
    void lagPreventsThePromotion() {
        fill("slow", 20);
        mirrors.createMirror(
                "slow", settings("slow").setThrottleBytesPerSecond(1).build());

        assertRefused("slow", "", "partition slow-0: it is copied up to offset", "of 20");
    }

    @Test
    void recreatedTopicChangesNothingHere() {
        fill("twice", 3);
        commit("twice", 3);
        create("twice");
        Await.until("the offset is copied", TIMEOUT, () -> committed("twice").offset() == 3);

        getUnchecked(source.deleteTopics(List.of("twice")).all());
        SOURCE.createTopic(new NewTopic("twice", 2, 1).withConfigs(Map.of("retention.ms", "1")));
        commit("twice", 0);

        Await.until(
                "it is reported",
                TIMEOUT,
                () -> describe("twice").getFindingsList().toString().contains("re-created")
                        && describe("twice").getState() == MirrorState.MIRROR_STATE_STOPPED);
        Await.until(
                "the gauge shows it",
                TIMEOUT,
                () -> Stream.of(1, 2)
                        .anyMatch(id -> Scrape.get(TARGET.layout().http(id), "/metrics")
                                .body()
                                .contains("flotilla_mirror_blocked_resources{mirror=\"twice\"} 1")));
        assertRefused("twice", "", "it is stopped", "--accept stopped:twice");
        mirrors.promoteMirror(PromoteMirrorRequest.newBuilder()
                .setName("twice")
                .addAccept("stopped:twice")
                .build());
        assertThat(retention("twice")).isEqualTo("3600000000");
        assertThat(committed("twice").offset()).isEqualTo(3);
    }

    @Test
    void badSettingsCreateNothing() {
        assertThatThrownBy(() -> mirrors.createMirror(
                        "bad",
                        settings("bad")
                                .setSourceBootstrapServers(TARGET.address(2))
                                .build()))
                .hasMessageContaining("is this cluster");
        assertThatThrownBy(() -> mirrors.createMirror("bad", settings("(").build()))
                .hasMessageContaining("not a valid RE2");
        assertThatThrownBy(() -> describe("bad")).hasMessageContaining("no mirror named 'bad'");
    }

    @Test
    void queueKeepsItsConfigsAndItsUnfinishedJobs() {
        try (var admin = new io.flotilla.client.Admin(SOURCE.config(Map.of()))) {
            admin.queues().createQueue("jobs", 1, 1, Map.of("share.retry.backoff.ms", "5"));
            send(SOURCE, "jobs", 3);
            admin.queues().purgeQueue("jobs");
        }
        send(SOURCE, "jobs", 2);
        mirrors.createMirror("jobs", settings("jobs").setGroups("").build());

        mirrors.promoteMirror("jobs", "", false);

        Await.until(
                "two jobs are left",
                TIMEOUT,
                () -> operator.queues().describeQueue("jobs").depth().orElse(-1) == 2);
        assertThat(value(new ConfigResource(ConfigResource.Type.GROUP, "jobs"), "share.retry.backoff.ms"))
                .isEqualTo("5");
        assertThat(value(new ConfigResource(ConfigResource.Type.GROUP, "jobs"), "errors.deadletterqueue.topic.name"))
                .isEqualTo("jobs.dlq");
    }

    @Test
    void revocationDeletesCopiedAclsOnly() {
        fill("secret", 0);
        AclBinding own = acl(ResourceType.TOPIC, "secret", "own");
        AclBinding revoked = acl(ResourceType.TOPIC, "secret", "revoked");
        AclBinding kept = acl(ResourceType.GROUP, "secret", "kept");
        var deny = new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, "future.", PatternType.PREFIXED),
                new AccessControlEntry("User:a", "*", AclOperation.READ, AclPermissionType.DENY));
        getUnchecked(target.createAcls(List.of(own)).all());
        getUnchecked(source.createAcls(List.of(
                        own,
                        revoked,
                        kept,
                        deny,
                        acl(ResourceType.TOPIC, "other", "a"),
                        acl(ResourceType.CLUSTER, "kafka-cluster", "a")))
                .all());
        mirrors.createMirror("secret", settings("secret").setCopyAcls(true).build());
        Await.until("they are copied", TIMEOUT, () -> acls().equals(Set.of(own, revoked, kept, deny)));

        getUnchecked(
                source.deleteAcls(List.of(own.toFilter(), revoked.toFilter())).all());

        assertThat(mirrors.promoteMirror("secret", "", false).getFindingsList())
                .anyMatch(finding -> finding.getResource().contains("kafka-cluster"));
        Await.until("one is revoked", TIMEOUT, () -> acls().equals(Set.of(own, kept, deny)));
    }

    @Test
    void laterDenyThatIsNotCopiedSuspendsItsAllow() {
        fill("narrow", 0);
        TARGET.createTopic(new NewTopic("payroll", 1, 1));
        AclBinding allow = acl(ResourceType.TOPIC, "*", "intern");
        AclBinding other = acl(ResourceType.TOPIC, "*", "staff");
        var deny = new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, "payroll", PatternType.LITERAL),
                new AccessControlEntry("User:intern", "*", AclOperation.READ, AclPermissionType.DENY));
        getUnchecked(source.createAcls(List.of(allow, other)).all());
        mirrors.createMirror("narrow", settings("narrow").setCopyAcls(true).build());
        Await.until("they are copied", TIMEOUT, () -> acls().equals(Set.of(allow, other)));

        getUnchecked(source.createAcls(List.of(deny)).all());
        Await.until("one is deleted", TIMEOUT, () -> acls().equals(Set.of(other)));

        getUnchecked(target.createAcls(List.of(deny)).all());
        Await.until("it is copied again", TIMEOUT, () -> acls().equals(Set.of(allow, other, deny)));
    }

    @Test
    void adminResponsesWaitForMemoryAndReleaseIt() {
        var memory = new MemoryPool(1, bytes -> {});
        var sources = new NetworkSources(servers -> new Credentials("none", Map.of()), Runnable::run);
        try (Admin admin = sources.admin(TARGET.address(1), memory)) {
            MemoryPool.Lease all = memory.acquire(1, () -> {});
            Await.until("the pool is full", TIMEOUT, all::isGranted);
            var refused = new AtomicBoolean();
            Await.until("no lease waits", TIMEOUT, () -> !memory.watchContention(() -> refused.set(true)));

            var dirs = admin.describeLogDirs(List.of(1, 2)).allDescriptions();
            Await.until("a response is refused", TIMEOUT, refused::get);
            assertThat(dirs.isDone()).isFalse();

            all.release();
            assertThat(getUnchecked(dirs)).containsOnlyKeys(1, 2);
        }
        assertThat(memory.freeBytes()).isEqualTo(1);
    }

    @Test
    void otherBrokerTakesOver() {
        create("a"); // its hash code selects broker 2
        TARGET.stop(2);
        try {
            fill("after", 0);
            Await.until("the topic is copied", TIMEOUT, () -> describe("a").getTopicsCount() == 1);
        } finally {
            TARGET.startInOrder(2);
            TARGET.awaitReady(2);
        }
    }

    private static AclBinding acl(ResourceType type, String name, String user) {
        return new AclBinding(
                new ResourcePattern(type, name, PatternType.LITERAL),
                new AccessControlEntry("User:" + user, "*", AclOperation.ALL, AclPermissionType.ALLOW));
    }

    private Set<AclBinding> acls() {
        return Set.copyOf(getUnchecked(target.describeAcls(AclBindingFilter.ANY).values()));
    }

    private void assertRefused(String name, String topics, String... messages) {
        assertThatThrownBy(() -> mirrors.promoteMirror(name, topics, false)).hasMessageContainingAll(messages);
    }

    private void create(String name) {
        assertThat(mirrors.createMirror(name, settings(name).build()).getCreated())
                .isTrue();
    }

    private MirrorDescription describe(String name) {
        return mirrors.describeMirrors(name, List.of()).get(0);
    }

    private static MirrorSettings.Builder settings(String prefix) {
        return MirrorSettings.newBuilder()
                .setSourceBootstrapServers(SOURCE.address(1))
                .setTopics(prefix + ".*");
    }

    private String retention(String topic) {
        return value(new ConfigResource(ConfigResource.Type.TOPIC, topic), "retention.ms");
    }

    private String value(ConfigResource resource, String key) {
        return getUnchecked(target.describeConfigs(List.of(resource)).all())
                .get(resource)
                .get(key)
                .value();
    }

    private void commit(String name, long offset) {
        getUnchecked(source.alterConsumerGroupOffsets(
                        name,
                        Map.of(new TopicPartition(name, 0), new OffsetAndMetadata(offset, Optional.of(0), "mark")))
                .all());
    }

    private OffsetAndMetadata committed(String name) {
        return getUnchecked(target.listConsumerGroupOffsets(name).partitionsToOffsetAndMetadata())
                .getOrDefault(new TopicPartition(name, 0), new OffsetAndMetadata(0));
    }

    private static void fill(String topic, int records) {
        SOURCE.createTopic(new NewTopic(topic, 2, 1));
        send(SOURCE, topic, records);
    }

    /** Writes to partition 0, and returns the last offset. */
    private static long send(InProcessCluster cluster, String topic, int records) {
        long offset = -1;
        try (var producer = new KafkaProducer<>(config(cluster), new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < records; i++) {
                offset = getUnchecked(producer.send(new ProducerRecord<>(topic, 0, "k", "v")))
                        .offset();
            }
        }
        return offset;
    }

    private static KafkaProducer<String, String> beginTransaction(String id) {
        Map<String, Object> config = config(SOURCE);
        config.put("transactional.id", id);
        var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        producer.initTransactions();
        producer.beginTransaction();
        return producer;
    }

    private static Map<String, Object> config(InProcessCluster cluster) {
        return new HashMap<>(Map.of("bootstrap.servers", cluster.address(1)));
    }
}
