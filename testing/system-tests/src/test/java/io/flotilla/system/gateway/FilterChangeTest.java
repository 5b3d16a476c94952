package io.flotilla.system.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.client.QueueSource;
import io.flotilla.proto.v1.CheckCompatibilityRequest;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.RegisterSchemaRequest;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaType;
import io.flotilla.system.support.InProcessCluster;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Changes of filters, and of the schemas that they read. */
@Tag("slow")
@Timeout(120)
class FilterChangeTest {
    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(1, Map.of("offsets.topic.num.partitions", "1"));

    private static final String ORDER = "int64 total = 1; string region = 2;";
    private static final String RENAMED = "int64 amount = 1; string region = 2;";

    private final String topic = "orders-" + UUID.randomUUID();
    private final String group = topic + "-large";
    private final QueueClient client = new QueueClient(CLUSTER.address(1), topic);
    private final Admin admin = new Admin(CLUSTER.config(Map.of()));

    @BeforeEach
    void createTopic() {
        CLUSTER.createTopic(new NewTopic(topic, 1, 1));
        register("-value", ORDER);
    }

    @AfterEach
    void close() {
        client.close();
        admin.close();
    }

    @Test
    void misspelledFieldIsRefusedBeforeAQueueIsCreated() {
        assertThatThrownBy(() -> bind("$value.totl = 5"))
                .hasMessageContaining("topic '" + topic + "'")
                .hasMessageContaining("did you mean $value.total?");

        assertThat(admin.queues().listQueues()).doesNotContain(group);
    }

    @Test
    void textComparedWithANumberIsRefusedAndTheQueueKeepsItsFilter() {
        bind("$value.total = 5");

        var change = List.of(ConfigChange.set("share.filter", "$value.region = 5"));
        assertThatThrownBy(() -> admin.queues().alterQueue(group, 0, change))
                .hasMessageContaining("$value.region is a text");
        assertThat(admin.queues().describeQueue(group).filter()).isEqualTo("$value.total = 5");
    }

    @Test
    void kafkaClientIsRefusedForAGroupThatATopicIsRetainedFor() {
        alter(ConfigResource.topic(topic), "retention.share.groups", group);
        var resource = new org.apache.kafka.common.config.ConfigResource(
                org.apache.kafka.common.config.ConfigResource.Type.GROUP, group);
        var set = new AlterConfigOp(new ConfigEntry("share.filter", "$value.totl = 5"), AlterConfigOp.OpType.SET);

        try (var kafka = AdminClient.create(Map.<String, Object>of("bootstrap.servers", CLUSTER.address(1)))) {
            assertThatThrownBy(() -> kafka.incrementalAlterConfigs(Map.of(resource, List.of(set)))
                            .all()
                            .get())
                    .hasCauseInstanceOf(InvalidConfigurationException.class)
                    .hasMessageContaining("did you mean $value.total?");
        }
    }

    @Test
    void topicThatAGroupHasReadCountsForItsFilterAndForNewVersions() {
        setFilter("$value.total = 5");
        client.publish(Stream.of(PublishRecord.newBuilder().setValueJson("{\"total\":5}")));
        assertThat(client.receive(client.request().setGroup(group).setWaitMs(QueueClient.WAIT_MS)))
                .hasSize(1);

        assertThatThrownBy(() -> setFilter("$value.totl = 5")).hasMessageContaining("did you mean $value.total?");
        assertThatThrownBy(() -> register("-value", RENAMED)).hasMessageContaining("share group '" + group + "'");
    }

    @Test
    void filterOfAGroupWithOtherTopicsDoesNotHoldUpANewVersion() {
        setFilter("$value.total = 5");

        assertThat(register("-value", RENAMED)).isEqualTo(2);
    }

    @Test
    void renamedProtobufFieldIsRefusedUnlessItKeepsItsOldName() {
        bind("$value.total > 5");

        var check = CheckCompatibilityRequest.newBuilder()
                .setSubject(topic + "-value")
                .setSchema(schema(RENAMED));
        assertThat(admin.schemas().check(check.build()))
                .singleElement()
                .asString()
                .contains(group);
        assertThatThrownBy(() -> register("-value", RENAMED))
                .hasMessageContaining("share group '" + group + "'")
                .hasMessageContaining("renames or removes $value.total");

        register("-value", "int64 amount = 1 [json_name = \"total\"]; string region = 2;");
        client.publish(Stream.of(1, 9).map(n -> PublishRecord.newBuilder().setValueJson("{\"amount\":" + n + "}")));
        assertThat(receivedOffsets()).containsExactly(1L);
    }

    @Test
    void tombstonesAreRoutedByAFieldOfTheirKey() {
        register("-key", "int64 id = 1;");
        assertThatThrownBy(() -> bind("$key.ID = 17")).hasMessageContaining("did you mean $key.id?");
        bind("$key.id = 17");

        client.publish(Stream.of(
                PublishRecord.newBuilder().setKeyJson("{\"id\":16}"),
                PublishRecord.newBuilder().setKeyJson("{\"id\":17}"),
                PublishRecord.newBuilder().setKey(ByteString.copyFromUtf8("{\"id\":17}"))));

        assertThat(receivedOffsets()).containsExactly(1L, 2L);
    }

    private void bind(String filter) {
        admin.queues().createQueue(group, new QueueSource(topic, filter));
    }

    private void setFilter(String filter) {
        alter(ConfigResource.group(group), "share.filter", filter);
    }

    private void alter(ConfigResource resource, String key, String value) {
        admin.alterConfigs(Map.of(resource, List.of(ConfigChange.set(key, value))))
                .getFirst()
                .orThrow();
    }

    /** Returns the version. */
    private int register(String suffix, String fields) {
        var request =
                RegisterSchemaRequest.newBuilder().setSubject(topic + suffix).setSchema(schema(fields));
        return admin.schemas().register(request.build()).getVersion().getVersion();
    }

    private static Schema.Builder schema(String fields) {
        return Schema.newBuilder()
                .setType(SchemaType.SCHEMA_TYPE_PROTOBUF)
                .setText("syntax = \"proto3\"; message Order { " + fields + " }");
    }

    private List<Long> receivedOffsets() {
        var request = client.request().clearGroup().clearTopics().addQueues(group);
        return client.receive(request.setWaitMs(QueueClient.WAIT_MS)).stream()
                .map(each -> each.getRecord().getOffset())
                .toList();
    }
}
