package io.flotilla.broker.coordinator.transaction.core;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import io.flotilla.proto.internal.v1.TransactSequence;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Validates transactional requests, and builds their errors. All have the outcome NOT_APPLIED. */
public final class TransactionErrors {
    private static final long RETRY_AFTER_MS = 20;
    private static final int SHOWN_CHARS_MAX = 255;

    private TransactionErrors() {}

    public static Optional<FlotillaError> checkId(String id) {
        int bytes = id.getBytes(StandardCharsets.UTF_8).length;
        return bytes >= 1 && bytes <= TransactionSettings.ID_BYTES_MAX
                ? Optional.empty()
                : Optional.of(FlotillaError.notApplied(
                        ErrorCode.INVALID_REQUEST,
                        "the transactional id has " + bytes + " bytes; use 1 to " + TransactionSettings.ID_BYTES_MAX));
    }

    static Optional<FlotillaError> checkInit(String id, int timeoutMs, TransactionSettings settings) {
        return checkId(id)
                .or(() -> timeoutMs >= 1 && timeoutMs <= settings.timeoutMsMax()
                        ? Optional.empty()
                        : Optional.of(FlotillaError.notApplied(
                                ErrorCode.INVALID_TRANSACTION_TIMEOUT,
                                "the transaction timeout is " + timeoutMs + " ms; use 1 to " + settings.timeoutMsMax()
                                        + " (transaction.max.timeout.ms)")));
    }

    public static Optional<FlotillaError> checkFeatureLevel(int level) {
        return FeatureRange.check("transactions need", FeatureRange.TRANSACTIONS, level);
    }

    /** The error unless the request comes from the id's current producer, in an epoch that can be fenced. */
    static Optional<FlotillaError> checkProducer(TransactionalIdState state, ProducerIdAndEpoch producer) {
        if (producer.id() != state.producer().id()) {
            return Optional.of(unknownProducer(state.id(), producer));
        }
        return producer.equals(state.producer()) && producer.epoch() <= ProducerIdAndEpoch.EPOCH_MAX
                ? Optional.empty()
                : Optional.of(fenced(state, producer));
    }

    static FlotillaError unknownProducer(String id, ProducerIdAndEpoch producer) {
        return checkId(id)
                .orElseGet(() -> FlotillaError.notApplied(
                        ErrorCode.INVALID_PRODUCER_ID_MAPPING,
                        name(id) + " does not have producer id " + producer.id()
                                + ", or has expired; initialize a new producer"));
    }

    static FlotillaError fenced(TransactionalIdState state, ProducerIdAndEpoch producer) {
        return FlotillaError.notApplied(
                ErrorCode.PRODUCER_FENCED,
                producer + " of " + name(state.id()) + " was fenced by " + state.producer()
                        + ": another producer uses the id, or the transaction exceeded its timeout of "
                        + state.timeoutMs() + " ms");
    }

    static FlotillaError restored(String id, ProducerIdAndEpoch producer) {
        return FlotillaError.notApplied(
                ErrorCode.PRODUCER_FENCED,
                producer + " of " + name(id) + " was fenced by a restore from a checkpoint; initialize a new producer");
    }

    static FlotillaError invalidState(TransactionalIdState state, boolean commit) {
        return FlotillaError.notApplied(
                ErrorCode.INVALID_TXN_STATE,
                name(state.id()) + " cannot " + (commit ? "commit" : "abort") + " in the state "
                        + state.phase().kafkaName()
                        + ": the transaction wrote nothing, or has already ended, possibly by its timeout of "
                        + state.timeoutMs() + " ms");
    }

    public static FlotillaError concurrent(String id) {
        return FlotillaError.notApplied(
                        ErrorCode.CONCURRENT_TRANSACTIONS,
                        "the markers of the previous transaction of " + name(id) + " are not yet committed; retry")
                .withRetryAfterMs(RETRY_AFTER_MS);
    }

    static FlotillaError notAdded(String id) {
        return FlotillaError.notApplied(
                ErrorCode.TRANSACTION_ABORTABLE,
                "the partition or group was not added to the transaction of " + name(id) + "; abort the transaction");
    }

    static FlotillaError tooManyParticipants(String id, Participants all) {
        return FlotillaError.notApplied(
                ErrorCode.POLICY_VIOLATION,
                "the transaction of " + name(id) + " would have "
                        + all.partitions().size() + " partitions and "
                        + all.groups().size() + " groups; the limits are " + TransactionSettings.GROUPS_MAX
                        + " groups and " + TransactionSettings.PARTICIPANTS_MAX
                        + " in total, so abort it and use smaller transactions");
    }

    public static FlotillaError noProducerId() {
        return FlotillaError.notApplied(
                ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, "the controller has not yet allocated a producer id; retry");
    }

    public static FlotillaError notFound(String id) {
        return checkId(id)
                .orElseGet(() ->
                        FlotillaError.notApplied(ErrorCode.TRANSACTIONAL_ID_NOT_FOUND, "there is no " + name(id)));
    }

    /** The error for a Transact sequence at or below the committed one; empty if it is a retry of that request. */
    static Optional<FlotillaError> checkRetry(String id, TransactSequence sent, TransactSequence committed) {
        if (sent.getSequence() < committed.getSequence()) {
            return Optional.of(FlotillaError.notApplied(
                    ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
                    "sequence " + sent.getSequence() + " is below " + committed.getSequence() + ", which " + name(id)
                            + " has already committed; use a higher sequence for each new request"));
        }
        return sent.equals(committed)
                ? Optional.empty()
                : Optional.of(FlotillaError.notApplied(
                        ErrorCode.INVALID_REQUEST,
                        name(id) + " has already committed sequence " + sent.getSequence()
                                + " with different content; use a higher sequence for each new request"));
    }

    /** Names an id in a message, truncated. */
    public static String name(String id) {
        return "transactional id '" + (id.length() <= SHOWN_CHARS_MAX ? id : id.substring(0, SHOWN_CHARS_MAX) + "...")
                + "'";
    }
}
