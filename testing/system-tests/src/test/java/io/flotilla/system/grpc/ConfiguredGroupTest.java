package io.flotilla.system.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.cli.Main;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.Acknowledgement;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.testkit.FlotillaCluster;
import io.flotilla.testkit.internal.Await;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Configs set with {@code flotilla configs} or in server.properties take effect on groups. */
@Timeout(120)
class ConfiguredGroupTest {
    @RegisterExtension
    static final FlotillaCluster CLUSTER = FlotillaCluster.inProcess()
            .withConfig("offsets.topic.num.partitions", "1")
            .withConfig("group.share.delivery.count.limit", "1")
            .withConfig("group.share.heartbeat.interval.ms", "500");

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final ManagedChannel channel = Grpc.newChannelBuilder(
                    CLUSTER.bootstrapServers(), InsecureChannelCredentials.create())
            .build();
    private final StreamServiceGrpc.StreamServiceBlockingStub stub =
            StreamServiceGrpc.newBlockingStub(channel).withWaitForReady();

    @AfterEach
    void closeChannel() {
        channel.shutdownNow();
    }

    @Test
    void groupOverridesTheServersDefaultUntilItsConfigIsDeleted() {
        alter("layers", "share.delivery.count.limit=+07");
        assertThat(configs(0, "groups --entity-name layers --describe"))
                .containsPattern("share.delivery.count.limit +7 +DYNAMIC_GROUP_CONFIG")
                .doesNotContain("share.ordering");

        configs(0, "groups --entity-name layers --alter --delete-config share.delivery.count.limit");

        assertThat(configs(0, "groups --entity-name layers --describe --all"))
                .containsPattern("share.delivery.count.limit +1 +STATIC_BROKER_CONFIG")
                .containsPattern("share.ordering +none +DEFAULT_CONFIG");
    }

    @Test
    void describeWithoutANameListsEveryEntityOfTheType() {
        CLUSTER.createTopic("listed", 1);
        configs(0, "topics --entity-name listed --alter --add-config retention.ms=3600000");
        configs(0, "brokers --entity-default --alter --add-config num.partitions=2");
        alter("listed", "share.delivery.count.limit=4");
        stub.receive(ReceiveRequest.newBuilder()
                .setGroup("listed")
                .addTopics("listed")
                .build());

        assertThat(configs(0, "topics --describe")).containsPattern("listed +retention.ms +3600000 ");
        assertThat(configs(0, "groups --describe")).containsPattern("listed +share.delivery.count.limit +4 ");
        assertThat(configs(0, "brokers --describe"))
                .containsPattern("<default> +num.partitions +2 ")
                .containsPattern("\n1 +num.partitions +2 ");
        assertThat(configs(0, "topics --describe --output json")).containsPattern("\"entity\" ?: ?\"listed\"");
    }

    @Test
    void sessionTimeoutMustExceedTheInheritedHeartbeatInterval() {
        alter("timeouts", "share.session.timeout.ms=501");

        assertThat(configs(1, "groups --entity-name timeouts --alter --add-config share.session.timeout.ms=500"))
                .contains("must be greater than share.heartbeat.interval.ms=500");
    }

    @Test
    void recordIsDeadLetteredAtTheServersDeliveryLimitToATopicThatOptedIn() {
        CLUSTER.createTopic("jobs", 1);
        assertThat(configs(0, "groups --entity-name jobs --alter --add-config errors.deadletterqueue.topic.name=faild"))
                .contains("until topic 'faild' exists");
        CLUSTER.createTopic("failed", 1);
        configs(0, "topics --entity-name failed --alter --add-config errors.deadletterqueue.group.enable=TRUE");
        alter("jobs", "errors.deadletterqueue.topic.name=failed");
        var publish = PublishRequest.newBuilder().setTopic("jobs");
        publish.addRecordsBuilder().setValue(ByteString.copyFromUtf8("poison"));
        stub.publish(publish.build());

        stub.acknowledge(AcknowledgeRequest.newBuilder()
                .setGroup("jobs")
                .addAcknowledgements(Acknowledgement.newBuilder()
                        .setReceipt(receive("jobs").getReceipt())
                        .setType(AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE))
                .build());

        assertThat(receive("failed").getRecord().getValue().toStringUtf8()).isEqualTo("poison");
    }

    @Test
    void loadedCoordinatorGivesKafkaConsumersTheNewHeartbeatInterval() throws IOException {
        try (var socket = new KafkaSocket(CLUSTER.bootstrapServers())) {
            Await.until("the member gets the default interval", TIMEOUT, () -> heartbeatIntervalMs(socket) == 3_000);

            alter("beats", "consumer.heartbeat.interval.ms=7000");

            Await.until("the member gets the group's interval", TIMEOUT, () -> heartbeatIntervalMs(socket) == 7_000);
        }
    }

    private static int heartbeatIntervalMs(KafkaSocket socket) {
        var join = new ConsumerGroupHeartbeatRequestData()
                .setGroupId("beats")
                .setMemberId("member")
                .setRebalanceTimeoutMs(60_000)
                .setSubscribedTopicNames(List.of("absent"))
                .setTopicPartitions(List.of());
        try {
            socket.call(new FindCoordinatorRequestData().setKey("beats"), 3, FindCoordinatorResponseData.class);
            return socket.call(join, 1, ConsumerGroupHeartbeatResponseData.class)
                    .heartbeatIntervalMs();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits for a record of the topic, in a group of the same name. */
    private ReceivedRecord receive(String name) {
        return stub.receive(ReceiveRequest.newBuilder()
                        .setGroup(name)
                        .addTopics(name)
                        .setWaitMs(20_000)
                        .build())
                .getRecords(0);
    }

    private static void alter(String group, String config) {
        configs(0, "groups --entity-name " + group + " --alter --add-config " + config);
    }

    private static String configs(int exitCode, String arguments) {
        var output = new StringWriter();
        String command = "configs --bootstrap-server " + CLUSTER.bootstrapServers() + " --entity-type " + arguments;
        int actual = Main.commandLine()
                .setOut(new PrintWriter(output))
                .setErr(new PrintWriter(output))
                .execute(command.split(" ", -1));
        assertThat(actual).as(output.toString()).isEqualTo(exitCode);
        return output.toString();
    }
}
