package io.flotilla.kafka.protocol;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.ErrorText;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.wire.StatusErrors;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/**
 * Chooses the error code of a response. Flotilla uses Kafka's error numbers, but each Kafka API has its own set of
 * codes that clients expect and retry.
 */
public final class KafkaErrors {
    /** Messages quote client input, and must fit a 16-bit length. */
    private static final int MESSAGE_CHARS_MAX = 1_000;

    private KafkaErrors() {}

    /** An unknown outcome becomes a timeout: librdkafka takes leader and storage errors as proof of no write. */
    public static Errors ofProduce(FlotillaError error, short version) {
        if (error.outcome() == Outcome.UNKNOWN && error.code() != ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND) {
            return Errors.REQUEST_TIMED_OUT;
        }
        return switch (error.code()) {
            case OVERLOADED -> Errors.NOT_ENOUGH_REPLICAS;
            case TRANSACTION_ABORTABLE -> version >= 11 ? Errors.TRANSACTION_ABORTABLE : Errors.INVALID_TXN_STATE;
            case LEADER_NOT_AVAILABLE -> Errors.NOT_LEADER_OR_FOLLOWER;
            case KAFKA_STORAGE_ERROR -> version >= 4 ? Errors.KAFKA_STORAGE_ERROR : Errors.NOT_LEADER_OR_FOLLOWER;
            default -> same(error);
        };
    }

    /** The Java consumer throws on a code that it does not expect, even a retriable one. */
    public static Errors ofFetch(FlotillaError error, short version) {
        return switch (error.code()) {
            case UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH -> same(error);
            case KAFKA_STORAGE_ERROR -> version >= 6 ? Errors.KAFKA_STORAGE_ERROR : Errors.NOT_LEADER_OR_FOLLOWER;
            default -> error.code().retriable() ? Errors.NOT_LEADER_OR_FOLLOWER : same(error);
        };
    }

    /** The Java share consumer throws IllegalStateException on a code that it does not expect. */
    public static Errors ofShareFetch(FlotillaError error) {
        return switch (error.code()) {
            case UNKNOWN_TOPIC_OR_PARTITION,
                    UNKNOWN_TOPIC_ID,
                    TOPIC_AUTHORIZATION_FAILED,
                    KAFKA_STORAGE_ERROR,
                    CORRUPT_MESSAGE -> same(error);
            case GROUP_ID_NOT_FOUND -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
            case FENCED_STATE_EPOCH -> Errors.NOT_LEADER_OR_FOLLOWER;
            default -> error.code().retriable() ? Errors.NOT_LEADER_OR_FOLLOWER : Errors.UNKNOWN_SERVER_ERROR;
        };
    }

    public static Errors ofShareAcknowledge(FlotillaError error) {
        return error.code() == ErrorCode.INVALID_RECORD_STATE || error.code() == ErrorCode.INVALID_REQUEST
                ? same(error)
                : ofShareFetch(error);
    }

    public static Errors ofShareHeartbeat(FlotillaError error) {
        return error.code() == ErrorCode.INCONSISTENT_GROUP_PROTOCOL ? Errors.GROUP_ID_NOT_FOUND : ofMembership(error);
    }

    /** For ListOffsets, OffsetForLeaderEpoch and DescribeProducers. */
    public static Errors ofOffsetLookup(FlotillaError error, boolean knowsOffsetNotAvailable) {
        return switch (error.code()) {
            case OFFSET_NOT_AVAILABLE ->
                knowsOffsetNotAvailable ? Errors.OFFSET_NOT_AVAILABLE : Errors.NOT_LEADER_OR_FOLLOWER;
            case OVERLOADED, REQUEST_TIMED_OUT, LEADER_NOT_AVAILABLE -> Errors.NOT_LEADER_OR_FOLLOWER;
            default -> same(error);
        };
    }

    /** Most retriable errors become COORDINATOR_NOT_AVAILABLE, so that the client finds the coordinator again. */
    public static Errors ofCoordinator(FlotillaError error) {
        return switch (error.code()) {
            case OVERLOADED -> Errors.COORDINATOR_LOAD_IN_PROGRESS;
            case COORDINATOR_LOAD_IN_PROGRESS, NOT_COORDINATOR, UNKNOWN_TOPIC_OR_PARTITION, CONCURRENT_TRANSACTIONS ->
                same(error);
            default -> error.code().retriable() ? Errors.COORDINATOR_NOT_AVAILABLE : same(error);
        };
    }

    /** For the requests of group members. */
    public static Errors ofMembership(FlotillaError error) {
        if (error.code() == ErrorCode.UNRELEASED_INSTANCE_ID && error.retryAfterMs() > 0) {
            return Errors.COORDINATOR_LOAD_IN_PROGRESS; // a new coordinator still waits for the old member
        }
        return error.code() == ErrorCode.POLICY_VIOLATION ? Errors.GROUP_MAX_SIZE_REACHED : ofGroup(error);
    }

    /** The Java client throws on COORDINATOR_LOAD_IN_PROGRESS in a SyncGroup response. */
    public static Errors ofSyncGroup(FlotillaError error) {
        Errors code = ofMembership(error);
        return code == Errors.COORDINATOR_LOAD_IN_PROGRESS ? Errors.REBALANCE_IN_PROGRESS : code;
    }

    public static Errors ofOffsetFetch(FlotillaError error) {
        return ofGroup(error);
    }

    /**
     * Avoids COORDINATOR_NOT_AVAILABLE. Java clients before 3.9 throw on it in an OffsetFetch response, and sarama
     * fails a join without looking for another coordinator.
     */
    private static Errors ofGroup(FlotillaError error) {
        Errors code = ofCoordinator(error);
        return code == Errors.COORDINATOR_NOT_AVAILABLE ? Errors.NOT_COORDINATOR : code;
    }

    public static Errors ofAdmin(FlotillaError error) {
        return error.code() == ErrorCode.OVERLOADED ? Errors.REQUEST_TIMED_OUT : same(error);
    }

    /** Converts the error of one entry of an admin response; the default instance means success. */
    public static ApiError ofEntry(io.flotilla.proto.v1.Error error) {
        return error.getCode() == 0 ? ApiError.NONE : new ApiError(ofAdmin(of(error)), message(of(error)));
    }

    private static Errors same(FlotillaError error) {
        return Errors.forCode((short) error.code().number());
    }

    public static String message(FlotillaError error) {
        return ErrorText.abbreviate(error.message(), MESSAGE_CHARS_MAX);
    }

    public static FlotillaError of(io.flotilla.proto.v1.Error error) {
        return io.flotilla.model.wire.Errors.ofMessage(error);
    }

    /** Unwraps the FlotillaError that failed a future. Any other exception is a bug, and is rethrown. */
    public static FlotillaError of(Throwable failure) {
        Throwable cause = StatusErrors.unwrap(failure);
        if (cause instanceof FlotillaException known) {
            return known.error();
        }
        throw new CompletionException(cause);
    }
}
