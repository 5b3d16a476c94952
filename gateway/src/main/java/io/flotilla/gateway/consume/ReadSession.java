package io.flotilla.gateway.consume;

import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.client.internal.fetch.FetchSettings.ResetPolicy;
import io.flotilla.client.internal.fetch.FetchTransport.FoundOffset;
import io.flotilla.client.internal.fetch.FetchTransport.OffsetListener;
import io.flotilla.client.internal.fetch.FetchTransport.OffsetQuestion;
import io.flotilla.client.internal.fetch.FetchTransport.OffsetSpec;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.json.JsonContext;
import io.flotilla.gateway.stream.AbstractSession;
import io.flotilla.gateway.stream.ConsumeMemory;
import io.flotilla.gateway.stream.LeaderCheck;
import io.flotilla.gateway.stream.Limits;
import io.flotilla.gateway.stream.ResponseSink;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.RegionBytes;
import io.flotilla.proto.v1.OffsetAndEpoch;
import io.flotilla.proto.v1.Position;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadResponse;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A Read stream: finds the start offsets, reports them, and then delivers records. Confined to the loop.
 *
 * <p>After a truncation a Read fails, where Consume rewinds, because it promises not to repeat an offset.
 */
final class ReadSession extends AbstractSession<RecordsResponse<ReadResponse>> implements RecordFeed.Listener {
    private static final long KEEPALIVE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** A filter that selects nothing reports its progress after this time, or after skipping this much. */
    private static final long PROGRESS_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private static final int PROGRESS_BYTES = 1 << 20;

    /** The size of one entry of epochs. */
    private static final int EPOCH_BYTES_MAX = 24;

    private final ReadRequest request;
    private final JsonContext json;
    private final SharedChunks chunks;
    private final LeaderCheck leaders;
    private final Set<PartitionPosition> unfinished = new LinkedHashSet<>();

    /** Partitions that start at their earliest record and have delivered none: retention may still move their start. */
    private final Set<PartitionPosition> atEarliest = new LinkedHashSet<>();

    /** Start offsets that the client has yet to be sent. */
    private final Map<Integer, OffsetAndEpoch> startOffsets = new TreeMap<>();

    /** The next offsets and the skipped records that the client has yet to be sent. */
    private final ReadResponse.Builder progress = ReadResponse.newBuilder();

    private long skippedBytes;

    /** See {@link OutboundStreams#read}. */
    private @Nullable Map<Integer, Long> endOffsets;

    private @Nullable FeedFilter filter;
    private @Nullable RecordFeed feed;
    private @Nullable FlotillaError failure;
    private ByteString topicId = ByteString.EMPTY;
    private int messageBytesMax;
    private boolean readCommitted;
    private long recordsLeft;
    private int partitionCount;
    private int pendingLookups;
    private boolean started;

    /** A resumed read catches up with the controller only when it reaches the end, so that full pages cost less. */
    private boolean mayLackPartitions;

    /** Whether an idle stream gets empty responses, so that a proxy does not close it. */
    private boolean keepsAlive;

    private long sentNanos;

    ReadSession(
            GatewayContext context,
            ConsumeMemory memory,
            ControlLoop loop,
            CallContext caller,
            ResponseSink<RecordsResponse<ReadResponse>> sink,
            ReadRequest request,
            JsonContext json,
            SharedChunks chunks) {
        super(context, memory, loop, caller, sink);
        this.json = json;
        this.chunks = chunks;
        this.request = request;
        this.leaders = new LeaderCheck(context, context.unreachable(), this::neededPartitions);
    }

    void start(@Nullable Map<Integer, Long> ends, boolean keepalives) {
        keepsAlive = keepalives;
        endOffsets = ends;
        messageBytesMax = Limits.messageBytes(request.getMaxMessageBytes());
        readCommitted = Limits.isReadCommitted(request.getIsolationLevelValue());
        Limits.requireKnownPosition(request.getPositionValue());
        Limits.requireNotNegative("partition", request.getPartition());
        Limits.requireNotNegative("offset", request.getOffset());
        Limits.requireNotNegative("timestamp_ms", request.getTimestampMs());
        Limits.requireNotNegative("max_records", request.getMaxRecords());
        filter = request.getFilter().isEmpty() ? null : new FeedFilter(request.getFilter(), this, loop::execute, json);
        recordsLeft = request.getMaxRecords() == 0 ? Long.MAX_VALUE : request.getMaxRecords();
        int highest = request.getPartition();
        for (Map.Entry<Integer, Long> entry : request.getOffsetsMap().entrySet()) {
            int partition = entry.getKey();
            Limits.requireNotNegative("a partition in offsets", partition);
            Limits.requireNotNegative("offsets[" + partition + "]", entry.getValue());
            if (request.hasPartition() && partition != request.getPartition()) {
                throw Limits.invalid("offsets has partition " + partition + ", but partition is "
                        + request.getPartition() + "; remove one of them");
            }
            highest = Math.max(highest, partition);
        }
        request.getEpochsMap().forEach((partition, position) -> {
            Limits.requireNotNegative("epochs[" + partition + "].offset", position.getOffset());
            Limits.requireNotNegative("epochs[" + partition + "].leader_epoch", position.getLeaderEpoch());
        });
        boolean resumed = currentTopic(request.getTopic())
                .filter(topic -> Ids.bytes(topic.id()).equals(request.getTopicId()))
                .isPresent();
        mayLackPartitions = resumed && request.getStopAtEnd() && !request.hasPartition() && ends == null;
        if (resumed) {
            skipCatchUp();
        }
        requireTopic(request.getTopic(), highest, this::open);
    }

    private void open(TopicImage topic) {
        topicId = Ids.bytes(topic.id());
        if (!request.getTopicId().isEmpty() && !request.getTopicId().equals(topicId)) {
            // UNKNOWN_TOPIC_ID is retriable, so a client would repeat this request for ever.
            throw Limits.error(
                    ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                    "topic '" + topic.name() + "' was deleted and recreated; read it without the old id and offsets");
        }
        int count = topic.partitions().size();
        if (request.hasOffset() && !request.hasPartition() && count > 1) {
            throw Limits.invalid("offset is ambiguous because topic '" + topic.name() + "' has " + count
                    + " partitions; set partition, or use offsets");
        }
        feed = new RecordFeed(
                this, chunks, request.getDecode() ? json : null, filter, ResetPolicy.NONE, readCommitted, this);
        addPartitions(topic, request.hasPartition() ? 1 : count, this::locate);
    }

    private void locate(PartitionPosition partition) {
        int number = partition.name.partition();
        if (endOffsets != null) {
            partition.endOffset = endOffsets.getOrDefault(number, 0L);
            if (request.getOffsetsOrDefault(number, 0) >= partition.endOffset) {
                unfinished.remove(partition);
                return;
            }
        }
        find(partition, OffsetSpec.LATEST, end -> findStart(partition, end));
    }

    private void findLackingPartitions() {
        mayLackPartitions = false;
        pendingLookups++;
        catchUpAgain();
        requireTopic(request.getTopic(), 0, topic -> {
            pendingLookups--;
            if (!Ids.bytes(topic.id()).equals(topicId)) {
                throw deleted(topic.name());
            }
            addPartitions(topic, topic.partitions().size(), this::locate);
        });
    }

    private void addPartitions(TopicImage topic, int count, Consumer<PartitionPosition> locate) {
        reserveState(count, List.of(topic.name()));
        while (partitionCount < count) {
            PartitionName name = new PartitionName(topic.name(), request.getPartition() + partitionCount++);
            PartitionPosition partition = new PartitionPosition(name, topic.id());
            unfinished.add(partition);
            locate.accept(partition);
        }
    }

    private void findStart(PartitionPosition partition, FoundOffset latest) {
        long end = latest.offset();
        if (request.getStopAtEnd()) {
            partition.endOffset = Math.min(partition.endOffset, end);
        }
        int number = partition.name.partition();
        if (request.containsOffsets(number) || request.hasOffset()) {
            long offset = request.getOffsetsOrDefault(number, request.getOffset());
            if (endOffsets == null && offset > end && readCommitted) {
                // An offset behind an open transaction is valid, and waits for it.
                findUncommitted(
                        partition, OffsetSpec.LATEST, highWatermark -> resume(partition, offset, highWatermark));
            } else {
                resume(partition, offset, latest);
            }
        } else if (request.hasTimestampMs()) {
            startAtTimestamp(partition);
        } else if (request.getPosition() == Position.POSITION_LATEST) {
            startAt(partition, latest);
        } else {
            startAtEarliest(partition);
        }
    }

    /**
     * Checks that the log still has the records that the client has read (KIP-320). The fetcher would do that only
     * after the first response, and not at all for a read that is already at its end.
     */
    private void resume(PartitionPosition partition, long offset, FoundOffset latest) {
        OffsetAndEpoch seen = request.getEpochsMap().get(partition.name.partition());
        long readTo = seen == null ? 0 : Math.min(offset, seen.getOffset());
        if (seen == null || readTo == 0 || seen.getLeaderEpoch() == latest.leaderEpoch()) {
            startInRange(partition, offset, latest);
            return;
        }
        // Without a topic id, the epoch may be that of a mirror's source.
        if (seen.getLeaderEpoch() > latest.leaderEpoch()
                && !request.getTopicId().isEmpty()) {
            throw Limits.error(
                    ErrorCode.UNKNOWN_LEADER_EPOCH,
                    partition.name + " was read in leader epoch " + seen.getLeaderEpoch()
                            + ", but its leader has epoch " + latest.leaderEpoch()
                            + "; retry, or start again if the cluster was restored");
        }
        OffsetListener check = awaiting(epochEnd -> {
            if (epochEnd.offset() >= 0 && epochEnd.offset() < readTo) {
                throw Limits.error(
                        ErrorCode.OFFSET_OUT_OF_RANGE,
                        partition.name + " was truncated to offset " + epochEnd.offset() + " after it was read up to "
                                + readTo + ", as by a restore or an unclean election; read from offset "
                                + epochEnd.offset() + " to get the records that replace the lost ones");
            }
            startInRange(partition, offset, latest);
        });
        Objects.requireNonNull(feed).findEpochEnd(partition, seen.getLeaderEpoch(), check);
    }

    private void startInRange(PartitionPosition partition, long offset, FoundOffset latest) {
        find(partition, OffsetSpec.EARLIEST, earliest -> {
            long nearest = Math.max(earliest.offset(), Math.min(offset, latest.offset()));
            if (endOffsets == null && (offset < earliest.offset() || offset > latest.offset())) {
                throw Limits.error(
                        ErrorCode.OFFSET_OUT_OF_RANGE,
                        "offset " + offset + " of " + partition.name + " is out of range; use " + earliest.offset()
                                + " to " + latest.offset());
            }
            startAt(
                    partition,
                    nearest > latest.offset() ? earliest : new FoundOffset(nearest, -1, latest.leaderEpoch()));
        });
    }

    /**
     * Searches behind open transactions too, or the read would start with their older records. The end is looked up
     * first: an unmatched timestamp starts there, and must not skip newer records.
     */
    private void startAtTimestamp(PartitionPosition partition) {
        findUncommitted(
                partition,
                OffsetSpec.LATEST,
                end -> findUncommitted(
                        partition,
                        OffsetSpec.TIMESTAMP,
                        found -> startAt(partition, found.offset() < 0 ? end : found)));
    }

    private void startAtEarliest(PartitionPosition partition) {
        atEarliest.add(partition);
        find(partition, OffsetSpec.EARLIEST, found -> startAt(partition, found));
    }

    /** The epoch of the leader that has the offset stands in for that of the preceding record, which is no higher. */
    private void startAt(PartitionPosition partition, FoundOffset start) {
        partition.offset = start.offset();
        partition.epoch = start.leaderEpoch();
        partition.validatedEpoch = start.leaderEpoch();
        onReset(partition);
        if (partition.isAtEnd()) {
            unfinished.remove(partition);
        } else {
            Objects.requireNonNull(feed).add(partition);
        }
    }

    private void find(PartitionPosition partition, OffsetSpec spec, Consumer<FoundOffset> then) {
        OffsetQuestion query = new OffsetQuestion(spec, request.getTimestampMs());
        Objects.requireNonNull(feed).findOffset(partition, query, awaiting(then));
    }

    private void findUncommitted(PartitionPosition partition, OffsetSpec spec, Consumer<FoundOffset> then) {
        OffsetQuestion query = new OffsetQuestion(spec, request.getTimestampMs());
        Objects.requireNonNull(feed).uncommittedLookup().find(partition.name, query, Limits.TIMEOUT_MS, awaiting(then));
    }

    /** A listener for one lookup, which holds back the first response. */
    private OffsetListener awaiting(Consumer<FoundOffset> then) {
        pendingLookups++;
        return new OffsetListener() {
            @Override
            public void found(FoundOffset found) {
                pendingLookups--;
                then.accept(found);
            }

            @Override
            public void failed(FlotillaError error) {
                throw error.exception();
            }
        };
    }

    @Override
    protected long advance(long now) {
        RecordFeed records = feed;
        if (records == null) {
            return NEVER;
        }
        checkRequiredTopics();
        if (!request.hasPartition() && !request.getStopAtEnd()) {
            currentTopic(request.getTopic())
                    .filter(topic -> topic.partitions().size() > partitionCount)
                    .ifPresent(topic -> addPartitions(topic, topic.partitions().size(), this::startAtEarliest));
        }
        started |= pendingLookups == 0;
        if (started && !startOffsets.isEmpty() && sink.isReady()) {
            sendStartOffsets();
        }
        if (failure == null) {
            leaders.advance(now);
            failure = leaders.error();
        }
        boolean ready = canDeliver(); // skipping may use up the quota, which must not hold back its report
        if (ready && failure == null) {
            deliver(records.poll((int) Math.min(recordsLeft, Limits.RESPONSE_RECORDS_MAX), messageBytesMax));
        }
        if (mayLackPartitions && failure == null && recordsLeft > 0 && unfinished.isEmpty()) {
            findLackingPartitions();
        }
        boolean atEnd = unfinished.isEmpty() && startOffsets.isEmpty() && pendingLookups == 0;
        if (failure != null || recordsLeft == 0 || atEnd) {
            finish(failure);
            return NEVER;
        }
        FlotillaError corrupt = records.corruptOnlyCopy();
        if (corrupt != null) {
            finish(corrupt);
            return NEVER;
        }
        long wait = Math.min(ready ? reportProgress(now) : NEVER, keepAlive(now));
        return Math.min(wait, records.advance(now, !canDeliver()));
    }

    private void finish(@Nullable FlotillaError error) {
        sendProgress(RegionBytes.NONE);
        close(error);
    }

    /** Returns the nanoseconds until the next report is due. */
    private long reportProgress(long now) {
        if (progress.getNextOffsetsCount() == 0) {
            return NEVER;
        } else if (skippedBytes < PROGRESS_BYTES && now - sentNanos < PROGRESS_NANOS) {
            return sentNanos + PROGRESS_NANOS - now;
        }
        sendProgress(RegionBytes.NONE);
        return NEVER;
    }

    private void sendProgress(RegionBytes records) {
        if (progress.getNextOffsetsCount() > 0) {
            ReadResponse response = progress.build();
            progress.clear();
            skippedBytes = 0;
            if (response.getSerializedSize() + records.sizeBytes() <= messageBytesMax) {
                send(response, records);
            } else {
                sendEpochs(response.getEpochsMap()); // first, because a client may stop at its last record
                send(response.toBuilder().clearEpochs().build(), records);
            }
        }
    }

    /** Sends the epochs that a response has no room for. */
    private void sendEpochs(Map<Integer, OffsetAndEpoch> epochs) {
        for (var entries : Iterables.partition(epochs.entrySet(), messageBytesMax / EPOCH_BYTES_MAX)) {
            send(
                    ReadResponse.newBuilder()
                            .putAllEpochs(ImmutableMap.copyOf(entries))
                            .build(),
                    RegionBytes.NONE);
        }
    }

    /** Returns the nanoseconds until the next keepalive is due. */
    private long keepAlive(long now) {
        if (keepsAlive && canDeliver() && now - sentNanos >= KEEPALIVE_NANOS) {
            send(ReadResponse.getDefaultInstance(), RegionBytes.NONE);
        }
        return keepsAlive && canDeliver() ? sentNanos + KEEPALIVE_NANOS - now : NEVER;
    }

    private void send(ReadResponse response, RegionBytes records) {
        sentNanos = context.clock().nanos();
        sink.send(new RecordsResponse<>(response, records));
    }

    /** An isolated leader may be the last running broker, and starts no new Read, so it first delivers its backlog. */
    private Stream<PartitionName> neededPartitions() {
        return Objects.requireNonNull(feed).backlogged().anyMatch(context.isolatedLeader())
                ? Stream.empty()
                : unfinished.stream().map(partition -> partition.name);
    }

    private boolean canDeliver() {
        return started && startOffsets.isEmpty() && sink.isReady();
    }

    private void sendStartOffsets() {
        ReadResponse response = ReadResponse.newBuilder()
                .putAllNextOffsets(Maps.transformValues(startOffsets, OffsetAndEpoch::getOffset))
                .setTopicId(topicId)
                .setFiltered(filter != null)
                .build();
        if (response.getSerializedSize() > messageBytesMax) {
            throw Limits.tooLarge(
                    "next_offsets of " + startOffsets.size() + " partitions",
                    response.getSerializedSize(),
                    messageBytesMax);
        }
        ReadResponse whole = response.toBuilder().putAllEpochs(startOffsets).build();
        startOffsets.clear();
        if (whole.getSerializedSize() <= messageBytesMax) {
            send(whole, RegionBytes.NONE);
        } else {
            send(response, RegionBytes.NONE);
            sendEpochs(whole.getEpochsMap());
        }
    }

    private void deliver(Delivery delivery) {
        if (delivery.ranges().isEmpty()) {
            return;
        }
        long progressBytes = (long) progress.getNextOffsetsCount() * Delivery.PARTITION_OVERHEAD_BYTES;
        if (progressBytes + delivery.bytes() > messageBytesMax) {
            sendProgress(RegionBytes.NONE);
        }
        if (delivery.skippedBytes() > 0) {
            progress.setSkippedRecords(progress.getSkippedRecords() + delivery.skippedRecords())
                    .addAllUnreadableRecords(delivery.unreadable());
            skippedBytes += delivery.skippedBytes();
            sink.onSkipped(delivery.skippedBytes());
        }
        PartitionPosition partition = null;
        for (Delivery.Range range : delivery.ranges()) {
            if (range.partition == partition) {
                continue; // a compacted partition has a range per gap
            }
            partition = range.partition;
            progress.putNextOffsets(partition.name.partition(), partition.offset)
                    .putEpochs(partition.name.partition(), positionOf(partition));
            atEarliest.remove(partition);
            if (partition.isAtEnd()) {
                unfinished.remove(partition);
            }
        }
        recordsLeft -= delivery.recordCount();
        if (filter == null
                || delivery.recordCount() > 0
                || !delivery.unreadable().isEmpty()) {
            progress.addAllRecords(delivery.largeRecord()).setUnknownFields(delivery.encodedRecord());
            sendProgress(delivery.takeRecords());
        }
    }

    @Override
    public void onReset(PartitionPosition partition) {
        progress.removeNextOffsets(partition.name.partition()).removeEpochs(partition.name.partition());
        startOffsets.put(partition.name.partition(), positionOf(partition));
    }

    private static OffsetAndEpoch positionOf(PartitionPosition partition) {
        return OffsetAndEpoch.newBuilder()
                .setOffset(partition.offset)
                .setLeaderEpoch(partition.epoch)
                .build();
    }

    @Override
    public void onFailure(PartitionPosition partition, FlotillaError error) {
        if (error.code() != ErrorCode.OFFSET_OUT_OF_RANGE) {
            failure = error;
        } else if (atEarliest.contains(partition)) {
            startAtEarliest(partition);
        } else {
            failure = FlotillaError.notApplied(
                    error.code(),
                    "offset " + partition.offset + " of " + partition.name + " was deleted or truncated during the"
                            + " read; start again from a position or a timestamp");
        }
    }

    @Override
    public void cancel() {
        execute(() -> close(null));
    }

    @Override
    protected void onError(FlotillaError error) {
        finish(error);
    }

    @Override
    protected void releaseResources() {
        if (feed != null) {
            feed.close();
        }
        // Frees memory now: the transport references this session until the client has read the last response.
        feed = null;
        filter = null;
        progress.clear();
        unfinished.clear();
        atEarliest.clear();
        startOffsets.clear();
    }
}
