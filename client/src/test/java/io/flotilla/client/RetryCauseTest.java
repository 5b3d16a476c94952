package io.flotilla.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.DescribeStoreRequest;
import io.flotilla.proto.v1.DescribeStoreResponse;
import io.flotilla.proto.v1.KvServiceGrpc;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadResponse;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The broker rejects a call's first attempt, and its last attempt times out. */
class RetryCauseTest {
    private static final FlotillaError BUSY = FlotillaError.notApplied(ErrorCode.OVERLOADED, "busy");

    /** A retry delay that exceeds the call's timeout makes an attempt the last one. */
    private static final FlotillaError LAST_TIMEOUT =
            FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "silent").withRetryAfterMs(3_600_000);

    private final AtomicBoolean rejected = new AtomicBoolean();
    private Server server;
    private Map<String, String> config;

    @BeforeEach
    void start() throws IOException {
        server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .addService(new KvServiceGrpc.KvServiceImplBase() {
                    @Override
                    public void describeStore(
                            DescribeStoreRequest request, StreamObserver<DescribeStoreResponse> call) {
                        fail(call);
                    }
                })
                .addService(new StreamServiceGrpc.StreamServiceImplBase() {
                    @Override
                    public void read(ReadRequest request, StreamObserver<ReadResponse> call) {
                        fail(call);
                    }
                })
                .build()
                .start();
        config = Map.of("bootstrap.servers", "127.0.0.1:" + server.getPort());
    }

    @AfterEach
    void stop() {
        server.shutdownNow();
    }

    @Test
    void keyValueCallKeepsTheCause() {
        try (var kv = new Kv(config)) {
            assertKeepsTheCause(kv::status);
        }
    }

    @Test
    void readKeepsTheCause() {
        try (var reader = new TopicReader(config, ReadRequest.getDefaultInstance())) {
            assertKeepsTheCause(() -> {
                while (!reader.isAtEnd()) {
                    reader.poll(Duration.ofSeconds(1));
                }
            });
        }
    }

    private void fail(StreamObserver<?> call) {
        call.onError(StatusErrors.toStatus(rejected.getAndSet(true) ? LAST_TIMEOUT : BUSY));
    }

    private static void assertKeepsTheCause(Runnable call) {
        FlotillaError error =
                catchThrowableOfType(FlotillaException.class, call::run).error();

        assertThat(error.message()).isEqualTo("silent; an earlier attempt failed with OVERLOADED: busy");
        assertThat(error.code()).isEqualTo(ErrorCode.REQUEST_TIMED_OUT);
        assertThat(error.outcome()).isEqualTo(Outcome.UNKNOWN);
    }
}
