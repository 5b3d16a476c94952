package io.flotilla.system.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ProduceRequest;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.Subscribe;
import io.flotilla.system.support.Http2Clients;
import io.flotilla.system.support.Http2Clients.Reading;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.StubClient;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Stalled and idle Read and Consume streams on a node with a 512 MiB heap. No client retries, so an eviction fails the
 * test. {@code -Dflotilla.gateway.streams=3000} runs the long variant.
 */
@Tag("process")
class GatewayConsumeLoadTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final int STREAMS = Integer.getInteger("flotilla.gateway.streams", 600);
    private static final int HEAP_MIB = Integer.getInteger("flotilla.gateway.heap.mib", 512);

    @RegisterExtension
    static final TestCluster CLUSTER =
            TestCluster.ofNodes(1, Map.of("log.durability", "replicated", "max.connections", "3100"));

    static {
        CLUSTER.node(1).withJvmOptions(List.of("-Xmx" + HEAP_MIB + "m"));
    }

    private final List<ManagedChannel> channels = new ArrayList<>();
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();
    private final AtomicLong received = new AtomicLong();

    @AfterEach
    void allMemoryIsReturned() {
        channels.forEach(ManagedChannel::shutdownNow);
        assertThat(CLUSTER.node(1).output()).doesNotContain("OutOf", "Exception");
        Await.until("memory is released", TIMEOUT, () -> metric("network_memory_bytes") < 20_000);
    }

    @Test
    void stalledConsumersUseBoundedMemoryWhileAGibibyteIsProduced() {
        CLUSTER.createTopic("flood", 1, 1);
        try (Http2Clients stalled = new Http2Clients(CLUSTER.client(1))) {
            Subscribe.Builder greedy = subscribe("stalled", "flood")
                    .setMaxUnackedRecords(1_000_000)
                    .setAckTimeoutMs(3_600_000);
            ConsumeRequest request =
                    ConsumeRequest.newBuilder().setSubscribe(greedy).build();
            stalled.call(
                    StreamServiceGrpc.getConsumeMethod(),
                    Http2Clients.framed(request, 1),
                    1,
                    1,
                    Reading.WINDOW_STALLED);
            stalled.call(
                    StreamServiceGrpc.getReadMethod(),
                    Http2Clients.framed(read("flood"), 1),
                    1,
                    1,
                    Reading.SOCKET_STALLED);
            consume("flood");
            for (int round = 1; round <= 8; round++) {
                // 16 MiB at a time: if a request waited for memory, the broker would close the stalled connections.
                for (int part = 0; part < 8; part++) {
                    produce("flood", 32, 32, 16 << 10);
                }
                awaitReceived(round * 256L * 32);
                assertThat(metric("network_memory_bytes")).isLessThan(12 << 20);
            }
            assertThat(stalled.disconnects()).isZero();
            assertThat(CLUSTER.node(1).heapMibAfterCollection()).isLessThan(100);
        }
    }

    @ParameterizedTest
    @CsvSource({"900, 1000", "1, 900000"})
    void manyStalledStreamsDoNotStopAHealthyConsumerOrProducer(int records, int valueBytes) {
        String topic = "stalled-" + records;
        CLUSTER.createTopic(topic, 1, 1);
        produce(topic, 5, records, valueBytes);
        try (Http2Clients stalled = new Http2Clients(CLUSTER.client(1))) {
            stalled.call(
                    StreamServiceGrpc.getReadMethod(),
                    Http2Clients.framed(read(topic), 1),
                    STREAMS,
                    1,
                    Reading.WINDOW_STALLED);
            Await.until("memory is short", TIMEOUT, () -> metric("network_memory_bytes") > (HEAP_MIB << 20) / 32 * 3);
            consume(topic);
            produce(topic, 15, records, valueBytes);
            awaitReceived(20L * records);
        }
    }

    @Test
    void idleStreamsWokenByOneLargeBatchAllReceiveIt() {
        CLUSTER.createTopic("idle", 1, 1);
        AtomicInteger responses = new AtomicInteger();
        for (int i = 0; i < STREAMS; i++) {
            ManagedChannel channel = i % 100 == 0 ? connect() : channels.get(i / 100);
            StreamServiceGrpc.newStub(channel).read(read("idle"), observer(response -> {
                responses.incrementAndGet();
                received.addAndGet(response.getRecordsCount());
            }));
        }
        Await.until("all streams wait", TIMEOUT, () -> responses.get() + failures.size() >= STREAMS);
        produce("idle", 1, 1, 1_000_000);
        awaitReceived(STREAMS);
    }

    /** Starts a member that acknowledges every response and expects consecutive offsets. */
    private void consume(String topic) {
        CompletableFuture<StreamObserver<ConsumeRequest>> requests = new CompletableFuture<>();
        StreamObserver<ConsumeRequest> call = StreamServiceGrpc.newStub(connect())
                .consume(observer(response -> {
                    response.getRecordsList()
                            .forEach(record -> assertThat(record.getOffset()).isEqualTo(received.getAndIncrement()));
                    requests.join()
                            .onNext(ConsumeRequest.newBuilder()
                                    .setAck(response.getDeliveryId())
                                    .build());
                }));
        call.onNext(ConsumeRequest.newBuilder()
                .setSubscribe(subscribe(topic, topic))
                .build());
        requests.complete(call);
    }

    private void awaitReceived(long records) {
        Await.until(records + " records", TIMEOUT, () -> received.get() == records || !failures.isEmpty());
        if (!failures.isEmpty()) {
            throw new AssertionError(
                    failures.size() + " streams failed. Node log:\n"
                            + CLUSTER.node(1).output(),
                    failures.get(0));
        }
    }

    private <R> StreamObserver<R> observer(Consumer<R> onResponse) {
        return new StreamObserver<>() {
            @Override
            public void onNext(R response) {
                onResponse.accept(response);
            }

            @Override
            public void onError(Throwable failure) {
                failures.add(failure);
            }

            @Override
            public void onCompleted() {
                failures.add(new AssertionError("the stream ended"));
            }
        };
    }

    private ManagedChannel connect() {
        ManagedChannel channel = ManagedChannelBuilder.forTarget(CLUSTER.client(1))
                .usePlaintext()
                .build();
        channels.add(channel);
        return channel;
    }

    private static void produce(String topic, int batches, int recordsEach, int valueBytes) {
        ProduceRequest.Builder request =
                StubClient.request(topic, StubClient.batch(Collections.nCopies(recordsEach, "x".repeat(valueBytes))));
        try (StubClient stub = new StubClient(CLUSTER.client(1))) {
            assertThat(stub.produce(Collections.nCopies(batches, request))).noneMatch(response -> response.hasError());
        }
    }

    private static ReadRequest read(String topic) {
        return ReadRequest.newBuilder().setTopic(topic).build();
    }

    private static Subscribe.Builder subscribe(String group, String topic) {
        return Subscribe.newBuilder().setGroup(group).addTopics(topic);
    }

    private static double metric(String name) {
        return Scrape.of(CLUSTER.http(1)).value("flotilla_" + name);
    }
}
