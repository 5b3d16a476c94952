package io.flotilla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.ApacheKafka;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.testkit.internal.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** {@code flotilla mirror --check} against Apache Kafka. */
@Tag("process")
class KafkaMirrorCheckTest {
    private static final String BROKER_CONFIG = """
            authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
            allow.everyone.if.no.acl.found=true
            delegation.token.secret.key=not-shown
            sasl.enabled.mechanisms=SCRAM-SHA-256,AWS_MSK_IAM
            """;

    private static final String FINDINGS = """
            BLOCKING topic denied: the mirror's user may not read it
            access was denied
            WARNING topic large: max.message.bytes is 100000000
            WARNING topic large: preallocate=true is not copied
            WARNING partition large-0: the copy waits for an open transaction at offset 0
            WARNING group streams-wordcount: group.protocol=streams is not supported
            the source deletes those of expiring
            WARNING user alice: its password is not copied
            WARNING quota producer_byte_rate of {user=alice}: it is not copied
            WARNING quota request_percentage of {user=alice}: it is not copied
            WARNING broker config delegation.token.secret.key: delegation tokens are not supported
            WARNING broker config sasl.enabled.mechanisms=AWS_MSK_IAM: this mechanism is not supported
            WARNING ACLs: this cluster lacks 1 of the source's
            principal=Group:staff
            """;

    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(1);

    @Test
    void listsWhatWouldNotWork(@TempDir Path folder) throws Exception {
        try (var kafka = KafkaBroker.withConfig(folder, BROKER_CONFIG);
                Admin admin =
                        Admin.create(Map.of("bootstrap.servers", kafka.address(), "default.api.timeout.ms", "180000"));
                var producer = new KafkaProducer<>(
                        Map.of(
                                "bootstrap.servers",
                                kafka.address(),
                                "transactional.id",
                                "open",
                                "transaction.timeout.ms",
                                "900000"),
                        new StringSerializer(),
                        new StringSerializer())) {
            populate(admin);
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("expiring", "deleted")).get();
            producer.commitTransaction();
            admin.deleteRecords(Map.of(new TopicPartition("expiring", 0), RecordsToDelete.beforeOffset(1)))
                    .all()
                    .get();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("large", "uncommitted")).get();
            Path file = Files.writeString(
                    folder.resolve("streams.properties"),
                    "group.protocol=streams\nbootstrap.servers=" + kafka.address() + "\nstate.dir="
                            + folder.resolve("state"));
            try (var streams =
                    ApacheKafka.start(folder, "org.apache.kafka.streams.examples.wordcount.WordCountDemo " + file)) {
                Await.until("the application has a group", Duration.ofMinutes(3), () -> {
                    streams.assertRunning();
                    return !admin.listGroups()
                            .valid()
                            .toCompletionStage()
                            .toCompletableFuture()
                            .join()
                            .isEmpty();
                });
            }

            var check = InProcessCommand.run(
                    "mirror", CLUSTER.address(1), "--check", "--source-bootstrap-server", kafka.address());

            assertThat(check.output())
                    .contains(FINDINGS.lines().toList())
                    .doesNotContain("not-shown", "not checked", "plug-ins", "topic streams-plaintext-input");
            assertThat(check.code()).isEqualTo(1);
        }
    }

    /** The topic that the producer waits for comes last, so the broker has applied the rest by then. */
    private static void populate(Admin admin) throws Exception {
        admin.createTopics(Stream.of("denied", "expiring", "streams-plaintext-input")
                        .map(name -> new NewTopic(name, 1, (short) 1))
                        .toList())
                .all()
                .get();
        var denied = new ResourcePattern(ResourceType.TOPIC, "denied", PatternType.LITERAL);
        admin.createAcls(Stream.of("User:ANONYMOUS", "Group:staff")
                        .map(principal -> new AclBinding(
                                denied,
                                new AccessControlEntry(principal, "*", AclOperation.DESCRIBE, AclPermissionType.ALLOW)))
                        .toList())
                .all()
                .get();
        var scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
        admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion("alice", scram, "not-shown")))
                .all()
                .get();
        var quotas = Stream.of("producer_byte_rate", "request_percentage")
                .map(key -> new ClientQuotaAlteration.Op(key, 50.0))
                .toList();
        admin.alterClientQuotas(
                        List.of(new ClientQuotaAlteration(new ClientQuotaEntity(Map.of("user", "alice")), quotas)))
                .all()
                .get();
        admin.createTopics(List.of(new NewTopic("large", 1, (short) 1)
                        .configs(Map.of("max.message.bytes", "100000000", "preallocate", "true"))))
                .all()
                .get();
    }
}
