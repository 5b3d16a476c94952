package io.flotilla.system.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.Acknowledgement;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.testkit.FlotillaCluster;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Receive and Acknowledge through a generated stub, against a broker in this process. */
@Timeout(120)
class QueueTest {

    @RegisterExtension
    static final FlotillaCluster CLUSTER = FlotillaCluster.inProcess().withConfig("offsets.topic.num.partitions", "1");

    private final ManagedChannel channel = Grpc.newChannelBuilder(
                    CLUSTER.bootstrapServers(), InsecureChannelCredentials.create())
            .build();
    private final StreamServiceGrpc.StreamServiceBlockingStub stub = StreamServiceGrpc.newBlockingStub(channel);

    @AfterEach
    void closeChannel() {
        channel.shutdownNow();
    }

    @Test
    void acceptedRecordNeverComesAgainAndAReleasedOneDoes() {
        CLUSTER.createTopic("jobs", 1);
        publish("jobs", "a", "b", "c");

        List<ReceivedRecord> first = receive(request("jobs").setMaxRecords(2));
        assertThat(acknowledge("jobs", first.get(0).getReceipt(), AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT))
                .isEmpty();
        assertThat(acknowledge("jobs", first.get(1).getReceipt(), AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE))
                .isEmpty();

        assertThat(describe(first)).containsExactly("a#1", "b#1");
        assertThat(describe(receive(request("jobs").setMaxRecords(9)))).containsExactly("b#2", "c#1");
        assertThat(receive(request("jobs"))).isEmpty();
    }

    @Test
    void waitingRequestGetsARecordWhoseLockExpiresAndTheOldReceiptIsStale() {
        CLUSTER.createTopic("slow", 3);
        publish("slow", "a");
        ReceivedRecord first = receive(request("slow").setLockMs(300)).get(0);

        List<ReceivedRecord> second = receive(request("slow").setWaitMs(20_000));

        assertThat(describe(second)).containsExactly("a#2");
        assertThat(acknowledge("slow", first.getReceipt(), AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT))
                .contains("has expired");
        assertThat(acknowledge("other", second.get(0).getReceipt(), AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT))
                .contains("another group");
        assertThat(acknowledge(
                        "slow", "x" + second.get(0).getReceipt().substring(1), AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT))
                .contains("malformed");
        assertThat(acknowledge("slow", second.get(0).getReceipt(), AcknowledgeType.ACKNOWLEDGE_TYPE_RENEW))
                .isEmpty();
    }

    @Test
    void locksAndAcknowledgementsSurviveARestart() {
        CLUSTER.createTopic("durable", 1);
        publish("durable", "a", "b", "c");
        List<ReceivedRecord> held = receive(request("durable").setMaxRecords(2).setLockMs(600_000));
        acknowledge("durable", held.get(1).getReceipt(), AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT);

        CLUSTER.stop(1);
        CLUSTER.restart(1);

        assertThat(describe(receive(request("durable").setMaxRecords(9)))).containsExactly("c#1");
        assertThat(acknowledge("durable", held.get(0).getReceipt(), AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT))
                .isEmpty();
    }

    private static ReceiveRequest.Builder request(String name) {
        return ReceiveRequest.newBuilder().setGroup(name).addTopics(name);
    }

    private List<ReceivedRecord> receive(ReceiveRequest.Builder request) {
        return stub.withWaitForReady().receive(request.build()).getRecordsList();
    }

    /** Returns the error message; empty on success. */
    private String acknowledge(String group, String receipt, AcknowledgeType type) {
        return stub.acknowledge(AcknowledgeRequest.newBuilder()
                        .setGroup(group)
                        .addAcknowledgements(
                                Acknowledgement.newBuilder().setReceipt(receipt).setType(type))
                        .build())
                .getResults(0)
                .getError()
                .getMessage();
    }

    private void publish(String topic, String... values) {
        var request = PublishRequest.newBuilder().setTopic(topic);
        Stream.of(values).forEach(value -> request.addRecordsBuilder().setValue(ByteString.copyFromUtf8(value)));
        assertThat(stub.publish(request.build()).hasError()).isFalse();
    }

    private static List<String> describe(List<ReceivedRecord> records) {
        return records.stream()
                .map(each -> each.getRecord().getValue().toStringUtf8() + "#" + each.getDeliveryCount())
                .toList();
    }
}
