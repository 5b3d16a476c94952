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

/** A commit or a part of one, until each acknowledgement has an outcome. Built by the application, then the loop's. */
final class QueueCommit {
    /** Keeps a request with the longest reasons below 4 MiB. */
    private static final int REQUEST_ACKNOWLEDGEMENTS_MAX = 10_000;

    private final CompletableFuture<List<AcknowledgeOutcome>> result = new CompletableFuture<>();
    private final List<Entry> entries = new ArrayList<>();
    private List<Entry> inFlight = List.of();

    long deadlineNanos;
    boolean started;

    /** Whether the application blocks until it ends. */
    boolean awaited;

    /** The longest retry delay in the last response. */
    long retryAfterMs;

    private static final class Entry {
        final QueueRecord record;
        final AcknowledgeType type;
        final @Nullable Duration delay;
        final String reason;

        @Nullable
        AcknowledgeOutcome outcome;

        int attempts;

        Entry(QueueRecord record, AcknowledgeType type, @Nullable Duration delay, String reason) {
            this.record = record;
            this.type = type;
            this.delay = delay;
            this.reason = reason;
        }

        boolean differsOnlyInOffset(Entry other) {
            return record.isReceiptShared()
                    && record.receipt().equals(other.record.receipt())
                    && type == other.type
                    && Objects.equals(delay, other.delay)
                    && reason.equals(other.reason);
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
        entries.add(new Entry(record, type, delay, reason));
    }

    /** The outcomes of all parts, in order. Any thread. */
    static CompletableFuture<List<AcknowledgeOutcome>> outcomes(List<QueueCommit> parts) {
        if (parts.size() == 1) {
            return parts.get(0).result;
        }
        return CompletableFuture.allOf(parts.stream().map(part -> part.result).toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> parts.stream()
                        .flatMap(part -> part.result.join().stream())
                        .toList());
    }

    private static Acknowledgement.Builder message(Entry entry) {
        var message = Acknowledgement.newBuilder()
                .setReceipt(entry.record.receipt())
                .setReason(entry.reason)
                .setTypeValue(
                        switch (entry.type) {
                            case ACCEPT -> io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT_VALUE;
                            case RELEASE -> io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE_VALUE;
                            case REJECT -> io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT_VALUE;
                            case RENEW -> io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_RENEW_VALUE;
                            case POSTPONE -> io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_POSTPONE_VALUE;
                        });
        return entry.delay == null ? message : message.setDelayMs((int) entry.delay.toMillis());
    }

    /** The next acknowledgements that have no outcome. A commit has one request in flight. */
    ReceiveStreamRequest.Builder nextRequest() {
        inFlight = entries.stream()
                .filter(entry -> entry.outcome == null)
                .limit(REQUEST_ACKNOWLEDGEMENTS_MAX)
                .toList();
        ReceiveStreamRequest.Builder request = ReceiveStreamRequest.newBuilder();
        int next = 0;
        while (next < inFlight.size()) {
            Entry first = inFlight.get(next);
            Acknowledgement.Builder message = message(first);
            do {
                Entry entry = inFlight.get(next++);
                entry.attempts++;
                if (entry.record.isReceiptShared()) {
                    message.addOffsets(entry.record.offset());
                }
            } while (next < inFlight.size() && first.differsOnlyInOffset(inFlight.get(next)));
            request.addAcknowledgements(message);
        }
        return request;
    }

    /** Returns whether every acknowledgement now has an outcome. */
    boolean onConfirmed(List<AcknowledgeResult> results) {
        retryAfterMs = 0;
        for (int i = 0; i < results.size(); i++) {
            Entry entry = inFlight.get(i);
            FlotillaError error =
                    results.get(i).hasError() ? Errors.ofMessage(results.get(i).getError()) : null;
            if (error == null) {
                entry.outcome = new AcknowledgeOutcome(entry.record, entry.type, Optional.empty());
            } else if (!isTransient(error)) {
                entry.fail(error, 1);
            } else {
                retryAfterMs = Math.max(retryAfterMs, error.retryAfterMs());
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
