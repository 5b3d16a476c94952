package io.flotilla.broker.coordinator.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.manifest.core.ManifestCore;
import io.flotilla.broker.coordinator.runtime.RuntimeFixture;
import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.remote.store.MemoryStore;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.RemoteSettings;
import io.flotilla.broker.remote.tiering.ManifestClient;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.RemoteGenerations;
import io.flotilla.model.image.TopicTiering;
import io.flotilla.proto.internal.v1.EpochStart;
import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.internal.v1.ManifestSummary;
import io.flotilla.proto.internal.v1.RemoteObject;
import io.flotilla.proto.internal.v1.RemoteStorageOperation;
import io.flotilla.proto.internal.v1.RetainedCheckpoints;
import io.flotilla.proto.internal.v1.TrimManifest;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.pcollections.TreePMap;

/** Broker 1, which coordinates the manifest of the tiered partition orders-0, and a bucket of empty objects. */
final class ManifestFixture {
    static final String FIRST = "0-a";
    static final int OBJECTS_MAX = 2_000;

    final RuntimeFixture broker = new RuntimeFixture(InternalTopic.REMOTE);
    final MemoryStore store = new MemoryStore();
    final NavigableSet<String> bucket = store.objects.navigableKeySet();
    final Set<String> undeletable = new TreeSet<>();
    final List<RemoteStorageOperation> proposals = new ArrayList<>();
    final ManifestCoordinator coordinator =
            new ManifestCoordinator(broker.ports(), 400L * OBJECTS_MAX * ManifestCoordinator.SHARDS);
    final SimulatedLoop loop = new SimulatedLoop();
    final PageStore pages = new PageStore(store, broker.image().clusterId());
    ManifestClient client = newClient();
    final CurrentGeneration generation = new CurrentGeneration(
            1,
            new CurrentGeneration.Ports(
                    store,
                    broker::image,
                    () -> CompletableFuture.completedFuture(true),
                    operation -> CompletableFuture.completedFuture(proposals.add(operation)),
                    UUID::randomUUID));
    final Heartbeats heartbeats = new Heartbeats(
            broker.image().clusterId(), generation, store, broker.ports().clock());
    final ObjectCleaner cleaner = new ObjectCleaner(coordinator, generation, heartbeats, store, Runnable::run);
    final PartitionId partition = new PartitionId(
            broker.image().topics().named("orders").orElseThrow().id(), 0);
    ManifestId id;
    RemoteSettings.Pages pageLimits = new RemoteSettings.Pages(2, 4);
    int epoch = 1;
    private long nonce = -1;

    ManifestFixture() {
        store.refuses = undeletable::contains;
        broker.listen(coordinator).atFeatureLevel(FeatureRange.REMOTE_STORAGE).elect(1);
        setGenerations(FIRST, List.of(), List.of());
        enableTiering();
    }

    /** With an empty cache. */
    ManifestClient newClient() {
        return new PagedManifests(coordinator::handle, new PageCache(pages, loop));
    }

    CompletableFuture<?> startPageWriter() {
        return new PageWriter(coordinator, generation, pages, pageLimits, () -> nonce--, Runnable::run).run();
    }

    /** Runs the page writer until it writes no more. */
    void writePages() {
        int puts;
        do {
            puts = store.puts;
            await(startPageWriter());
        } while (store.puts > puts);
    }

    List<String> pageKeys() {
        return bucket.stream().filter(key -> key.contains("/pages/")).toList();
    }

    void setGenerations(String current, List<String> inherited, List<String> adopted) {
        broker.change(new MetadataRecord.RemoteGenerationsSet(new RemoteGenerations(current, inherited, adopted)));
        store.add(keys(current).marker());
        await(generation.poll());
    }

    void enableTiering() {
        long revision = broker.image().revision() + 1;
        broker.change(
                new MetadataRecord.TopicTieringSet(partition.topic(), new TopicTiering(revision, TreePMap.empty())));
        id = TieredLog.manifestId(partition, revision);
        open(epoch);
    }

    ManifestSummary open(int leaderEpoch) {
        epoch = leaderEpoch;
        return await(client.open(id, leaderEpoch));
    }

    RemoteObject upload(long base, long next) {
        RemoteObject object = RemoteObject.newBuilder()
                .setGeneration(broker.image().remote().current())
                .setBaseOffset(base)
                .setNextOffset(next)
                .setLeaderEpoch(epoch)
                .setNonce(nonce--)
                .setSizeBytes(100)
                .addEpochs(EpochStart.newBuilder().setEpoch(epoch).setStartOffset(base))
                .build();
        store.add(key(object));
        return object;
    }

    ManifestSummary commit(RemoteObject object) {
        return await(client.commit(id, object.getLeaderEpoch(), object));
    }

    /** Uploads and commits an object, and returns its key. */
    String add(long base, long next) {
        RemoteObject object = upload(base, next);
        commit(object);
        return key(object);
    }

    ManifestSummary trim(long startOffset) {
        return await(client.trim(
                id, epoch, TrimManifest.newBuilder().setStartOffset(startOffset).build()));
    }

    void retain(long oldest, long newest, Long... pinned) {
        await(coordinator.retain(
                0,
                RetainedCheckpoints.newBuilder()
                        .setOldest(oldest)
                        .setNewest(newest)
                        .addAllPinned(List.of(pinned))
                        .build()));
    }

    /** Deletes and sweeps, and returns the tiered objects that remain. */
    List<String> clean() {
        await(cleaner.deleteRemoved());
        await(cleaner.sweep());
        return bucket.stream().filter(key -> key.contains("/logs/")).toList();
    }

    ManifestCore.Usage usage() {
        return await(coordinator.usage()).get(0);
    }

    ObjectKeys keys(String name) {
        return new ObjectKeys(broker.image().clusterId(), name);
    }

    String key(RemoteObject object) {
        return ObjectKeys.of(broker.image().clusterId(), partition, object);
    }

    <T> T await(CompletableFuture<T> future) {
        broker.advanceMs(1);
        for (int i = 0; i < 2_000 && !future.isDone(); i++) {
            loop.run();
            broker.runLoop();
        }
        assertThat(future).isDone();
        return future.join();
    }
}
