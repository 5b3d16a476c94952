package io.flotilla.broker.remote.backup;

import io.flotilla.broker.storage.FlushTask;
import io.flotilla.broker.storage.FollowerAppendResult;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskFile;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchRewrite;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.MirrorBatchWriter;
import io.flotilla.proto.internal.v1.ObjectRange;
import io.flotilla.proto.internal.v1.SavedBatches;
import io.flotilla.proto.internal.v1.SavedLog;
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
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Rebuilds logs as a new follower would: from the producer state at the log start offset, and the batches after it.
 * Each object is downloaded once, to a temporary file, which stays until every log has reached its ranges in it.
 */
public final class LogRestore {
    private static final int APPEND_BYTES = 256 << 10;

    /** A rolled segment's index stays in memory until the next flush. */
    private static final long FLUSH_BYTES = 128 << 20;

    private record Target(SavedLog saved, PartitionLog log, Queue<SavedBatches> missing) {}

    private record Downloaded(String path, long position) {}

    private final SavedLogs source;
    private final Disk disk;
    private final List<Target> targets = new ArrayList<>();
    private final Map<ObjectRange, Target> owners = new HashMap<>();
    private final Map<ObjectRange, Downloaded> downloaded = new HashMap<>();

    /** How many ranges of each temporary file have yet to be appended. */
    private final Map<String, Integer> unread = new HashMap<>();

    private LogRestore(SavedLogs source, Disk disk) {
        this.source = source;
        this.disk = disk;
    }

    /**
     * The logs are durable once the caller has closed the directory without a failure. If this fails, discard it.
     *
     * @param directory open on that disk, and without these logs
     * @param image has their topics
     */
    public static CompletableFuture<?> run(
            SavedLogs source,
            Disk disk,
            LogDirectory directory,
            MetadataImage image,
            Collection<SavedLog> logs,
            Executor blocking) {
        return run(source, disk, directory, id -> image.topics().withId(id).orElseThrow(), logs, blocking);
    }

    static CompletableFuture<?> run(
            SavedLogs source,
            Disk disk,
            LogDirectory directory,
            Function<TopicId, TopicImage> topics,
            Collection<SavedLog> logs,
            Executor blocking) {
        var restore = new LogRestore(source, disk);
        Map<ObjectRange, ByteBuffer> snapshots = new HashMap<>();
        return source.readWhole(
                        logs.stream()
                                .filter(SavedLog::hasProducers)
                                .map(SavedLog::getProducers)
                                .toList(),
                        snapshots::put)
                .thenComposeAsync(
                        done -> {
                            restore.create(directory, topics, logs);
                            restore.restart(snapshots);
                            return SavedLogs.inParallel(
                                    restore.spans(),
                                    span -> restore.download(span).thenAcceptAsync(restore::onDownloaded, blocking));
                        },
                        blocking)
                .thenRunAsync(() -> restore.targets.forEach(LogRestore::finish), blocking);
    }

    private void create(LogDirectory directory, Function<TopicId, TopicImage> topics, Collection<SavedLog> logs) {
        Map<PartitionId, String> names = new LinkedHashMap<>();
        logs.stream()
                .map(SavedLogs::id)
                .forEach(id -> names.put(id, topics.apply(id.topic()).name()));
        directory.create(names);
        for (SavedLog saved : logs) {
            PartitionId id = SavedLogs.id(saved);
            var target = new Target(saved, directory.recoverLog(id), new ArrayDeque<>(saved.getBatchesList()));
            target.log().configure(topics.apply(id.topic()).settings().log());
            target.missing().forEach(batches -> owners.put(batches.getRange(), target));
            targets.add(target);
        }
        directory.completeRecovery();
    }

    /** All logs take each step together, so that they share its checkpoint write. */
    private void restart(Map<ObjectRange, ByteBuffer> snapshots) {
        List<Iterator<Runnable>> restarts = new ArrayList<>();
        for (Target target : targets) {
            SavedLog saved = target.saved();
            if (saved.getStartOffset() > 0) {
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
        return span.get(0).getName() + "-" + span.get(0).getPosition() + LogFileNames.TEMPORARY;
    }

    private CompletableFuture<List<ObjectRange>> download(List<ObjectRange> span) {
        return source.get(span, in -> {
            disk.deleteIfExists(path(span));
            try (DiskFile file = disk.create(path(span))) {
                return source.copy(span, in, file::append);
            }
        });
    }

    private synchronized void onDownloaded(List<ObjectRange> span) {
        String path = path(span);
        unread.put(path, span.size());
        long position = 0;
        for (ObjectRange range : span) {
            downloaded.put(range, new Downloaded(path, position));
            position += range.getSizeBytes();
            Target target = Objects.requireNonNull(owners.remove(range));
            while (!target.missing().isEmpty()
                    && downloaded.containsKey(target.missing().element().getRange())) {
                appendRange(target, target.missing().remove().getRange());
            }
        }
    }

    private void appendRange(Target target, ObjectRange range) {
        Downloaded at = Objects.requireNonNull(downloaded.remove(range));
        PartitionLog log = target.log();
        try (DiskFile file = disk.open(at.path())) {
            int bytesMax = Math.min(APPEND_BYTES, log.config().segmentBytes());
            for (int done = 0; done < range.getSizeBytes(); ) {
                ByteBuffer batches =
                        readBatches(file, at.position() + done, Math.min(bytesMax, range.getSizeBytes() - done));
                done += batches.remaining();
                if (append(target, batches) instanceof FollowerAppendResult.Rejected rejected) {
                    throw source.corrupt(range, "does not continue " + log.folder() + ": " + rejected.reason());
                }
            }
        }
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
            if (batch.nextOffset() <= start) {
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
