package io.flotilla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.system.support.ZooKeeperKafka;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Kafka 2.1 as a mirror's source. A test's mirror, topic and group share one name. */
@Tag("process")
class OldestKafkaMirrorTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(1);

    private static ZooKeeperKafka kafka;
    private static Admin admin;

    @BeforeAll
    static void startKafka(@TempDir Path folder) throws IOException {
        kafka = new ZooKeeperKafka("2.1", folder, "num.partitions=6\nauto.create.topics.enable=false");
        admin = Admin.create(Map.of("bootstrap.servers", kafka.address()));
    }

    @AfterAll
    static void stopKafka() {
        if (kafka != null) {
            admin.close(Duration.ZERO);
            kafka.close();
        }
    }

    @Test
    void checkPassesAndNamesWhatThisVersionCannotDescribe() throws Exception {
        createWithOffset("checked");

        var check = mirror("--check" + selecting("checked"));

        assertThat(check.code()).as(check.output()).isZero();
        assertThat(check.output())
                .contains("broker config num.partitions=6", "broker config auto.create.topics.enable=false")
                .contains("SCRAM users: not checked", "quotas: not checked", "kafka-configs.sh --zookeeper")
                .doesNotContain("2.1 or later", "topic checked: not checked", "disk space: not checked", "may not see");
    }

    @Test
    void groupWithoutMembersContinuesAfterThePromotion() throws Exception {
        createWithOffset("idle");
        succeed("--create --name idle" + selecting("idle"));

        succeed("--promote --name idle");

        send(CLUSTER.address(1), "idle", 0, "d");
        try (var consumer = consumer(CLUSTER.address(1), "idle")) {
            assertThat(read(consumer, "idle", 3)).containsExactly("1=b", "2=c", "3=d");
        }
    }

    @Test
    void groupWithAMemberBlocksThePromotionUntilItLeaves() throws Exception {
        TopicPartition partition = createWithOffset("active");
        succeed("--create --name active" + selecting("active"));
        try (var member = consumer(kafka.address(), "active")) {
            read(member, "active", 2);

            var refused = mirror("--promote --name active");

            assertThat(refused.output()).contains("group active", "member");
            assertThat(refused.code()).isEqualTo(1);
            member.commitSync();
        }

        succeed("--promote --name active");

        try (var consumer = consumer(CLUSTER.address(1), "active")) {
            assertThat(consumer.committed(Set.of(partition))).containsEntry(partition, new OffsetAndMetadata(3));
        }
    }

    @Test
    void checkFindsOldRecordsAfterTheFormatWasRaised() throws Exception {
        var topic = new NewTopic("old", 3, (short) 1).configs(Map.of("message.format.version", "0.10.2"));
        admin.createTopics(List.of(topic)).all().get();
        // Kafka returns a batch above the fetch size only for the first partition of a response.
        String large = "x".repeat(900_000);
        send(kafka.address(), "old", 2, large);
        assertThat(mirror("--check" + selecting("old")).output()).contains("message.format.version=0.10.2");
        kafka.alterConfigs("--entity-type topics --entity-name old --add-config message.format.version=2.1");
        send(kafka.address(), "old", 1, large);
        send(kafka.address(), "old", 2, "new");

        var check = mirror("--check" + selecting("old"));

        assertThat(check.output())
                .contains("BLOCKING partition old-2: offset 0 has message format v1, from before Kafka 0.11")
                .doesNotContain("old-0", "old-1");
        assertThat(check.code()).isEqualTo(1);

        admin.deleteRecords(Map.of(new TopicPartition("old", 2), RecordsToDelete.beforeOffset(1)))
                .all()
                .get();
        succeed("--check" + selecting("old"));
        succeed("--create --name old" + selecting("old"));
        succeed("--promote --name old");
    }

    @Test
    void checkFindsMissingRights(@TempDir Path folder) throws Exception {
        String config =
                "authorizer.class.name=kafka.security.auth.SimpleAclAuthorizer\nallow.everyone.if.no.acl.found=true";
        try (var secured = new ZooKeeperKafka("2.1", folder, config);
                Admin owner = Admin.create(Map.of("bootstrap.servers", secured.address()))) {
            send(secured.address(), "denied", 0, "a");
            owner.createAcls(List.of(
                            allowOnly(ResourceType.TOPIC, "denied", AclOperation.DESCRIBE),
                            allowOnly(ResourceType.CLUSTER, "kafka-cluster", AclOperation.CLUSTER_ACTION)))
                    .all()
                    .get();

            assertThat(mirror("--check --source-bootstrap-server " + secured.address())
                            .output())
                    .contains(
                            "BLOCKING topic denied: the mirror's user may not read it", "BLOCKING the source's groups");
        }
    }

    private static AclBinding allowOnly(ResourceType type, String name, AclOperation operation) {
        return new AclBinding(
                new ResourcePattern(type, name, PatternType.LITERAL),
                new AccessControlEntry("User:*", "*", operation, AclPermissionType.ALLOW));
    }

    /** A topic of three records, of which its group has read one. */
    private static TopicPartition createWithOffset(String name) throws Exception {
        admin.createTopics(List.of(new NewTopic(name, 1, (short) 1))).all().get();
        send(kafka.address(), name, 0, "a", "b", "c");
        var partition = new TopicPartition(name, 0);
        try (var consumer = consumer(kafka.address(), name)) {
            consumer.commitSync(Map.of(partition, new OffsetAndMetadata(1)));
        }
        return partition;
    }

    private static void send(String address, String topic, int partition, String... values) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", address, "enable.idempotence", false);
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (String value : values) {
                producer.send(new ProducerRecord<>(topic, partition, null, value))
                        .get();
            }
        }
    }

    private static KafkaConsumer<String, String> consumer(String address, String group) {
        return new KafkaConsumer<>(
                Map.of("bootstrap.servers", address, "group.id", group, "enable.auto.commit", false),
                new StringDeserializer(),
                new StringDeserializer());
    }

    private static List<String> read(KafkaConsumer<String, String> consumer, String topic, int count) {
        consumer.subscribe(List.of(topic));
        List<String> read = new ArrayList<>();
        Await.untilNoneMissing(TIMEOUT, () -> {
            consumer.poll(Duration.ofMillis(200)).forEach(record -> read.add(record.offset() + "=" + record.value()));
            return read.size() >= count ? "" : "read only " + read;
        });
        return read;
    }

    private static String selecting(String name) {
        return " --source-bootstrap-server " + kafka.address() + " --topics " + name;
    }

    private static void succeed(String arguments) {
        var command = mirror(arguments);
        assertThat(command.code()).as(command.output()).isZero();
    }

    private static InProcessCommand mirror(String arguments) {
        return InProcessCommand.run("mirror", CLUSTER.address(1), arguments.split(" "));
    }
}
