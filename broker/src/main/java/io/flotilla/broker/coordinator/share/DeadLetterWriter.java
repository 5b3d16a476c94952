package io.flotilla.broker.coordinator.share;

import com.google.common.collect.Maps;
import io.flotilla.broker.coordinator.share.core.DeadLetter;
import io.flotilla.broker.coordinator.share.core.ShareErrors;
import io.flotilla.broker.coordinator.share.core.SharePartition;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.model.image.ShareGroupConfig;
import io.flotilla.proto.v1.ConsumedRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves a share partition's failed records to the dead-letter topic: commits their state, writes them, and only then
 * finishes them. A failure in between can duplicate a dead letter, but not lose it. Loop thread only.
 */
final class DeadLetterWriter {

    private static final Logger LOG = LoggerFactory.getLogger(DeadLetterWriter.class);
    private static final int RECORDS_MAX = 500;

    /** A larger record is copied only once its memory is reserved. */
    private static final int SMALL_BYTES_MAX = 2 << 20;

    /** A record is copied only if its batch has this much room for the dead letter's headers. */
    private static final int HEADERS_BYTES = 16 << 10;

    /** The source batch, the record, and the batch of its dead letter. */
    private static final long LARGE_COPIES = 3;

    /** With this many stuck records, later dead letters wait too. */
    private static final int STUCK_MAX = 1_000;

    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int FAILURES_PER_WARNING = 60;

    private final ShareContext context;
    private final SharePartition state;
    private final ShareStateWriter writer;
    private final MemoryPool deadLetterMemory;

    /** The offsets that the dead-letter topic cannot take as of {@link #stuckRevision} of the metadata. */
    private final Set<Long> stuck = new TreeSet<>();

    private long stuckRevision;
    private boolean busy;
    private long failures;

    DeadLetterWriter(ShareContext context, SharePartition state, ShareStateWriter writer, MemoryPool deadLetterMemory) {
        this.context = context;
        this.state = state;
        this.writer = writer;
        this.deadLetterMemory = deadLetterMemory;
    }

    void advance(ShareLogReader reader, ShareGroupConfig config) {
        if (busy || !state.failures().hasDeadLetters()) {
            return;
        }
        if (config.deadLetterTopic().isEmpty()) {
            state.failures().cancelDeadLetters(context.now());
            if (state.failures().hasDeadLetters()) {
                busy = true;
                DeadLetter first = state.failures().deadLetters(1).getFirst();
                onFailure("offset " + first.offset() + " has failed ("
                        + first.message().split(":", 2)[0]
                        + "), and the group has no dead-letter topic; run flotilla share-groups --redrive");
            }
            context.wake();
            return;
        }
        List<DeadLetter> letters = nextLetters();
        busy = true;
        if (letters.isEmpty()) {
            retryLater();
            return;
        }
        Map<Long, DeadLetterSink.Failure> failed = new ConcurrentSkipListMap<>();
        writer.afterCommit(
                () -> context.then(
                        write(reader, config, letters, failed, SMALL_BYTES_MAX)
                                .thenCompose(read -> read.tooLarge().isEmpty()
                                        ? CompletableFuture.completedFuture(read)
                                        : writeLarge(reader, config, letters, failed)),
                        read -> onWritten(read, failed),
                        error -> onFailure(error.toString())),
                error -> {});
    }

    private List<DeadLetter> nextLetters() {
        long revision = context.ports.image().get().revision();
        stuck.removeIf(offset -> revision != stuckRevision || !state.failures().isDeadLettering(offset));
        stuckRevision = revision;
        return state.failures().deadLetters(stuck.size() + RECORDS_MAX).stream()
                .filter(letter -> !stuck.contains(letter.offset()))
                .limit(Math.min(RECORDS_MAX, STUCK_MAX - stuck.size()))
                .toList();
    }

    /** Any thread. */
    private CompletableFuture<ShareLogReader.Read> writeLarge(
            ShareLogReader reader,
            ShareGroupConfig config,
            List<DeadLetter> letters,
            Map<Long, DeadLetterSink.Failure> failed) {
        int batchBytesMax = context.ports.image().get().batchBytesMax();
        var granted = new CompletableFuture<Boolean>();
        MemoryPool.Lease lease = deadLetterMemory.acquire(
                LARGE_COPIES * batchBytesMax, () -> context.loop.execute(() -> granted.complete(context.isClosed())));
        return granted.thenCompose(closed -> closed
                        ? CompletableFuture.<ShareLogReader.Read>failedFuture(
                                ShareErrors.unloaded("it was unloaded").exception())
                        : write(reader, config, letters, failed, batchBytesMax - HEADERS_BYTES))
                .whenComplete((read, failure) -> lease.release());
    }

    private record Copies(ShareLogReader.Read read, List<DeadLetterSink.Entry> entries) {}

    private CompletableFuture<ShareLogReader.Read> write(
            ShareLogReader reader,
            ShareGroupConfig config,
            List<DeadLetter> letters,
            Map<Long, DeadLetterSink.Failure> failed,
            int bytesMax) {
        long groupEpoch = state.loadedHead().getBaseEpoch();
        return reader.readAt(
                        context.ports.readers(),
                        letters.get(0).offset(),
                        part -> copy(part, letters, groupEpoch, failed, bytesMax))
                .thenCompose(copies -> {
                    ShareLogReader.Read read = copies.read();
                    return copies.entries().isEmpty()
                            ? CompletableFuture.completedFuture(read)
                            : context.ports
                                    .deadLetters()
                                    .write(context.group, config.deadLetterTopic(), copies.entries())
                                    .thenApply(written -> read);
                });
    }

    /** Runs on a reader thread. Has no entries if a record needs {@link #writeLarge}. */
    private Copies copy(
            ShareLogReader reader,
            List<DeadLetter> letters,
            long groupEpoch,
            Map<Long, DeadLetterSink.Failure> failed,
            int bytesMax) {
        Map<Long, DeadLetter> byOffset = new TreeMap<>();
        letters.forEach(letter -> byOffset.put(letter.offset(), letter));
        ShareLogReader.Read read = reader.read(
                List.copyOf(byOffset.keySet()), context.topic, letters.get(0).sizeBytes(), bytesMax);
        if (bytesMax <= SMALL_BYTES_MAX && !read.tooLarge().isEmpty()) {
            return new Copies(read, List.of());
        }
        Map<Long, ConsumedRecord.Builder> records = new TreeMap<>();
        read.records().forEach(record -> records.put(record.getOffset(), record));
        read.tooLarge()
                .forEach(offset ->
                        records.put(offset, ConsumedRecord.newBuilder().setOffset(offset)));
        Map<Long, SourceBatch> batches = SourceBatch.at(reader, context.id.topic(), records.keySet());
        List<DeadLetterSink.Entry> entries = new ArrayList<>();
        records.forEach((offset, record) -> entries.add(new DeadLetterSink.Entry(
                Objects.requireNonNull(byOffset.get(offset)),
                record.setTopic(context.topic)
                        .setPartition(context.id.partition())
                        .build(),
                !read.tooLarge().contains(offset),
                Objects.requireNonNull(batches.get(offset)).id(),
                groupEpoch,
                failure -> failed.put(offset, failure))));
        return new Copies(read, entries);
    }

    private void onWritten(ShareLogReader.Read read, Map<Long, DeadLetterSink.Failure> failed) {
        Stream.concat(read.records().stream().map(ConsumedRecord.Builder::getOffset), read.tooLarge().stream())
                .filter(offset -> !failed.containsKey(offset))
                .forEach(offset -> state.failures().finishDeadLetter(offset, true));
        read.missing().forEach(offset -> state.failures().finishDeadLetter(offset, false));
        if (failed.isEmpty()) {
            busy = false;
            failures = 0;
            return;
        }
        stuck.addAll(
                Maps.filterValues(failed, DeadLetterSink.Failure::permanent).keySet());
        var first = failed.entrySet().iterator().next();
        onFailure("offset " + first.getKey() + ": " + first.getValue().reason());
    }

    private void onFailure(String reason) {
        if (failures++ % FAILURES_PER_WARNING == 0) {
            LOG.warn("Failed to write the dead letters of {}, and will retry: {}", context, reason);
        }
        retryLater();
    }

    private void retryLater() {
        context.loop.after(RETRY_NANOS, () -> {
            busy = false;
            context.wake();
        });
    }
}
