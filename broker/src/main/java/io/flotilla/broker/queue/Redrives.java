package io.flotilla.broker.queue;

import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import io.flotilla.broker.group.EventTime;
import io.flotilla.broker.share.ScannedRecord;
import io.flotilla.broker.share.ShareGroups;
import io.flotilla.broker.share.SharePartition;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicName;
import io.flotilla.model.record.DeadLetterHeaders;
import io.flotilla.proto.internal.v1.DeadLetterSource;
import io.flotilla.proto.internal.v1.DeadLetterSources;
import io.flotilla.proto.internal.v1.ReadDeadLetters;
import io.flotilla.proto.internal.v1.ReopenRecords;
import io.flotilla.proto.internal.v1.ReopenedRecords;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.RedriveResponse;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;

/** The two steps of a redrive that run on partition leaders. Futures fail with a FlotillaException. */
public final class Redrives {
    /** The expected size of a dead letter, which only decides how much is read at a time. */
    private static final int LETTER_BYTES = 1_024;

    private Redrives() {}

    private record Found(List<ScannedRecord> records, long logStart, long readableEnd) {}

    /** Reads which records the group's dead letters name. Counts all other records as skipped. */
    public static CompletableFuture<DeadLetterSources> readSources(
            SharePartitionManager partitions, String group, ReadDeadLetters request) {
        return partitions.read(group, ShareGroups.partitionId(request.getFrom()), (reader, config) -> {
            long end = reader.readableEnd();
            long first =
                    Math.max(request.getFrom().getOffset(), reader.log().view().logStart());
            List<Long> offsets = LongStream.range(first, end)
                    .limit(request.getMaxOffsets())
                    .boxed()
                    .toList();
            ShareLogReader.Read read = reader.read(offsets, "", LETTER_BYTES, Integer.MAX_VALUE);
            DeadLetterSources.Builder result = DeadLetterSources.newBuilder();
            read.records().forEach(letter -> source(group, letter).ifPresent(result::addSources));
            return result.setRange(RedriveResponse.newBuilder()
                            .setFirstOffset(first)
                            .setNextOffset(first + read.offsets())
                            .setEndOffset(end)
                            .setSkipped(read.offsets() - read.missing().size() - result.getSourcesCount()))
                    .build();
        });
    }

    private static Optional<DeadLetterSource> source(String group, ConsumedRecord.Builder letter) {
        Map<String, String> headers = new TreeMap<>();
        letter.getHeadersList().stream()
                .filter(header -> header.getKey().startsWith(DeadLetterHeaders.PREFIX))
                .forEach(
                        header -> headers.put(header.getKey(), header.getValue().toStringUtf8()));
        String topic = headers.getOrDefault(DeadLetterHeaders.TOPIC, "");
        Integer partition = Ints.tryParse(headers.getOrDefault(DeadLetterHeaders.PARTITION, ""));
        Long offset = Longs.tryParse(headers.getOrDefault(DeadLetterHeaders.OFFSET, ""));
        if (!group.equals(headers.get(DeadLetterHeaders.GROUP))
                || partition == null
                || offset == null
                || offset < 0
                || TopicName.validate(topic).isPresent()) {
            return Optional.empty();
        }
        return Optional.of(DeadLetterSource.newBuilder()
                .setLetterOffset(letter.getOffset())
                .setTopic(topic)
                .setPartition(partition)
                .setOffset(offset)
                .build());
    }

    /** Reopens those of the offsets that are finished, and at which the log has a committed record. */
    public static CompletableFuture<ReopenedRecords> reopen(
            SharePartitionManager partitions, String group, ReopenRecords request) {
        PartitionId id = ShareGroups.partitionId(request.getPartition());
        var offsets = new TreeSet<>(request.getOffsetsList());
        return partitions
                .read(group, id, (reader, config) -> {
                    long end = reader.readableEnd();
                    List<ScannedRecord> records = reader.scanAt(offsets.headSet(end, false), config);
                    return new Found(records, reader.log().view().logStart(), end);
                })
                .thenCompose(found -> partitions.update(group, id, (state, now) -> reopen(state, request, found, now)))
                .thenApply(result -> result.orElseThrow(() -> FlotillaError.notApplied(
                                ErrorCode.OFFSET_NOT_AVAILABLE,
                                "a source record is still being dead-lettered, or not yet readable; retry later")
                        .exception()));
    }

    /** Empty, without any change, if the request must be retried. */
    private static Optional<ReopenedRecords> reopen(
            SharePartition state, ReopenRecords request, Found found, EventTime now) {
        for (long offset : request.getOffsetsList()) {
            // Skipping either kind of record would move the group's position past its only dead letter.
            if (state.isDeadLettering(offset) || (offset >= found.readableEnd() && state.isFinished(offset))) {
                return Optional.empty();
            }
        }
        int count = 0;
        for (ScannedRecord record : found.records()) {
            count += (request.getDryRun() ? state.isFinished(record.offset()) : state.reopen(record, now)) ? 1 : 0;
        }
        return Optional.of(ReopenedRecords.newBuilder()
                .setCount(count)
                .setLogStartOffset(found.logStart())
                .build());
    }
}
