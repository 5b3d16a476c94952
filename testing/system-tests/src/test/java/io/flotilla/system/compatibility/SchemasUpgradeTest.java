package io.flotilla.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.NewTopic;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.RegisterSchemaRequest;
import io.flotilla.proto.v1.Schema;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.StubClient;
import io.flotilla.testkit.internal.FreePorts;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The schema registry on the data of release 1.0.0, before and after the feature level is raised. */
@Tag("process")
class SchemasUpgradeTest {
    private static final String REFUSAL = "feature level 17, the cluster is at 16";

    private final String http = "127.0.0.1:" + FreePorts.take(1).get(0);
    private final RegisterSchemaRequest register = RegisterSchemaRequest.newBuilder()
            .setSubject("numbers-value")
            .setSchema(Schema.newBuilder().setText("\"int\""))
            .build();
    private final PublishRequest publish = PublishRequest.newBuilder()
            .setTopic("numbers")
            .addRecords(PublishRecord.newBuilder().setValueJson("7"))
            .build();

    @Test
    void theRegistryNeedsLevel17WhichNeedsItsTopicName(@TempDir Path home) throws Exception {
        ReleasedData.tar("-xzf", "src/test/resources/released/6c0e920/" + ReleasedData.ARCHIVE, "-C", home.toString());
        try (var data = new ReleasedData(home, Map.of("http.listener", http, "http.api.enable", "true"));
                var stub = new StubClient(data.config(Map.of()).get("bootstrap.servers"))) {
            data.awaitReady();
            data.createTopic("numbers", Map.of());
            assertThatThrownBy(() -> data.admin().schemas().register(register)).hasMessageContaining(REFUSAL);
            assertThatThrownBy(() -> stub.streams().publish(publish)).hasMessageContaining(REFUSAL);
            Scrape.Response subjects = Scrape.get(http, "/subjects");
            assertThat(subjects.status()).isGreaterThanOrEqualTo(400);
            assertThat(subjects.body()).contains("error_code", REFUSAL);
            assertThat(data.admin().describeTopics()).doesNotContainKey(InternalTopics.SCHEMAS);

            data.admin()
                    .createTopics(List.of(new NewTopic(InternalTopics.SCHEMAS, 2, 1)))
                    .get(0)
                    .orThrow();
            assertThatThrownBy(() -> data.admin().schemas().register(register)).hasMessageContaining(REFUSAL);
            assertThatThrownBy(() -> data.admin().upgradeFeatures(FeatureRange.SCHEMAS))
                    .hasMessageContaining("reserves its name for the schema registry");
            data.admin().deleteTopics(List.of(InternalTopics.SCHEMAS)).get(0).orThrow();
            data.admin().upgradeFeatures(FeatureRange.SCHEMAS);

            Awaitility.await()
                    .atMost(ReleasedData.TIMEOUT)
                    .until(() -> Scrape.get(http, "/subjects").status() == 200);
            assertThat(data.admin().schemas().register(register).getCreated()).isTrue();
            var unused = stub.streams().publish(publish);
            assertThat(Scrape.get(http, "/v1/topics/numbers/records?offset=0&decode=true")
                            .body())
                    .contains("\"value_json\":7");

            var owned = register.toBuilder();
            owned.getSchemaBuilder().getMetadataBuilder().putProperties("owner", "shop");
            assertThatThrownBy(() -> data.admin().schemas().register(owned.build()))
                    .hasMessageContaining("properties need feature level 18");
            var invalid = register.toBuilder();
            invalid.getImportedBuilder().setId(7).setVersion(7);
            invalid.getSchemaBuilder().setText("{\"type\":\"fixed\",\"name\":\"order-id\",\"size\":1}");
            assertThatThrownBy(() -> data.admin().schemas().register(invalid.build()))
                    .hasMessageContaining("storing it needs feature level 18");
            var strategy = Map.of("confluent.value.subject.name.strategy", "RecordNameStrategy");
            assertThatThrownBy(() -> data.createTopic("events", strategy)).hasMessageContaining("feature level 18");
        }
    }
}
