package io.flotilla.system.schema;

import static io.flotilla.system.schema.JsonClient.AVRO;
import static io.flotilla.system.schema.JsonClient.order;
import static io.flotilla.system.schema.JsonClient.record;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.NewTopic;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Conversion needs the right to read the schema. The caller is anonymous, and may use whatever no ACL covers. */
@Timeout(120)
class JsonAclTest {
    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(
            1,
            Map.of(
                    "authorizer.class.name",
                    "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    "allow.everyone.if.no.acl.found",
                    "true"));

    @Test
    void aCachedSchemaIsNoLongerUsedOnceItsSubjectIsDenied() {
        NODE.createTopic(new NewTopic("open", 1, 1));
        try (var client = new JsonClient(NODE.address(1))) {
            client.register("open-value", AVRO);
            int secret = client.register("secret-value", AVRO.replace("Order", "Secret"));
            PublishRecord.Builder classified = record(order(1, "a")).setSchemaId(secret);
            client.publish("open", classified, record(order(2, "b")));
            assertThat(client.read("open", true)).allMatch(ConsumedRecord::hasValueJson);

            InProcessCommand added = InProcessCommand.run(
                    "acls",
                    NODE.address(1),
                    "--add",
                    "--topic",
                    "secret",
                    "--allow-principal",
                    "User:other",
                    "--operation",
                    "All");
            assertThat(added.code()).as(added.output()).isZero();
            Await.until(
                    "the ACL applies",
                    Duration.ofMinutes(1),
                    () -> client.read("open", true).get(0).hasValue());

            List<ConsumedRecord> records = client.read("open", true);
            assertThat(records.get(0).getDecodeError()).contains("DESCRIBE");
            assertThat(records.get(1).getValueJson()).isEqualTo(order(2, "b"));
            assertThatThrownBy(() -> client.publish("open", classified)).hasMessageContaining("PERMISSION_DENIED");
        }
    }
}
