package io.flotilla.system.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.Admin;
import io.flotilla.client.Consumer;
import io.flotilla.client.Kv;
import io.flotilla.client.MirrorAdmin;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OffsetAndMetadata;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclFilter;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import io.flotilla.proto.v1.MirrorDescription;
import io.flotilla.proto.v1.MirrorSettings;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What a mirror and its check report. A test's mirror, topic and group share one name. */
@Tag("slow")
class MirrorFindingsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @RegisterExtension
    static final InProcessCluster SOURCE = InProcessCluster.ofNodes(
            1,
            Map.of(
                    "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    "allow.everyone.if.no.acl.found", "true",
                    "num.partitions", "4",
                    "transaction.state.log.num.partitions", "1"));

    @RegisterExtension
    static final InProcessCluster TARGET = InProcessCluster.ofNodes(1, Map.of("max.broker.partitions", "10"));

    private final Admin source = new Admin(SOURCE.config(Map.of()));
    private final Admin target = new Admin(TARGET.config(Map.of()));
    private final MirrorAdmin mirrors = target.mirrors();

    @AfterEach
    void deleteMirrorsAndAcls() {
        try (source;
                target) {
            mirrors.describeMirrors("", List.of()).forEach(mirror -> mirrors.deleteMirror(mirror.getName(), true));
            deleteAcls();
        }
    }

    @Test
    void groupsThatMayBeHiddenBlockTheCheckAndThePromotion() {
        SOURCE.createTopic(new NewTopic("hidden", 1, 1));
        OffsetAndMetadata offset = commit("hidden");
        deny(Resource.group("hidden"), AclOperation.DESCRIBE);
        deny(Resource.CLUSTER, AclOperation.DESCRIBE);
        awaitFindings(
                settings("hidden"),
                "WARNING ACLs: not checked",
                "WARNING SCRAM users: not checked",
                "WARNING disk space: not checked");
        mirrors.createMirror("hidden", settings("hidden").build());

        assertThatThrownBy(() -> mirrors.promoteMirror("hidden", "", false))
                .hasMessageContainingAll("not promoted: the source's groups", "DESCRIBE on the cluster");
        awaitFindings(settings("hidden").setCopyAcls(true), "BLOCKING the source's groups", "BLOCKING ACLs: source");
        assertThat(check(settings("hidden").setGroups(""))).doesNotContain("BLOCKING");

        deleteAcls();
        mirrors.promoteMirror("hidden", "", false);
        awaitCopied("hidden", offset);
    }

    @Test
    void checkReportsMissingRightsAndAcls() {
        SOURCE.createTopic(new NewTopic("denied", 1, 1));
        commit("denied");
        deny(Resource.topic("denied"), AclOperation.READ);
        deny(Resource.topic("denied"), AclOperation.DESCRIBE_CONFIGS);
        deny(Resource.group("denied"), AclOperation.DESCRIBE);
        deny(Resource.CLUSTER, AclOperation.DESCRIBE_CONFIGS);

        awaitFindings(
                settings("denied"),
                "BLOCKING topic denied: the mirror's user may not read it",
                "BLOCKING topic denied: source " + SOURCE.address(1) + ": access was denied",
                "BLOCKING group denied: source " + SOURCE.address(1) + ": access was denied",
                "WARNING broker configs: not checked",
                "WARNING quotas: not checked",
                "WARNING ACLs: this cluster lacks 7 of the source's",
                "WARNING ACL ALLOW User:* ALL on CLUSTER kafka-cluster: ACLs of the cluster are never copied");
    }

    @Test
    void checkReportsStateThatIsNotCopied() {
        source.queues().createQueue("jobs", 1, 1, Map.of());
        source.security().setPassword("alice", "correct horse", 4096);
        var quota = new QuotaKey("alice", "", QuotaKey.Type.named("producer_byte_rate"));
        source.security().alterQuotas(Map.of(quota, OptionalLong.of(1 << 20)));
        try (var plain = new Producer(SOURCE.config(Map.of()));
                var transactional = new Producer(SOURCE.config(Map.of("transactional.id", "jobs")))) {
            plain.send(ProducerRecord.of("jobs", null, "purged")).join();
            source.queues().purgeQueue("jobs");
            transactional.initTransactions();
            transactional.beginTransaction();
            transactional.send(ProducerRecord.of("jobs", null, "open")).join();

            awaitFindings(
                    settings("jobs"),
                    "WARNING user alice: its password is not copied",
                    "WARNING quota producer_byte_rate of {user=alice}: it is not copied",
                    "WARNING partition jobs-0: the copy waits for an open transaction at offset 1");
            assertThat(check(settings("jobs"))).doesNotContain("group jobs: of a share group");
        }
    }

    @Test
    void jobStatesNeedTheRightsOfTheirTopicAndGroup() {
        source.queues().createQueue("secret", 1, 1, Map.of());
        deny(Resource.topic("secret"), AclOperation.READ);
        deny(Resource.group("secret.dlq"), AclOperation.DESCRIBE);

        mirrors.createMirror("secret", settings("secret").build());

        Await.untilNoneMissing(TIMEOUT, () -> {
            var findings = describe("secret").getFindingsList();
            return findings.stream()
                                    .filter(each -> each.getProblem().contains("did not return its job states"))
                                    .count()
                            == 2
                    ? ""
                    : "found only " + findings;
        });
        mirrors.deleteMirror("secret", true);
        target.deleteTopics(List.of("secret", "secret.dlq"));
    }

    @Test
    void checkAndPromotionNoteKeysUsersAndDifferingDefaults() {
        SOURCE.createTopic(new NewTopic("noted", 1, 1));
        assertThat(check(settings("noted"))).doesNotContain("key-value store", "auto.create.topics.enable");
        try (var kv = new Kv(SOURCE.config(Map.of()))) {
            kv.put("flag", "on");
        }
        source.security().setPassword("bob", "correct horse", 4096);
        String alter =
                "--alter --entity-type groups --entity-name noted --add-config consumer.session.timeout.ms=50000";
        assertThat(InProcessCommand.run("configs", SOURCE.address(1), alter.split(" "))
                        .code())
                .isZero();
        String[] notes = {
            "WARNING broker config num.partitions=4: it is 1 here",
            "WARNING broker ids: both clusters use 1",
            "WARNING group noted: consumer.session.timeout.ms=50000 is not copied",
            "WARNING key-value store: its keys, leases and locks are not copied",
            "WARNING user bob: its password is not copied"
        };

        awaitFindings(settings("noted"), notes);
        mirrors.createMirror("noted", settings("noted").setGroups(".*").build());
        var promotion = InProcessCommand.run("mirror", TARGET.address(1), "--promote", "--name", "noted");

        assertThat(promotion.output()).contains(notes);
        assertThat(promotion.code()).as(promotion.output()).isZero();
        target.deleteTopics(List.of("noted"));
        deny(Resource.topic(InternalTopics.KV), AclOperation.DESCRIBE);
        awaitFindings(settings("noted"), "WARNING key-value store: not checked");
    }

    @Test
    void checkReportsAPartitionWithoutALeader() {
        try (var degraded = InProcessCluster.ofBrokers(1, 2).start()) {
            degraded.createTopic(new NewTopic("offline", 2, 1));
            degraded.stop(2);

            awaitFindings(
                    settings("offline").setSourceBootstrapServers(degraded.address(1)),
                    "BLOCKING topic offline: a partition has no leader in the source");
        }
    }

    @Test
    void rejectedTopicIsSentAgainOnlyAfterAChange() {
        TARGET.createOffsetsTopic();
        TARGET.createTopic(new NewTopic("local", 5, 1));
        SOURCE.createTopic(new NewTopic("full", 1, 1));
        SOURCE.createTopic(new NewTopic("full-wide", 5, 1));
        mirrors.createMirror("full", settings("full").build());

        Await.until("a pass sends no command", TIMEOUT, () -> {
            awaitCopied("full", commit("full"));
            long before = target.describeQuorum().highWatermark();
            awaitCopied("full", commit("full"));
            return target.describeQuorum().highWatermark() == before;
        });
        assertThat(describe("full").getFindingsList().toString()).contains("topic full-wide", "max.broker.partitions");

        target.deleteTopics(List.of("local"));
        Await.until("it is created", TIMEOUT, () -> describe("full").getTopicsCount() == 2);
    }

    private MirrorDescription describe(String name) {
        return mirrors.describeMirrors(name, List.of()).get(0);
    }

    private void deny(Resource resource, AclOperation operation) {
        var pattern = new ResourcePattern(resource.type(), false, resource.name());
        source.security()
                .createAcls(List.of(
                        new Acl(pattern, Acl.ANY_USER, Acl.ANY_HOST, AclOperation.ALL, true),
                        new Acl(pattern, Acl.ANY_USER, Acl.ANY_HOST, operation, false)));
    }

    private void deleteAcls() {
        source.security().deleteAcls(List.of(AclFilter.ANY));
        Await.until(
                "no ACL is left",
                TIMEOUT,
                () -> source.security().describeAcls(AclFilter.ANY).isEmpty());
    }

    private void awaitFindings(MirrorSettings.Builder settings, String... expected) {
        Await.untilNoneMissing(TIMEOUT, () -> {
            String found = check(settings);
            return Stream.of(expected).allMatch(found::contains) ? "" : "found only:\n" + found;
        });
    }

    private String check(MirrorSettings.Builder settings) {
        return mirrors.checkMirror(settings.build()).getFindingsList().stream()
                .map(each ->
                        (each.getBlocking() ? "BLOCKING " : "WARNING ") + each.getResource() + ": " + each.getProblem())
                .collect(Collectors.joining("\n"));
    }

    private static MirrorSettings.Builder settings(String name) {
        return MirrorSettings.newBuilder()
                .setSourceBootstrapServers(SOURCE.address(1))
                .setTopics(name + ".*")
                .setGroups(name);
    }

    private static OffsetAndMetadata commit(String name) {
        var offset =
                new OffsetAndMetadata(0, OptionalInt.empty(), UUID.randomUUID().toString());
        try (var consumer = new Consumer(SOURCE.config(Map.of("group.id", name)))) {
            consumer.commitSync(Map.of(new TopicPartition(name, 0), offset));
        }
        return offset;
    }

    private static void awaitCopied(String name, OffsetAndMetadata offset) {
        try (var consumer = new Consumer(TARGET.config(Map.of("group.id", name)))) {
            Await.until(
                    "the offset is copied",
                    TIMEOUT,
                    () -> consumer.committed(Set.of(new TopicPartition(name, 0)))
                            .containsValue(offset));
        }
    }
}
