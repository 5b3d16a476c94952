package io.flotilla.broker.request.network;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.model.time.SystemClock;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.proto.v1.ProduceRequest;
import io.flotilla.proto.v1.ProduceResponse;
import io.flotilla.proto.v1.RecordBatch;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import java.io.IOException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ForwardedProduceCallTest {
    private static final int MIB = 1 << 20;

    private final MemoryBudget budget = new MemoryBudget(16L * MIB, 10_000, new SystemClock());
    private final Queue<Runnable> held = new ConcurrentLinkedQueue<>();
    private Server server;
    private ManagedChannel channel;

    @BeforeEach
    void start() throws IOException {
        var service = ServerServiceDefinition.builder(LogServiceGrpc.SERVICE_NAME)
                .addMethod(LogServiceGrpc.getProduceMethod(), (call, headers) -> holdEveryRequest(call))
                .build();
        String name = InProcessServerBuilder.generateName();
        server = InProcessServerBuilder.forName(name)
                .directExecutor()
                .addService(ForwardedProduceCall.intercept(service, budget))
                .build()
                .start();
        channel = InProcessChannelBuilder.forName(name).directExecutor().build();
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        server.shutdownNow();
    }

    @Test
    void slowLeaderStopsReadingRequestsBeforeItExceedsTheBudget() {
        send(40);

        assertThat(held).hasSizeBetween(2, 6);
        assertThat(budget.usedBytes()).isBetween(2L * MIB, 6L * MIB);
        assertThat(appendAll()).isEqualTo(40);
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void requestsProceedOneAtATimeWhileClientsHoldAllMemory() {
        for (int i = 0; i < 20; i++) {
            budget.connect(reason -> {}).reserve(MIB, () -> {});
        }

        send(10);

        assertThat(held).hasSize(1);
        assertThat(appendAll()).isEqualTo(10);
    }

    private ServerCall.Listener<ProduceRequest> holdEveryRequest(ServerCall<ProduceRequest, ProduceResponse> call) {
        call.request(1);
        return new ServerCall.Listener<>() {
            @Override
            public void onMessage(ProduceRequest request) {
                held.add(CallMemory.of(call).retainRequest());
                call.request(1);
            }
        };
    }

    private void send(int requests) {
        var call = channel.newCall(LogServiceGrpc.getProduceMethod(), CallOptions.DEFAULT);
        call.start(new ClientCall.Listener<>() {}, new Metadata());
        ProduceRequest request = ProduceRequest.newBuilder()
                .addBatches(RecordBatch.newBuilder().setPayload(ByteString.copyFrom(new byte[MIB])))
                .build();
        for (int i = 0; i < requests; i++) {
            call.sendMessage(request);
        }
    }

    private int appendAll() {
        int appended = 0;
        for (; !held.isEmpty(); appended++) {
            held.remove().run();
        }
        return appended;
    }
}
