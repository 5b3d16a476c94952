package io.flotilla.client;

import io.flotilla.model.error.ErrorKind;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.AcknowledgeResult;
import io.flotilla.proto.v1.Acknowledgement;
import io.flotilla.proto.v1.ReceiveStreamRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The acknowledgements of one commit, until each has an outcome. Built by the application, then owned by the loop. */
final class QueueCommit {
    /** Keeps a request with the longest reasons below 4 MiB. */
    private static final int REQUEST_ACKNOWLEDGEMENTS_MAX = 10_000;

    final CompletableFuture<List<AcknowledgeOutcome>> result = new CompletableFuture<>();
    private final List<Entry> entries = new ArrayList<>();
    private List<Entry> inFlight = List.of();

    long deadlineNanos;

    private static final class Entry {
        final QueueRecord record;
        final AcknowledgeType type;
        final Acknowledgement message;

        @Nullable
        AcknowledgeOutcome outcome;

        int attempts;

        Entry(QueueRecord record, AcknowledgeType type, Acknowledgement message) {
            this.record = record;
            this.type = type;
            this.message = message;
        }

        /** @param harmlessAttempts how many of the attempts are known to have changed nothing */
        void fail(FlotillaError error, int harmlessAttempts) {
            outcome = new AcknowledgeOutcome(
                    record,
                    type,
                    Optional.of(
                            attempts > harmlessAttempts
                                    ? FlotillaError.unknown(error.code(), error.message())
                                    : error));
        }
    }

    void add(QueueRecord record, AcknowledgeType type, @Nullable Duration delay, String reason) {
        var message = Acknowledgement.newBuilder()
                .setReceipt(record.receipt())
                .setReason(reason)
                .setTypeValue(
                        switch (type) {
                            case ACCEPT -> io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT_VALUE;
                            case RELEASE -> io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE_VALUE;
                            case REJECT -> io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT_VALUE;
                            case RENEW -> io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_RENEW_VALUE;
                        });
        entries.add(new Entry(
                record, type, (delay == null ? message : message.setDelayMs((int) delay.toMillis())).build()));
    }

    boolean isEmpty() {
        return entries.isEmpty();
    }

    /** The next acknowledgements that have no outcome. A commit has one request in flight. */
    ReceiveStreamRequest nextRequest() {
        inFlight = entries.stream()
                .filter(entry -> entry.outcome == null)
                .limit(REQUEST_ACKNOWLEDGEMENTS_MAX)
                .toList();
        ReceiveStreamRequest.Builder request = ReceiveStreamRequest.newBuilder();
        for (Entry entry : inFlight) {
            entry.attempts++;
            request.addAcknowledgements(entry.message);
        }
        return request.build();
    }

    /** Returns whether every acknowledgement now has an outcome. */
    boolean onConfirmed(List<AcknowledgeResult> results) {
        for (int i = 0; i < results.size(); i++) {
            Entry entry = inFlight.get(i);
            FlotillaError error =
                    results.get(i).hasError() ? Errors.ofMessage(results.get(i).getError()) : null;
            if (error == null) {
                entry.outcome = new AcknowledgeOutcome(entry.record, entry.type, Optional.empty());
            } else if (!isTransient(error)) {
                entry.fail(error, 1);
            }
        }
        return entries.stream().allMatch(entry -> entry.outcome != null);
    }

    /** Gives the error to all acknowledgements that have no outcome. */
    void fail(FlotillaError error) {
        entries.stream().filter(entry -> entry.outcome == null).forEach(entry -> entry.fail(error, 0));
    }

    void complete() {
        result.complete(entries.stream()
                .map(entry -> Objects.requireNonNull(entry.outcome))
                .toList());
    }

    /** A missing topic is retriable in Kafka's terms, but the broker has already checked with the controller. */
    static boolean isTransient(FlotillaError error) {
        return error.code().mayPass() && error.code().kind() != ErrorKind.NOT_FOUND;
    }
}
