package io.flotilla.kafka.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.ThrottledWarning;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.broker.loop.memory.MessagePool;
import io.flotilla.broker.membership.metadata.TopicNameCache;
import io.flotilla.broker.request.api.data.DataPath;
import io.flotilla.broker.request.api.data.StreamLimits;
import io.flotilla.broker.request.network.ClientSecurity;
import io.flotilla.broker.request.network.ClientTransport;
import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.kafka.api.KafkaSessions;
import io.flotilla.kafka.api.fetch.FetchSessionCache;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.api.share.ShareSessionCache;
import io.flotilla.model.time.SystemClock;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Kafka connections share gRPC's port, and gRPC's timeouts must not close them. */
class SharedPortTest {
    private Server server;

    @AfterEach
    void stop() throws InterruptedException {
        server.shutdownNow().awaitTermination();
    }

    @Test
    void aKafkaConnectionOutlivesTheHttp2HandshakeTimeout() throws IOException {
        start(-1);
        try (Socket kafka = connect()) {
            assertAnswers(kafka);
            try (Socket silent = connect()) {
                assertThat(silent.getInputStream().read())
                        .as("closed by the handshake timer")
                        .isEqualTo(-1);
            }

            assertAnswers(kafka);
        }
    }

    @Test
    void anIdleKafkaConnectionIsClosed() throws IOException {
        start(500);
        try (Socket kafka = connect()) {
            assertAnswers(kafka);

            assertThat(kafka.getInputStream().read()).isEqualTo(-1);
        }
    }

    private void start(long idleMs) throws IOException {
        var clock = new SystemClock();
        var budget = new MemoryBudget(64 << 20, 10_000, clock);
        var data = new DataPath(
                null, null, clock, new LogReaders(Runnable::run, clock), StreamLimits.defaults(), "CLIENT");
        var context = new KafkaContext(
                new KafkaContext.Settings(1, false, 1 << 20, () -> false, 0, Map.of()),
                data,
                null,
                null,
                new TopicNameCache(),
                budget,
                MessagePool.NONE,
                ClientSecurity.none(new SystemClock()),
                Runnable::run,
                new ThrottledWarning(KafkaContext.class, data.clock()));
        var sessions = new KafkaSessions(
                new FetchSessionCache(0, 0, clock), new MemoryPool(0, bytes -> {}), new ShareSessionCache());
        server = new ClientTransport(budget, 1 << 20, data.readers(), Runnable::run, clock)
                .configure(
                        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)),
                        List.of(),
                        List.of(),
                        new KafkaAcceptor(context, sessions, new ResponseBuffers(0), idleMs, 0))
                .handshakeTimeout(3, TimeUnit.SECONDS)
                .build()
                .start();
    }

    private Socket connect() throws IOException {
        var socket = new Socket(InetAddress.getLoopbackAddress(), server.getPort());
        socket.setSoTimeout(60_000);
        return socket;
    }

    /** ApiVersions version 0, with correlation id 42 and no client id. */
    private static void assertAnswers(Socket socket) throws IOException {
        socket.getOutputStream().write(HexFormat.of().parseHex("0000000a" + "0012" + "0000" + "0000002a" + "ffff"));
        var input = new DataInputStream(socket.getInputStream());
        assertThat(ByteBuffer.wrap(input.readNBytes(input.readInt())).getInt()).isEqualTo(42);
    }
}
