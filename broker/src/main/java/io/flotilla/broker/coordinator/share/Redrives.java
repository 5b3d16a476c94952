package io.flotilla.broker.coordinator.share;

import com.google.common.hash.Hashing;
import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.broker.coordinator.share.core.ScannedRecord;
import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.broker.coordinator.share.core.SharePartition;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.filter.RecordFilter;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.id.TopicName;
import io.flotilla.model.image.ShareGroupConfig;
import io.flotilla.model.record.share.DeadLetterHeaders;
import io.flotilla.proto.internal.v1.AcquiredRecords;
import io.flotilla.proto.internal.v1.DeadLetterSource;
import io.flotilla.proto.internal.v1.DeadLetterSources;
import io.flotilla.proto.internal.v1.ReadDeadLetters;
import io.flotilla.proto.internal.v1.ReadShareRecord;
import io.flotilla.proto.internal.v1.ReopenRecords;
import io.flotilla.proto.internal.v1.ReopenedRecords;
import io.flotilla.proto.internal.v1.RetryFailedRecords;
import io.flotilla.proto.internal.v1.ShareHead;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.RedriveResponse;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The steps of a redrive that run on partition leaders. Futures fail with a FlotillaException.
 *
 * <p>Only a group's last reset is remembered, so a record that an earlier reset delivered again can still be redriven.
 */
public final class Redrives {
    /** The expected size of a dead letter, which only decides how much is read at a time. */
    private static final int LETTER_BYTES = 1_024;

    private Redrives() {}

    /** @param present those of the request's sources that the log still has */
    private record Found(
            List<ScannedRecord> records, Set<DeadLetterSource> present, long logStart, long readableEnd, long logEnd) {}

    /** Reads one dead letter, whatever its state. */
    public static CompletableFuture<AcquiredRecords> readRecord(
            SharePartitionManager partitions, String group, ReadShareRecord request) {
        long offset = request.getAt().getOffset();
        return partitions.read(group, ShareGroups.partitionId(request.getAt()), (reader, config) -> {
            if (offset < reader.log().logStart()) {
                return CompletableFuture.completedFuture(AcquiredRecords.getDefaultInstance());
            } else if (offset >= reader.readableEnd()) {
                return CompletableFuture.failedFuture(FlotillaError.notApplied(
                                offset < reader.log().view().logEnd()
                                        ? ErrorCode.OFFSET_NOT_AVAILABLE
                                        : ErrorCode.OFFSET_OUT_OF_RANGE,
                                "there is no dead letter at offset " + offset + "; use an offset below "
                                        + reader.readableEnd())
                        .exception());
            }
            return reader.readAt(partitions.readers(), offset, part -> {
                ShareLogReader.Read read = part.read(List.of(offset), "", LETTER_BYTES, request.getMaxBytes());
                AcquiredRecords.Builder result = AcquiredRecords.newBuilder();
                read.records().forEach(record -> result.addRecordsBuilder().setRecord(record));
                if (!read.tooLarge().isEmpty()) {
                    result.getErrorBuilder().setCode(ErrorCode.MESSAGE_TOO_LARGE.number());
                }
                return result.build();
            });
        });
    }

    /** Reads which records the group's dead letters name. Counts all other records as skipped. */
    public static CompletableFuture<DeadLetterSources> readSources(
            SharePartitionManager partitions, String group, ReadDeadLetters request) {
        return partitions.read(group, ShareGroups.partitionId(request.getFrom()), (reader, config) -> {
            long first = Math.max(request.getFrom().getOffset(), reader.log().logStart());
            return reader.readAt(partitions.readers(), first, part -> readSources(part, group, first, request));
        });
    }

    private static DeadLetterSources readSources(
            ShareLogReader reader, String group, long first, ReadDeadLetters request) {
        long end = reader.readableEnd();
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
        DeadLetterSource.Builder source = DeadLetterSource.newBuilder();
        if (headers.containsKey(DeadLetterHeaders.SOURCE_ID)) {
            source.setSourceId(headers.get(DeadLetterHeaders.SOURCE_ID));
        } else {
            source.setFailedMs(letter.getTimestampMs());
            if (!letter.getValue().isEmpty()) {
                source.setValueHash(valueHash(letter));
            }
        }
        Optional.ofNullable(Longs.tryParse(headers.getOrDefault(DeadLetterHeaders.GROUP_EPOCH, "")))
                .ifPresent(source::setBaseEpoch);
        return Optional.of(source.setLetterOffset(letter.getOffset())
                .setUnreadable(DeadLetterHeaders.isUnreadable(headers.getOrDefault(DeadLetterHeaders.MESSAGE, "")))
                .setTopic(topic)
                .setPartition(partition)
                .setOffset(offset)
                .build());
    }

    private static long valueHash(ConsumedRecord.Builder record) {
        return Hashing.sha256()
                .hashBytes(record.getValue().asReadOnlyByteBuffer())
                .asLong();
    }

    /**
     * Reopens the finished records that the dead letters were made of, and reports those that the log no longer has.
     */
    public static CompletableFuture<ReopenedRecords> reopen(
            SharePartitionManager partitions, String group, ReopenRecords request) {
        if (request.getSourcesCount() < request.getOffsetsCount()) { // the caller would skip its dead letters
            return CompletableFuture.failedFuture(FlotillaError.notApplied(
                            ErrorCode.UNSUPPORTED_VERSION,
                            "the redrive came through a broker older than 1.1.0; roll the cluster to 1.1.0 first,"
                                    + " or stop all nodes and start the new version")
                    .exception());
        }
        PartitionId id = ShareGroups.partitionId(request.getPartition());
        Set<DeadLetterSource> present = new LinkedHashSet<>();
        return partitions
                .read(
                        group,
                        id,
                        (reader, config) -> reader.readEach(
                                        partitions.readers(),
                                        new TreeSet<>(request.getOffsetsList()).headSet(reader.readableEnd(), false),
                                        (part, offsets) ->
                                                find(part, id, part.scanAt(offsets, config), request, present))
                                .thenCompose(
                                        records -> withUnreadableTested(partitions, reader, config, request, records))
                                .thenApply(records -> new Found(
                                        records,
                                        present,
                                        reader.log().logStart(),
                                        reader.readableEnd(),
                                        reader.log().view().logEnd())))
                .thenCompose(found -> partitions.update(group, id, (state, now) -> reopen(state, request, found, now)))
                .thenApply(result -> result.orElseThrow(() -> FlotillaError.notApplied(
                                ErrorCode.OFFSET_NOT_AVAILABLE,
                                "a source record is still being dead-lettered, or not yet readable; retry later")
                        .exception()));
    }

    /** Retries the failed records that wait in the group. The filter tests again those that it could not read. */
    public static CompletableFuture<RedriveResponse> retryFailed(
            SharePartitionManager partitions, String group, RetryFailedRecords request) {
        PartitionId id = ShareGroups.partitionId(request.getPartition());
        return partitions
                .update(group, id, (state, now) -> state.failures().unreadableOffsets())
                .thenCompose(unreadable -> partitions.read(group, id, (reader, config) -> {
                    NavigableSet<Long> tested = new TreeSet<>(unreadable.headSet(reader.readableEnd()));
                    var all = new ShareLogReader(reader.log(), false); // the first scan applied the isolation level
                    return scanFiltered(partitions, all, config, tested, ScanFilter.Loaded.NONE)
                            .thenCompose(kept -> partitions.update(
                                    group,
                                    id,
                                    (state, now) -> state.retryFailed(tested, kept, request.getDryRun(), now)));
                }));
    }

    /** Applies the group's filter again to the records that it could not read, and leaves out those that it skips. */
    private static CompletableFuture<List<ScannedRecord>> withUnreadableTested(
            SharePartitionManager partitions,
            ShareLogReader reader,
            ShareGroupConfig config,
            ReopenRecords request,
            List<ScannedRecord> records) {
        NavigableSet<Long> unreadable = request.getSourcesList().stream()
                .filter(DeadLetterSource::getUnreadable)
                .map(DeadLetterSource::getOffset)
                .filter(offset -> offset < reader.readableEnd())
                .collect(Collectors.toCollection(TreeSet::new));
        return scanFiltered(partitions, reader, config, unreadable, ScanFilter.Loaded.NONE)
                .thenApply(kept -> Stream.concat(
                                records.stream().filter(record -> !unreadable.contains(record.offset())), kept.stream())
                        .toList());
    }

    private static CompletableFuture<List<ScannedRecord>> scanFiltered(
            SharePartitionManager partitions,
            ShareLogReader reader,
            ShareGroupConfig config,
            NavigableSet<Long> offsets,
            ScanFilter.Loaded loaded) {
        if (offsets.isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        } else if (config.filter().isEmpty()) {
            return reader.readEach(partitions.readers(), offsets, (part, some) -> part.scanAt(some, config));
        }
        var filter = new ScanFilter(
                RecordFilter.parse(config.filter()), "", partitions.schemas(), loaded, Integer.MAX_VALUE);
        return reader.readEach(partitions.readers(), offsets, (part, some) -> part.scanAt(some, config, filter))
                .thenCompose(kept -> filter.loadMissing(reader.readableEnd())
                        .thenCompose(next -> scanFiltered(
                                partitions, reader, config, offsets.tailSet(filter.stopOffset(), true), next))
                        .thenApply(later ->
                                Stream.concat(kept.stream(), later.stream()).toList()));
    }

    /** Adds the request's sources that match these records to {@code present}, and returns the records. */
    private static List<ScannedRecord> find(
            ShareLogReader reader,
            PartitionId id,
            List<ScannedRecord> records,
            ReopenRecords request,
            Set<DeadLetterSource> present) {
        Map<Long, SourceBatch> batches = SourceBatch.at(
                reader, id.topic(), records.stream().map(ScannedRecord::offset).toList());
        Map<Long, Long> hashes = valueHashes(
                reader,
                request.getSourcesList().stream()
                        .filter(DeadLetterSource::hasValueHash)
                        .map(DeadLetterSource::getOffset)
                        .filter(batches::containsKey)
                        .distinct()
                        .sorted()
                        .toList());

        for (DeadLetterSource source : request.getSourcesList()) {
            SourceBatch batch = batches.get(source.getOffset());
            if (batch != null
                    && (!source.hasSourceId() || batch.matches(source.getSourceId(), id.topic()))
                    && (!source.hasFailedMs() || batch.appendMs() <= source.getFailedMs())
                    && (!source.hasValueHash()
                            || Objects.equals(hashes.get(source.getOffset()), source.getValueHash()))) {
                present.add(source);
            }
        }
        return records;
    }

    private static Map<Long, Long> valueHashes(ShareLogReader reader, List<Long> offsets) {
        Map<Long, Long> hashes = new TreeMap<>();
        int done = 0;
        while (done < offsets.size()) {
            ShareLogReader.Read read =
                    reader.read(offsets.subList(done, offsets.size()), "", LETTER_BYTES, Integer.MAX_VALUE);
            read.records().forEach(record -> hashes.put(record.getOffset(), valueHash(record)));
            done += read.offsets();
        }
        return hashes;
    }

    /** Whether a later reset has delivered the record again. If it failed then, it has a newer dead letter. */
    private static boolean isSuperseded(DeadLetterSource source, ShareHead head, boolean foreign) {
        List<Long> current = foreign ? head.getOrigin().getBaseEpochsList() : List.of(head.getBaseEpoch());
        return source.hasBaseEpoch()
                && !current.contains(source.getBaseEpoch())
                && head.hasBaseOffset()
                && source.getOffset() >= head.getBaseOffset();
    }

    /** Empty, without any change, if the request must be retried. */
    private static Optional<ReopenedRecords> reopen(
            SharePartition state, ReopenRecords request, Found found, EventTime now) {
        for (long offset : request.getOffsetsList()) {
            // Skipping either kind of record would move the group's position past its only dead letter.
            if (state.failures().isDeadLettering(offset)
                    || (offset >= found.readableEnd() && offset < found.logEnd())) {
                return Optional.empty();
            }
        }
        ReopenedRecords.Builder result = ReopenedRecords.newBuilder();
        Map<Long, DeadLetterSource> failed = new TreeMap<>();
        TopicId topic = ShareGroups.partitionId(request.getPartition()).topic();
        for (DeadLetterSource source : request.getSourcesList()) {
            boolean foreign = source.hasSourceId() && SourceBatch.isForeign(source.getSourceId(), topic);
            if (!found.present().contains(source)
                    || (foreign && !state.loadedHead().hasOrigin())) {
                result.addGoneLetters(source.getLetterOffset());
            } else if (!isSuperseded(source, state.loadedHead(), foreign)) {
                failed.put(source.getOffset(), source);
            }
        }
        int count = 0;
        for (ScannedRecord record : found.records()) {
            DeadLetterSource source = failed.get(record.offset());
            if (source != null) {
                boolean reopened = request.getDryRun()
                        ? record.problem() == null && state.progress().isFinished(record.offset())
                        : state.reopen(record, source.getUnreadable() ? record.dueMs() : 0, now);
                count += reopened ? 1 : 0;
            }
        }
        return Optional.of(
                result.setCount(count).setLogStartOffset(found.logStart()).build());
    }
}
