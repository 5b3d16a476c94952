package io.flotilla.broker.remote.tiering;

import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.RemotePorts;
import io.flotilla.broker.replication.partition.context.TieredLeader;
import io.flotilla.broker.replication.partition.request.RemoteReader;
import io.flotilla.model.image.RemoteGenerations;
import io.flotilla.model.retry.Backoff;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.FindObjects;
import io.flotilla.proto.internal.v1.ManifestResponse;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link PartitionTask} for each tiered partition that this broker leads. Thread-safe; its state is confined to
 * the remote loop.
 */
public final class RemoteLogManager {
    private static final Logger LOG = LoggerFactory.getLogger(RemoteLogManager.class);
    private static final int UPLOADS_MAX = 4;
    private static final int CHECKS_MAX = 4;
    private static final int MANIFEST_REQUESTS_MAX = 64;
    private static final Backoff.Limits STORE_BACKOFF = new Backoff.Limits(100, 10_000);

    /** Constant, because the other manifest shards may be available. */
    private static final Backoff.Limits MANIFEST_BACKOFF = new Backoff.Limits(50, 50);

    private static final long WARNING_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);

    final RemotePorts ports;
    final ManifestClient manifests;
    final RemoteReader reader;
    final Supplier<Optional<ObjectKeys>> generation;
    final Supplier<RemoteGenerations> generations;
    final Supplier<UUID> uuids;
    final Clock clock;
    final Permits uploads;
    final Permits requests;

    /** For the checks before local deletions, and for repairs. */
    final Permits checks;

    final AtomicLong uploadedBytes = new AtomicLong();
    final AtomicLong scrubbedBytes = new AtomicLong();
    final AtomicLong replacedObjects = new AtomicLong();

    private final AtomicLong failures = new AtomicLong();
    private final Map<TieredLeader, PartitionTask> tasks = new LinkedHashMap<>();
    private final ObjectScrubber scrubber;
    private volatile Map<String, TopicStats> stats = Map.of();
    private long nextWarningNanos;
    private boolean scheduled;

    /**
     * The partitions of a topic that this broker leads.
     *
     * @param lagBytes committed, and not uploaded
     * @param lagNanos the longest time for which an upload or the check of one has been due, or a manifest not open
     * @param damagedObjects missing or corrupt, and not yet replaced
     */
    public record TopicStats(long remoteBytes, long lagBytes, long lagNanos, int damagedObjects) {
        TopicStats plus(TopicStats other) {
            return new TopicStats(
                    remoteBytes + other.remoteBytes,
                    lagBytes + other.lagBytes,
                    Math.max(lagNanos, other.lagNanos),
                    damagedObjects + other.damagedObjects);
        }
    }

    /** @param generation empty while this broker must not write to the store */
    public RemoteLogManager(
            RemotePorts ports,
            ManifestClient manifests,
            RemoteReader reader,
            Supplier<Optional<ObjectKeys>> generation,
            Supplier<RemoteGenerations> generations,
            Supplier<UUID> uuids,
            Clock clock) {
        this.ports = ports;
        this.manifests = manifests;
        this.reader = reader;
        this.generation = generation;
        this.generations = generations;
        this.uuids = uuids;
        this.clock = clock;
        this.uploads = new Permits(ports.loop(), UPLOADS_MAX, STORE_BACKOFF);
        this.requests = new Permits(ports.loop(), MANIFEST_REQUESTS_MAX, MANIFEST_BACKOFF);
        this.checks = new Permits(ports.loop(), CHECKS_MAX, STORE_BACKOFF);
        this.scrubber = new ObjectScrubber(this, tasks.values());
        this.nextWarningNanos = clock.nanos();
    }

    /** Called when a leader starts, ends or has work. */
    public void onChange(TieredLeader leader) {
        ports.loop().execute(() -> {
            if (leader.isEnded()) {
                tasks.remove(leader);
            } else {
                tasks.computeIfAbsent(leader, started -> new PartitionTask(this, started))
                        .onChange();
                schedule();
            }
        });
    }

    private void schedule() {
        if (!scheduled && !tasks.isEmpty()) {
            scheduled = true;
            ports.loop().after(TimeUnit.MILLISECONDS.toNanos(ports.settings().taskIntervalMs()), this::onInterval);
        }
    }

    private void onInterval() {
        Map<String, TopicStats> topics = new TreeMap<>();
        tasks.forEach((leader, task) -> topics.merge(leader.config().topic(), task.onInterval(), TopicStats::plus));
        stats = topics;
        scrubber.start();
        scheduled = false;
        schedule();
    }

    /** The objects from the one that has the offset on. Not fenced, so a later leader may have uploaded them. */
    CompletableFuture<List<RemoteObject>> find(TieredLeader leader, long offset, int objectsMax) {
        var query = FindObjects.newBuilder().setOffset(offset).setMaxObjects(objectsMax);
        return manifests.find(leader.manifestId(), query.build()).thenApply(ManifestResponse::getObjectsList);
    }

    /** Empty while this broker may have another store than the cluster, in which every object would be missing. */
    Optional<ObjectVerifier> verifier(TieredLeader leader, RemoteObject object) {
        return generation
                .get()
                .map(keys -> new ObjectVerifier(
                        ports.store(), ObjectKeys.of(keys.clusterId(), leader.id(), object), leader.id(), object));
    }

    /** Continues on the loop. */
    <T> void whenDone(CompletableFuture<T> future, Consumer<T> onResult, Consumer<Throwable> onFailure) {
        var unused = future.whenComplete((result, failure) -> ports.loop().execute(() -> {
            if (failure == null) {
                onResult.accept(result);
            } else {
                onFailure.accept(StatusErrors.unwrap(failure));
            }
        }));
    }

    void onFailure(String operation, TieredLeader leader, Throwable cause) {
        if (leader.isEnded()) {
            return;
        }
        failures.incrementAndGet();
        if (clock.nanos() - nextWarningNanos >= 0) {
            nextWarningNanos = clock.nanos() + WARNING_INTERVAL_NANOS;
            LOG.warn(
                    "Failed to {} of {}-{}; retrying, and keeping its local segments: {}",
                    operation,
                    leader.config().topic(),
                    leader.id().partition(),
                    cause.getMessage());
        }
    }

    /** By topic, as of the last task interval. */
    public Map<String, TopicStats> stats() {
        return stats;
    }

    public long uploadedBytes() {
        return uploadedBytes.get();
    }

    public long scrubbedBytes() {
        return scrubbedBytes.get();
    }

    public long replacedObjects() {
        return replacedObjects.get();
    }

    public long failures() {
        return failures.get();
    }
}
