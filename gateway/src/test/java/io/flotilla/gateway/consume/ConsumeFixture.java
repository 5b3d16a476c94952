package io.flotilla.gateway.consume;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import io.flotilla.broker.request.api.data.DataPath;
import io.flotilla.broker.request.api.data.LocalReplica;
import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.client.internal.batch.ProduceTransport;
import io.flotilla.client.internal.fetch.FetchTransport;
import io.flotilla.client.internal.group.GroupTransport;
import io.flotilla.client.internal.routing.BrokerNode;
import io.flotilla.client.internal.routing.MetadataUpdate;
import io.flotilla.client.internal.routing.PartitionView;
import io.flotilla.client.internal.routing.TopicView;
import io.flotilla.client.internal.routing.WatchTransport;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.cluster.ManualLoop;
import io.flotilla.gateway.cluster.TopicResolver;
import io.flotilla.gateway.cluster.Transports;
import io.flotilla.gateway.json.FakeRegistry;
import io.flotilla.gateway.stream.ConsumeSession;
import io.flotilla.gateway.stream.Limits;
import io.flotilla.gateway.stream.ResponseSink;
import io.flotilla.gateway.stream.StreamSession;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.v1.CommitOffsetsRequest;
import io.flotilla.proto.v1.CommitOffsetsResponse;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ConsumeResponse;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** A gateway on a manual loop and clock, with one topic of two partitions on an in-memory leader. */
public final class ConsumeFixture extends ManualLoop implements Transports {
    static final String TOPIC = "orders";
    public static final TopicId TOPIC_ID = new TopicId(new UUID(1, 2));
    private static final Endpoint BROKER = new Endpoint("localhost", 1);
    static final Endpoint OTHER_BROKER = new Endpoint("localhost", 2);

    public final MemoryBudget budget = new MemoryBudget(64 << 20, 10_000, this);
    final FakeLeader leader = new FakeLeader(this);
    final FakeCoordinator coordinator = new FakeCoordinator(this);
    public final GatewayContext context;
    public long peakBytes;
    List<String> watchedTopics = List.of();

    private final OutboundStreams api;
    private final List<StreamSession> sessions = new ArrayList<>();
    private final List<Runnable> watchers = new ArrayList<>();
    Runnable afterTask = () -> {};
    boolean controllerLost;
    CompletableFuture<Long> controllerRevision = CompletableFuture.completedFuture(1L);
    private Runnable catchUp = () -> {};
    List<Integer> unreachable = List.of();
    List<Integer> isolatedPartitions = List.of();

    /** Null unless the broker has a {@link LocalLog}. */
    @Nullable
    DataPath local;

    /** Of the connections of later streams. */
    @Nullable
    ManualLoop eventLoop;

    private int secondLeader = 1;
    private MetadataImage image = MetadataImage.EMPTY;

    final class Sink<R> implements ResponseSink<R> {
        private static final Interner<Object> RESPONSES = Interners.newWeakInterner();

        final List<R> responses = new ArrayList<>();
        private final CallMemory memory = budget.connect(reason -> {
                    throw new AssertionError("evicted: " + reason);
                })
                .openAccount();

        /** The client stops reading after this many responses. */
        int capacity = Integer.MAX_VALUE;

        /** "open", "OK" or the error. */
        String status = "open";

        long skippedBytes;

        /** The client is over its quota after this many skipped bytes. */
        long skippedBytesMax = Long.MAX_VALUE;

        Runnable onSend = () -> {};

        @Override
        public boolean isReady() {
            return responses.size() < capacity && skippedBytes <= skippedBytesMax;
        }

        @Override
        public void send(R response) {
            assertThat(status).isEqualTo("open");
            // A thousand copies of one large response would fill the heap.
            @SuppressWarnings("unchecked") // equal messages have the same class
            R shared = (R) RESPONSES.intern(response);
            responses.add(shared);
            onSend.run();
        }

        @Override
        public void onSkipped(long bytes) {
            skippedBytes += bytes;
        }

        @Override
        public void complete() {
            status = "OK";
        }

        @Override
        public void fail(FlotillaError error) {
            status = error.code() + ": " + error.message();
        }

        @Override
        public @Nullable Executor eventLoop() {
            return eventLoop;
        }

        @Override
        public CallMemory memory() {
            return memory;
        }

        R last() {
            return responses.get(responses.size() - 1);
        }
    }

    final FakeRegistry registry = new FakeRegistry();

    public ConsumeFixture() {
        createTopic(TOPIC_ID);
        TopicResolver topics = new TopicResolver(
                () -> image,
                () -> controllerRevision,
                () -> controllerRevision,
                (revision, caller) -> {
                    if (revision > image.revision()) {
                        catchUp.run();
                    }
                    return CompletableFuture.completedFuture(image);
                },
                Authorizer.DISABLED);
        context = new GatewayContext(
                BROKER,
                () -> image,
                () -> controllerLost,
                () -> false,
                () -> false,
                () -> unreachable,
                name -> isolatedPartitions.contains(name.partition()),
                topics,
                CompletableFuture::new,
                this,
                List.of(this),
                List.of(this),
                budget,
                this,
                () -> new UUID(0, 0));
        api = new OutboundStreams(context, registry.context(budget));
    }

    void createTopic(TopicId id) {
        TopicImage topic =
                TopicImage.empty(TOPIC, id).withPartition(0, ledBy(1)).withPartition(1, ledBy(secondLeader));
        image = image.withTopics(MetadataImage.EMPTY.topics().with(topic)).withRevision(image.revision() + 1);
    }

    /** The broker falls back to an older state of the topic, with one partition, until it asks the controller. */
    void lagBehind(TopicId id) {
        MetadataImage latest = image.withRevision(image.revision() + 1);
        image = image.withTopics(
                MetadataImage.EMPTY.topics().with(TopicImage.empty(TOPIC, id).withPartition(0, ledBy(1))));
        controllerRevision = CompletableFuture.completedFuture(latest.revision());
        catchUp = () -> image = latest;
    }

    /** Starts a new leader epoch. */
    void electLeaderAgain() {
        leader.epoch++;
        createTopic(TOPIC_ID);
        watchers.forEach(Runnable::run);
    }

    private PartitionState ledBy(int broker) {
        return new PartitionState(List.of(), List.of(), List.of(), broker, leader.epoch, 0, -1, PartitionPlan.NONE);
    }

    /** Makes broker 2 the leader of partition 1, for the streams that subscribe later. */
    void spreadLeaders() {
        secondLeader = 2;
        createTopic(TOPIC_ID);
    }

    void placeCoordinatorOn(int broker) {
        TopicImage offsets = TopicImage.empty(InternalTopic.OFFSETS.name(), new TopicId(new UUID(3, 4)));
        image = image.withTopics(image.topics().with(offsets.withPartition(0, ledBy(broker))));
    }

    void setFeatureLevel(int level) {
        image = image.withFeatureLevel(level);
    }

    Sink<ReadResponse> read(ReadRequest.Builder request, int capacity) {
        return read(request, null, CallContext.internal("test"), capacity);
    }

    Sink<ReadResponse> read(
            ReadRequest.Builder request, @Nullable Map<Integer, Long> ends, CallContext caller, int capacity) {
        Sink<ReadResponse> sink = new Sink<>();
        sink.capacity = capacity;
        sessions.add(api.read(request.setTopic(TOPIC).build(), ends, caller, sink));
        pass(0);
        return sink;
    }

    /** As {@link #read}, for a gRPC client. */
    Sink<ReadResponse> readOverGrpc(ReadRequest.Builder request, int capacity) {
        Sink<ReadResponse> sink = new Sink<>();
        sink.capacity = capacity;
        sessions.add(api.read(
                request.setTopic(TOPIC).build(),
                CallContext.internal("test"),
                new DecodingSink<>(sink, ReadResponse.parser())));
        pass(0);
        return sink;
    }

    ConsumeSession<ConsumeRequest> consume(Sink<ConsumeResponse> sink) {
        ConsumeSession<ConsumeRequest> session =
                api.consume(CallContext.internal("test"), new DecodingSink<>(sink, ConsumeResponse.parser()));
        sessions.add(session);
        return session;
    }

    void resume(Sink<?> sink) {
        sink.capacity = Integer.MAX_VALUE;
        sessions.forEach(StreamSession::onReady);
        pass(1_000);
    }

    /** The client reads one more response. */
    void takeOne(Sink<?> sink) {
        sink.capacity = sink.responses.size() + 1;
        sessions.forEach(StreamSession::onReady);
        pass(0);
    }

    void cancelAll() {
        sessions.forEach(StreamSession::cancel);
        pass(2 * Limits.TIMEOUT_MS);
    }

    void assertNothingLeaks() {
        cancelAll();
        assertThat(budget.usedBytes()).isZero();
        assertThat(leader.openStreams).isZero();
        assertThat(hasTimers()).isFalse();
    }

    @Override
    protected void afterTask() {
        afterTask.run();
        peakBytes = Math.max(peakBytes, budget.usedBytes());
    }

    private MetadataUpdate snapshot() {
        int epoch = image.topics()
                .named(TOPIC)
                .map(topic -> topic.partitions().getFirst().leaderEpoch())
                .orElse(0);
        PartitionView partition = new PartitionView(1, epoch, epoch, List.of(1), List.of(1), List.of());
        PartitionView second = new PartitionView(secondLeader, 0, 0, List.of(1, 2), List.of(1, 2), List.of());
        return new MetadataUpdate(
                new MetadataUpdate.Point("history", 1 + epoch),
                true,
                true,
                new MetadataUpdate.Brokers(
                        List.of(new BrokerNode(1, BROKER, "", false), new BrokerNode(2, OTHER_BROKER, "", false)),
                        List.of()),
                new MetadataUpdate.Topics(
                        List.of(new TopicView(TOPIC, TOPIC_ID, List.of(partition, second), Map.of())), List.of()));
    }

    @Override
    public WatchTransport watch(CallContext caller, Executor loop) {
        return new WatchTransport() {
            @Override
            public Watch open(Endpoint broker, Request request, Listener listener) {
                watchedTopics = List.copyOf(request.topics());
                Runnable update = () -> loop.execute(() -> listener.updated(snapshot()));
                update.run();
                watchers.add(update);
                return () -> watchers.remove(update);
            }

            @Override
            public void probe(Endpoint broker, long timeoutMs, ProbeListener listener) {
                loop.execute(listener::alive);
            }
        };
    }

    @Override
    public ProduceTransport produce(CallContext caller, Executor loop) {
        throw new AssertionError("consumers do not produce");
    }

    @Override
    public FetchTransport fetch(CallContext caller, Executor loop, boolean readCommitted) {
        return leader.transport(loop);
    }

    @Override
    public CompletableFuture<CommitOffsetsResponse> commitOffsets(CommitOffsetsRequest request, CallContext caller) {
        throw new AssertionError("TransactTest covers transactional streams");
    }

    @Override
    public Optional<LocalReplica> localReplica(PartitionId partition, CallContext caller) {
        return Optional.ofNullable(local).flatMap(path -> LocalReplica.find(path, partition, caller));
    }

    @Override
    public GroupTransport group(String group, CallContext caller, Executor loop) {
        coordinator.loop = loop;
        return coordinator;
    }
}
