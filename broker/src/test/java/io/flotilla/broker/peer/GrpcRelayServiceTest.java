package io.flotilla.broker.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.flotilla.broker.request.rpc.ListenerOptions;
import io.flotilla.broker.request.rpc.PeerChannelOptions;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.EnlistRequest;
import io.flotilla.proto.internal.v1.EnlistResponse;
import io.flotilla.proto.internal.v1.TransactionCoordinationServiceGrpc;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A caller, a relay and a target on real connections. */
@Timeout(120)
class GrpcRelayServiceTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Metadata.Key<String> CALLER = Metadata.Key.of("caller", Metadata.ASCII_STRING_MARSHALLER);

    private final List<Server> servers = new ArrayList<>();
    private final GrpcChannels channels = new GrpcChannels(endpoint -> PeerChannelOptions.configure(
                    NettyChannelBuilder.forAddress(new InetSocketAddress(endpoint.host(), endpoint.port())))
            .usePlaintext()
            .build());
    private final List<Endpoint> peers = new CopyOnWriteArrayList<>();
    private volatile CompletableFuture<Served> served = new CompletableFuture<>();
    private final CompletableFuture<Boolean> cancelled = new CompletableFuture<>();
    private final RelayMemory memory = new RelayMemory(1 << 20);
    private final Endpoint target;
    private final Endpoint relay;

    private record Served(Metadata headers, EnlistRequest request, StreamObserver<EnlistResponse> responses) {}

    GrpcRelayServiceTest() throws IOException {
        target = listen(ServerServiceDefinition.builder(TransactionCoordinationServiceGrpc.SERVICE_NAME)
                .addMethod(
                        TransactionCoordinationServiceGrpc.getEnlistMethod(),
                        (call, headers) -> ServerCalls.<EnlistRequest, EnlistResponse>asyncServerStreamingCall(
                                        (request, responses) -> {
                                            ((ServerCallStreamObserver<?>) responses)
                                                    .setOnCancelHandler(() -> cancelled.complete(true));
                                            served.complete(new Served(headers, request, responses));
                                        })
                                .startCall(call, headers))
                .build());
        relay = listen(GrpcRelayService.definition(channels, () -> peers, memory));
        peers.add(target);
    }

    @AfterEach
    void close() {
        channels.close();
        servers.forEach(Server::shutdownNow);
    }

    @Test
    void headersAndMessagesPassUnchanged() throws Exception {
        String large = "x".repeat(ListenerOptions.WINDOW_BYTES + 1);
        var responses = call(large);
        Served call = served.get();
        for (int number = 1; number <= 3; number++) {
            call.responses()
                    .onNext(EnlistResponse.newBuilder()
                            .setTransactionNumber(number)
                            .build());
        }
        call.responses().onCompleted();

        assertThat(responses.get())
                .extracting(EnlistResponse::getTransactionNumber)
                .containsExactly(1L, 2L, 3L);
        assertThat(call.request().getClusterId().length()).isEqualTo(large.length());
        assertThat(call.headers().get(CALLER)).isEqualTo("alice");
        assertThat(call.headers().keys()).noneMatch(key -> key.contains("relay"));
    }

    @Test
    void errorKeepsItsCodeAndOutcome() throws Exception {
        var error = FlotillaError.notApplied(ErrorCode.NOT_COORDINATOR, "moved");
        var responses = call("c1");

        served.get().responses().onError(StatusErrors.toStatus(error));

        assertThat(StatusErrors.ofFailure(catchThrowable(responses::get).getCause()))
                .isEqualTo(error);
    }

    @Test
    void cancellationReachesTheTarget() throws Exception {
        try (var context = Context.ROOT.withCancellation()) {
            var unused = context.call(() -> call("c1"));
            served.get();
        }

        assertThat(cancelled.get()).isTrue();
    }

    @Test
    void responsesForASlowCallerAreBounded() throws Exception {
        var slow = GrpcRelayService.through(channels.to(relay), target)
                .newCall(TransactionCoordinationServiceGrpc.getEnlistMethod(), CallOptions.DEFAULT);
        slow.start(new ClientCall.Listener<>() {}, new Metadata());
        slow.sendMessage(EnlistRequest.getDefaultInstance());
        slow.halfClose();
        respond(2 * ListenerOptions.WINDOW_BYTES);
        Awaitility.await().atMost(TIMEOUT).until(() -> memory.heldBytes() > 0);

        assertThat(statusOfCall(100_000)).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(statusOfCall(100)).isEqualTo(Status.Code.OK);

        slow.cancel("the caller gives up", null);
        Awaitility.await().atMost(TIMEOUT).until(() -> memory.heldBytes() == 0);
    }

    @Test
    void responseMayBeAsLargeAsInADirectCall() throws Exception {
        assertThat(statusOfCall(GrpcPeerClient.RESPONSE_BYTES_MAX - 100)).isEqualTo(Status.Code.OK);

        Awaitility.await().atMost(TIMEOUT).until(() -> memory.heldBytes() == 0);
    }

    @Test
    void onlyBrokersAreDialled() {
        peers.clear();

        Status status = Status.fromThrowable(catchThrowable(call("c1")::get).getCause());

        assertThat(status.getDescription()).contains("not an unfenced broker");
        assertThat(served).isNotDone();
    }

    private Status.Code statusOfCall(int responseBytes) throws Exception {
        var responses = call("c1");
        respond(responseBytes);
        return responses
                .handle((all, failure) -> failure == null ? Status.OK : Status.fromThrowable(failure))
                .get()
                .getCode();
    }

    private void respond(int bytes) throws Exception {
        var padding = UnknownFieldSet.Field.newBuilder().addLengthDelimited(ByteString.copyFrom(new byte[bytes]));
        var responses = served.get().responses();
        served = new CompletableFuture<>();
        responses.onNext(EnlistResponse.newBuilder()
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .addField(100, padding.build())
                        .build())
                .build());
        responses.onCompleted();
    }

    private CompletableFuture<List<EnlistResponse>> call(String clusterId) {
        var headers = new Metadata();
        headers.put(CALLER, "alice");
        var result = new CompletableFuture<List<EnlistResponse>>();
        TransactionCoordinationServiceGrpc.newStub(GrpcRelayService.through(channels.to(relay), target))
                .withMaxInboundMessageSize(GrpcPeerClient.RESPONSE_BYTES_MAX)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                .enlist(EnlistRequest.newBuilder().setClusterId(clusterId).build(), new StreamObserver<>() {
                    private final List<EnlistResponse> received = new ArrayList<>();

                    @Override
                    public void onNext(EnlistResponse response) {
                        received.add(response);
                    }

                    @Override
                    public void onError(Throwable failure) {
                        result.completeExceptionally(failure);
                    }

                    @Override
                    public void onCompleted() {
                        result.complete(received);
                    }
                });
        return result;
    }

    private Endpoint listen(ServerServiceDefinition service) throws IOException {
        var builder = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0));
        Server server = ListenerOptions.configureInternal(builder, List.of(service))
                .build()
                .start();
        servers.add(server);
        return new Endpoint("127.0.0.1", server.getPort());
    }
}
