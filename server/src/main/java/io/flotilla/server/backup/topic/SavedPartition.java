package io.flotilla.server.backup.topic;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.flotilla.broker.coordinator.manifest.SavedManifests;
import io.flotilla.broker.remote.backup.SavedLogs;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.broker.remote.tiering.RemoteObjectFormat;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.TransactionMarker;
import io.flotilla.proto.internal.v1.ManifestSummary;
import io.flotilla.proto.internal.v1.RemoteFooter;
import io.flotilla.proto.internal.v1.RemoteObject;
import io.flotilla.proto.internal.v1.SavedBatches;
import io.flotilla.proto.internal.v1.SavedLog;
import io.flotilla.proto.internal.v1.StoredTransaction;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads a partition of a checkpoint: its tiered objects, and then its saved log. It holds a few MiB of batches at a
 * time, and the offsets of aborted transactions. One thread at a time; methods block.
 */
final class SavedPartition implements PartitionSource {
    private static final int DOWNLOAD_BYTES = 4 << 20;

    private final SavedLogs source;
    private final SavedLog log;
    private final PartitionId id;
    private final SavedManifests manifests;
    private final ManifestSummary tiered;
    private final Map<Long, StoredTransaction> decided;

    /** Of the saved log. Finding them takes another pass over it, which only a transactional batch calls for. */
    private @Nullable Aborts aborts;

    /** By producer id, the offsets of the transactions that did not commit. */
    private record Aborts(Map<Long, RangeSet<Long>> byProducer) {
        Aborts() {
            this(new HashMap<>());
        }

        void add(long producerId, long firstOffset, long markerOffset) {
            byProducer
                    .computeIfAbsent(producerId, first -> TreeRangeSet.create())
                    .add(Range.closed(firstOffset, markerOffset));
        }

        boolean contains(BatchView batch) {
            RangeSet<Long> offsets = byProducer.get(batch.producerId());
            return offsets != null && offsets.contains(batch.baseOffset());
        }
    }

    /** @param decided by producer id, the committed transactions that may lack a marker */
    SavedPartition(SavedLogs source, SavedLog log, SavedManifests manifests, Map<Long, StoredTransaction> decided) {
        this.source = source;
        this.log = log;
        this.id = SavedLogs.id(log);
        this.manifests = manifests;
        this.tiered = manifests.summary(id);
        this.decided = decided;
    }

    @Override
    public int number() {
        return id.partition();
    }

    boolean hasTieredObjects() {
        return tiered.getObjects() > 0;
    }

    @Override
    public long start() {
        return hasTieredObjects() ? tiered.getStartOffset() : Math.max(tiered.getStartOffset(), log.getStartOffset());
    }

    @Override
    public long end() {
        return Math.max(start(), Math.max(tiered.getEndOffset(), log.getEndOffset()));
    }

    /** The offsets that neither the tiered objects nor the saved log have, because one of them had lost records. */
    Optional<String> gap() {
        return hasTieredObjects() && log.getStartOffset() > tiered.getEndOffset()
                ? Optional.of(tiered.getEndOffset() + " to " + (log.getStartOffset() - 1))
                : Optional.empty();
    }

    /** A range that is partly tiered counts twice. */
    @Override
    public long sizeBytes() {
        return tiered.getSizeBytes()
                + log.getBatchesList().stream()
                        .filter(range -> range.getNextOffset() > tiered.getEndOffset())
                        .mapToLong(range -> range.getRange().getSizeBytes())
                        .sum();
    }

    /** The time from which retention counts the age of its first records; empty if it has none. */
    OptionalLong oldestMs() {
        return timeMsFrom(0);
    }

    /** As {@link #oldestMs}, for the records from this offset on. */
    OptionalLong timeMsFrom(long offset) {
        long[] timeMs = {-1};
        read(offset, false, (batch, unknown) -> {
            if (batch.recordCount() > 0) {
                timeMs[0] = LogSegment.capped(batch.maxTimestampMs(), batch.appendTimeMs());
            }
            return timeMs[0] < 0;
        });
        return timeMs[0] < 0 ? OptionalLong.empty() : OptionalLong.of(timeMs[0]);
    }

    @Override
    public boolean forEach(long offset, Visitor visitor) {
        return read(offset, true, visitor);
    }

    private boolean read(long offset, boolean findAborts, Visitor visitor) {
        long from = Math.max(offset, start());
        while (hasTieredObjects() && from < tiered.getEndOffset()) {
            List<RemoteObject> objects = manifests.objectsFrom(id, from).join();
            Invariant.check(!objects.isEmpty(), "the manifest of %s has no object at offset %d", id, from);
            for (RemoteObject object : objects) {
                if (!readObject(object, from, visitor)) {
                    return false;
                }
                from = object.getNextOffset();
            }
        }
        for (SavedBatches range : log.getBatchesList()) {
            if (range.getNextOffset() > from
                    && !visit(read(source, range), from, batch -> findAborts && aborts().contains(batch), visitor)) {
                return false;
            }
        }
        return true;
    }

    private static boolean visit(BatchRegion batches, long from, Predicate<BatchView> isAborted, Visitor visitor) {
        for (BatchView batch : batches) {
            if (batch.nextOffset() > from) {
                boolean committed = batch.recordCount() > 0
                        && !batch.isControl()
                        && !(batch.isTransactional() && isAborted.test(batch));
                if (!visitor.visit(batch, committed)) {
                    return false;
                }
            }
        }
        return true;
    }

    static BatchRegion read(SavedLogs source, SavedBatches range) {
        var bytes = new AtomicReference<ByteBuffer>();
        source.readWhole(List.of(range.getRange()), (same, whole) -> bytes.set(whole))
                .join();
        return BatchRegion.of(Objects.requireNonNull(bytes.get()));
    }

    private boolean readObject(RemoteObject object, long from, Visitor visitor) {
        ObjectStore store = source.store();
        String key = ObjectKeys.of(source.keys().clusterId(), id, object);
        RemoteFooter footer = store.get(
                        key,
                        object.getSizeBytes(),
                        object.getFooterBytes(),
                        in -> RemoteObjectFormat.decodeFooter(in.readAllBytes(), store.uri(key)))
                .join();
        var aborted = new Aborts();
        footer.getAbortsList()
                .forEach(abort -> aborted.add(abort.getProducerId(), abort.getFirstOffset(), abort.getMarkerOffset()));
        long position = 0;
        int length = 0;
        for (int i = 0; i < footer.getChunksCount(); i++) {
            boolean last = i + 1 == footer.getChunksCount();
            long next = last ? object.getNextOffset() : footer.getChunks(i + 1).getBaseOffset();
            length += footer.getChunks(i).getSizeBytes();
            if (next > from && !last && length < DOWNLOAD_BYTES) {
                continue;
            } else if (next > from && !visit(download(key, position, length, next), from, aborted::contains, visitor)) {
                return false;
            }
            position += length;
            length = 0;
        }
        return true;
    }

    private BatchRegion download(String key, long position, int length, long nextOffset) {
        ByteBuffer bytes = ByteBuffer.wrap(source.store()
                .get(key, position, length, in -> in.readNBytes(length))
                .join());
        BatchDefect defect = BatchCheck.storedRegion(bytes);
        if (defect != null || bytes.remaining() < length || endOf(bytes) != nextOffset) {
            throw new ObjectStoreException(
                    ObjectStoreException.Kind.CORRUPT,
                    "object " + source.store().uri(key) + " is corrupt at or after byte " + position + ": "
                            + (defect == null ? "its batches do not end at offset " + nextOffset : defect.message()),
                    null);
        }
        return BatchRegion.of(bytes);
    }

    private static long endOf(ByteBuffer batches) {
        long end = -1;
        for (BatchView batch : BatchRegion.of(batches)) {
            end = batch.nextOffset();
        }
        return end;
    }

    /** Ends the open transactions as a restored cluster's coordinators would. */
    private Aborts aborts() {
        if (aborts != null) {
            return aborts;
        }
        record Open(long firstOffset, int epoch) {}
        var found = new Aborts();
        Map<Long, Open> open = new HashMap<>();
        Set<Long> unmarked = new HashSet<>(decided.keySet());
        for (SavedBatches range : log.getBatchesList()) {
            for (BatchView batch : read(source, range)) {
                long producer = batch.producerId();
                if (TransactionMarker.isMarker(batch)) {
                    TransactionMarker marker = TransactionMarker.of(batch);
                    Open ended = open.remove(producer);
                    if (ended != null && !marker.commit()) {
                        found.add(producer, ended.firstOffset(), batch.baseOffset());
                    }
                    if (unmarked.contains(producer)
                            && marker.number() >= decision(producer).getNumber()) {
                        unmarked.remove(producer);
                    }
                } else if (batch.isTransactional() && !batch.isControl()) {
                    open.putIfAbsent(producer, new Open(batch.baseOffset(), batch.producerEpoch()));
                }
            }
        }
        open.forEach((producer, transaction) -> {
            if (!unmarked.contains(producer) || !isPartOf(decision(producer), transaction.epoch())) {
                found.add(producer, transaction.firstOffset(), Long.MAX_VALUE);
            }
        });
        aborts = found;
        return found;
    }

    private StoredTransaction decision(long producer) {
        return Objects.requireNonNull(decided.get(producer));
    }

    private boolean isPartOf(StoredTransaction transaction, int producerEpoch) {
        return transaction.getProducer().getEpoch() == producerEpoch
                && transaction.getParticipants().getPartitionsList().stream()
                        .anyMatch(topic -> topic.getTopicId().equals(log.getTopicId())
                                && topic.getPartitionsList().contains(id.partition()));
    }

    @Override
    public void release() {
        aborts = null;
    }
}
