package io.flotilla.broker.replication.partition;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.remote.store.MemoryStore;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.RemotePorts;
import io.flotilla.broker.remote.store.RemoteSettings;
import io.flotilla.broker.remote.tiering.ManifestClient;
import io.flotilla.broker.remote.tiering.RemoteLogManager;
import io.flotilla.broker.replication.partition.context.PartitionTopicConfig;
import io.flotilla.broker.replication.partition.context.TieringConfig;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.RemoteGenerations;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicTiering;
import io.flotilla.proto.internal.v1.ManifestRequest;
import io.flotilla.proto.internal.v1.ManifestResponse;
import io.flotilla.proto.internal.v1.ManifestSummary;
import io.flotilla.proto.internal.v1.RemoteObject;
import io.flotilla.sim.disk.SimulatedDisk;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;

/** A real uploader for real partitions. The test plays the manifests' coordinator. */
final class TieringFixture implements ManifestClient {
    static final int OBJECT_BYTES = 10_000;
    static final long INTERVAL_MS = 1_000;

    final MemoryStore store = new MemoryStore();
    final ArrayDeque<Runnable> heldPuts = new ArrayDeque<>();
    final List<ManifestRequest> requests = new ArrayList<>();
    final RemoteLogManager manager;
    Predicate<ManifestRequest> dropsRequest = request -> false;
    Predicate<ManifestRequest> dropsResponse = request -> false;
    RemoteGenerations generations = new RemoteGenerations("0-a", List.of(), List.of());
    boolean storeDown;
    boolean holdsPuts;

    private final SimulatedLoop loop = new SimulatedLoop();
    private final Set<PartitionFixture> replicas = new LinkedHashSet<>();
    private final Map<Long, Manifest> manifests = new TreeMap<>();
    private long nonce;

    /** Follows the rules of {@link ManifestClient}. */
    static final class Manifest {
        final List<RemoteObject> objects = new ArrayList<>();
        long start;
        long end;
        boolean fullObjectsOnly;
        private int epoch;

        private ManifestResponse apply(ManifestRequest request) {
            if (request.hasFind()) {
                List<RemoteObject> found = objects.stream()
                        .filter(object ->
                                object.getNextOffset() > request.getFind().getOffset())
                        .limit(request.getFind().getMaxObjects())
                        .toList();
                return ManifestResponse.newBuilder().addAllObjects(found).build();
            }
            require(request.getLeaderEpoch() >= epoch, ErrorCode.FENCED_LEADER_EPOCH);
            epoch = request.getLeaderEpoch();
            if (request.hasCommit() && !objects.contains(request.getCommit())) {
                long base = request.getCommit().getBaseOffset();
                require(base == end || (objects.isEmpty() && base > end), ErrorCode.OFFSET_OUT_OF_RANGE);
                start = objects.isEmpty() ? base : start;
                end = request.getCommit().getNextOffset();
                objects.add(request.getCommit());
            }
            start = Math.max(start, request.getTrim().getStartOffset());
            end = Math.max(start, end);
            objects.removeIf(object -> object.getNextOffset() <= start);
            RemoteObject first = objects.isEmpty() ? RemoteObject.getDefaultInstance() : objects.get(0);
            var summary = ManifestSummary.newBuilder()
                    .setStartOffset(start)
                    .setEndOffset(end)
                    .setFullObjectsOnly(fullObjectsOnly)
                    .setObjects(objects.size())
                    .setSizeBytes(objects.stream()
                            .mapToLong(RemoteObject::getSizeBytes)
                            .sum())
                    .setFirstNewestMs(first.getNewestMs())
                    .setFirstSizeBytes(first.getSizeBytes());
            if (request.hasOpen()) {
                objects.forEach(object -> summary.addAllEpochs(object.getEpochsList()));
            }
            return ManifestResponse.newBuilder().setSummary(summary).build();
        }
    }

    TieringFixture() {
        this(OBJECT_BYTES, RemoteSettings.Scrub.OFF);
    }

    TieringFixture(int objectBytes, RemoteSettings.Scrub scrub) {
        var settings = new RemoteSettings(objectBytes, INTERVAL_MS, 0, 0, 0, 0, scrub);
        store.refuses = key -> storeDown;
        store.executor = task -> (holdsPuts ? (Executor) heldPuts::add : loop).execute(task);
        var ports = new RemotePorts(store, settings, loop, loop, () -> new SimulatedDisk("cache"));
        manager = new RemoteLogManager(
                ports,
                this,
                null,
                () -> Optional.of(new ObjectKeys("cluster", generations.current())),
                () -> generations,
                () -> new UUID(0, ++nonce),
                loop);
    }

    /** Replicas share a manifest if they have the same revision. */
    void configure(PartitionFixture replica, TopicTiering tiering, String... configs) {
        TopicImage topic = TopicImage.empty("orders", replica.partition.id().topic())
                .withTiering(tiering)
                .withConfig("retention.ms", Optional.of("-1"));
        for (String config : configs) {
            String[] parts = config.split("=", 2);
            topic = topic.withConfig(parts[0], Optional.of(parts[1]));
        }
        replicas.add(replica);
        replica.tiering = manager::onChange;
        replica.partition.configure(new PartitionTopicConfig(
                Durability.SYNCED, 1 << 20, topic.settings().log(), null, false, TieringConfig.of(topic, 0)));
        settle();
    }

    Manifest manifest(long revision) {
        return manifests.computeIfAbsent(revision, created -> new Manifest());
    }

    /** Runs the periodic tasks, without moving the replicas' clocks. */
    void intervals(int count) {
        for (int i = 0; i < count; i++) {
            loop.pass(INTERVAL_MS);
            replicas.forEach(replica -> replica.partition.deleteOldSegments());
            settle();
        }
    }

    void settle() {
        for (int i = 0; i < 8; i++) {
            replicas.forEach(PartitionFixture::settle);
            loop.run();
        }
    }

    void releasePuts() {
        holdsPuts = false;
        while (!heldPuts.isEmpty()) {
            heldPuts.remove().run();
        }
        settle();
    }

    private static void require(boolean holds, ErrorCode code) {
        if (!holds) {
            throw FlotillaError.notApplied(code, code.name()).exception();
        }
    }

    @Override
    public CompletableFuture<ManifestResponse> call(ManifestRequest request) {
        requests.add(request);
        return CompletableFuture.supplyAsync(
                () -> {
                    require(!dropsRequest.test(request), ErrorCode.REQUEST_TIMED_OUT);
                    ManifestResponse response =
                            manifest(request.getId().getTieredRevision()).apply(request);
                    require(!dropsResponse.test(request), ErrorCode.REQUEST_TIMED_OUT);
                    return response;
                },
                loop);
    }
}
