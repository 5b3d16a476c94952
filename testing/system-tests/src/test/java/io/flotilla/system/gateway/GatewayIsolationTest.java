package io.flotilla.system.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.flotilla.client.NewTopic;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.DescribeGroupsRequest;
import io.flotilla.proto.v1.GroupsServiceGrpc;
import io.flotilla.proto.v1.IsolationLevel;
import io.flotilla.proto.v1.Position;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadResponse;
import io.flotilla.proto.v1.Subscribe;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.StubClient;
import io.flotilla.testkit.internal.Await;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * What Read, Consume and the HTTP API show of transactions. Each test starts with this log: a plain record, an aborted
 * one, its marker, a record of an open transaction at offset 3, and a plain record behind it.
 */
@Timeout(120)
class GatewayIsolationTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final IsolationLevel UNCOMMITTED = IsolationLevel.ISOLATION_LEVEL_READ_UNCOMMITTED;

    @RegisterExtension
    static final InProcessCluster CLUSTER =
            InProcessCluster.ofNodes(1, Map.of("transaction.state.log.num.partitions", "1", "http.api.enable", "true"));

    private final StubClient client = new StubClient(CLUSTER.address(1));
    private final String name = "t-" + UUID.randomUUID();
    private OpenTransaction open;

    @BeforeEach
    void writeTheLog() {
        CLUSTER.createTopic(new NewTopic(name, 1, 1));
        publish("before");
        try (var aborted = new OpenTransaction(client, name)) {
            aborted.append(CLUSTER.address(1), name, "aborted");
        }
        open = new OpenTransaction(client, name); // which waits for the marker
        assertThat(open.append(CLUSTER.address(1), name, "open")).isEqualTo(3);
        publish("behind");
    }

    @AfterEach
    void disconnect() {
        open.close();
        client.close();
    }

    @Test
    void readEndsBeforeAnOpenTransactionUnlessItIsUncommitted() {
        assertThat(read(ReadRequest.newBuilder())).isEqualTo("[before] until 3");
        assertThat(read(ReadRequest.newBuilder().setPosition(Position.POSITION_LATEST)))
                .isEqualTo("[] until 3");
        assertThat(read(ReadRequest.newBuilder().setIsolationLevel(UNCOMMITTED)))
                .isEqualTo("[before, aborted, open, behind] until 5");
        assertThatThrownBy(() -> read(ReadRequest.newBuilder().setIsolationLevelValue(3)))
                .hasMessageContaining("isolation_level 3 is unknown");

        open.end(true);
        Await.until(
                "the read passes the marker",
                TIMEOUT,
                () -> read(ReadRequest.newBuilder()).equals("[before, open, behind] until 6"));
    }

    @Test
    void aTimestampIsFoundBehindAnOpenTransaction() {
        long laterMs = System.currentTimeMillis() + 60_000;
        client.streams()
                .publish(PublishRequest.newBuilder()
                        .setTopic(name)
                        .addRecords(PublishRecord.newBuilder().setTimestampMs(laterMs))
                        .build());

        assertThat(read(ReadRequest.newBuilder().setTimestampMs(laterMs))).isEqualTo("[] until 5");
        assertThat(read(ReadRequest.newBuilder().setTimestampMs(laterMs + 1))).isEqualTo("[] until 6");
    }

    @Test
    void aReadFromAnOffsetBehindAnOpenTransactionWaitsForIt() {
        assertThat(read(ReadRequest.newBuilder().setOffset(4))).isEqualTo("[] until 4");
        assertThatThrownBy(() -> read(ReadRequest.newBuilder().setOffset(6)))
                .hasMessageContaining("out of range; use 0 to 5");
        Iterator<ReadResponse> tail = client.streams()
                .read(ReadRequest.newBuilder()
                        .setTopic(name)
                        .setOffset(4)
                        .setMaxRecords(1)
                        .build());
        assertThat(tail.next().getNextOffsetsMap()).containsEntry(0, 4L);

        open.end(false);
        assertThat(values(tail.next().getRecordsList())).containsExactly("behind");
    }

    @Test
    @Tag("smoke")
    void aGroupCommitsPastAbortedRecordsAndTheLastMarker() {
        try (var stream = new ConsumeStream(client.channel(), subscribe())) {
            stream.awaitRecords(1);
            stream.ackAll();
            awaitOffsetAndLag(3, 2);

            open.end(false);
            assertThat(values(stream.awaitRecords(2))).containsExactly("before", "behind");
            stream.ackAll();
            awaitOffsetAndLag(6, 0);
        }
    }

    @Test
    void aGroupThatStartsAtTheLatestOffsetGetsTheOpenTransaction() {
        try (var stream = new ConsumeStream(client.channel(), subscribe().setPosition(Position.POSITION_LATEST))) {
            awaitOffsetAndLag(3, 2);
            open.end(true);
            assertThat(values(stream.awaitRecords(2))).containsExactly("open", "behind");
        }
    }

    @Test
    void anUncommittedGroupGetsEveryRecord() {
        try (var stream = new ConsumeStream(client.channel(), subscribe().setIsolationLevel(UNCOMMITTED))) {
            assertThat(values(stream.awaitRecords(4))).containsExactly("before", "aborted", "open", "behind");
        }
    }

    @Test
    void aNewMemberWaitsForThePendingOffsetOfItsPartition() {
        CLUSTER.createOffsetsTopic();
        open.commitOffsets(name, name, 1, 4);
        try (var stream = new ConsumeStream(client.channel(), subscribe())) {
            Await.until("the assignment", TIMEOUT, () -> stream.assigned() == 1);

            open.end(true);
            assertThat(values(stream.awaitRecords(1))).containsExactly("behind");
        }
    }

    @Test
    void httpReadsAndFindsOffsetsAtEitherLevel() throws Exception {
        JsonNode page = get("records");
        assertThat(page.findValuesAsText("value")).containsExactly("before");
        assertThat(page.get("at_end").asBoolean()).isTrue();
        assertThat(get("records?isolation_level=read_uncommitted&cursor="
                                + page.get("cursor").asText())
                        .findValuesAsText("value"))
                .containsExactly("open", "behind");
        assertThat(get("offsets?position=latest").at("/offsets/0").asLong()).isEqualTo(3);
        assertThat(get("offsets?position=latest&isolation_level=read_uncommitted")
                        .at("/offsets/0")
                        .asLong())
                .isEqualTo(5);
        assertThat(get("records?isolation_level=serializable").toString())
                .contains("use read_committed or read_uncommitted");
    }

    private JsonNode get(String route) throws Exception {
        URI uri = URI.create("http://" + CLUSTER.layout().http(1) + "/v1/topics/" + name + "/" + route);
        return new ObjectMapper()
                .readTree(HttpClient.newHttpClient()
                        .send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString())
                        .body());
    }

    private void awaitOffsetAndLag(long offset, long lag) {
        var request = DescribeGroupsRequest.newBuilder()
                .addGroups(name)
                .setWithLag(true)
                .build();
        Await.untilNoneMissing(TIMEOUT, () -> {
            var offsets = GroupsServiceGrpc.newBlockingStub(client.channel())
                    .describeGroups(request)
                    .getGroups(0)
                    .getOffsetsList();
            return offsets.stream()
                            .anyMatch(found -> found.getOffset() == offset
                                    && found.hasLag()
                                    && found.getLag().getRecords() == lag)
                    ? ""
                    : "the group has " + offsets;
        });
    }

    /** Reads to the end, and describes the values and the next offset. */
    private String read(ReadRequest.Builder request) {
        ReadResponse.Builder all = ReadResponse.newBuilder();
        client.streams().read(request.setTopic(name).setStopAtEnd(true).build()).forEachRemaining(all::mergeFrom);
        return values(all.getRecordsList()) + " until " + all.getNextOffsetsOrThrow(0);
    }

    private Subscribe.Builder subscribe() {
        return Subscribe.newBuilder().setGroup(name).addTopics(name).setMaxUnackedRecords(100);
    }

    private void publish(String value) {
        client.streams()
                .publish(PublishRequest.newBuilder()
                        .setTopic(name)
                        .addRecords(PublishRecord.newBuilder().setValue(ByteString.copyFromUtf8(value)))
                        .build());
    }

    private static List<String> values(List<ConsumedRecord> records) {
        return records.stream().map(record -> record.getValue().toStringUtf8()).toList();
    }
}
