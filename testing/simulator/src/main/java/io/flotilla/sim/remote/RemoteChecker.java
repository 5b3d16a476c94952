package io.flotilla.sim.remote;

import io.flotilla.broker.remote.backup.CheckpointKey;
import io.flotilla.broker.remote.backup.Checkpoints;
import io.flotilla.broker.remote.backup.Pins;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.record.BatchView;
import io.flotilla.proto.internal.v1.ManifestPageContent;
import io.flotilla.proto.internal.v1.ManifestValue;
import io.flotilla.proto.internal.v1.PageRange;
import io.flotilla.proto.internal.v1.RemoteObject;
import io.flotilla.sim.bucket.SimulatedBucket;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.RunObserver;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.check.StoredLog;
import io.flotilla.sim.invariant.Predicate;
import io.flotilla.sim.node.ClockHistory;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.node.NodeSettings;
import io.flotilla.sim.world.World;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;

/** Follows the committed manifests and the bucket, and runs the invariants of this package on them. Not thread-safe. */
public final class RemoteChecker implements Predicate, RunObserver {
    /** What a run needs to be non-vacuous. Checkpoints count only if the run takes any. */
    private static final Map<String, Long> COUNTS_MIN = Map.of(
            "remote: objects committed",
            10L,
            "remote: tiered ranges downloaded",
            10L,
            "remote: requests with a fault",
            5L,
            "remote: checkpoints",
            5L);

    private static final int RESTORED_ONE_IN = 4;
    private static final int PINNED_ONE_IN = 7;
    private static final int PINS_MAX = 2;
    private static final String PIN_OWNER = "simulator";

    final ClusterView cluster;
    final SimulatedBucket bucket;
    final ClockHistory clocks;

    private final World world;
    private final Manifests manifests = new Manifests(this::page);
    private final LocalOrRemote localOrRemote = new LocalOrRemote(this);
    private final ObjectsMatchLog objects = new ObjectsMatchLog(this);
    private final CheckpointComplete complete = new CheckpointComplete(this);
    private final CheckpointAtomic atomic = new CheckpointAtomic(this);
    /** How far each manifest shard has been applied. */
    private final Map<PartitionId, Long> applied = new TreeMap<>();
    /** The objects that each restorable checkpoint names, by its number. */
    private final NavigableMap<Long, Set<String>> restorable = new TreeMap<>();

    /** The objects in each page that was read, by its key. */
    private final Map<String, List<RemoteObject>> pages = new HashMap<>();

    private final Set<PartitionId> lossy = new TreeSet<>();
    private final Deque<Long> pinned = new ArrayDeque<>();
    private boolean pinning = true;

    public RemoteChecker(ClusterView cluster, SimulatedBucket bucket, World world, List<Node> nodes) {
        this.cluster = cluster;
        this.bucket = bucket;
        this.world = world;
        this.clocks = new ClockHistory(world, nodes);
        bucket.onChange(this::onBucketChange);
    }

    @Override
    public String name() {
        return "NamedObjectsExist";
    }

    /** True also for a run without remote storage. */
    public static boolean isNonVacuous(Map<String, Long> counts) {
        return COUNTS_MIN.entrySet().stream()
                .allMatch(min -> counts.getOrDefault(min.getKey(), min.getValue()) >= min.getValue());
    }

    /** Reports the activity counts by name. */
    public void count(ObjLongConsumer<String> counts) {
        COUNTS_MIN.keySet().stream()
                .filter(name -> hasBackup() || !name.endsWith("checkpoints"))
                .forEach(name -> counts.accept(name, 0));
        bucket.counts().forEach(counts::accept);
    }

    @Override
    public void afterEvent(ClusterView view, EventChanges changed) {
        if (changed.controller()) {
            cluster.partitions().stream()
                    .filter(partition -> !isLossless(partition))
                    .forEach(lossy::add);
            permitDeletionOfDisabled();
        }
        localOrRemote.afterEvent(view, changed);
    }

    @Override
    public void wholeLogs(ClusterView view) {
        objects.wholeLogs(view);
    }

    @Override
    public void healed(ClusterView view) {
        atomic.healed(view);
    }

    @Override
    public void committed(ReplicaView leader, long from, long to) {
        complete.onCommitted(leader.partition(), to);
        committedByDeposedLeader(leader, to);
    }

    /** Does not wait for the partition's history, because brokers act on a commit at once. */
    @Override
    public void committedByDeposedLeader(ReplicaView leader, long to) {
        PartitionId shard = leader.partition();
        if (topicOf(shard).equals(InternalTopics.REMOTE)) {
            while (applied.getOrDefault(shard, 0L) < to) {
                StoredBatch batch = batchAt(leader, applied.getOrDefault(shard, 0L));
                manifests.apply(batch, this::onManifestRecord);
                applied.put(shard, batch.nextOffset());
            }
            permitDeletionOfDisabled();
        }
    }

    /** From any replica that has the leader's batch, because a flipped bit hides the rest of a log. */
    private StoredBatch batchAt(ReplicaView leader, long offset) {
        int epoch = leader.log().orElseThrow().epochs().epochAt(offset);
        return cluster.replicas(leader.partition()).stream()
                .flatMap(replica -> replica.stored().at(offset).stream())
                .filter(batch -> batch.leaderEpoch() == epoch)
                .findFirst()
                .orElseThrow(() ->
                        new IllegalStateException("no replica has the committed offset " + offset + " of " + leader));
    }

    private void onManifestRecord(Manifests.Manifest manifest, ManifestValue value) {
        PartitionId partition = manifest.partition;
        if (value.hasObject()) {
            RemoteObject object = value.getObject();
            world.trace().say("manifest", "commits %s, to offset %d", manifest.key(object), object.getNextOffset());
            bucket.count("objects committed");
            objects.onCommit(manifest, object);
            cluster.histories().uploaded(partition, object.getNextOffset());
        } else if (value.hasRange()) {
            PageRange range = value.getRange();
            String key = manifest.key(range);
            world.trace().say("manifest", "has [%d, %d) in %s", range.getBaseOffset(), range.getNextOffset(), key);
            bucket.count(pages.containsKey(key) ? "pages split by a trim" : "pages committed");
            require(key);
            objects.onRange(manifests, manifest, range);
        } else {
            long start = value.getHeader().getStartOffset();
            world.trace()
                    .say(
                            "manifest",
                            "%s starts at %d, in epoch %d",
                            partition,
                            start,
                            value.getHeader().getLeaderEpoch());
            if (manifest.isLive(image())) {
                localOrRemote.onStart(partition, start, TieringPlan.of(world, topicOf(partition)));
            }
            cluster.histories().deleting(partition, start);
        }
    }

    private void permitDeletionOfDisabled() {
        manifests
                .all()
                .filter(manifest -> !manifest.isLive(image()))
                .forEach(manifest -> cluster.histories().deleting(manifest.partition, manifest.end()));
    }

    private void onBucketChange(String key) {
        var keys = new ObjectKeys(NodeSettings.CLUSTER_ID, image().remote().current());
        if (key.startsWith(keys.checkpoints()) && bucket.objects().containsKey(key)) {
            readCheckpoints(keys);
            CheckpointKey.parse(key).ifPresent(checkpoint -> maybePin(keys, checkpoint));
        } else if (!bucket.objects().containsKey(key)) {
            check(manifests.keys(image()).noneMatch(key::equals), "%s is deleted, but its manifest names it", key);
            restorable.forEach((number, named) ->
                    check(!named.contains(key), "%s is deleted, but checkpoint %d names it", key, number));
            if (key.startsWith(keys.checkpoints())) {
                readCheckpoints(keys); // it may have hidden others
            }
        }
    }

    /** Pins some checkpoints as an operator would, so that they must stay whole long after their expiry. */
    private void maybePin(ObjectKeys keys, CheckpointKey key) {
        if (pinning
                && key.number() % PINNED_ONE_IN == 0
                && key.number() == newestCheckpoint()
                && image().featureLevel() >= FeatureRange.CHECKPOINT_PINS) {
            new Pins(bucket, keys).pin(key, PIN_OWNER).join();
            pinned.add(key.number());
            bucket.count("checkpoints pinned");
            unpinOldest(keys, PINS_MAX);
        }
    }

    private void unpinOldest(ObjectKeys keys, int kept) {
        while (pinned.size() > kept) {
            new Pins(bucket, keys).unpin(pinned.remove(), PIN_OWNER).join();
            readCheckpoints(keys);
        }
    }

    private void readCheckpoints(ObjectKeys keys) {
        List<CheckpointKey> listed =
                new Checkpoints(bucket, keys).listWithPinned().join();
        restorable.keySet().retainAll(listed.stream().map(CheckpointKey::number).toList());
        for (CheckpointKey key : listed) {
            if (!restorable.containsKey(key.number())) {
                SavedCheckpoint checkpoint = SavedCheckpoint.read(this, keys, key);
                restorable.put(key.number(), checkpoint.named());
                bucket.count("checkpoints");
                complete.verify(checkpoint);
                atomic.add(checkpoint);
                if (key.number() % RESTORED_ONE_IN == 0 || key.isPartial()) {
                    complete.verifyRestore(checkpoint, keys);
                }
            }
        }
    }

    /** The result describes what is committed now and not yet uploaded, or the lack of a later checkpoint. */
    public Supplier<Optional<String>> expectUploads() {
        long newest = newestCheckpoint();
        Map<PartitionId, Long> ends = new TreeMap<>();
        cluster.partitions().stream()
                .filter(this::isTiered)
                .flatMap(partition -> cluster.replicas(partition).stream())
                .filter(ReplicaView::leadsByController)
                .forEach(leader -> ends.put(
                        leader.partition(), leader.status().orElseThrow().highWatermark()));
        return () -> ends.entrySet().stream()
                .filter(end -> manifests
                                .of(end.getKey(), image())
                                .map(Manifests.Manifest::end)
                                .orElse(0L)
                        < end.getValue())
                .map(end -> end.getKey() + " is not uploaded to offset " + end.getValue())
                .findFirst()
                .or(() -> Optional.of("there is no checkpoint after " + newest)
                        .filter(missing -> hasBackup() && newestCheckpoint() == newest));
    }

    /** The result describes an object that exists now, and that neither a manifest nor a later checkpoint names. */
    public Supplier<Optional<String>> expectDeletions() {
        long newest = newestCheckpoint();
        var keys = new ObjectKeys(NodeSettings.CLUSTER_ID, image().remote().current());
        pinning = false;
        unpinOldest(keys, 0);
        // The marker of a generation that lost the race to begin is never deleted.
        List<String> present = bucket.objects().keySet().stream()
                .filter(key -> !key.endsWith("/generation") && !key.equals(keys.heartbeat()))
                .filter(key -> !key.contains("/agreement/"))
                .toList();
        return () -> {
            Set<String> named = new HashSet<>(manifests.keys(image()).toList());
            restorable.tailMap(newest, false).values().forEach(named::addAll);
            return present.stream()
                    .filter(key -> bucket.objects().containsKey(key) && !named.contains(key))
                    .map(key -> key + " still exists")
                    .findFirst();
        };
    }

    private long newestCheckpoint() {
        return restorable.isEmpty() ? -1 : restorable.lastKey();
    }

    private boolean hasBackup() {
        return bucket.settings().backupIntervalMs() > 0;
    }

    private MetadataImage image() {
        return cluster.controller().image();
    }

    /** Empty once the topic is deleted. */
    String topicOf(PartitionId partition) {
        return image().topics().withId(partition.topic()).map(TopicImage::name).orElse("");
    }

    boolean isTiered(PartitionId partition) {
        return image().topics()
                .withId(partition.topic())
                .filter(topic -> topic.tiering().isEnabled())
                .isPresent();
    }

    /** Whether the partition has never been allowed to lose records. */
    boolean isLossless(PartitionId partition) {
        return cluster.losses().mustKeep(partition) && !lossy.contains(partition);
    }

    /** Whether the history has the batch or its original, or has missed its offsets. */
    static boolean mayBeCommitted(PartitionHistory history, StoredBatch batch) {
        if (batch.nextOffset() > history.trueHighWatermark()) {
            return history.isBehind();
        }
        return history.committedAt(batch.baseOffset())
                .map(was -> was.hash() == batch.hash() || history.isValidCompaction(batch))
                .orElse(!history.isComplete());
    }

    void require(String key) {
        check(bucket.objects().containsKey(key), "a manifest or checkpoint names %s, which does not exist", key);
    }

    List<RemoteObject> page(String key) {
        return pages.computeIfAbsent(key, unread -> {
            require(key);
            return bucket.get(key, 0, Integer.MAX_VALUE, ManifestPageContent::parseFrom)
                    .join()
                    .getObjectsList();
        });
    }

    /** The valid batches in a range of a named object. */
    StoredLog read(String key, long position, int sizeBytes) {
        require(key);
        byte[] bytes =
                bucket.get(key, position, sizeBytes, InputStream::readAllBytes).join();
        return StoredLog.of(List.of(BatchView.at(ByteBuffer.wrap(bytes), 0).baseOffset()), List.of(bytes));
    }
}
