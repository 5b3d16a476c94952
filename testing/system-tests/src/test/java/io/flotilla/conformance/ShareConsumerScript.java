package io.flotilla.conformance;

import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.system.support.ShareRequests;
import io.flotilla.system.support.ShareRequests.Range;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** The membership, share sessions, fetches and acknowledgements of share consumers. */
final class ShareConsumerScript extends KafkaScript {
    private static final String NAME = "share-consumer-script";
    private static final String CONSUMER_GROUP = NAME + "-offsets";
    private static final int ACCEPT = 1;
    private static final int RELEASE = 2;
    private static final int REJECT = 3;
    private static final int RENEW = 4;

    private KafkaSocket socket;
    private ShareRequests a;
    private ShareRequests b;
    private int memberEpoch;
    private int epoch;

    ShareConsumerScript() {
        super("share-consumer");
    }

    @Override
    void run() throws Exception {
        Uuid topicId = admin.createTopics(List.of(new NewTopic(NAME, 1, (short) 1)))
                .topicId(NAME)
                .get();
        a = new ShareRequests(NAME, "a", NAME, topicId);
        b = new ShareRequests(NAME, "b", NAME, topicId);
        try (var connection = new KafkaSocket(bootstrap)) {
            socket = connection;
            prepare();
            transcript.add("share.version: "
                    + admin.describeFeatures()
                            .featureMetadata()
                            .get()
                            .finalizedFeatures()
                            .get("share.version"));
            invalidHeartbeats();
            join();
            sessions();
            invalidAcknowledgements();
            acknowledgements();
            closing();
            severalConnections();
            heartbeat("leave", a.heartbeat(-1));
            describe(NAME);
        }
    }

    private void prepare() throws Exception {
        var group = new ConfigResource(ConfigResource.Type.GROUP, NAME);
        var earliest =
                new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(group, List.of(earliest))).all().get();
        Await.until("the coordinator knows the topic", TIMEOUT, () -> {
            call(KafkaRequests.findCoordinator(NAME, 4), 4);
            return call(KafkaRequests.commit(CONSUMER_GROUP, NAME, 0), 9)
                    .toString()
                    .contains("errorCode=0");
        });
        append(4);
    }

    private void append(int batches) {
        var record = new SimpleRecord(new byte[10]);
        for (int batch = 0; batch < batches; batch++) {
            Await.until(
                    "the batch is appended",
                    TIMEOUT,
                    () -> call(
                                    KafkaRequests.produce(
                                            NAME,
                                            -1,
                                            MemoryRecords.withRecords(Compression.NONE, record, record, record)),
                                    11)
                            .toString()
                            .contains("errorCode=0"));
        }
    }

    private void invalidHeartbeats() {
        heartbeat("no group id", a.heartbeat(0).setGroupId(""));
        heartbeat("no member id", a.heartbeat(0).setMemberId(""));
        heartbeat("a member id of 37 characters", a.heartbeat(0).setMemberId("m".repeat(37)));
        heartbeat("an empty rack", a.heartbeat(0).setRackId(""));
        heartbeat("no topics", a.heartbeat(0).setSubscribedTopicNames(List.of()));
        heartbeat("epoch -2", a.heartbeat(-2));
        heartbeat("an unknown group", a.heartbeat(1));
        heartbeat("leave an unknown group", a.heartbeat(-1));
        heartbeat("a consumer group", a.heartbeat(0).setGroupId(CONSUMER_GROUP));
        List.of(NAME, CONSUMER_GROUP, "").forEach(this::describe);
    }

    private void join() {
        Await.until("the member has its partition", TIMEOUT, () -> {
            var response = (ShareGroupHeartbeatResponseData)
                    call(a.heartbeat(memberEpoch).setRackId("r").setSubscribedTopicNames(List.of(NAME)), 1);
            memberEpoch = response.memberEpoch();
            return response.assignment() != null
                    && !response.assignment().topicPartitions().isEmpty();
        });
        heartbeat("no change", a.heartbeat(memberEpoch));
        heartbeat("the whole subscription", a.heartbeat(memberEpoch).setSubscribedTopicNames(List.of(NAME)));
        heartbeat("a future epoch", a.heartbeat(memberEpoch + 9));
        heartbeat("an unknown member", b.heartbeat(1));
        heartbeat("leave as an unknown member", b.heartbeat(-1));
        describe(NAME);
    }

    private void sessions() {
        fetch("without a session", a.fetch(1, 1));
        fetch("close without a session", a.fetch(-1, 0));
        acknowledge("without a session", a.acknowledge(1));
        acknowledge("epoch 0", a.acknowledge(0));
        fetch("no group id", a.fetch(0, 1).setGroupId(null));
        fetch("no member id", a.fetch(0, 1).setMemberId(null));
        fetch("open with an acknowledgement", a.fetch(0, 1, Range.of(0, 0, ACCEPT)));
        fetch("renew and fetch", a.fetch(0, 1).setIsRenewAck(true));
        ShareFetchRequestData absent = a.fetch(0, 1);
        absent.topics().forEach(topic -> topic.partitions().forEach(partition -> partition.setPartitionIndex(7)));
        fetch("an unknown partition", absent);

        fetch("2 records, batch_optimized", a.fetch(epoch++, 2).setShareAcquireMode((byte) 0));
        fetch("2 records, record_limit", a.fetch(epoch++, 2));
        fetch("a future epoch", a.fetch(9, 1));
        acknowledge("a past epoch", a.acknowledge(1));
    }

    private void invalidAcknowledgements() {
        acknowledge("no batches", a.acknowledge(epoch++));
        acknowledge("a reversed range", a.acknowledge(epoch++, Range.of(1, 0, ACCEPT)));
        acknowledge("descending ranges", a.acknowledge(epoch++, Range.of(1, 2, ACCEPT), Range.of(0, 0, ACCEPT)));
        acknowledge("no types", a.acknowledge(epoch++, Range.of(0, 0)));
        acknowledge("2 types for 3 offsets", a.acknowledge(epoch++, Range.of(0, 2, ACCEPT, ACCEPT)));
        acknowledge("type 5", a.acknowledge(epoch++, Range.of(0, 0, 5)));
        acknowledge("type -1", a.acknowledge(epoch++, Range.of(0, 0, -1)));
        acknowledge("renew without IsRenewAck", a.acknowledge(epoch++, Range.of(0, 0, RENEW)));
        acknowledge("offsets beyond the log", a.acknowledge(epoch++, Range.of(50, 60, ACCEPT)));
        acknowledge(
                "an unknown topic id",
                new ShareRequests(NAME, "a", NAME, new Uuid(1, 2)).acknowledge(epoch++, Range.of(0, 0, ACCEPT)));
    }

    private void acknowledgements() {
        acknowledge("renew", a.acknowledge(epoch++, Range.of(0, 4, RENEW)).setIsRenewAck(true));
        fetch("renew", a.fetch(epoch++, 0, Range.of(3, 4, RENEW)).setIsRenewAck(true));
        acknowledge("accept, release and reject", a.acknowledge(epoch++, Range.of(0, 2, ACCEPT, RELEASE, REJECT)));
        acknowledge("a released record", a.acknowledge(epoch++, Range.of(1, 1, ACCEPT)));
        acknowledge("a rejected record", a.acknowledge(epoch++, Range.of(2, 2, ACCEPT)));
        fetch("the released record", a.fetch(epoch++, 1));
        fetch("accept and fetch", a.fetch(epoch++, 1, Range.of(3, 3, ACCEPT)));
    }

    private void closing() throws IOException {
        KafkaSocket first = socket;
        try (var second = new KafkaSocket(bootstrap)) {
            socket = second;
            fetch("another member", b.fetch(0, 6));
            acknowledge("another member's record", b.acknowledge(1, Range.of(1, 1, ACCEPT)));
            acknowledge("all but one", b.acknowledge(2, Range.of(6, 10, ACCEPT)));
        }
        socket = first;
        fetch("after the other member's connection has closed", a.fetch(epoch++, 1));
        acknowledge(
                "close the session",
                a.acknowledge(-1, Range.of(1, 1, ACCEPT), Range.of(5, 5, ACCEPT), Range.of(11, 11, ACCEPT)));
        fetch("the closed session", a.fetch(epoch, 1));
        transcript.add("fetch version 1: " + ShareRequests.acquired((ShareFetchResponseData) call(a.fetch(0, 9), 1)));
        acknowledge("accept the last record", a.acknowledge(1, Range.of(4, 4, ACCEPT)));
        fetch("an empty queue", a.fetch(2, 1).setMaxWaitMs(10));
    }

    /** franz-go fetches on one connection and acknowledges on another. */
    private void severalConnections() throws IOException {
        append(2);
        KafkaSocket first = socket;
        fetch("on the first connection", a.fetch(3, 3));
        try (var second = new KafkaSocket(bootstrap)) {
            socket = second;
            acknowledge("on a second connection", a.acknowledge(4, Range.of(12, 12, ACCEPT)));
            fetch("on the second connection", a.fetch(5, 1, Range.of(13, 13, ACCEPT)));
        }
        socket = first;
        acknowledge("an epoch that the second connection has used", a.acknowledge(4));
        acknowledge("after the second connection has closed", a.acknowledge(6, Range.of(15, 15, ACCEPT)));
        try (var third = new KafkaSocket(bootstrap)) {
            socket = third;
            fetch("reopen on a third connection", a.fetch(0, 2));
            acknowledge("a record from before the reopening", a.acknowledge(1, Range.of(14, 14, ACCEPT)));
            socket = first;
            acknowledge("close on the first connection", a.acknowledge(-1, Range.of(16, 16, ACCEPT)));
            fetch("what the closed session held", b.fetch(0, 1));
        }
    }

    private void heartbeat(String what, ShareGroupHeartbeatRequestData request) {
        var response = (ShareGroupHeartbeatResponseData) call(request, 1);
        transcript.add(
                "heartbeat, " + what + ": " + Errors.forCode(response.errorCode()) + ", member " + response.memberId()
                        + ", epoch sign " + Integer.signum(response.memberEpoch()) + ", every "
                        + response.heartbeatIntervalMs() + " ms, assigned "
                        + (response.assignment() == null
                                ? "as before"
                                : response.assignment().topicPartitions().stream()
                                        .map(topic -> topic.partitions())
                                        .toList()));
    }

    private void describe(String group) {
        var found = ((ShareGroupDescribeResponseData) call(
                        new ShareGroupDescribeRequestData()
                                .setGroupIds(List.of(group))
                                .setIncludeAuthorizedOperations(true),
                        1))
                .groups()
                .get(0);
        transcript.add("describe '" + group + "': " + Errors.forCode(found.errorCode()) + ", state '"
                + found.groupState() + "', assignor '" + found.assignorName()
                + "', operations " + found.authorizedOperations() + ", members "
                + found.members().stream()
                        .map(member -> List.of(
                                member.memberId(),
                                member.rackId(),
                                member.clientHost(),
                                member.subscribedTopicNames(),
                                member.assignment().topicPartitions().stream()
                                        .map(topic -> topic.topicName() + topic.partitions())
                                        .toList()))
                        .toList());
    }

    private void fetch(String what, ShareFetchRequestData request) {
        var response = (ShareFetchResponseData) call(request, 2);
        List<String> details = new ArrayList<>();
        response.responses()
                .forEach(topic -> topic.partitions().forEach(partition -> {
                    Stream.of(partition.errorCode(), partition.acknowledgeErrorCode())
                            .filter(code -> code != 0)
                            .forEach(code -> details.add(Errors.forCode(code).name()));
                    ((MemoryRecords) partition.records())
                            .batches()
                            .forEach(batch -> details.add("batch " + batch.baseOffset() + "-" + batch.lastOffset()));
                }));
        transcript.add("fetch, " + what + ": " + Errors.forCode(response.errorCode()) + ", lock "
                + response.acquisitionLockTimeoutMs() + " ms, " + details + ", acquired "
                + ShareRequests.acquired(response));
    }

    private void acknowledge(String what, ShareAcknowledgeRequestData request) {
        var response = (ShareAcknowledgeResponseData) call(request, 2);
        transcript.add("acknowledge, " + what + ": " + Errors.forCode(response.errorCode()) + ", lock "
                + response.acquisitionLockTimeoutMs() + " ms, "
                + response.responses().stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .map(partition -> Errors.forCode(partition.errorCode()))
                        .filter(error -> error != Errors.NONE)
                        .toList());
    }

    private ApiMessage call(ApiMessage request, int version) {
        try {
            return socket.call(request, version, ApiMessage.class);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
