package io.flotilla.system.recovery;

import static io.flotilla.system.recovery.BackupTool.fails;
import static io.flotilla.system.recovery.BackupTool.succeeds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.proto.v1.DeleteSchemasRequest;
import io.flotilla.proto.v1.GetSchemaRequest;
import io.flotilla.proto.v1.RegisterSchemaRequest;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaImport;
import io.flotilla.proto.v1.SchemaReference;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.Subject;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.InProcessCluster;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The schemas of restored records. The topic orders validates its values, whose versions 1 and 3 are in use. */
@Tag("slow")
class SchemaRestoreTest extends RestoreFixture {
    private Site site;
    private InProcessCluster source;
    private int first;
    private int third;

    @BeforeEach
    void writeOrders() {
        site = site(1, Map.of());
        source = site.cluster().start();
        source.createTopic(
                new NewTopic("orders", 1, 1).withConfigs(Map.of("confluent.value.schema.validation", "true")));
        register(source, "unrelated", record("Unrelated", ""));
        register(source, "money", record("Money", ""));
        int key = register(source, "shop.Customer", record("Customer", "")).getId();
        first = register(source, "orders-value", record("Order", "")).getId();
        register(source, "orders-value", record("Order", "{'name':'unused','type':'int','default':0}"));
        Schema.Builder priced = record("Order", "{'name':'price','type':['null','Money'],'default':null}")
                .addReferences(SchemaReference.newBuilder().setName("Money").setSubject("money"));
        SchemaVersion latest = register(source, "orders-value", priced);
        third = latest.getId();
        UUID guid = UUID.fromString(latest.getGuid());
        var header = ByteBuffer.allocate(SchemaKey.GUID_BYTES)
                .put((byte) 1)
                .putLong(guid.getMostSignificantBits())
                .putLong(guid.getLeastSignificantBits());
        try (var producer = new Producer(source.config(Map.of("compression.type", "zstd")))) {
            producer.send(new ProducerRecord("orders", framed(key), framed(first)))
                    .join();
            List<RecordHeader> headers = List.of(new RecordHeader(SchemaKey.VALUE_HEADER, header.flip()));
            producer.send(new ProducerRecord("orders", 0, null, null, new byte[1], headers))
                    .join();
        }
    }

    @Test
    void checkpointAndOfflineBackupBringBackTheRegistry(@TempDir Path backup) throws IOException {
        List<Subject> saved = source.admin().schemas().list("");
        String checkpoint = awaitCheckpoint("0-");
        source.stop(1);
        succeeds(site.tool().create(1, backup.resolve("1")));
        site.tool().loseDisk(1);
        succeeds(site.tool().restore(1, backup.resolve("1"), "--generation=1"));
        assertRegistryIs(saved);

        source.stop(1);
        site.tool().loseDisk(1);
        succeeds(site.tool().onCheckpoint("restore", 1, checkpoint));
        assertRegistryIs(saved);
    }

    private void assertRegistryIs(List<Subject> saved) {
        source.start();
        assertThat(source.admin().schemas().list("")).isEqualTo(saved);
        assertThat(write(source, "orders", third)).isEqualTo(2);
        assertThat(register(source, "later", record("Later", "")).getVersion()).isEqualTo(1);
    }

    @Test
    void subjectStaysUsableAfterARestoreThatSkipsOneOfItsSchemas() throws IOException {
        String checkpoint = awaitCheckpoint("0-");
        source.stop(1);
        site.tool().loseDisk(1);
        corrupt(objects("0-", "backup"), "unused");

        succeeds(site.tool().onCheckpoint("restore", 1, checkpoint, "--skip-corrupt"));
        source.start();

        assertThat(versions(source, "orders-value")).containsExactly("1=" + first, "3=" + third);
        assertThat(write(source, "orders", third)).isEqualTo(2);
    }

    @Test
    void topicBringsItsSchemasToAnotherClusterAndName() {
        String checkpoint = awaitCheckpoint("0-");
        InProcessCluster target = open(InProcessCluster.ofNodes(1)).start();

        assertThat(succeeds(restore(target, checkpoint, "--as", "copy")))
                .contains("Imported schema " + third + " as version 3 of subject copy-value.")
                .doesNotContain("Warning");

        assertThat(target.admin().schemas().list(""))
                .extracting(Subject::getName)
                .containsExactly("copy-value", "money", "shop.Customer");
        assertThat(versions(target, "copy-value")).containsExactly("1=" + first, "3=" + third);
        assertThat(schema(target, third)).isEqualTo(schema(source, third));
        assertThat(write(target, "copy", first)).isEqualTo(2);

        target.admin().deleteTopics(List.of("copy")).get(0).orThrow();
        assertThat(succeeds(restore(target, checkpoint, "--as", "copy"))).doesNotContain("Imported");
    }

    /** As in confluentinc/schema-registry#1975, where the records of a lost schema stayed unreadable. */
    @Test
    void removedSchemasReturnWithoutChangingTheLatestVersion() {
        String checkpoint = awaitCheckpoint("0-");
        source.admin().deleteTopics(List.of("orders")).get(0).orThrow();
        for (String subject : List.of("orders-value", "money")) {
            var delete = DeleteSchemasRequest.newBuilder().setSubject(subject);
            source.admin().schemas().delete(delete.build());
            source.admin().schemas().delete(delete.setPermanent(true).build());
        }
        int order = register(source, "orders-value", record("NewOrder", "")).getId();
        int money = register(source, "money", record("NewMoney", "")).getId();

        assertThat(succeeds(restore(source, checkpoint))).contains("soft-deleted, so that version 1 stays the latest");

        assertThat(versions(source, "orders-value"))
                .containsExactly("1=" + order, "3=" + third + " deleted", "4=" + first + " deleted");
        assertThat(versions(source, "money")).hasSize(2).startsWith("1=" + money);
        assertThat(schema(source, third).getReferences(0).getVersion()).isEqualTo(2);
    }

    @Test
    void olderVersionWhoseNumberIsTakenDoesNotBecomeTheLatest() {
        String checkpoint = awaitCheckpoint("0-");
        InProcessCluster target = open(InProcessCluster.ofNodes(1)).start();
        int other = register(target, "orders-value", record("Other", "")).getId();
        target.admin()
                .schemas()
                .delete(DeleteSchemasRequest.newBuilder()
                        .setSubject("orders-value")
                        .build());

        succeeds(restore(target, checkpoint));

        assertThat(versions(target, "orders-value"))
                .containsExactly("1=" + other + " deleted", "3=" + third, "4=" + first + " deleted");
    }

    @Test
    void restoreChangesNoKeysOfAnotherTopicAndWarnsAboutItsOwn() {
        int own = register(source, "orders-key", record("OrderKey", "")).getId();
        int foreign = register(source, "users-key", record("UserKey", "")).getId();
        try (var producer = new Producer(source.config(Map.of()))) {
            Stream.of(own, foreign)
                    .forEach(id -> producer.send(new ProducerRecord("orders", framed(id), null))
                            .join());
        }
        String checkpoint = awaitCheckpoint("0-");
        InProcessCluster target = open(InProcessCluster.ofNodes(1)).start();
        target.createTopic(new NewTopic("users", 1, 1));
        int other = register(target, "orders-key", record("Other", "")).getId();
        target.admin()
                .schemas()
                .register(RegisterSchemaRequest.newBuilder()
                        .setSubject("users-key")
                        .setSchema(record("NewUserKey", ""))
                        .setImported(
                                SchemaImport.newBuilder().setId(7).setVersion(2).setForce(true))
                        .build());

        String output = succeeds(restore(target, checkpoint));

        assertThat(versions(target, "users-key")).containsExactly("1=" + foreign + " deleted", "2=7");
        assertThat(output)
                .contains("so that version 2 stays the oldest")
                .contains("Warning: key_json used schema " + own, "now uses schema " + other);
    }

    @Test
    void idThatHasAnotherSchemaStopsTheRestoreUnlessSchemasAreSkipped() {
        String checkpoint = awaitCheckpoint("0-");
        InProcessCluster target = open(InProcessCluster.ofNodes(1)).start();
        open(new Admin(Map.of("bootstrap.servers", target.address(1))))
                .schemas()
                .register(RegisterSchemaRequest.newBuilder()
                        .setSubject("orders-value")
                        .setSchema(record("Other", ""))
                        .setImported(SchemaImport.newBuilder().setId(first).setForce(true))
                        .build());

        for (int attempt = 0; attempt < 2; attempt++) {
            assertThat(fails(restore(target, checkpoint)))
                    .contains("id " + first + " belongs to another schema", "--skip-schemas");
        }
        assertThat(target.admin().listTopics()).doesNotContain("orders");

        assertThat(succeeds(restore(target, checkpoint, "--skip-schemas"))).contains("Copied 2 records");
        assertThat(schema(target, first).getText()).contains("Other");
        assertThatThrownBy(() -> write(target, "orders", third)).hasMessageContaining("not a version of subject");
    }

    @Test
    void restoreWarnsIfValidationWouldRejectEveryWrite() {
        assertThat(succeeds(restore(source, awaitCheckpoint("0-"), "--as", "copy", "--skip-schemas")))
                .contains("Warning: subject copy-value has no version", "confluent.value.schema.validation")
                .doesNotContain("copy-key");

        source.admin().deleteTopics(List.of("orders")).get(0).orThrow();
        String trash = "trash --restore orders --bootstrap-server " + source.address(1);
        assertThat(succeeds(Command.run((trash + " --as back").split(" "))))
                .contains("Warning: subject back-value has no version", "flotilla schemas --register");
        assertThat(succeeds(Command.run(trash.split(" ")))).doesNotContain("Warning");
    }

    @Test
    void recordSubjectsFollowTheTopicsNewNameWithTheirProperties() {
        Schema.Builder owned = record("shop.Paid", "");
        owned.getMetadataBuilder().putProperties("owner", "shop");
        register(source, "archive-shop.Paid", owned);
        int paid = register(source, "orders-shop.Paid", owned).getId();
        var strategy = ConfigChange.set("confluent.value.subject.name.strategy", "TopicRecordNameStrategy");
        source.admin()
                .alterConfigs(Map.of(ConfigResource.topic("orders"), List.of(strategy)))
                .getFirst()
                .orThrow();
        write(source, "orders", paid);
        String checkpoint = awaitCheckpoint("0-");
        InProcessCluster target = open(InProcessCluster.ofNodes(1)).start();

        assertThat(succeeds(restore(target, checkpoint, "--as", "copy"))).doesNotContain("Warning");

        assertThat(versions(target, "copy-shop.Paid")).containsExactly("1=" + paid);
        assertThat(schema(target, paid).getMetadata()).isEqualTo(owned.getMetadata());
        assertThat(write(target, "copy", paid)).isEqualTo(3);
    }

    private Command restore(InProcessCluster cluster, String checkpoint, String... options) {
        String common =
                "restore-topic --topic orders --override cluster.id=shop --bootstrap-server " + cluster.address(1)
                        + " --checkpoint " + checkpoint + " --override remote.storage.uri=" + bucket.toUri();
        return BackupTool.run(
                Stream.concat(Stream.of(common.split(" ")), Stream.of(options)).toArray(String[]::new));
    }

    private static Schema.Builder record(String name, String fields) {
        return Schema.newBuilder()
                .setText(("{'type':'record','name':'" + name + "','fields':[" + fields + "]}").replace('\'', '"'));
    }

    private static SchemaVersion register(InProcessCluster cluster, String subject, Schema.Builder schema) {
        var request = RegisterSchemaRequest.newBuilder().setSubject(subject).setSchema(schema);
        try (var admin = new Admin(Map.of("bootstrap.servers", cluster.address(1)))) {
            return admin.schemas().register(request.build()).getVersion();
        }
    }

    private static Schema schema(InProcessCluster cluster, int id) {
        return cluster.admin()
                .schemas()
                .get(GetSchemaRequest.newBuilder().setId(id).build())
                .getSchema();
    }

    private static List<String> versions(InProcessCluster cluster, String subject) {
        return cluster.admin().schemas().describe(subject).getSubject().getVersionsList().stream()
                .map(version -> version.getVersion() + "=" + version.getId() + (version.getDeleted() ? " deleted" : ""))
                .toList();
    }

    private static long write(InProcessCluster cluster, String topic, int id) {
        try (var producer = new Producer(cluster.config(Map.of()))) {
            return producer.send(new ProducerRecord(topic, null, framed(id)))
                    .join()
                    .offset();
        }
    }

    private static byte[] framed(int id) {
        return ByteBuffer.allocate(SchemaKey.ID_BYTES).putInt(1, id).array();
    }
}
