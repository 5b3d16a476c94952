package io.flotilla.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Empty;
import io.flotilla.model.id.Endpoint;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import io.grpc.CallOptions;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Connections that are idle or never send anything neither exhaust descriptors nor lock out probes and nodes. */
@Tag("slow")
class ListenerLimitsTest {
    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(1, Map.of("http.api.enable", "true"));

    private static final int SILENT_MAX = 256;
    private static final int READ_TIMEOUT_MS = 30_000;

    /** A vote request with only serverRequest.replyId = "1". A voter drops requests that are not addressed to it. */
    private static final byte[] VOTE_REQUEST = {0x0a, 3, 0x12, 1, '1'};

    private final List<Socket> sockets = new ArrayList<>();
    private final List<ManagedChannel> channels = new ArrayList<>();

    @AfterEach
    void disconnect() throws IOException {
        channels.forEach(ManagedChannel::shutdownNow);
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    @Test
    void healthProbesAreServedDespiteHundredsOfIdleHttpConnections() throws IOException {
        int port = Endpoint.parse(NODE.layout().http(1)).port();
        for (int i = 0; i < 400; i++) {
            assertThat(head(connect(port), i < 256 ? "/v1/openapi.yaml" : "/health/live"))
                    .as("connection %d", i)
                    .isEqualTo("HTTP/1.1 200 OK");
        }
        assertThat(head(sockets.get(0), "/v1/openapi.yaml")).isEqualTo("HTTP/1.1 200 OK");
    }

    @Test
    void connectionsWithoutAHandshakeAreClosedAndDoNotBlockNodes() throws IOException {
        ManagedChannel internal = flood(
                "INTERNAL",
                NODE.layout().internalPort(1),
                "flotilla.v1.LogService/ListOffsets",
                Empty.getDefaultInstance());
        ManagedChannel raft = flood(
                "Raft",
                NODE.layout().raftPort(1),
                "ratis.grpc.RaftServerProtocolService/requestVote",
                Empty.parseFrom(VOTE_REQUEST));

        for (Socket silent : sockets) {
            silent.getInputStream().readAllBytes(); // until the handshake timeout
        }

        assertThat(internal.getState(false)).isEqualTo(ConnectivityState.READY);
        assertThat(raft.getState(false)).isEqualTo(ConnectivityState.READY);
    }

    /** Opens silent connections until the listener evicts the oldest. Returns a channel from before the flood. */
    private ManagedChannel flood(String listener, int port, String method, Empty request) throws IOException {
        ManagedChannel early = channel(port);
        assertServed(early, method, request);
        int first = sockets.size();
        for (int i = 0; i < 2 * SILENT_MAX; i++) {
            connect(port);
        }
        assertServed(channel(port), method, request);
        Await.until(
                "the limit is logged",
                Duration.ofSeconds(5),
                () -> NODE.log().stream().anyMatch(line -> line.contains(listener + " listener is closing")));
        for (Socket evicted : sockets.subList(first, first + SILENT_MAX)) {
            evicted.setSoTimeout(2_000);
            evicted.getInputStream().readAllBytes();
        }
        return early;
    }

    private ManagedChannel channel(int port) {
        ManagedChannel channel = ManagedChannelBuilder.forAddress("127.0.0.1", port)
                .usePlaintext()
                .build();
        channels.add(channel);
        return channel;
    }

    /** Sends an incomplete request, which the service may reject. */
    private static void assertServed(ManagedChannel channel, String method, Empty request) {
        var empty = ProtoUtils.marshaller(Empty.getDefaultInstance());
        var descriptor = MethodDescriptor.newBuilder(empty, empty)
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName(method)
                .build();
        try {
            ClientCalls.blockingUnaryCall(
                    channel, descriptor, CallOptions.DEFAULT.withDeadlineAfter(Duration.ofSeconds(30)), request);
        } catch (StatusRuntimeException e) {
            assertThat(e.getStatus().getCode())
                    .isNotIn(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED, Status.Code.UNIMPLEMENTED);
        }
    }

    private Socket connect(int port) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        sockets.add(socket);
        socket.setSoTimeout(READ_TIMEOUT_MS);
        return socket;
    }

    /** Returns the status line, and leaves the connection idle. */
    private static String head(Socket socket, String path) throws IOException {
        socket.getOutputStream()
                .write(("HEAD " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n").getBytes(StandardCharsets.UTF_8));
        StringBuilder response = new StringBuilder();
        while (response.indexOf("\r\n\r\n", Math.max(0, response.length() - 4)) < 0) {
            int next = socket.getInputStream().read();
            if (next < 0) {
                return "closed";
            }
            response.append((char) next);
        }
        return response.substring(0, response.indexOf("\r\n"));
    }
}
