package io.flotilla.system.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeResult;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.Acknowledgement;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.QueueSubscription;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceiveStreamRequest;
import io.flotilla.proto.v1.ReceiveStreamResponse;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.testkit.FlotillaCluster;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.BlockingClientCall;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** ReceiveStream through a generated stub, against a broker in this process. A test's group has its topic's name. */
@Timeout(120)
class ReceiveStreamTest {
    @RegisterExtension
    static final FlotillaCluster CLUSTER = FlotillaCluster.inProcess()
            .withConfig("offsets.topic.num.partitions", "1")
            .withConfig("network.memory.max.bytes", String.valueOf(64 << 20));

    private final List<ManagedChannel> channels = new ArrayList<>();
    private final ManagedChannel channel = connect();
    private final StreamServiceGrpc.StreamServiceBlockingStub stub = StreamServiceGrpc.newBlockingStub(channel);

    @AfterEach
    void closeChannels() {
        channels.forEach(ManagedChannel::shutdownNow);
    }

    @Test
    void eachAcknowledgementMakesRoomForOneRecord() throws Exception {
        publish("window", 5, 1);
        var stream = open(subscription("window").setPrefetch(2));
        List<ReceivedRecord> first = read(stream, 2);

        stream.write(acknowledgement(first.get(1).getReceipt()));

        assertThat(describe(read(stream, 1))).containsExactly("2#1");
        assertThat(describe(receive("window", 0))).containsExactly("3#1", "4#1");
    }

    @Test
    void halfCloseConfirmsEveryRequestAndReturnsTheOtherRecordsUncounted() throws Exception {
        publish("leave", 50, 1);
        var stream = open(subscription("leave").setPrefetch(100));
        for (ReceivedRecord record : read(stream, 50).subList(0, 48)) {
            stream.write(acknowledgement(record.getReceipt()));
        }
        stream.write(acknowledgement("not a receipt"));

        stream.halfClose();

        Map<Long, String> errors = new TreeMap<>();
        while (stream.hasNext()) {
            ReceiveStreamResponse response = stream.read();
            response.getResultsList()
                    .forEach(result -> errors.put(
                            response.getConfirmedRequest(), result.getError().getMessage()));
        }
        assertThat(errors.remove(49L)).contains("malformed");
        assertThat(errors.keySet())
                .containsExactlyElementsOf(LongStream.rangeClosed(1, 48).boxed().toList());
        assertThat(errors.values()).containsOnly("");
        assertThat(describe(receive("leave", 0))).containsExactly("48#1", "49#1");
    }

    @Test
    void oneReceiptAcknowledgesChosenRecordsOfACompactResponse() throws Exception {
        publish("compact", 4, 1);
        var stream = open(subscription("compact").setCompact(true).setPrefetch(4));
        List<ReceivedRecord> records = read(stream, 4);
        assertThat(records.subList(1, 4)).extracting(ReceivedRecord::getReceipt).containsOnly("");
        var ack = Acknowledgement.newBuilder().setReceipt(records.get(0).getReceipt());

        stream.write(ReceiveStreamRequest.newBuilder()
                .addAcknowledgements(ack.addAllOffsets(List.of(3L, Long.MAX_VALUE, 1L)))
                .setDeferrable(true)
                .build());

        assertThat(stream.read().getResultsList())
                .extracting(AcknowledgeResult::hasError)
                .containsExactly(false, true, false);
        stream.halfClose();
        assertThat(stream.hasNext()).isFalse();
        assertThat(describe(receive("compact", 20_000))).containsExactly("0#1", "2#1");
        Map.of("an offset is -1; use 0", List.of(-1L), "is 10001; use 1 to 10000", Collections.nCopies(10_001, 0L))
                .forEach((message, offsets) -> assertThatThrownBy(() -> stub.acknowledge(AcknowledgeRequest.newBuilder()
                                .setGroup("compact")
                                .addAcknowledgements(ack.clearOffsets().addAllOffsets(offsets))
                                .build()))
                        .hasMessageContaining(message));
    }

    @Test
    void cancelledStreamReleasesItsRecordsAsFailed() throws Exception {
        publish("crash", 2, 1);
        var stream = open(subscription("crash").setPrefetch(2).setLockMs(600_000));
        read(stream, 2);

        stream.cancel("the worker crashed", null);

        assertThat(describe(receive("crash", 20_000))).containsExactly("0#2", "1#2");
    }

    @Test
    void lockIsRenewedUntilTheProcessingTimeoutAndTheStuckStreamGetsNoMore() throws Exception {
        publish("stuck", 1, 1);
        var stream = open(subscription("stuck").setPrefetch(1).setLockMs(3_000).setProcessingTimeoutMs(6_000));
        ReceivedRecord held = read(stream, 1).get(0);

        assertThat(receive("stuck", 3_500)).isEmpty();
        assertThat(describe(receive("stuck", 20_000))).containsExactly("0#2");

        assertThat(stream.read().getWarningsList()).singleElement().asString().contains("within 6000 ms", "send idle");
        stream.write(acknowledgement(held.getReceipt()));
        assertThat(stream.read().getResults(0).getError().getMessage()).contains("has expired");
    }

    @Test
    void stuckWorkerCostsOneJobOneAttemptAndLeavesTheRestToAnIdleWorker() throws Exception {
        publish("hung", 3, 1);
        var stuck = open(subscription("hung").setPrefetch(100).setProcessingTimeoutMs(1_000));
        read(stuck, 3);

        var idle = open(subscription("hung").setPrefetch(100));

        assertThat(describe(read(idle, 3))).containsExactlyInAnyOrder("0#2", "1#1", "2#1");
    }

    @Test
    void jobsBehindOneThatTimedOutRunOnceIfNoOtherWorkerTakesThem() throws Exception {
        publish("late", 3, 1);
        var stream = open(subscription("late").setPrefetch(100).setProcessingTimeoutMs(1_000));
        List<ReceivedRecord> jobs = read(stream, 3);
        assertThat(stream.read().getWarningsCount()).isOne();

        for (ReceivedRecord job : jobs) {
            stream.write(acknowledgement(job.getReceipt()));

            ReceiveStreamResponse response = stream.read();
            assertThat(response.getRecordsList()).isEmpty();
            assertThat(response.getResults(0).hasError()).isFalse();
        }
    }

    @Test
    void releaseAfterTheTimeoutCountsNoSecondAttemptAndResumesTheStream() throws Exception {
        publish("twice", 1, 1);
        var stream = open(subscription("twice").setProcessingTimeoutMs(1_000));
        ReceivedRecord job = read(stream, 1).get(0);
        assertThat(stream.read().getWarningsList()).singleElement().asString().contains("set prefetch");

        stream.write(ReceiveStreamRequest.newBuilder()
                .addAcknowledgements(Acknowledgement.newBuilder()
                        .setReceipt(job.getReceipt())
                        .setType(AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE))
                .build());

        assertThat(describe(read(stream, 1))).containsExactly("0#2");
    }

    @Test
    void cancelledStreamKeepsItsOrderedLocks() throws Exception {
        publish("ordered", 1, 1);
        configure("ordered", "share.ordering", "key");
        var stream = open(subscription("ordered").setLockMs(600_000));
        read(stream, 1);

        stream.cancel("the connection broke, but the worker may still be running", null);

        assertThat(receive("ordered", 2_000)).isEmpty();
    }

    @Test
    void renewalDoesNotShortenTheLockOfAStream() throws Exception {
        publish("renewed", 1, 1);
        var stream = open(subscription("renewed").setLockMs(600_000));
        var renewal = Acknowledgement.newBuilder()
                .setReceipt(read(stream, 1).get(0).getReceipt())
                .setType(AcknowledgeType.ACKNOWLEDGE_TYPE_RENEW)
                .setDelayMs(1_000);

        stream.write(
                ReceiveStreamRequest.newBuilder().addAcknowledgements(renewal).build());

        assertThat(stream.read().getResults(0).hasError()).isFalse();
        assertThat(receive("renewed", 3_000)).isEmpty();
    }

    @Test
    void withoutRenewalsAnExpiredRecordKeepsItsPlaceInTheWindow() throws Exception {
        publish("unrenewed", 1, 1);
        configure("unrenewed", "share.renew.acknowledge.enable", "false");
        var stream = open(subscription("unrenewed").setPrefetch(1).setLockMs(1_000));
        read(stream, 1);

        assertThat(stream.read().getWarningsCount()).isOne();
        assertThatThrownBy(() -> stream.read(3, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);
        assertThat(describe(receive("unrenewed", 20_000))).containsExactly("0#2");
    }

    private static void configure(String group, String key, String value) {
        try (var admin = new Admin(Map.of("bootstrap.servers", CLUSTER.bootstrapServers()))) {
            admin.alterConfigs(Map.of(ConfigResource.group(group), List.of(ConfigChange.set(key, value))))
                    .get(0)
                    .orThrow();
        }
    }

    @Test
    void recordThatCrashesEveryStreamDoesNotTakeItsNeighboursWithIt() throws Exception {
        publish("poison", 3, 1);
        for (int attempt = 1; attempt < 5; attempt++) {
            // A full window leaves no Receive in flight, which could briefly lock a record after the cancellation.
            var stream = open(subscription("poison").setPrefetch(3));
            read(stream, 3);
            stream.cancel("the worker crashed", null);
        }

        var last = open(subscription("poison").setPrefetch(100));
        assertThat(describe(read(last, 1))).containsExactly("0#5");

        assertThat(describe(receive("poison", 20_000))).containsExactly("1#5");
        assertThat(describe(receive("poison", 20_000))).containsExactly("2#5");
    }

    @Test
    void recordThatIsAcceptedElsewhereMakesRoom() throws Exception {
        publish("elsewhere", 2, 1);
        var stream = open(subscription("elsewhere").setPrefetch(1).setLockMs(2_000));

        stub.acknowledge(AcknowledgeRequest.newBuilder()
                .setGroup("elsewhere")
                .addAcknowledgements(Acknowledgement.newBuilder()
                        .setReceipt(read(stream, 1).get(0).getReceipt()))
                .build());

        assertThat(describe(read(stream, 1))).containsExactly("1#1");
    }

    @Test
    void invalidRequestsEndTheStreamWithTheirLimit() throws Exception {
        publish("invalid", 1, 2_000);

        assertThatThrownBy(open(subscription("invalid").setPrefetch(10_001))::read)
                .hasMessageContaining("prefetch is 10001; use 1 to 10000");
        assertThatThrownBy(open(subscription("invalid").addAllTopics(Collections.nCopies(16, "t")))::read)
                .hasMessageContaining("the number of topics is 17; use 1 to 16");
        assertThatThrownBy(open(subscription("absent"))::read).hasMessageContaining("'absent' does not exist");
        assertThatThrownBy(open(subscription("invalid").setMaxMessageBytes(1_024))::read)
                .hasMessageContaining("raise max_message_bytes");
        assertThatThrownBy(open(subscription("absent").clearTopics())::read)
                .hasMessageContaining("'absent' does not exist");
        var unsubscribed = StreamServiceGrpc.newBlockingV2Stub(channel).receiveStream();
        unsubscribed.write(acknowledgement("receipt"));
        assertThatThrownBy(unsubscribed::read).hasMessageContaining("the first request must set subscribe");
        var empty = open(subscription("invalid"));
        read(empty, 1);
        empty.write(ReceiveStreamRequest.getDefaultInstance());
        assertThatThrownBy(empty::read).hasMessageContaining("the number of acknowledgements is 0; use 1 to 10000");
    }

    /** The streams never read. They would hold 160 MB of receipts if each got its prefetch. */
    @Test
    void stalledStreamsBeyondTheirShareOfMemoryAreOverloadedWhileOthersWork() throws Exception {
        publish("stalled", 200, 10_000);
        publish("healthy", 1, 1);
        var healthy = open(subscription("healthy"));
        ReceivedRecord job = read(healthy, 1).get(0);
        BlockingQueue<Status> ended = new LinkedBlockingQueue<>();
        ManagedChannel stalled = connect();

        for (int i = 0; i < 100; i++) {
            var call = stalled.newCall(StreamServiceGrpc.getReceiveStreamMethod(), CallOptions.DEFAULT);
            call.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            ended.add(status);
                        }
                    },
                    new Metadata());
            call.sendMessage(ReceiveStreamRequest.newBuilder()
                    .setSubscribe(subscription("stalled").setPrefetch(10_000))
                    .build());
        }

        for (int i = 0; i < 80; i++) {
            assertThat(ended.take().toString()).contains("RESOURCE_EXHAUSTED", "network.memory.max.bytes");
        }
        healthy.write(acknowledgement(job.getReceipt()));
        assertThat(healthy.read().getResults(0).hasError()).isFalse();
    }

    /** Leaders lease twice the bytes that they read from a pool of 4 MiB, so a lease that leaked would block these. */
    @Test
    void concurrentReceivesOfMoreThanTheReadPoolAllComplete() throws Exception {
        publish("large", 24, 500_000);
        var request = ReceiveRequest.newBuilder()
                .setGroup("large")
                .addTopics("large")
                .setWaitMs(20_000)
                .build();

        var responses = IntStream.range(0, 24)
                .mapToObj(i -> StreamServiceGrpc.newFutureStub(channel).receive(request))
                .toList();

        Set<Long> offsets = new HashSet<>();
        for (var response : responses) {
            offsets.add(response.get().getRecords(0).getRecord().getOffset());
        }
        assertThat(offsets).hasSize(24);
    }

    private ManagedChannel connect() {
        ManagedChannel opened = Grpc.newChannelBuilder(CLUSTER.bootstrapServers(), InsecureChannelCredentials.create())
                .build();
        channels.add(opened);
        return opened;
    }

    private static QueueSubscription.Builder subscription(String name) {
        return QueueSubscription.newBuilder().setGroup(name).addTopics(name);
    }

    private BlockingClientCall<ReceiveStreamRequest, ReceiveStreamResponse> open(QueueSubscription.Builder subscription)
            throws Exception {
        var stream = StreamServiceGrpc.newBlockingV2Stub(channel).receiveStream();
        stream.write(
                ReceiveStreamRequest.newBuilder().setSubscribe(subscription).build());
        return stream;
    }

    private static List<ReceivedRecord> read(BlockingClientCall<?, ReceiveStreamResponse> stream, int count)
            throws Exception {
        List<ReceivedRecord> records = new ArrayList<>();
        while (records.size() < count) {
            records.addAll(stream.read().getRecordsList());
        }
        assertThat(records).hasSize(count);
        return records;
    }

    private static ReceiveStreamRequest acknowledgement(String receipt) {
        return ReceiveStreamRequest.newBuilder()
                .addAcknowledgements(Acknowledgement.newBuilder().setReceipt(receipt))
                .build();
    }

    private List<ReceivedRecord> receive(String name, int waitMs) {
        return stub.receive(ReceiveRequest.newBuilder()
                        .setGroup(name)
                        .addTopics(name)
                        .setMaxRecords(100)
                        .setWaitMs(waitMs)
                        .build())
                .getRecordsList();
    }

    private void publish(String topic, int count, int valueBytes) {
        CLUSTER.createTopic(topic, 1);
        var request = PublishRequest.newBuilder().setTopic(topic);
        for (int i = 1; i <= count; i++) {
            request.addRecordsBuilder()
                    .setKey(ByteString.copyFromUtf8("k" + i))
                    .setValue(ByteString.copyFrom(new byte[valueBytes]));
            if (i == count || request.getRecordsCount() * valueBytes >= 500_000) {
                assertThat(stub.publish(request.build()).hasError()).isFalse();
                request.clearRecords();
            }
        }
    }

    /** Each record's offset and delivery count. */
    private static List<String> describe(List<ReceivedRecord> records) {
        return records.stream()
                .map(each -> each.getRecord().getOffset() + "#" + each.getDeliveryCount())
                .toList();
    }
}
