package io.flotilla.gateway.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.flotilla.broker.coordinator.kv.core.KvLimits;
import io.flotilla.broker.coordinator.routing.InFlightCalls;
import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.request.api.kv.KvStoreClient;
import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.gateway.cluster.ManualLoop;
import io.flotilla.gateway.consume.ConsumeFixture;
import io.flotilla.gateway.consume.OutboundStreams;
import io.flotilla.gateway.json.FakeRegistry;
import io.flotilla.gateway.stream.ResponseSink;
import io.flotilla.gateway.stream.StreamSession;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.KvRequest;
import io.flotilla.proto.internal.v1.KvResponse;
import io.flotilla.proto.v1.GetRequest;
import io.flotilla.proto.v1.KeyValue;
import io.flotilla.proto.v1.WatchKeysRequest;
import io.flotilla.proto.v1.WatchKeysResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Many clients read one large value, whose copies are four times the memory budget. */
class WatchSessionTest {
    private static final int CLIENTS = 1_000;
    private static final CallContext CALLER = CallContext.internal("test");
    private static final KeyValue ENTRY = KeyValue.newBuilder()
            .setKey("/a")
            .setValue(ByteString.copyFrom(new byte[KvLimits.VALUE_BYTES_MAX]))
            .build();

    private final ConsumeFixture gateway = new ConsumeFixture();
    private final OutboundStreams streams =
            new OutboundStreams(gateway.context, new FakeRegistry().context(gateway.context.budget()));
    private final KvApi kv = new KvApi(gateway.context, router(), Authorizer.DISABLED);
    private final List<String> failures = new ArrayList<>();
    private int delivered;

    @Test
    void aChangeReachesEveryWatcher() {
        watch(WatchKeysRequest.newBuilder().setAfterRevision(1));

        assertAllDelivered();
    }

    @Test
    void aSnapshotReachesEveryWatcher() {
        watch(WatchKeysRequest.newBuilder().setPrefix(true));

        assertAllDelivered();
    }

    @Test
    void aValueReachesEveryReader() {
        for (int i = 0; i < CLIENTS; i++) {
            var unused =
                    kv.get(GetRequest.newBuilder().setKey("/a").build(), CALLER).thenAccept(new Client()::read);
        }

        assertAllDelivered();
    }

    @Test
    void watchesThatAreCancelledWhileTheyWaitReleaseTheirMemory() {
        List<StreamSession> sessions = watch(WatchKeysRequest.newBuilder());
        gateway.pass(100);

        sessions.forEach(StreamSession::cancel);
        gateway.pass(10_000);

        assertThat(delivered).isBetween(1, CLIENTS - 1);
        assertThat(gateway.budget.usedBytes()).isZero();
    }

    private List<StreamSession> watch(WatchKeysRequest.Builder request) {
        return IntStream.range(0, CLIENTS)
                .mapToObj(i -> streams.watch(kv, request.setKey("/a").build(), CALLER, new Client()))
                .toList();
    }

    private void assertAllDelivered() {
        gateway.pass(10_000);

        assertThat(failures.size()).as("disconnected clients").isZero();
        assertThat(delivered).isEqualTo(CLIENTS);
        assertThat(gateway.peakBytes).isLessThanOrEqualTo(gateway.budget.limitBytes());
    }

    private static KvStoreClient router() {
        var state = new PartitionState(List.of(), List.of(), List.of(), 1, 0, 0, -1, PartitionPlan.NONE);
        TopicImage topic =
                TopicImage.empty(InternalTopics.KV, ConsumeFixture.TOPIC_ID).withPartition(0, state);
        MetadataImage image = MetadataImage.EMPTY
                .withFeatureLevel(FeatureRange.KV)
                .withTopics(MetadataImage.EMPTY.topics().with(topic))
                .withRevision(1);
        return new KvStoreClient(
                new Router<>(
                        new CoordinatorLocator(InternalTopic.KV, () -> image, (broker, listener) -> ""),
                        () -> CompletableFuture.completedFuture(image),
                        new InFlightCalls(() -> image),
                        (broker, request, timeoutMs) -> respond(request)),
                new ManualLoop());
    }

    /** As a leader whose last change, at revision 2, put the entry. */
    private static CompletableFuture<KvResponse> respond(KvRequest request) {
        KvResponse.Builder response = KvResponse.newBuilder();
        if (request.hasGet()) {
            response.getGetBuilder().setRevision(2).setEntry(ENTRY);
        } else if (request.hasList()) {
            response.getListBuilder().setRevision(2).addEntries(ENTRY);
        } else if (request.getPoll().getAfterRevision() < 2) {
            response.getPollBuilder().setRevision(2).addEventsBuilder().setEntry(ENTRY);
        } else {
            return new CompletableFuture<>();
        }
        return CompletableFuture.completedFuture(response.build());
    }

    /** Takes 500 ms to read a response. */
    private final class Client implements ResponseSink<WatchKeysResponse> {
        private final CallMemory memory = gateway.budget.connect(failures::add).openAccount();

        void read(Message response) {
            memory.charge(response.getSerializedSize());
            gateway.after(TimeUnit.MILLISECONDS.toNanos(500), () -> {
                memory.release(response.getSerializedSize());
                delivered++;
            });
        }

        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public void send(WatchKeysResponse response) {
            read(response);
        }

        @Override
        public void complete() {}

        @Override
        public void fail(FlotillaError error) {
            failures.add(error.message());
        }

        @Override
        public CallMemory memory() {
            return memory;
        }
    }
}
