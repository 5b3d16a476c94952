package io.flotilla.system.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.RateLimiter;
import com.google.protobuf.ByteString;
import io.flotilla.client.NewTopic;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.proto.v1.MetadataServiceDescribeRequest;
import io.flotilla.proto.v1.MetadataServiceGrpc;
import io.flotilla.proto.v1.ProduceResponse;
import io.flotilla.proto.v1.RecordBatch;
import io.flotilla.proto.v1.TopicRef;
import io.flotilla.system.support.Http2Clients;
import io.flotilla.system.support.Http2Clients.Reading;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.StubClient;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A node with a 512 MiB heap survives clients that demand far more memory, and serves a healthy client meanwhile.
 * {@code -Dflotilla.overload.responses=1000} waits for all large requests, which writes 15 GiB.
 */
@Tag("process")
class ClientLoadTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final int RESPONSES_AWAITED = Integer.getInteger("flotilla.overload.responses", 50);
    private static final int RECORD_BYTES = 900_000;

    /** A scrape is costly, and an eviction takes up to 10 s. */
    private static final RateLimiter SCRAPES = RateLimiter.create(4);

    @RegisterExtension
    static final TestCluster CLUSTER =
            TestCluster.ofNodes(1, Map.of("log.durability", "replicated", "max.connections", "3100"));

    @BeforeAll
    static void createTopics() throws Exception {
        CLUSTER.createTopic("default", 1, 1);
        CLUSTER.createTopic(new NewTopic("large", 1, 1).withConfigs(Map.of("max.message.bytes", "16777216")));
        CLUSTER.createTopic("wide", 2_000, 1);
        assertServesAHealthyClient();
    }

    @AfterEach
    void allMemoryIsReturned() {
        assertThat(CLUSTER.node(1).output()).doesNotContain("OutOf", "Exception");
        // The bounds are above zero because the cluster's admin client stays connected.
        Await.until("memory is released", TIMEOUT, () -> metric("network_memory_bytes") < 20_000);
        Await.until("connections are closed", TIMEOUT, () -> metric("connections") <= 1 && metric("streams") <= 1);
    }

    @ParameterizedTest
    @CsvSource({
        "300, 1, WINDOW_STALLED",
        "3000, 1, WINDOW_STALLED",
        "3000, 1, SOCKET_STALLED",
        "3000, 8, WINDOW_STALLED"
    })
    void consumersThatNeverReadAreEvicted(int connections, int streamsEach, Reading reading) throws Exception {
        FetchRequest fetch = FetchRequest.newBuilder()
                .setTopic(TopicRef.newBuilder().setName("default"))
                .build();
        try (Http2Clients clients = new Http2Clients(CLUSTER.client(1))) {
            double evicted = metric("connections_evicted_total");
            clients.call(
                    LogServiceGrpc.getFetchMethod(),
                    Http2Clients.framed(fetch, 8 / streamsEach),
                    connections,
                    streamsEach,
                    reading);
            Await.until("memory is short", TIMEOUT, () -> metric("network_memory_bytes") > 40 << 20);

            assertServesAHealthyClient();
            Await.until("stalled clients are evicted", TIMEOUT, () -> metric("connections_evicted_total") > evicted);
        }
    }

    @Test
    void clientsThatNeverReadLargeUnaryResponsesAreEvicted() throws Exception {
        try (Http2Clients clients = new Http2Clients(CLUSTER.client(1))) {
            double evicted = metric("connections_evicted_total");
            ByteBuf describe = Http2Clients.framed(MetadataServiceDescribeRequest.getDefaultInstance(), 1);
            clients.call(MetadataServiceGrpc.getDescribeMethod(), describe, 5, 1_000, Reading.SOCKET_STALLED);
            Await.until("stalled clients are evicted", TIMEOUT, () -> metric("connections_evicted_total") > evicted);

            assertServesAHealthyClient();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "1, 50, large, ''",
        "1000, 1, large, ''",
        "50, 1, default, MESSAGE_TOO_LARGE",
        "1000, 1, default, MESSAGE_TOO_LARGE"
    })
    void largeRequestsWaitAndEachGetsItsResponse(int connections, int streamsEach, String topic, String error)
            throws Exception {
        try (Http2Clients clients = new Http2Clients(CLUSTER.client(1))) {
            clients.call(
                    LogServiceGrpc.getProduceMethod(), largeRequest(topic), connections, streamsEach, Reading.NORMALLY);

            assertServesAHealthyClient();
            int awaited = Math.min(connections * streamsEach, RESPONSES_AWAITED);
            Await.until("responses", TIMEOUT, () -> clients.responses().size() >= awaited || clients.disconnects() > 0);
            assertThat(clients.disconnects()).isZero();
            for (byte[] response : clients.responses()) {
                assertThat(ProduceResponse.parseFrom(response).getError().getReason())
                        .isEqualTo(error);
            }
        }
    }

    @Test
    void producersThatStopInTheMiddleOfARequestAreEvicted() throws Exception {
        try (Http2Clients clients = new Http2Clients(CLUSTER.client(1))) {
            clients.call(
                    LogServiceGrpc.getProduceMethod(),
                    largeRequest("large").slice(0, 14 << 20),
                    100,
                    1,
                    Reading.NORMALLY);
            Await.until("requests wait", TIMEOUT, () -> metric("network_memory_waiting_requests") > 0);

            assertServesAHealthyClient();
            Await.until("stalled clients are evicted", TIMEOUT, () -> clients.disconnects() > 0);
        }
    }

    @Test
    void streamThatSentDataBeforeTheServersHttp2SettingsArrivedDoesNotStall() {
        try (Http2Clients clients = new Http2Clients(CLUSTER.client(1))) {
            ByteBuf request = Http2Clients.framed(
                    StubClient.request("large", StubClient.batch(List.of("x".repeat(20_000))))
                            .build(),
                    1);
            clients.call(LogServiceGrpc.getProduceMethod(), request, 1, 1, Reading.NORMALLY);
            Await.until("the first response", TIMEOUT, () -> clients.responses().size() == 1);
            clients.sendOnLastStream(request);
            Await.until(
                    "the second response", TIMEOUT, () -> clients.responses().size() == 2);
        }
    }

    private static ByteBuf largeRequest(String topic) {
        return Http2Clients.framed(
                StubClient.request(topic, StubClient.batch(List.of("x".repeat(15 << 20))))
                        .build(),
                1);
    }

    /** Does not retry, so an eviction or a rejection fails the test. */
    private static void assertServesAHealthyClient() {
        try (StubClient stub = new StubClient(CLUSTER.client(1))) {
            for (char letter = 'a'; letter < 'k'; letter++) {
                RecordBatch.Builder batch =
                        StubClient.batch(List.of(String.valueOf(letter).repeat(RECORD_BYTES)));
                ProduceResponse response = stub.produce(StubClient.request("default", batch));
                assertThat(response.getError().getMessage()).isEmpty();
                ByteString fetched = stub.fetch("default", response.getBaseOffset())
                        .getBatches(0)
                        .getPayload();
                assertThat(fetched.equals(batch.getPayload())).isTrue();
            }
        }
    }

    private static double metric(String name) {
        assertThat(CLUSTER.node(1).isRunning()).as("the node is running").isTrue();
        SCRAPES.acquire();
        return Scrape.of(CLUSTER.http(1)).value("flotilla_" + name);
    }
}
