package io.flotilla.broker.request.api.data;

import static io.flotilla.model.security.AclOperation.READ;

import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.request.Cancellation;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.EpochEndParams;
import io.flotilla.broker.replication.partition.request.EpochEndResult;
import io.flotilla.broker.replication.partition.request.FetchParams;
import io.flotilla.broker.replication.partition.request.FetchResult;
import io.flotilla.broker.replication.partition.request.ReadingCallback;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.request.api.TopicReference;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.IsolationLevel;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Validates fetch requests and submits them to their partitions. One instance per stream or connection, called by one
 * thread at a time. Never blocks.
 */
public final class FetchApi {
    private static final long NANOS_PER_MS = 1_000_000L;
    private static final int MAX_BYTES_DEFAULT = 1 << 20;
    private static final int MESSAGE_BYTES_DEFAULT = 4 << 20;
    /** Upper bound on the size of a response without its batches. */
    private static final int FIELDS_BYTES_MAX = 256;

    private static final int WAIT_MS_MAX = 5 * 60_000;

    /** Time on top of max_wait_ms that a fetch may wait for a just-created partition to become available. */
    private static final long NEW_PARTITION_WAIT_NANOS = 2_000_000_000L;

    /** A follower's longest wait. The consumer's next fetch finds out whether the follower is still in the ISR. */
    private static final long FOLLOWER_WAIT_NANOS_MAX = 1_000_000_000L;

    /** How long a poll waits for the ISR to confirm the end of the leader's epoch. */
    private static final long EPOCH_END_WAIT_NANOS = 2_000_000_000L;

    private final DataPath path;
    private final PartitionLookup lookup;
    private final StreamLimits settings;

    /** Receives the result of one fetch, and must close its records. */
    public interface Callback extends ResultCallback<FetchResult> {
        /** The fetch was submitted to the partition and can now be cancelled. May be called after the result. */
        void onSubmitted(Cancellation cancellation);
    }

    /** Receives one call for each poll, and must close the records. */
    public interface PollCallback extends ReadingCallback {
        /**
         * The consumer has read records that the leader lacks (KIP-595).
         *
         * @param end of the leader's last epoch up to the consumer's
         * @param offsets has no records
         */
        void onDiverged(EpochEnd end, FetchResult offsets);
    }

    public FetchApi(DataPath path) {
        this.path = path;
        this.lookup = path.newLookup();
        this.settings = path.settings();
    }

    /**
     * Reads committed batches of one partition. All errors go to the callback.
     *
     * @param nowNanos when the request arrived; max_wait_ms starts then
     */
    public void fetch(FetchRequest request, CallContext caller, long nowNanos, Callback callback) {
        try {
            FetchParams params = params(request, nowNanos);
            TopicReference topic = TopicReference.of(request.getTopic());
            ResultCallback<FetchResult> reply =
                    params.deadlineNanos() == nowNanos ? callback : reauthorizing(caller, topic, callback);
            Consumer<Partition> start = partition -> {
                FetchParams selected = selectReplica(partition, params, request.getRack(), caller, nowNanos);
                callback.onSubmitted(partition.fetch(selected, reply));
            };
            lookup.find(
                    topic,
                    request.getPartition(),
                    params.deadlineNanos() + NEW_PARTITION_WAIT_NANOS,
                    path.authorize(caller, READ, topic, ResultCallback.of(start, callback::onFailure)));
        } catch (FlotillaException e) {
            callback.onFailure(e.error());
        }
    }

    /**
     * Fetches from one partition without waiting, and starts the watch for its next change. Usually bypasses the
     * partition loop and runs the callback before returning, but the callback may also run later.
     */
    public void poll(PollParams poll, CallContext caller, long nowNanos, PartitionWatch watch, PollCallback callback) {
        int maxBytes = Math.min(poll.maxBytes(), settings.fetchBytesMax());
        var params = new FetchParams(
                poll.leaderEpoch(), poll.offset(), maxBytes, 1, nowNanos, Integer.MAX_VALUE, poll.readCommitted());
        ResultCallback<Partition> found = ResultCallback.of(
                partition -> {
                    watch.start(partition.publisher());
                    FetchParams selected = selectReplica(partition, params, poll.rack(), caller, nowNanos);
                    if (mayHaveDiverged(partition, poll)) {
                        checkEpochAndPoll(partition, selected, poll, callback);
                    } else {
                        poll(partition, selected, poll, callback);
                    }
                },
                callback::onFailure);
        try {
            lookup.find(
                    poll.topic(),
                    poll.partition(),
                    nowNanos + NEW_PARTITION_WAIT_NANOS,
                    path.authorize(caller, READ, poll.topic(), found));
        } catch (FlotillaException e) {
            callback.onFailure(e.error());
        }
    }

    /** Only the leader checks. A position among the committed records of its own epoch needs no lookup. */
    private static boolean mayHaveDiverged(Partition partition, PollParams poll) {
        CommittedLog log =
                poll.lastFetchedEpoch() < 0 ? null : partition.publisher().current();
        return log != null
                && poll.offset() >= log.logStart()
                && (poll.lastFetchedEpoch() != log.leaderEpoch() || poll.offset() > log.highWatermark());
    }

    private void checkEpochAndPoll(Partition partition, FetchParams params, PollParams poll, PollCallback callback) {
        int epoch = poll.lastFetchedEpoch();
        Consumer<EpochEndResult> check = found -> {
            EpochEnd end = found.end().epoch() == EpochEnd.NO_EPOCH
                    ? new EpochEnd(epoch, found.end().endOffset())
                    : found.end();
            // An epoch from the leader's on may be that of a mirror's source, and then proves nothing.
            boolean lacksEpoch = end.epoch() < epoch && epoch < found.leaderEpoch();
            CommittedLog log = partition.publisher().current();
            if (log != null && end.endOffset() >= 0 && (lacksEpoch || end.endOffset() < poll.offset())) {
                callback.onDiverged(end, log.skip(params));
            } else {
                poll(partition, params, poll, callback);
            }
        };
        partition.findEpochEnd(
                new EpochEndParams(poll.leaderEpoch(), epoch, params.deadlineNanos() + EPOCH_END_WAIT_NANOS),
                ResultCallback.of(check, callback::onFailure));
    }

    private FetchParams selectReplica(
            Partition partition, FetchParams params, String rack, CallContext caller, long nowNanos) {
        if (rack.isEmpty()) {
            return params;
        }
        int replica = path.replicas().select(path.partitions().image(), partition.id(), rack, caller.clientListener());
        return replica == FetchParams.LOCAL_REPLICA
                ? onFollower(params, nowNanos)
                : params.withReplica(replica, params.deadlineNanos());
    }

    private static FetchParams onFollower(FetchParams params, long nowNanos) {
        long waitNanos = Math.min(params.deadlineNanos() - nowNanos, FOLLOWER_WAIT_NANOS_MAX);
        return params.withReplica(FetchParams.LOCAL_REPLICA, nowNanos + waitNanos);
    }

    /** Null if only the partition's loop can respond. */
    private static @Nullable CommittedLog publishedLog(Partition partition, FetchParams params) {
        return switch (params.replica()) {
            case FetchParams.LEADER -> partition.publisher().current();
            case FetchParams.LOCAL_REPLICA -> partition.publisher().ofFollower();
            default -> null;
        };
    }

    private void poll(Partition partition, FetchParams params, PollParams poll, PollCallback callback) {
        CommittedLog log = poll.onLoop() ? null : publishedLog(partition, params);
        if (poll.readFailed() && !isRemote(partition, params)) {
            partition.fetch(params, ResultCallback.of(callback::onResult, callback::onFailure));
        } else if (log == null || !log.covers(params) || !isLatestEpoch(partition, log)) {
            partition.fetch(params, callback);
        } else if (params.offset() < log.readableEnd(params.readCommitted())) {
            callback.onReadable(log, params);
        } else {
            callback.onResult(log.skip(params));
        }
    }

    /** Local retention may be why a read failed. The poll must not wait for a download then. */
    private static boolean isRemote(Partition partition, FetchParams params) {
        CommittedLog log = partition.publisher().current();
        return log != null && log.isRemote(params.offset());
    }

    /** Whether the snapshot has the metadata's leader epoch. A loop stuck in disk I/O leaves a stale snapshot. */
    private boolean isLatestEpoch(Partition partition, CommittedLog log) {
        return path.partitions()
                .image()
                .topics()
                .partition(partition.id())
                .filter(state -> state.leaderEpoch() == log.leaderEpoch())
                .isPresent();
    }

    /** A long poll must not return records that were written after its ACL was revoked. */
    private ResultCallback<FetchResult> reauthorizing(CallContext caller, TopicReference topic, Callback callback) {
        return ResultCallback.of(
                result -> path.authorizer()
                        .checkTopic(caller, READ, topic.name(), topic.id())
                        .ifPresentOrElse(
                                error -> {
                                    result.records().close();
                                    callback.onFailure(error);
                                },
                                () -> callback.onResult(result)),
                callback::onFailure);
    }

    private FetchParams params(FetchRequest request, long nowNanos) {
        notNegative("offset", request.getOffset());
        notNegative("max_bytes", request.getMaxBytes());
        notNegative("min_bytes", request.getMinBytes());
        notNegative("max_wait_ms", request.getMaxWaitMs());
        notNegative("max_message_bytes", request.getMaxMessageBytes());
        int maxBytes = bytesMax(request);
        return new FetchParams(
                request.hasLeaderEpoch() ? request.getLeaderEpoch() : Partition.ANY_EPOCH,
                request.getOffset(),
                maxBytes,
                Math.min(maxBytes, orDefault(request.getMinBytes(), 1)),
                nowNanos + Math.min(request.getMaxWaitMs(), WAIT_MS_MAX) * NANOS_PER_MS,
                // If the caller converts Kafka batches to protobuf, their size changes, so it enforces the limit.
                request.getAcceptKafkaEncoding() ? batchBytesMax(request) : Integer.MAX_VALUE,
                isReadCommitted(request.getIsolationLevel()));
    }

    /** The size limit for the batches in the response. A single batch may exceed it. */
    public int bytesMax(FetchRequest request) {
        return Math.min(
                orDefault(request.getMaxBytes(), MAX_BYTES_DEFAULT),
                Math.min(batchBytesMax(request), settings.fetchBytesMax()));
    }

    /** The largest batch that the sender of a request accepts. */
    public static int batchBytesMax(FetchRequest request) {
        return Math.max(1, orDefault(request.getMaxMessageBytes(), MESSAGE_BYTES_DEFAULT) - FIELDS_BYTES_MAX);
    }

    public static boolean isReadCommitted(IsolationLevel level) {
        return level != IsolationLevel.ISOLATION_LEVEL_READ_UNCOMMITTED;
    }

    private static int orDefault(int value, int whenZero) {
        return value == 0 ? whenZero : value;
    }

    private static void notNegative(String field, long value) {
        if (value < 0) {
            throw FlotillaError.notApplied(
                            ErrorCode.INVALID_REQUEST, field + " is " + value + "; it must be at least 0")
                    .exception();
        }
    }
}
