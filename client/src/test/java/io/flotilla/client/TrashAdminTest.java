package io.flotilla.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.Broker;
import io.flotilla.proto.v1.MetadataServiceDescribeRequest;
import io.flotilla.proto.v1.MetadataServiceDescribeResponse;
import io.flotilla.proto.v1.MetadataServiceGrpc;
import io.flotilla.proto.v1.PurgeTrashRequest;
import io.flotilla.proto.v1.PurgeTrashResponse;
import io.flotilla.proto.v1.TrashServiceGrpc;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The last attempts of a call have little time left, so their timeouts must not hide why the call was repeated. */
class TrashAdminTest {
    private static final FlotillaError OUT_OF_SYNC =
            FlotillaError.notApplied(ErrorCode.OVERLOADED, "its replica of orders-0 is not in sync");

    /** A retry delay that exceeds the call's timeout makes an attempt the last one. */
    private static final FlotillaError LAST_TIMEOUT = FlotillaError.unknown(
                    ErrorCode.REQUEST_TIMED_OUT, "broker 1 is silent")
            .withRetryAfterMs(3_600_000);

    private final Queue<Consumer<StreamObserver<PurgeTrashResponse>>> responses = new ConcurrentLinkedQueue<>();
    private Server server;
    private Admin admin;

    @BeforeEach
    void start() throws IOException {
        server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .addService(new MetadataServiceGrpc.MetadataServiceImplBase() {
                    @Override
                    public void describe(
                            MetadataServiceDescribeRequest request,
                            StreamObserver<MetadataServiceDescribeResponse> call) {
                        call.onNext(MetadataServiceDescribeResponse.newBuilder()
                                .addBrokers(Broker.newBuilder().setId(1).setEndpoint(address()))
                                .build());
                        call.onCompleted();
                    }
                })
                .addService(new TrashServiceGrpc.TrashServiceImplBase() {
                    @Override
                    public void purgeTrash(PurgeTrashRequest request, StreamObserver<PurgeTrashResponse> call) {
                        responses.remove().accept(call);
                    }
                })
                .build()
                .start();
        admin = new Admin(Map.of("bootstrap.servers", address()));
    }

    @AfterEach
    void stop() {
        admin.close();
        server.shutdownNow();
    }

    @Test
    void timeoutOfTheCalledBrokerKeepsTheCause() {
        respondWith(OUT_OF_SYNC);
        responses.add(call -> call.onError(StatusErrors.toStatus(LAST_TIMEOUT)));

        assertThat(admin.trash().purge("orders").failures().get(1)).contains("is silent", "orders-0 is not in sync");
    }

    @Test
    void timeoutOfThePurgedBrokerKeepsTheCause() {
        respondWith(OUT_OF_SYNC);
        respondWith(LAST_TIMEOUT);

        assertThat(admin.trash().purge("orders").failures().get(1)).contains("is silent", "orders-0 is not in sync");
    }

    @Test
    void brokerThatIsSilentFromTheStartIsNotAskedAgain() {
        respondWith(FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "broker 1 is silent"));

        assertThat(admin.trash().purge("orders").failures()).containsExactly(Map.entry(1, "broker 1 is silent"));
    }

    private void respondWith(FlotillaError error) {
        responses.add(call -> {
            call.onNext(PurgeTrashResponse.newBuilder()
                    .setError(Errors.toMessage(error))
                    .build());
            call.onCompleted();
        });
    }

    private String address() {
        return "127.0.0.1:" + server.getPort();
    }
}
