package io.flotilla.broker.remote.backup;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.Checkpoint;
import io.flotilla.proto.internal.v1.RetainedCheckpoints;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The retained checkpoints, as one leader of {@code __flotilla_remote-0} knows them in one epoch. Remote loop only.
 *
 * <p>A leader confirms its epoch before it lists the checkpoints, and after it writes one. So every later leader builds
 * on a confirmed checkpoint, and only such a checkpoint permits deletions.
 */
final class CheckpointHistory {
    private static final Logger LOG = LoggerFactory.getLogger(CheckpointHistory.class);

    /**
     * How many retention periods partial checkpoints keep the last complete one. Nothing later is deleted meanwhile.
     */
    private static final int COMPLETE_RETENTIONS = 7;

    final Checkpoints checkpoints;
    private final CheckpointPorts ports;
    private final ControlLoop loop;
    private final int epoch;
    private List<CheckpointKey> retained = List.of();
    private @Nullable Checkpoint newest;
    private @Nullable CheckpointKey confirmed;

    /** The pinned checkpoints, as listed after {@link #confirmed} was written; ascending. */
    private List<Long> pinned = List.of();

    private boolean loaded;

    CheckpointHistory(CheckpointPorts ports, ObjectKeys keys, int epoch) {
        this.checkpoints = new Checkpoints(ports.remote().store(), keys);
        this.ports = ports;
        this.loop = ports.remote().loop();
        this.epoch = epoch;
    }

    /** Empty unless this broker takes the checkpoints. */
    static Optional<Integer> leaderEpoch(CheckpointPorts ports) {
        return leaderEpoch(ports.image().get(), ports.brokerId());
    }

    static Optional<Integer> leaderEpoch(MetadataImage image, int brokerId) {
        return InternalTopic.REMOTE
                .in(image)
                .flatMap(topic -> topic.partition(0))
                .filter(state -> state.leader() == brokerId)
                .map(PartitionState::leaderEpoch);
    }

    boolean isCurrent() {
        return leaderEpoch(ports).equals(Optional.of(epoch))
                && ports.image()
                        .get()
                        .remote()
                        .current()
                        .equals(checkpoints.keys().generation());
    }

    void requireCurrent() {
        if (!isCurrent()) {
            throw CheckpointRound.failure("this broker's leader epoch or generation has ended");
        }
    }

    private CompletableFuture<?> confirm() {
        return ports.confirmLeadership().get().thenRunAsync(this::requireCurrent, loop);
    }

    /** Begins a round. */
    CompletableFuture<?> load() {
        return loaded
                ? CompletableFuture.completedFuture(true)
                : confirm()
                        .thenCompose(done -> checkpoints.list())
                        .thenComposeAsync(this::readNewest, loop)
                        .thenRunAsync(() -> loaded = true, loop);
    }

    private CompletableFuture<?> readNewest(List<CheckpointKey> listed) {
        retained = listed;
        if (listed.isEmpty()) {
            return CompletableFuture.completedFuture(true);
        }
        return checkpoints
                .read(listed.get(listed.size() - 1))
                .thenAcceptAsync(checkpoint -> newest = checkpoint, loop)
                .exceptionally(failure -> {
                    if (StatusErrors.unwrap(failure) instanceof ObjectStoreException e
                            && e.kind() == ObjectStoreException.Kind.CORRUPT) {
                        LOG.warn("The next checkpoint uploads all logs again: {}", e.getMessage());
                        return null;
                    }
                    throw new CompletionException(failure);
                });
    }

    Optional<Checkpoint> newest() {
        return Optional.ofNullable(newest);
    }

    /** No other checkpoint up to this round can be restored, now or later. */
    RetainedCheckpoints retainedUpTo(long round) {
        return RetainedCheckpoints.newBuilder()
                .setOldest(confirmed == null ? 0 : confirmed.oldest())
                .setNewest(round)
                .addAllPinned(pinned)
                .build();
    }

    CompletableFuture<?> add(Checkpoint checkpoint) {
        List<CheckpointKey> next = checkpoint.getStalePartitions() > 0 ? unexpiredOrSinceComplete() : unexpired();
        long oldest = next.isEmpty() ? checkpoint.getNumber() : next.get(0).number();
        var key = new CheckpointKey(
                checkpoint.getNumber(), checkpoint.getTimeMs(), previous(), oldest, checkpoint.getStalePartitions());
        next.add(key);
        if (key.isPartial() && (newest == null || newest.getStalePartitions() != key.stalePartitions())) {
            LOG.warn(
                    "Checkpoints are partial, because {} partitions are unavailable;"
                            + " see flotilla backup list --checkpoint latest",
                    key.stalePartitions());
        }
        return commit(checkpoints.write(key, checkpoint), key, next).thenRunAsync(() -> newest = checkpoint, loop);
    }

    /** Whether {@link #expire} would change anything. It also notices that a pin was removed. */
    boolean needsExpiry() {
        return confirmed == null
                || unexpired().size() < retained.size()
                || (!pinned.isEmpty()
                        && ports.clock().wallMs() - confirmed.timeMs()
                                > ports.remote().settings().sweepIntervalMs());
    }

    /** Expires checkpoints without adding one. Writes nothing if the generation has no backup. */
    CompletableFuture<?> expire(long number) {
        List<CheckpointKey> next = unexpired();
        long oldest = next.isEmpty() ? number + 1 : next.get(0).number();
        var key = new CheckpointKey(number, ports.clock().wallMs(), previous(), oldest);
        ObjectStore store = checkpoints.store();
        var written = store.list(checkpoints.keys().backup(), "")
                .thenCompose(objects -> objects.isEmpty()
                        ? CompletableFuture.<Void>completedFuture(null)
                        : store.put(key.in(checkpoints.keys()), new byte[0]));
        return commit(written, key, next);
    }

    private CompletableFuture<?> commit(CompletableFuture<?> written, CheckpointKey key, List<CheckpointKey> next) {
        return written.thenCompose(done -> confirm())
                .thenCompose(done -> listPinned())
                .thenAcceptAsync(
                        numbers -> {
                            confirmed = key;
                            retained = next;
                            pinned = numbers;
                        },
                        loop);
    }

    private CompletableFuture<List<Long>> listPinned() {
        return ports.image().get().featureLevel() < FeatureRange.CHECKPOINT_PINS
                ? CompletableFuture.completedFuture(List.of())
                : new Pins(checkpoints.store(), checkpoints.keys())
                        .list()
                        .thenApply(pins -> pins.stream()
                                .map(Pins.Pin::checkpoint)
                                .distinct()
                                .toList());
    }

    static long retentionMs(CheckpointPorts ports) {
        return ClusterSettings.onBroker(ports.image().get(), ports.brokerId(), BrokerConfigKey.BACKUP_RETENTION_MS)
                .map(Long::parseLong)
                .orElse(ports.remote().settings().backupRetentionMs());
    }

    private long previous() {
        return retained.isEmpty() ? 0 : retained.get(retained.size() - 1).number();
    }

    /** A checkpoint whose time is in the future expires with its successor, so that it cannot block the others. */
    private List<CheckpointKey> unexpired() {
        long nowMs = ports.clock().heldExpiryMs();
        int first = 0;
        for (int i = 0; i < retained.size(); i++) {
            long ageMs = nowMs - retained.get(i).timeMs();
            if (ageMs > retentionMs(ports)) {
                first = i + 1;
            } else if (ageMs >= 0) {
                break;
            }
        }
        return new ArrayList<>(retained.subList(first, retained.size()));
    }

    private List<CheckpointKey> unexpiredOrSinceComplete() {
        int first = retained.size() - unexpired().size();
        for (int i = retained.size() - 1; i >= 0; i--) {
            if (!retained.get(i).isPartial()) {
                long ageMs = ports.clock().heldExpiryMs() - retained.get(i).timeMs();
                if (ageMs / COMPLETE_RETENTIONS <= retentionMs(ports)) {
                    first = Math.min(first, i);
                }
                break;
            }
        }
        return new ArrayList<>(retained.subList(first, retained.size()));
    }

    /** Empty until this leader may delete. */
    Optional<CheckpointSweep> sweep() {
        return Optional.ofNullable(confirmed)
                .map(key -> new CheckpointSweep(ports, checkpoints, key.number(), retained, pinned));
    }
}
