package io.flotilla.broker.replication.partition.context;

import io.flotilla.broker.replication.isr.CommittedPartition;
import io.flotilla.broker.replication.partition.replication.FollowerStream;
import io.flotilla.broker.storage.ShareRetention;
import io.flotilla.broker.storage.producer.SequenceCheckResult;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.LeaderHint;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.record.BatchDefect;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Builds the errors that one partition returns. */
public final class PartitionErrors {
    private static final long SHORT_BACKOFF_MS = 50;
    private static final long LONG_BACKOFF_MS = 1_000;

    private final String partition;
    private final BrokerEndpoints endpoints;
    private final int brokerId;

    PartitionErrors(String partition, BrokerEndpoints endpoints, int brokerId) {
        this.partition = partition;
        this.endpoints = endpoints;
        this.brokerId = brokerId;
    }

    public FlotillaError notLeader(int leaderId, int leaderEpoch, Outcome outcome) {
        boolean known = leaderId != PartitionState.NO_LEADER;
        String message = known
                ? "partition " + partition + " is led by broker " + leaderId + " in epoch " + leaderEpoch
                : "partition " + partition + " has no leader at the moment";
        Optional<LeaderHint> hint = known ? Optional.of(endpoints.hint(leaderId, leaderEpoch)) : Optional.empty();
        ErrorCode code = known ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.LEADER_NOT_AVAILABLE;
        return new FlotillaError(code, message, outcome, hint, known ? 0 : SHORT_BACKOFF_MS);
    }

    public FlotillaError leadershipEnded(int leaderEpoch) {
        return FlotillaError.unknown(
                ErrorCode.NOT_LEADER_OR_FOLLOWER,
                "the leadership of partition " + partition + " in epoch " + leaderEpoch
                        + " ended before the append was acknowledged; the records may or may not" + " be committed");
    }

    public FlotillaError deposed(int leaderEpoch) {
        return notApplied(
                        ErrorCode.NOT_LEADER_OR_FOLLOWER,
                        "partition " + partition + " has a newer leader; this broker led it in epoch " + leaderEpoch)
                .withRetryAfterMs(SHORT_BACKOFF_MS);
    }

    public FlotillaError isolated() {
        return notApplied(
                        ErrorCode.NOT_LEADER_OR_FOLLOWER,
                        "the leader of partition " + partition
                                + " has lost contact with the controller and with too many replicas;"
                                + " another broker may be the leader now")
                .withRetryAfterMs(SHORT_BACKOFF_MS);
    }

    public FlotillaError isolatedAfterAppend() {
        return FlotillaError.unknown(
                ErrorCode.NOT_LEADER_OR_FOLLOWER,
                "the leader of partition " + partition + " lost contact with the controller and with too many replicas"
                        + " before the append was acknowledged; the records may or may not be committed");
    }

    public FlotillaError draining() {
        return notApplied(
                        ErrorCode.NOT_LEADER_OR_FOLLOWER,
                        "the leadership of partition " + partition + " is being transferred")
                .withRetryAfterMs(SHORT_BACKOFF_MS);
    }

    /** Checks a request's leader epoch against this leader's. Returns null if they match or the request has none. */
    public @Nullable FlotillaError checkLeaderEpoch(int requested, int current) {
        if (requested == EpochEnd.NO_EPOCH || requested == current) {
            return null;
        }
        FlotillaError error = epochMismatch(requested, current);
        return requested < current ? error.withLeader(endpoints.hint(brokerId, current)) : error;
    }

    /** Like {@link #checkLeaderEpoch} without a leader hint, for a replica that may not be the leader. */
    public @Nullable FlotillaError checkEpochWithoutHint(int requested, int latest) {
        return requested == EpochEnd.NO_EPOCH || requested == latest ? null : epochMismatch(requested, latest);
    }

    private FlotillaError epochMismatch(int requested, int current) {
        return requested < current
                ? notApplied(
                        ErrorCode.FENCED_LEADER_EPOCH,
                        "leader epoch " + requested + " of partition " + partition + " is stale, the current epoch is "
                                + current)
                : notApplied(
                                ErrorCode.UNKNOWN_LEADER_EPOCH,
                                "this broker knows partition " + partition + " only up to leader epoch " + current
                                        + ", not " + requested + "; try again when it has caught up")
                        .withRetryAfterMs(SHORT_BACKOFF_MS);
    }

    public FlotillaError expired() {
        return notApplied(ErrorCode.REQUEST_TIMED_OUT, "the deadline passed before the batches were appended");
    }

    public FlotillaError overloaded(String what, int limit) {
        return notApplied(
                        ErrorCode.OVERLOADED,
                        "partition " + partition + " has reached its limit of " + limit + " " + what + "; retry later")
                .withRetryAfterMs(SHORT_BACKOFF_MS);
    }

    public FlotillaError loopFull() {
        return notApplied(ErrorCode.OVERLOADED, "the event loop queue for partition " + partition + " is full")
                .withRetryAfterMs(SHORT_BACKOFF_MS);
    }

    public FlotillaError notEnoughReplicas(CommittedPartition committed) {
        return notApplied(
                        ErrorCode.NOT_ENOUGH_REPLICAS,
                        "partition " + partition + " has " + committed.isr().size()
                                + " in-sync replicas, acks=all needs " + committed.isrSizeMin()
                                + " (min.insync.replicas)")
                .withRetryAfterMs(SHORT_BACKOFF_MS);
    }

    /** Has a code that every Kafka client retries. */
    public FlotillaError unverifiedTime() {
        return notApplied(
                        ErrorCode.NOT_ENOUGH_REPLICAS,
                        "the leader of partition " + partition + " cannot schedule a delayed record until a majority of"
                                + " brokers agrees on the time; retry, start other brokers, or synchronize the clocks")
                .withRetryAfterMs(SHORT_BACKOFF_MS);
    }

    public FlotillaError missingKey(int number) {
        return notApplied(
                ErrorCode.INVALID_RECORD,
                "record " + number + " of a batch has no key, but partition " + partition
                        + " is compacted (cleanup.policy=compact): give every record a key");
    }

    /** Maps the coordinator's failure to add this partition to the error that Kafka's producers expect. */
    public FlotillaError notEnlisted(FlotillaError cause) {
        String message = "partition " + partition + " could not join the transaction: " + cause.message();
        if (cause.code().mayPass()) {
            return notApplied(ErrorCode.NOT_ENOUGH_REPLICAS, message).withRetryAfterMs(SHORT_BACKOFF_MS);
        }
        return notApplied(
                cause.code() == ErrorCode.PRODUCER_FENCED ? ErrorCode.INVALID_PRODUCER_EPOCH : cause.code(), message);
    }

    public FlotillaError notTransactional(long producerId) {
        return notApplied(
                ErrorCode.INVALID_TXN_STATE,
                "producer " + producerId + " has an open transaction in partition " + partition
                        + ", but its batch is not transactional");
    }

    /** Retriable: the request layer admitted the write, so the promotion is about to reach this replica. */
    public FlotillaError stillMirrored() {
        return notApplied(ErrorCode.LEADER_NOT_AVAILABLE, "partition " + partition + " is about to become writable")
                .withRetryAfterMs(SHORT_BACKOFF_MS);
    }

    public FlotillaError notMirrored() {
        return notApplied(ErrorCode.POLICY_VIOLATION, "partition " + partition + " is not mirrored or being restored");
    }

    public FlotillaError unexpectedLogEnd(long expected, long logEnd) {
        return notApplied(
                ErrorCode.OFFSET_MISMATCH,
                "partition " + partition + " ends at offset " + logEnd + ", not " + expected);
    }

    public FlotillaError noBatches() {
        return notApplied(ErrorCode.INVALID_RECORD, "the request contains no batch");
    }

    public FlotillaError invalidBatch(BatchDefect defect) {
        ErrorCode code = switch (defect.kind()) {
            case TRUNCATED, NOT_CANONICAL, MALFORMED, BAD_CRC -> ErrorCode.CORRUPT_MESSAGE;
            case TOO_LARGE -> ErrorCode.MESSAGE_TOO_LARGE;
            case BAD_FIELD, BAD_RECORDS -> ErrorCode.INVALID_RECORD;
            case UNVERIFIED -> ErrorCode.NOT_ENOUGH_REPLICAS; // which every Kafka client retries
            case INTERNAL_ERROR -> ErrorCode.UNKNOWN_SERVER_ERROR;
            case UNKNOWN_CODEC -> ErrorCode.UNSUPPORTED_COMPRESSION_TYPE;
        };
        FlotillaError error = notApplied(code, defect.message());
        return defect.kind() == BatchDefect.Kind.UNVERIFIED ? error.withRetryAfterMs(SHORT_BACKOFF_MS) : error;
    }

    /** The error for a failed producer sequence check. The result must be a rejection. */
    public FlotillaError sequence(SequenceCheckResult sequenceCheck) {
        if (sequenceCheck instanceof SequenceCheckResult.OutOfOrder wrong) {
            return notApplied(
                    ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
                    "producer " + wrong.producerId() + " sent sequence " + wrong.baseSequence() + " to partition "
                            + partition + ", but " + wrong.expectedSequence() + " was expected");
        }
        if (sequenceCheck instanceof SequenceCheckResult.SparseOutOfOrder wrong) {
            return notApplied(
                    ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
                    "producer " + wrong.producerId() + " sent sparse sequence " + wrong.sequence() + " to partition "
                            + partition + ", where its last is " + wrong.lastSequence()
                            + "; resend the unacknowledged batches in order, one per request");
        }
        if (sequenceCheck instanceof SequenceCheckResult.UnknownProducer unknown) {
            return notApplied(
                    ErrorCode.UNKNOWN_PRODUCER_ID,
                    "partition " + partition + " does not know producer " + unknown.producerId()
                            + ", whose first sequence must be 0, not " + unknown.baseSequence());
        }
        if (sequenceCheck instanceof SequenceCheckResult.TooManyProducers full) {
            return notApplied(ErrorCode.OVERLOADED, "partition " + partition + ": " + full.reason())
                    .withRetryAfterMs(LONG_BACKOFF_MS);
        }
        if (sequenceCheck instanceof SequenceCheckResult.InvalidEpoch old) {
            return notApplied(
                    ErrorCode.INVALID_PRODUCER_EPOCH,
                    "producer " + old.producerId() + " is at epoch " + old.currentEpoch() + ", not "
                            + old.producerEpoch());
        }
        throw new IllegalArgumentException(sequenceCheck + " is not a rejection");
    }

    public FlotillaError outOfRange(long offset, long logStart, long logEnd) {
        return notApplied(
                ErrorCode.OFFSET_OUT_OF_RANGE,
                "offset " + offset + " of partition " + partition + " is not within [" + logStart + ", " + logEnd
                        + "]");
    }

    /** Only the leader knows whether an offset above a follower's log end exists. */
    public FlotillaError notReplicated(long offset, long logEnd) {
        return notApplied(
                ErrorCode.OFFSET_NOT_AVAILABLE,
                "offset " + offset + " of partition " + partition + " is above this follower's log end offset " + logEnd
                        + "; fetch from the leader");
    }

    public FlotillaError deletionOutOfRange(long offset, long highWatermark) {
        return notApplied(
                ErrorCode.OFFSET_OUT_OF_RANGE,
                "records of partition " + partition + " can be deleted below an offset from 0 to the high watermark "
                        + highWatermark + ", not " + offset + "; -1 means the high watermark");
    }

    public FlotillaError deletionTimedOut(long offset, long lowWatermark) {
        return FlotillaError.unknown(
                ErrorCode.REQUEST_TIMED_OUT,
                "the leader of partition " + partition + " deleted its records below " + offset
                        + ", but not all in-sync replicas confirmed the deletion in time; their log start"
                        + " offsets are " + lowWatermark
                        + " or higher. They will catch up; retry to confirm");
    }

    public FlotillaError manifestDeletionTimedOut(long offset) {
        return FlotillaError.unknown(
                ErrorCode.REQUEST_TIMED_OUT,
                "the manifest of tiered partition " + partition + " did not record the deletion below " + offset
                        + " in time. The leader keeps trying; retry to confirm");
    }

    public FlotillaError comparingWithManifest() {
        return notApplied(
                        ErrorCode.LEADER_NOT_AVAILABLE,
                        "the leader of partition " + partition + " is comparing its log with remote storage")
                .withRetryAfterMs(SHORT_BACKOFF_MS);
    }

    public FlotillaError deletionInterrupted(long offset, int leaderEpoch) {
        return FlotillaError.unknown(
                ErrorCode.NOT_LEADER_OR_FOLLOWER,
                "the leadership of partition " + partition + " in epoch " + leaderEpoch
                        + " ended before all in-sync replicas had deleted the records below " + offset
                        + "; retry the request");
    }

    public FlotillaError batchTooLargeForClient(int bytes, int limit) {
        return notApplied(
                ErrorCode.MESSAGE_TOO_LARGE,
                "the next batch has " + bytes + " bytes, the request allows " + limit + ": raise max_message_bytes");
    }

    public FlotillaError storage(Outcome outcome, DiskException cause) {
        return new FlotillaError(
                ErrorCode.KAFKA_STORAGE_ERROR,
                "the log of partition " + partition + " on this broker failed: " + cause.getMessage(),
                outcome,
                Optional.empty(),
                0);
    }

    public FlotillaError noSpace(String shortage) {
        return notApplied(
                        ErrorCode.KAFKA_STORAGE_ERROR,
                        "partition " + partition + " rejects writes because disk space is low: " + shortage)
                .withRetryAfterMs(LONG_BACKOFF_MS);
    }

    /** Not retriable, so that a producer reports it at once instead of timing out. */
    public FlotillaError full(long sizeBytes, ShareRetention retention) {
        String remedy = retention.groups().isEmpty()
                ? "delete records"
                : "let share groups " + retention.groups() + " finish their records, purge the queue";
        return notApplied(
                ErrorCode.POLICY_VIOLATION,
                "partition " + partition + " is full: it holds " + sizeBytes + " bytes, and partition.max.bytes is "
                        + retention.bytesMax() + "; " + remedy + ", or raise the limit");
    }

    public FlotillaError corrupt(LogCorruption corruption) {
        return notApplied(
                ErrorCode.KAFKA_STORAGE_ERROR,
                "the log of partition " + partition + " on this broker is corrupt from offset " + corruption.offset()
                        + " and rejects writes: " + corruption.description()
                        + ". Another replica that has the records takes over, if there is one; see the broker's log");
    }

    public FlotillaError lastReplicaCorrupt(LogCorruption corruption, long readableEnd) {
        return notApplied(
                        ErrorCode.KAFKA_STORAGE_ERROR,
                        "the log of partition " + partition + " on broker " + brokerId + " is corrupt from offset "
                                + corruption.offset() + ": " + corruption.description()
                                + ". No replica that has these records is online, so the partition has no"
                                + " leader: records below "
                                + readableEnd + " are readable on this broker, and writes are rejected. Start a broker"
                                + " that has another replica; without one, restore the file, or copy the"
                                + " readable records to a new topic and delete this one")
                .withRetryAfterMs(LONG_BACKOFF_MS);
    }

    /** A shutdown or reassignment also stops a replica, so only the metadata can tell that the topic is deleted. */
    public FlotillaError stopped() {
        return notApplied(ErrorCode.NOT_LEADER_OR_FOLLOWER, "partition " + partition + " is no longer on this broker")
                .withRetryAfterMs(SHORT_BACKOFF_MS);
    }

    public FlotillaError staleBroker(FollowerStream from) {
        return notApplied(
                ErrorCode.STALE_BROKER_EPOCH,
                "epoch " + from.brokerEpoch() + " of broker " + from.brokerId()
                        + " is stale: the broker has registered again");
    }

    public FlotillaError unknownReplica(FollowerStream from, long logRevision) {
        return notApplied(
                        ErrorCode.INELIGIBLE_REPLICA,
                        "the leader does not recognize the log of broker " + from.brokerId() + " for partition "
                                + partition + " (log revision " + logRevision + ")")
                .withRetryAfterMs(SHORT_BACKOFF_MS);
    }

    public FlotillaError staleSession(FollowerStream from, long session) {
        return notApplied(
                        ErrorCode.INELIGIBLE_REPLICA,
                        "fetch session " + session + " of broker " + from.brokerId() + " for partition " + partition
                                + " is stale; retry with a newer session")
                .withRetryAfterMs(SHORT_BACKOFF_MS);
    }

    private static FlotillaError notApplied(ErrorCode code, String message) {
        return FlotillaError.notApplied(code, message);
    }
}
