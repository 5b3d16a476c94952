package io.flotilla.gateway.publish;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.request.api.data.LocalReplica;
import io.flotilla.broker.request.api.data.ProducerIdSource;
import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.client.internal.batch.ProduceResult;
import io.flotilla.client.internal.batch.ProduceTransport;
import io.flotilla.client.internal.fetch.FetchTransport;
import io.flotilla.client.internal.group.GroupTransport;
import io.flotilla.client.internal.routing.WatchTransport;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.cluster.ManualLoop;
import io.flotilla.gateway.cluster.TopicResolver;
import io.flotilla.gateway.cluster.Transports;
import io.flotilla.gateway.json.FakeRegistry;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.SparseSequence;
import io.flotilla.model.record.payload.BatchValidator;
import io.flotilla.proto.v1.CommitOffsetsRequest;
import io.flotilla.proto.v1.CommitOffsetsResponse;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** A gateway on a manual loop and clock. The test plays the leaders. */
final class PublishFixture extends ManualLoop implements Transports, ProduceTransport {
    static final String TOPIC = "orders";
    static final TopicId TOPIC_ID = new TopicId(new UUID(1, 2));

    final List<Sent> sent = new ArrayList<>();
    final CompletableFuture<Long> controllerRevision = new CompletableFuture<>();
    final MemoryBudget budget = new MemoryBudget(1 << 20, 10_000, this);
    final GatewayContext context;
    final FakeRegistry registry = new FakeRegistry();
    final PublishApi api;
    int openStreams;
    long producerIds;
    ProducerIdSource controller = () -> CompletableFuture.completedFuture(++producerIds);

    boolean controllerLost;
    boolean throwing;
    private MetadataImage image = MetadataImage.EMPTY;
    private int leaderEpoch;

    /** A produce request, as its leader sees it. */
    record Sent(int broker, ProduceTransport.ProduceCommand command, ProduceTransport.StreamListener stream) {
        List<BatchView> batches() {
            List<BatchView> batches = new ArrayList<>();
            command.entries().forEach(entry -> batches.add(BatchView.at(entry, 0)));
            return batches;
        }

        long sequence() {
            return SparseSequence.of(batches().get(0));
        }

        void acknowledge(long offset) {
            stream.onResponse(new ProduceResult(command.correlationId(), offset, 0, 0, Durability.SYNCED, false, null));
        }

        void reject(ErrorCode code) {
            fail(FlotillaError.notApplied(code, "rejected ".repeat(500)));
        }

        void fail(FlotillaError error) {
            stream.onResponse(new ProduceResult(command.correlationId(), 0, 0, 0, Durability.SYNCED, false, error));
        }
    }

    PublishFixture() {
        for (int id = 1; id <= 2; id++) {
            image = image.withBrokers(image.brokers()
                    .with(new BrokerRegistration(
                            id,
                            new IncarnationId(new UUID(0, id)),
                            1,
                            Optional.empty(),
                            Map.of(BrokerRegistration.INTERNAL_LISTENER, new Endpoint("localhost", id)),
                            FeatureRange.CURRENT,
                            List.of(),
                            List.of(),
                            false,
                            false,
                            false)));
        }
        elect(1);
        TopicResolver topics = new TopicResolver(
                () -> image,
                () -> controllerRevision,
                () -> controllerRevision,
                (revision, caller) -> CompletableFuture.completedFuture(image),
                Authorizer.DISABLED);
        context = new GatewayContext(
                new Endpoint("localhost", 1),
                () -> image,
                () -> controllerLost,
                () -> false,
                () -> false,
                List::of,
                name -> false,
                topics,
                () -> controller.next(),
                this,
                List.of(this),
                List.of(this),
                budget,
                this,
                () -> new UUID(0, 0));
        api = new PublishApi(context, registry.context(context.budget()));
    }

    /** Gives the topic one partition per leader, in a new leader epoch. */
    void elect(int... leaders) {
        TopicImage topic = TopicImage.empty(TOPIC, TOPIC_ID);
        leaderEpoch++;
        for (int i = 0; i < leaders.length; i++) {
            topic = topic.withPartition(
                    i,
                    new PartitionState(
                            List.of(), List.of(), List.of(), leaders[i], leaderEpoch, 0, -1, PartitionPlan.NONE));
        }
        image = image.withTopics(image.topics().with(topic));
    }

    void configure(String key, String value) {
        TopicImage topic = image.topics().named(TOPIC).orElseThrow();
        image = image.withTopics(image.topics().with(topic.withConfig(key, Optional.of(value))));
    }

    void setFeatureLevel(int level) {
        image = image.withFeatureLevel(level);
    }

    void deleteTopic() {
        image = image.withTopics(image.topics().without(TOPIC_ID));
    }

    @Override
    public ProduceTransport.ProduceStream open(Endpoint broker, ProduceTransport.StreamListener listener) {
        if (throwing) {
            throw new IllegalStateException("a bug");
        }
        openStreams++;
        return new ProduceTransport.ProduceStream() {
            @Override
            public void send(ProduceTransport.ProduceCommand command) {
                assertThat(BatchValidator.validate(
                                command.copyTo(ByteBuffer.allocate(command.sizeBytes())), 1 << 20, true))
                        .isInstanceOf(BatchValidator.Valid.class);
                sent.add(new Sent(broker.port(), command, listener));
            }

            @Override
            public void close() {
                openStreams--;
            }
        };
    }

    @Override
    public ProduceTransport produce(CallContext caller, Executor loop) {
        return this;
    }

    @Override
    public void initProducer(Endpoint broker, long timeoutMs, ProduceTransport.IdentityListener listener) {
        throw new UnsupportedOperationException();
    }

    @Override
    public WatchTransport watch(CallContext caller, Executor loop) {
        throw new UnsupportedOperationException();
    }

    @Override
    public FetchTransport fetch(CallContext caller, Executor loop, boolean readCommitted) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<CommitOffsetsResponse> commitOffsets(CommitOffsetsRequest request, CallContext caller) {
        throw new AssertionError("publishers do not commit offsets");
    }

    @Override
    public Optional<LocalReplica> localReplica(PartitionId partition, CallContext caller) {
        return Optional.empty();
    }

    @Override
    public GroupTransport group(String group, CallContext caller, Executor loop) {
        throw new UnsupportedOperationException();
    }
}
