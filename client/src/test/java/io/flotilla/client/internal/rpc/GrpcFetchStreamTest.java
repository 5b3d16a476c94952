package io.flotilla.client.internal.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.internal.fetch.FetchTransport.FetchCommand;
import io.flotilla.client.internal.fetch.FetchTransport.FetchResult;
import io.flotilla.client.internal.fetch.FetchTransport.MaxWait;
import io.flotilla.client.internal.fetch.FetchTransport.StreamListener;
import io.flotilla.client.internal.routing.Location;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.TopicId;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.FetchResponse;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class GrpcFetchStreamTest extends LogServiceGrpc.LogServiceImplBase implements StreamListener {
    private final BlockingQueue<String> events = new LinkedBlockingQueue<>();

    @Test
    void announcedOffsetIsNotTakenForTheResponse() throws Exception {
        Server server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .addService(this)
                .build()
                .start();
        try (var wiring = new TransportWiring("", Optional.empty())) {
            var transport = new GrpcFetchTransport(wiring.channels(), wiring.eventLoop(), true, true);
            var where = new Location(new TopicId(new UUID(0, 1)), 0, null, 0);
            var fetch = new FetchCommand(7, where, 0, 100, new MaxWait(1, 0), 100, "", true);
            wiring.eventLoop()
                    .execute(() -> transport
                            .open(new Endpoint("127.0.0.1", server.getPort()), this)
                            .send(fetch));

            assertThat(events.poll(30, TimeUnit.SECONDS)).isEqualTo("7 ends at 20");
            assertThat(events.poll(30, TimeUnit.SECONDS)).isEqualTo("response to 7");
        } finally {
            server.shutdownNow();
        }
    }

    @Override
    public StreamObserver<FetchRequest> fetch(StreamObserver<FetchResponse> responses) {
        return new StreamObserver<>() {
            @Override
            public void onNext(FetchRequest request) {
                var response = FetchResponse.newBuilder().setCorrelationId(request.getCorrelationId());
                if (request.getAnnounceNextOffset()) {
                    responses.onNext(response.clone().setAnnouncedNextOffset(20).build());
                }
                responses.onNext(response.build());
            }

            @Override
            public void onError(Throwable failure) {}

            @Override
            public void onCompleted() {}
        };
    }

    @Override
    public void onNextOffset(long correlationId, long nextOffset) {
        events.add(correlationId + " ends at " + nextOffset);
    }

    @Override
    public void onResponse(FetchResult response) {
        events.add("response to " + response.correlationId());
    }

    @Override
    public void broken(FlotillaError error) {
        events.add(error.toString());
    }
}
