package io.flotilla.broker.remote.backup;

import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.broker.storage.FlushTask;
import io.flotilla.broker.storage.FollowerAppendResult;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.file.ChecksummedFile;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskFile;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.mirror.MirrorBatchWriter;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.proto.internal.v1.ObjectRange;
import io.flotilla.proto.internal.v1.SavedBatches;
import io.flotilla.proto.internal.v1.SavedLog;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Rebuilds logs as a new follower would: from the producer state at the log start offset, and the batches after it.
 * Each object is downloaded once, to a temporary file, which stays until every log has reached its ranges in it. It
 * continues the logs that an interrupted attempt with the same arguments has left. Used once.
 */
public final class LogRestore {
    private static final int APPEND_BYTES = 256 << 10;

    /** A rolled segment's index stays in memory until the next flush. */
    private static final long FLUSH_BYTES = 128 << 20;

    private static final String DOWNLOAD = ".download" + LogFileNames.TEMPORARY;

    private record Target(SavedLog saved, PartitionLog log, Queue<SavedBatches> missing) {}

    private record Downloaded(String path, long position, boolean verified) {}

    /** @param what names the offsets and the object */
    public record Loss(PartitionId partition, String what) {}

    /** Any thread may call it. */
    public interface Listener {
        /** @param earlier whether an earlier attempt has restored these bytes */
        default void onRestored(long bytes, boolean earlier) {}

        /** Whether to go on after a missing or corrupt object. */
        default boolean acceptsLoss() {
            return false;
        }

        default void onLoss(Loss loss) {}
    }

    private final SavedLogs source;
    private final Disk disk;
    private final LogDirectory directory;
    private final Listener listener;
    private final List<Target> targets = new ArrayList<>();
    private final Map<ObjectRange, Target> owners = new HashMap<>();
    private final Map<ObjectRange, Downloaded> downloaded = new HashMap<>();

    /** How many ranges of each temporary file have yet to be appended. */
    private final Map<String, Integer> unread = new HashMap<>();

    /** @param directory open on that disk, with no open log */
    public LogRestore(SavedLogs source, Disk disk, LogDirectory directory, Listener listener) {
        this.source = source;
        this.disk = disk;
        this.directory = directory;
        this.listener = listener;
    }

    /**
     * The logs are durable once the caller has closed the directory without a failure.
     *
     * @param image has their topics
     */
    public CompletableFuture<?> run(MetadataImage image, Collection<SavedLog> logs, Executor blocking) {
        return run(id -> image.topics().withId(id).orElseThrow(), logs, blocking);
    }

    CompletableFuture<?> run(Function<TopicId, TopicImage> topics, Collection<SavedLog> logs, Executor blocking) {
        return readSnapshots(logs.stream().filter(SavedLog::hasProducers).toList())
                .thenComposeAsync(
                        snapshots -> {
                            open(topics, logs, snapshots);
                            restart(snapshots);
                            return SavedLogs.inParallel(
                                    spans(),
                                    span -> download(span)
                                            .thenAcceptAsync(verified -> onDownloaded(span, verified), blocking));
                        },
                        blocking)
                .thenRunAsync(() -> targets.forEach(LogRestore::finish), blocking);
    }

    private CompletableFuture<Map<ObjectRange, ByteBuffer>> readSnapshots(List<SavedLog> logs) {
        Map<ObjectRange, ByteBuffer> snapshots = new ConcurrentHashMap<>();
        CompletableFuture<?> all =
                source.readWhole(logs.stream().map(SavedLog::getProducers).toList(), snapshots::put);
        return orSalvage(
                        all,
                        () -> SavedLogs.inParallel(
                                logs.stream()
                                        .filter(log -> !snapshots.containsKey(log.getProducers()))
                                        .toList(),
                                log -> orSalvage(source.readWhole(List.of(log.getProducers()), snapshots::put), () -> {
                                    onLoss(
                                            log,
                                            "the state of its producers below offset " + log.getStartOffset(),
                                            log.getProducers());
                                    return CompletableFuture.completedFuture(true);
                                })))
                .thenApply(intact -> snapshots);
    }

    /** Completes with whether the read has succeeded. */
    private CompletableFuture<Boolean> orSalvage(CompletableFuture<?> read, Supplier<CompletableFuture<?>> salvage) {
        return read.thenApply(done -> true)
                .exceptionallyCompose(failure -> listener.acceptsLoss() && ObjectStoreException.isLost(failure)
                        ? salvage.get().thenApply(done -> false)
                        : CompletableFuture.failedFuture(failure));
    }

    private void onLoss(SavedLog log, String what, ObjectRange range) {
        String uri = source.store().uri(source.keys().backup() + range.getName());
        listener.onLoss(new Loss(SavedLogs.id(log), what + ", in " + uri));
    }

    private void open(
            Function<TopicId, TopicImage> topics, Collection<SavedLog> logs, Map<ObjectRange, ByteBuffer> snapshots) {
        disk.list("").stream().filter(name -> name.endsWith(DOWNLOAD)).forEach(disk::delete);
        directory.delete(directory.lost());
        Map<PartitionId, String> names = new LinkedHashMap<>();
        logs.stream()
                .map(SavedLogs::id)
                .forEach(id -> names.put(id, topics.apply(id.topic()).name()));
        directory.create(names);
        for (SavedLog saved : logs) {
            PartitionId id = SavedLogs.id(saved);
            ByteBuffer snapshot = snapshots.get(saved.getProducers());
            if (snapshot != null) {
                rewriteSnapshot(LogFolder.name(id, topics.apply(id.topic()).name()), snapshot);
            }
            var target = new Target(saved, directory.recoverLog(id), new ArrayDeque<>());
            if (target.log().corruption() != null) {
                throw new IllegalStateException("the partly restored log of " + id + " is corrupt; repeat the restore");
            }
            target.log().configure(topics.apply(id.topic()).settings().log());
            for (SavedBatches batches : saved.getBatchesList()) {
                if (isBegun(target) && batches.getNextOffset() <= target.log().logEnd()) {
                    listener.onRestored(batches.getRange().getSizeBytes(), true);
                } else {
                    target.missing().add(batches);
                    owners.put(batches.getRange(), target);
                }
            }
            targets.add(target);
        }
        directory.completeRecovery();
    }

    /** An interrupted attempt may have deleted it for later ones, which recovery does not trust after a crash. */
    private void rewriteSnapshot(String folder, ByteBuffer snapshot) {
        if (disk.exists(folder)) {
            disk.list(folder).stream()
                    .flatMapToLong(name -> LogFileNames.parseOffset(name, LogFileNames.SEGMENT).stream())
                    .min()
                    .ifPresent(first -> ChecksummedFile.replace(
                            disk,
                            folder + "/" + LogFileNames.name(first, LogFileNames.PRODUCERS),
                            snapshot.duplicate()));
        }
    }

    private static boolean isBegun(Target target) {
        return target.log().logEnd() > target.saved().getStartOffset();
    }

    /** All logs take each step together, so that they share its checkpoint write. */
    private void restart(Map<ObjectRange, ByteBuffer> snapshots) {
        List<Iterator<Runnable>> restarts = new ArrayList<>();
        for (Target target : targets) {
            SavedLog saved = target.saved();
            if (saved.getStartOffset() > 0 && !isBegun(target)) {
                long offset = saved.getStartOffset() - (needsFiller(saved) ? 1 : 0);
                restarts.add(target.log()
                        .fullTruncationSteps(offset, snapshots.remove(saved.getProducers()))
                        .iterator());
            }
        }
        while (!restarts.isEmpty()) {
            restarts.forEach(steps -> steps.next().run());
            restarts.removeIf(steps -> !steps.hasNext());
        }
    }

    /** An emptied log gets its last epoch from a batch below its start. */
    private static boolean needsFiller(SavedLog saved) {
        return saved.getBatchesCount() == 0 && saved.getLastEpoch() >= 0;
    }

    /** Objects with the early ranges of logs come first, so that few ranges wait for another. */
    private List<List<ObjectRange>> spans() {
        Map<Double, List<ObjectRange>> byProgress = new TreeMap<>();
        for (Target target : targets) {
            long total = SavedLogs.sizeBytes(target.saved());
            double bytes = 0;
            for (SavedBatches batches : target.missing()) {
                byProgress
                        .computeIfAbsent(bytes / (double) total, key -> new ArrayList<>())
                        .add(batches.getRange());
                bytes += batches.getRange().getSizeBytes();
            }
        }
        return SavedLogs.spans(
                byProgress.values().stream().flatMap(List::stream).toList());
    }

    private static String path(List<ObjectRange> span) {
        return span.get(0).getName() + "-" + span.get(0).getPosition() + DOWNLOAD;
    }

    /** Writes the ranges without their gaps, and completes with whether all have matched their checksums. */
    private CompletableFuture<Boolean> download(List<ObjectRange> span) {
        CompletableFuture<?> verified = source.get(span, in -> {
            try (DiskFile file = create(span)) {
                return source.copy(span, in, file::append);
            }
        });
        return orSalvage(
                verified,
                () -> orSalvage(
                        source.get(span, in -> copyUnverified(span, in)),
                        () -> CompletableFuture.completedFuture(createEmpty(span))));
    }

    private DiskFile create(List<ObjectRange> span) {
        disk.deleteIfExists(path(span));
        return disk.create(path(span));
    }

    private boolean createEmpty(List<ObjectRange> span) {
        create(span).close();
        return true;
    }

    /** The file is shorter than the ranges if the object is. */
    private boolean copyUnverified(List<ObjectRange> span, InputStream in) throws IOException {
        try (DiskFile file = create(span)) {
            long position = span.get(0).getPosition();
            for (ObjectRange range : span) {
                in.readNBytes((int) (range.getPosition() - position));
                file.append(ByteBuffer.wrap(in.readNBytes(range.getSizeBytes())));
                position = range.getPosition() + range.getSizeBytes();
            }
        }
        return true;
    }

    private synchronized void onDownloaded(List<ObjectRange> span, boolean verified) {
        String path = path(span);
        unread.put(path, span.size());
        long position = 0;
        for (ObjectRange range : span) {
            downloaded.put(range, new Downloaded(path, position, verified));
            position += range.getSizeBytes();
            Target target = Objects.requireNonNull(owners.remove(range));
            while (!target.missing().isEmpty()
                    && downloaded.containsKey(target.missing().element().getRange())) {
                appendRange(target, target.missing().remove());
            }
        }
    }

    private void appendRange(Target target, SavedBatches saved) {
        ObjectRange range = saved.getRange();
        Downloaded at = Objects.requireNonNull(downloaded.remove(range));
        PartitionLog log = target.log();
        try (DiskFile file = disk.open(at.path())) {
            if (at.verified()) {
                appendVerified(target, range, file, at.position());
            } else {
                ByteBuffer bytes = ByteBuffer.allocate(range.getSizeBytes());
                file.read(at.position(), bytes);
                new RangeSalvage(
                                log,
                                target.saved(),
                                batch -> append(target, batch) instanceof FollowerAppendResult.Appended,
                                offsets -> onLoss(target.saved(), offsets, range))
                        .run(saved, bytes.flip());
            }
        }
        listener.onRestored(range.getSizeBytes(), false);
        if (unread.merge(at.path(), -1, Integer::sum) == 0) {
            disk.delete(at.path());
        }
        log.updateHighWatermark(log.logEnd());
        if (log.bytesUnsynced() >= FLUSH_BYTES) {
            FlushTask flush = log.beginSync();
            flush.run();
            log.completeSync(flush);
        }
    }

    private void appendVerified(Target target, ObjectRange range, DiskFile file, long position) {
        PartitionLog log = target.log();
        int bytesMax = Math.min(APPEND_BYTES, log.config().segmentBytes());
        for (int done = 0; done < range.getSizeBytes(); ) {
            ByteBuffer batches = readBatches(file, position + done, Math.min(bytesMax, range.getSizeBytes() - done));
            done += batches.remaining();
            if (append(target, batches) instanceof FollowerAppendResult.Rejected rejected) {
                throw source.corrupt(range, "does not continue " + log.folder() + ": " + rejected.reason());
            }
        }
    }

    /** At least one batch, and no more offsets than a segment can hold. */
    private static ByteBuffer readBatches(DiskFile file, long position, int bytesMax) {
        ByteBuffer bytes = ByteBuffer.allocate(bytesMax + BatchLayout.MAX_PREFIX_BYTES);
        file.read(position, bytes);
        BatchView first = BatchView.at(bytes.clear(), 0);
        int end = first.end();
        if (end > bytesMax) {
            bytes = ByteBuffer.allocate(end);
            file.read(position, bytes);
        }
        while (end < bytesMax) {
            BatchView next = BatchView.at(bytes, end);
            if (next.end() > bytesMax || next.lastOffset() - first.baseOffset() > Integer.MAX_VALUE) {
                break;
            }
            end = next.end();
        }
        return bytes.position(0).limit(end);
    }

    private static FollowerAppendResult append(Target target, ByteBuffer batches) {
        PartitionLog log = target.log();
        long start = target.saved().getStartOffset();
        for (BatchView batch : BatchRegion.of(batches)) {
            if (batch.nextOffset() <= Math.max(start, log.logEnd())) {
                batches.position(batch.end());
            } else if (batch.baseOffset() < start) {
                log.truncateFullyAndStartAt(batch.baseOffset(), log.producers().encode());
            }
        }
        return log.appendAsFollower(batches, target.saved().getLastEpoch());
    }

    private static void finish(Target target) {
        SavedLog saved = target.saved();
        PartitionLog log = target.log();
        if (needsFiller(saved)) {
            var filler = new MirrorBatchWriter(log.logEnd(), 0);
            filler.skipTo(saved.getEndOffset(), BatchRewrite.NO_TIMESTAMP);
            log.appendAsLeader(filler.finish(), saved.getLastEpoch(), 0);
        }
        Invariant.check(
                log.logEnd() == saved.getEndOffset(),
                "restored log %s ends at %d, not %d",
                log.folder(),
                log.logEnd(),
                saved.getEndOffset());
        log.updateHighWatermark(log.logEnd());
        log.advanceLogStart(saved.getStartOffset());
    }
}
