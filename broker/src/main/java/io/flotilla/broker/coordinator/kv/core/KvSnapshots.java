package io.flotilla.broker.coordinator.kv.core;

import io.flotilla.model.coordinator.QuotaUsage;
import io.flotilla.proto.internal.v1.KvRecord;
import io.flotilla.proto.internal.v1.KvSnapshotChunk;
import io.flotilla.proto.internal.v1.StoredLease;
import io.flotilla.proto.v1.KeyValue;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Decides when to copy all keys and leases to the end of the log, so that older records can be deleted. One chunk is in
 * flight at a time, and requests continue meanwhile.
 */
final class KvSnapshots {
    private static final int CHUNK_BYTES_MAX = 1 << 20;

    private final KvState state;
    private final long historyBytesMax;

    /** At most the offset of the next record. */
    private long nextOffset;

    /** The offsets at which the last snapshot started, and the complete one before it. */
    private long start;

    private long previousStart;

    /** The heap of the changes since {@link #start}. */
    private long changedBytes;

    /** The same before an unfinished snapshot, so that the next leader starts one again at once. */
    private long interruptedBytes;

    /** The last lease and key that the current snapshot has copied; the key is null if none is in progress. */
    private long lastLease;

    private @Nullable String lastKey;
    private boolean inFlight;

    KvSnapshots(KvState state, long historyBytesMax) {
        this.state = state;
        this.historyBytesMax = historyBytesMax;
    }

    void onReplayed(long offset, KvRecord record) {
        nextOffset = offset;
        onAppended(record);
    }

    void onAppended(KvRecord record) {
        if (record.hasChange()) {
            changedBytes += KvHistory.heapBytes(record.getChange());
        } else if (record.getChunk().getFirst()) {
            previousStart = interruptedBytes == 0 ? start : previousStart;
            start = nextOffset;
            interruptedBytes += changedBytes;
            changedBytes = 0;
        }
        interruptedBytes = record.getChunk().getLast() ? 0 : interruptedBytes;
        nextOffset++;
    }

    boolean isChunkDue() {
        long intervalBytes = Math.max(historyBytesMax, state.keys.heapBytes());
        return !inFlight && (lastKey != null || interruptedBytes + changedBytes >= intervalBytes);
    }

    KvSnapshotChunk nextChunk() {
        KvSnapshotChunk.Builder chunk =
                KvSnapshotChunk.newBuilder().setRevision(state.revision()).setFirst(lastKey == null);
        String key = Objects.requireNonNullElse(lastKey, "");
        lastLease = chunk.getFirst() ? 0 : lastLease;
        inFlight = true;
        long bytesLeft = Math.min(CHUNK_BYTES_MAX, historyBytesMax / 16);
        var leases = state.leases.byId.tailMap(lastLease, false).values().iterator();
        while (bytesLeft > 0 && leases.hasNext()) {
            StoredLease lease = leases.next();
            chunk.addLeases(lease);
            lastLease = lease.getId();
            bytesLeft -= lease.getSerializedSize();
        }
        var entries = state.keys.byName.tailMap(key, false).values().iterator();
        while (bytesLeft > 0 && entries.hasNext()) {
            KeyValue entry = entries.next();
            chunk.addEntries(entry).addOwners(state.keys.ownerOf(entry.getKey()));
            key = entry.getKey();
            Optional.ofNullable(state.keys.grants.get(key)).ifPresent(chunk::addGrants);
            bytesLeft -= Keys.heapBytes(entry);
        }
        if (chunk.getOwnersList().stream().allMatch(owner -> owner == QuotaUsage.NO_OWNER)) {
            chunk.clearOwners();
        }
        chunk.setLast(!leases.hasNext() && !entries.hasNext());
        lastKey = chunk.getLast() ? null : key;
        return chunk.build();
    }

    /**
     * After a snapshot's last chunk, returns the new log start offset. It is that of the snapshot before, so that the
     * next leader still finds a whole history.
     */
    OptionalLong onChunkCommitted() {
        boolean complete = inFlight && lastKey == null;
        inFlight = false;
        return complete ? OptionalLong.of(previousStart) : OptionalLong.empty();
    }
}
