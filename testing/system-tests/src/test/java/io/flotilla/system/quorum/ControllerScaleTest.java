package io.flotilla.system.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.loop.ScheduledControlLoop;
import io.flotilla.broker.membership.metadata.AppliedMetadata;
import io.flotilla.broker.membership.metadata.FeedOutage;
import io.flotilla.broker.membership.metadata.FollowerEvents;
import io.flotilla.broker.membership.metadata.FollowerSettings;
import io.flotilla.broker.membership.metadata.GrpcMetadataFeed;
import io.flotilla.broker.membership.metadata.KnownVoters;
import io.flotilla.broker.membership.metadata.MetadataFollower;
import io.flotilla.broker.peer.GrpcChannels;
import io.flotilla.broker.replication.replica.ReplicaChange;
import io.flotilla.broker.replication.replica.ReplicaChange.Role;
import io.flotilla.broker.replication.replica.ReplicaChanges;
import io.flotilla.broker.request.rpc.PeerChannelOptions;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.MetadataRecord.PartitionSet;
import io.flotilla.model.delta.Replay;
import io.flotilla.model.delta.Snapshot;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.BrokerLoads;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.MetadataRecords;
import io.flotilla.proto.internal.v1.AdministerRequest;
import io.flotilla.proto.internal.v1.ControllerServiceCreateTopicsRequest;
import io.flotilla.proto.internal.v1.ControllerServiceGrpc;
import io.flotilla.proto.internal.v1.PartitionProposal;
import io.flotilla.proto.v1.NewTopic;
import io.flotilla.quorum.command.ImageDigest;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.ServerProperties;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import io.flotilla.testkit.internal.InProcessNode;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs a controller node against {@link SimulatedBroker}s, and prints what each operation takes. One real metadata feed
 * client stands for the brokers' images. {@code -Dflotilla.controller.brokers}, {@code .partitions} and {@code .topics}
 * set the size.
 */
class ControllerScaleTest {
    private static final int BROKERS = Integer.getInteger("flotilla.controller.brokers", 10);
    private static final int PARTITIONS = Integer.getInteger("flotilla.controller.partitions", 5_000);
    private static final int TOPICS = Integer.getInteger("flotilla.controller.topics", PARTITIONS / 100);
    private static final int OBSERVER = 2;
    private static final int VICTIM = 3;
    private static final Clock CLOCK = new SystemClock();

    private final ClusterLayout layout = new ClusterLayout(List.of(1), List.of(1), List.of(), false);
    private final Map<Integer, SimulatedBroker> brokers = new ConcurrentSkipListMap<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final ScheduledExecutorService metadataThread = Executors.newSingleThreadScheduledExecutor();
    private final ControlLoop loop = new ScheduledControlLoop(metadataThread);
    private final AppliedMetadata applied = new AppliedMetadata(loop, List.of(this::onChange));
    private final GrpcChannels channels = new GrpcChannels(endpoint -> connect());
    private final ReplicaChanges changes = new ReplicaChanges(OBSERVER, SimulatedBroker.incarnation(OBSERVER, 1));
    private final NavigableMap<PartitionId, Role> roles = new TreeMap<>();
    private final LongAccumulator heartbeatNanosMax = new LongAccumulator(Math::max, 0);
    private final Set<Integer> fenced = new ConcurrentSkipListSet<>();
    private String clusterId = "";

    @AfterEach
    void stopBrokers() {
        timer.shutdownNow();
        metadataThread.shutdownNow();
        brokers.values().forEach(SimulatedBroker::close);
        channels.close();
    }

    @Test
    void onlyTheKilledBrokerIsFencedAndItsLeadersReturn(@TempDir Path home) throws Exception {
        Map<String, String> properties = layout.properties(1, home, false);
        properties.put("max.broker.partitions", Integer.toString(PARTITIONS));
        properties.put("leader.imbalance.check.interval.seconds", "1");
        // A JVM pause of two timeouts deposes even a sole voter, and simulated brokers do not reconnect.
        properties.put("controller.quorum.election.timeout.ms", "30000");
        NodeConfig config = NodeConfig.of("test", ServerProperties.of("test", properties, Map.of()));
        clusterId = config.clusterId();
        long empty = liveHeap();
        try (var controller = new InProcessNode(config)) {
            controller.start();
            awaitController(topic("probe", 1, 1), "INVALID_REPLICATION_FACTOR");
            var unused = timer.scheduleWithFixedDelay(
                    () -> brokers.values().forEach(SimulatedBroker::heartbeat), 0, 100, TimeUnit.MILLISECONDS);
            IntStream.range(OBSERVER, OBSERVER + BROKERS).forEach(id -> start(id, 1));
            await(() -> brokers.values().stream().allMatch(SimulatedBroker::isUnfenced));
            fill();
            failOver();
            step("controlled shutdown", () -> {
                broker(VICTIM).beginShutdown();
                await(broker(VICTIM)::mayShutDown);
            });
            await(() -> loads().of(VICTIM).leaderships() == 0);
            brokers.remove(VICTIM).close();
            await(() -> image().brokers().broker(VICTIM).orElseThrow().fenced());
            start(VICTIM, 3).follow(image());
            grow();
            step("digest", () -> ImageDigest.comparison(image()));
            assertThat(fenced).containsExactly(VICTIM);

            metadataThread.shutdownNow();
            printHeap(empty);
            step("stop, writing a snapshot", controller::shutDown);
        }
        try (var controller = new InProcessNode(config)) {
            step("start from the snapshot", () -> {
                controller.start();
                awaitController(topic("last", 1, 1), "TOPIC_ALREADY_EXISTS");
            });
        }
    }

    private void fill() {

        int each = PARTITIONS / TOPICS;
        step(
                "create",
                () -> Lists.partition(
                                IntStream.range(0, TOPICS)
                                        .mapToObj(number -> topic("topic-" + number, each, 3))
                                        .toList(),
                                10_000 / each)
                        .forEach(topics -> assertThat(create(topics, false)).containsOnly("")));

        step("snapshot to a broker, applied", () -> {
            followWithRealClient();
            await(() -> image().topics().partitionCount() == each * TOPICS);
        });

        brokers.values().forEach(broker -> broker.follow(image()));
        step("create one more topic", () -> {
            assertThat(create(List.of(topic("last", 1, 3)), false)).containsOnly("");
            awaitEverywhere(() -> image().topics().named("last").isPresent());
        });
    }

    private void failOver() {
        BrokerLoads before = loads();
        step("fence a killed broker", () -> {
            brokers.remove(VICTIM).close();
            awaitEverywhere(() -> loads().of(VICTIM).leaderships() == 0);
        });
        assertThat(loads().leaderless()).isZero();
        assertThat(loads().total().underReplicated())
                .isEqualTo(before.of(VICTIM).replicas());
        step("register and unfence it", () -> {
            start(VICTIM, 2).follow(image());
            awaitEverywhere(() -> image().brokers().eligible(VICTIM));
        });
        List<PartitionSet> shrunk = new ArrayList<>();
        Snapshot.records(image(), record -> {
            if (record instanceof PartitionSet set && set.state().isr().size() < 3) {
                shrunk.add(set);
            }
        });
        step("rejoin the ISRs", () -> {
            proposeFullIsr(shrunk.stream(), image());
            awaitEverywhere(() -> loads().total().underReplicated() == 0);
        });
        step("return its leaders", () -> awaitEverywhere(() -> loads().total().displaced() == 0));
        assertThat(loads()).isEqualTo(before);
    }

    private void grow() {
        int added = Math.max(1, BROKERS / 10);
        step("snapshots to " + added + " new brokers", () -> {
            IntStream.range(0, added)
                    .forEach(number -> start(OBSERVER + BROKERS + number, 1).follow(MetadataImage.EMPTY));
            awaitEverywhere(() -> image().brokers().eligible().size() == BROKERS + added);
        });
        int replicas = loads().total().replicas();
        step("plan a rebalance onto them", () -> {
            var request = AdministerRequest.newBuilder();
            request.getOperationBuilder().getRebalanceBuilder();
            var unused = calls().administer(request.build());
            await(() -> loads().total().replicas() > replicas);
        });
    }

    /** Computes one broker's roles, and resigns on behalf of every leader whose successor is planned. */
    private void onChange(MetadataChange change) {
        for (ReplicaChange local : changes.of(change, roles)) {
            if (local instanceof Role role) {
                roles.put(role.id(), role);
            }
        }
        change.after().brokers().all().stream()
                .filter(broker -> broker.fenced() && change.before().brokers().eligible(broker.brokerId()))
                .forEach(broker -> fenced.add(broker.brokerId()));
        change.delta()
                .ifPresent(delta -> proposeFullIsr(
                        delta.records().stream()
                                .filter(PartitionSet.class::isInstance)
                                .map(PartitionSet.class::cast)
                                .filter(set -> set.state().plan().movesLeader()),
                        change.after()));
    }

    private void proposeFullIsr(Stream<PartitionSet> partitions, MetadataImage image) {
        Map<Integer, List<PartitionProposal>> byLeader = new TreeMap<>();
        partitions.forEach(set -> {
            PartitionState state = set.state();
            var proposal = PartitionProposal.newBuilder()
                    .setTopicId(Ids.bytes(set.topic()))
                    .setPartition(set.partition())
                    .setLeaderEpoch(state.leaderEpoch())
                    .setPartitionEpoch(state.partitionEpoch())
                    .setResign(state.plan().movesLeader());
            state.replicaIds()
                    .forEach(id -> proposal.addIsrBuilder()
                            .setBrokerId(id)
                            .setBrokerEpoch(
                                    image.brokers().broker(id).orElseThrow().epoch()));
            byLeader.computeIfAbsent(state.leader(), id -> new ArrayList<>()).add(proposal.build());
        });
        byLeader.forEach((leader, proposals) -> broker(leader).propose(proposals));
    }

    private void followWithRealClient() {
        var events = new FollowerEvents() {
            @Override
            public void onActiveController(Endpoint controller) {}

            @Override
            public long controllerRevision() {
                return 0;
            }

            @Override
            public void onOutage(FeedOutage outage) {}

            @Override
            public void onRefused(FlotillaError reason) {
                throw reason.exception();
            }
        };
        var voters = new KnownVoters(List.of(Endpoint.parse(layout.internal(1))), null);
        new MetadataFollower(
                        loop,
                        new GrpcMetadataFeed(channels, clusterId, OBSERVER),
                        FollowerSettings.of(voters),
                        applied,
                        events)
                .start();
    }

    /** It advertises a reserved port that is not open, so the controller's probes are refused. */
    private SimulatedBroker start(int id, int run) {
        var broker =
                new SimulatedBroker(connect(), id, run, layout.client(1), clusterId, heartbeatNanosMax::accumulate);
        brokers.put(id, broker);
        return broker;
    }

    private ManagedChannel connect() {
        return PeerChannelOptions.configure(NettyChannelBuilder.forAddress("127.0.0.1", layout.internalPort(1)))
                .usePlaintext()
                .build();
    }

    private ControllerServiceGrpc.ControllerServiceBlockingStub calls() {
        return ControllerServiceGrpc.newBlockingStub(channels.to(Endpoint.parse(layout.internal(1))));
    }

    private static NewTopic topic(String name, int partitions, int replicas) {
        return NewTopic.newBuilder()
                .setName(name)
                .setPartitions(partitions)
                .setReplicationFactor(replicas)
                .build();
    }

    /** Returns each topic's error code, or an empty string. */
    private List<String> create(List<NewTopic> topics, boolean validateOnly) {
        var request = ControllerServiceCreateTopicsRequest.newBuilder();
        request.getRequestBuilder().addAllTopics(topics).setValidateOnly(validateOnly);
        return calls().createTopics(request.build()).getResponse().getResultsList().stream()
                .map(result -> result.getError().getReason())
                .toList();
    }

    private void awaitController(NewTopic probe, String expected) {
        await(() -> {
            try {
                return create(List.of(probe), true).contains(expected);
            } catch (StatusRuntimeException notActiveYet) {
                return false;
            }
        });
    }

    private void awaitEverywhere(BooleanSupplier condition) {
        await(condition);
        long revision = image().revision();
        await(() -> brokers.values().stream().allMatch(broker -> broker.revision() >= revision));
    }

    private static void await(BooleanSupplier condition) {
        Await.until("the step is complete", Duration.ofMinutes(1), condition);
    }

    private void step(String name, Runnable action) {
        heartbeatNanosMax.reset();
        long startNanos = CLOCK.nanos();
        action.run();
        System.out.printf(
                "controller scale: %-32s %6d ms, slowest heartbeat %4d ms%n",
                name, (CLOCK.nanos() - startNanos) / 1_000_000, heartbeatNanosMax.get() / 1_000_000);
    }

    /** Measures a broker's share on a copy of its image. */
    private void printHeap(long empty) {
        long total = liveHeap();
        List<MetadataRecord> records = new ArrayList<>();
        MetadataImage image = image();
        Snapshot.records(image, record -> records.add(MetadataRecords.ofMessage(MetadataRecords.toMessage(record))));
        MetadataImage copy = Replay.all(MetadataImage.EMPTY, records);
        records.clear();
        long broker = liveHeap() - total;
        assertThat(copy.topics().loads()).isEqualTo(image.topics().loads());
        System.out.printf(
                "controller scale: heap per partition: controller %d B, broker %d B%n",
                (total - empty - broker) / PARTITIONS, broker / PARTITIONS);
    }

    private static long liveHeap() {
        var memory = ManagementFactory.getMemoryMXBean();
        memory.gc();
        return memory.getHeapMemoryUsage().getUsed();
    }

    private SimulatedBroker broker(int id) {
        return Objects.requireNonNull(brokers.get(id));
    }

    private MetadataImage image() {
        return applied.image();
    }

    private BrokerLoads loads() {
        return image().topics().loads();
    }
}
