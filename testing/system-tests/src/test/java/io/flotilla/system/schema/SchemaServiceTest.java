package io.flotilla.system.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.Admin;
import io.flotilla.client.SchemaAdmin;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.proto.v1.GetSchemaRequest;
import io.flotilla.proto.v1.GetSchemaVersionRequest;
import io.flotilla.proto.v1.RegisterSchemaRequest;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaReference;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.system.support.InProcessCluster;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The registry over gRPC, on three nodes. */
@Timeout(180)
class SchemaServiceTest {
    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(3);

    private final List<Admin> admins =
            IntStream.rangeClosed(1, 3).mapToObj(id -> admin(CLUSTER, id)).toList();
    private final SchemaAdmin schemas = admins.get(0).schemas();

    @AfterEach
    void close() {
        admins.forEach(Admin::close);
    }

    @Test
    void anotherClusterGivesTheSameIdAndCreatesNoTopicForAReader() {
        int id = register(schemas, "same", record("Same", "{'name':'id','type':'long'}"))
                .getId();

        try (InProcessCluster other = InProcessCluster.ofNodes(1).start();
                Admin admin = admin(other, 1)) {
            assertThat(admin.schemas().list("")).isEmpty();
            assertThatThrownBy(() -> admin.schemas()
                            .get(GetSchemaRequest.newBuilder().setId(id).build()))
                    .hasMessageContaining("SCHEMA_NOT_FOUND");
            assertThat(other.data(1)).isDirectoryNotContaining("glob:**" + InternalTopics.SCHEMAS + "*");

            Schema.Builder saved = record("Same", "{'type':{'type':'long'},\r\n 'name':'id'} // the key\r\n");
            assertThat(register(admin.schemas(), "elsewhere", saved.setText("\uFEFF" + saved.getText()))
                            .getId())
                    .isEqualTo(id);
            assertThat(other.data(1)).isDirectoryContaining("glob:**" + InternalTopics.SCHEMAS + "*");
        }
        assertThat(id).as("released ids never change").isEqualTo(195_286_644);
    }

    @Test
    void ofConflictingRegistrationsAtDifferentBrokersOneSucceeds() {
        List<String> types =
                List.of("'type':'int','default':0", "'type':'string','default':''", "'type':'boolean','default':true");
        for (int round = 0; round < 10; round++) {
            String subject = "race-" + round;
            register(schemas, subject, record("Race", ""));

            List<CompletableFuture<String>> outcomes = IntStream.range(0, 3)
                    .mapToObj(i -> CompletableFuture.supplyAsync(() -> register(
                                    admins.get(i).schemas(),
                                    subject,
                                    record("Race", "{'name':'x'," + types.get(i) + "}")))
                            .handle((version, failure) -> failure == null
                                    ? "added"
                                    : ((FlotillaException) failure.getCause())
                                            .error()
                                            .code()
                                            .name()))
                    .toList();

            assertThat(outcomes.stream().map(CompletableFuture::join))
                    .containsExactlyInAnyOrder("added", "INCOMPATIBLE_SCHEMA", "INCOMPATIBLE_SCHEMA");
        }
    }

    @Test
    void aChainOfReferencesEndsAtItsLimit() {
        register(schemas, "chain-0", record("Link0", ""));
        IntStream.rangeClosed(1, 20).forEach(i -> register(schemas, "chain-" + i, link(i)));

        assertThatThrownBy(() -> register(admins.get(1).schemas(), "chain-21", link(21)))
                .hasMessageContainingAll("INVALID_SCHEMA", "more than 20 references");
        assertThatThrownBy(() -> register(schemas, "chain-30", link(30)))
                .hasMessageContainingAll("INVALID_SCHEMA", "Subject 'chain-29' not found");
        assertThat(schemas.getVersion(GetSchemaVersionRequest.newBuilder()
                                .setSubject("chain-20")
                                .build())
                        .getVersion()
                        .getSchema()
                        .getReferences(0)
                        .getVersion())
                .as("the latest version is pinned")
                .isEqualTo(1);
    }

    private static Schema.Builder link(int number) {
        String previous = "Link" + (number - 1);
        return record("Link" + number, "{'name':'next','type':'" + previous + "'}")
                .addReferences(SchemaReference.newBuilder().setName(previous).setSubject("chain-" + (number - 1)));
    }

    private static Schema.Builder record(String name, String fields) {
        return Schema.newBuilder()
                .setText(("{'type':'record','name':'" + name + "','fields':[" + fields + "]}").replace('\'', '"'));
    }

    private static SchemaVersion register(SchemaAdmin registry, String subject, Schema.Builder schema) {
        return registry.register(RegisterSchemaRequest.newBuilder()
                        .setSubject(subject)
                        .setSchema(schema)
                        .build())
                .getVersion();
    }

    private static Admin admin(InProcessCluster cluster, int id) {
        return new Admin(Map.of("bootstrap.servers", cluster.address(id)));
    }
}
