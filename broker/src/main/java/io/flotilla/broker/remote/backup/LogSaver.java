package io.flotilla.broker.remote.backup;

import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.RemotePorts;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.internal.v1.ScrubPosition;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Saves the logs that this broker leads, one round at a time. Thread-safe; no method blocks. The broker stops it. */
public final class LogSaver {
    private static final int PACK_BYTES_MAX = 64 << 20;

    final RemotePorts ports;
    final Function<PartitionId, Optional<Partition>> partitions;
    final Clock clock;
    final Outages outages;
    private final Packs packs;
    private final LongAdder verifiedBytes = new LongAdder();
    private final LongAdder damagedObjectsFound = new LongAdder();
    private @Nullable LogUploads uploads;
    private @Nullable BackupScrubber scrubber;
    private @Nullable SaveRound round;
    private CompletableFuture<?> lastStep = CompletableFuture.completedFuture(null);

    public LogSaver(
            RemotePorts ports,
            Function<PartitionId, Optional<Partition>> partitions,
            Clock clock,
            Supplier<UUID> uuids) {
        this.ports = ports;
        this.partitions = partitions;
        this.clock = clock;
        this.outages = new Outages(clock, ports.settings().backupIntervalMs());
        this.packs = new Packs(
                ports.store(), Math.min(ports.settings().objectBytes(), PACK_BYTES_MAX), uuids, new LongAdder());
    }

    /**
     * Abandons the round before it.
     *
     * @param scrubbed where this broker continues to verify its objects, unless it already does
     * @param ledEpochs the leader epoch of each partition that this broker saves; negative if it has no leader
     */
    public synchronized SaveRound begin(
            ObjectKeys keys, RoundParams params, ScrubPosition scrubbed, Map<PartitionId, Integer> ledEpochs) {
        abandonRound();
        if (uploads == null || scrubber == null || !uploads.keys().equals(keys)) {
            forgetUploads();
            uploads = new LogUploads(packs, keys, ports.io(), damagedObjectsFound);
            scrubber = new BackupScrubber(ports, clock, uploads, scrubbed, verifiedBytes);
        }
        round = new SaveRound(this, uploads, scrubber, params, ledEpochs);
        return round;
    }

    /** The next round builds only on the checkpoint that it is given. */
    public synchronized void forgetUploads() {
        if (scrubber != null) {
            scrubber.stop();
        }
        uploads = null;
        scrubber = null;
    }

    /** Runs the step after those of abandoned rounds, whose progress it then builds on. */
    synchronized <T> CompletableFuture<T> enqueue(Supplier<CompletableFuture<T>> step) {
        CompletableFuture<T> result =
                lastStep.handle((value, failure) -> step).thenComposeAsync(Supplier::get, ports.io());
        lastStep = result;
        return result.copy();
    }

    public long uploadedBytes() {
        return packs.uploadedBytes().sum();
    }

    public long verifiedBytes() {
        return verifiedBytes.sum();
    }

    public long damagedObjectsFound() {
        return damagedObjectsFound.sum();
    }

    /** The missing or corrupt objects that the latest round inherited. */
    public synchronized int damagedObjects() {
        return uploads == null ? 0 : uploads.damaged().names().size();
    }

    public synchronized void stop() {
        abandonRound();
        forgetUploads();
    }

    private synchronized void abandonRound() {
        if (round != null) {
            round.abandon();
        }
    }
}
