package io.flotilla.broker.queue;

import io.flotilla.broker.share.DeadLetter;
import io.flotilla.broker.share.SharePartition;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.ShareGroupConfig;
import io.flotilla.proto.v1.ConsumedRecord;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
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

    /** A larger record is dead-lettered without its key, value and headers. */
    private static final int RECORD_BYTES_MAX = 8 << 20;

    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int FAILURES_PER_WARNING = 60;

    private final ShareContext context;
    private final SharePartition state;
    private final ShareStateWriter writer;
    private boolean busy;
    private long failures;

    DeadLetterWriter(ShareContext context, SharePartition state, ShareStateWriter writer) {
        this.context = context;
        this.state = state;
        this.writer = writer;
    }

    void advance(ShareLogReader reader, ShareGroupConfig config) {
        if (busy || !state.hasDeadLetters()) {
            return;
        }
        List<DeadLetter> letters = state.deadLetters(RECORDS_MAX);
        if (config.deadLetterTopic().isEmpty()) {
            letters.forEach(letter -> state.finishDeadLetter(letter.offset(), false));
            context.wake();
            return;
        }
        busy = true;
        writer.afterCommit(
                () -> context.then(write(reader, config, letters), this::onWritten, this::onFailure), error -> {});
    }

    private CompletableFuture<ShareLogReader.Read> write(
            ShareLogReader reader, ShareGroupConfig config, List<DeadLetter> letters) {
        Map<Long, DeadLetter> byOffset = new TreeMap<>();
        letters.forEach(letter -> byOffset.put(letter.offset(), letter));
        return ShareLogReader.async(
                        reader.executor(context.ports.readers(), Collections.min(byOffset.keySet())),
                        () -> reader.read(
                                List.copyOf(byOffset.keySet()),
                                context.topic,
                                letters.get(0).sizeBytes(),
                                config.copyRecord() ? RECORD_BYTES_MAX : 0))
                .thenCompose(read -> {
                    List<DeadLetterSink.Entry> entries = Stream.concat(
                                    read.records().stream(),
                                    read.tooLarge().stream()
                                            .map(offset ->
                                                    ConsumedRecord.newBuilder().setOffset(offset)))
                            .map(record -> new DeadLetterSink.Entry(
                                    Objects.requireNonNull(byOffset.get(record.getOffset())),
                                    record.setTopic(context.topic)
                                            .setPartition(context.id.partition())
                                            .build()))
                            .toList();
                    return entries.isEmpty()
                            ? CompletableFuture.completedFuture(read)
                            : context.ports
                                    .deadLetters()
                                    .write(context.group, config.deadLetterTopic(), entries)
                                    .thenApply(written -> read);
                });
    }

    private void onWritten(ShareLogReader.Read read) {
        read.records().forEach(record -> state.finishDeadLetter(record.getOffset(), true));
        read.tooLarge().forEach(offset -> state.finishDeadLetter(offset, true));
        read.missing().forEach(offset -> state.finishDeadLetter(offset, false));
        busy = false;
        failures = 0;
    }

    private void onFailure(FlotillaError error) {
        if (failures++ % FAILURES_PER_WARNING == 0) {
            LOG.warn("Failed to write the dead letters of {}, and will retry: {}", context, error);
        }
        context.loop.after(RETRY_NANOS, () -> {
            busy = false;
            context.wake();
        });
    }
}
