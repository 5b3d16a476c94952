package io.flotilla.gateway.publish;

import com.google.common.primitives.ImmutableIntArray;
import io.flotilla.model.error.ErrorText;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.Error;
import io.flotilla.proto.v1.PublishResponse;
import io.flotilla.proto.v1.PublishResult;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Collects the results of one request. Owned by its session until it is started, then by one loop. */
final class PendingPublish {
    /** Only this many failed records get an error message, so that a response with 10,000 stays below 1 MiB. */
    static final int MESSAGES_MAX = 100;

    private static final int MESSAGE_CHARS_MAX = 1_000;

    private final CompletableFuture<PublishResponse> response = new CompletableFuture<>();
    private final AbortSignal abort;
    private final long ordinal;
    private final boolean hasToken;
    private final long deadlineNanos;

    private PublishResult[] results = {};
    private String nextToken = "";
    private int acknowledged;
    private int failed;
    private boolean anyUnknown;
    private @Nullable FlotillaError firstError;

    PendingPublish(AbortSignal abort, long ordinal, boolean hasToken, long deadlineNanos) {
        this.abort = abort;
        this.ordinal = ordinal;
        this.hasToken = hasToken;
        this.deadlineNanos = deadlineNanos;
    }

    CompletableFuture<PublishResponse> response() {
        return response;
    }

    long remainingNanos(long nowNanos) {
        return deadlineNanos - nowNanos;
    }

    @Nullable
    FlotillaError abortReason() {
        return abort.reason(ordinal, hasToken);
    }

    /** The error of the first batch that failed. Call it once the response has an error. */
    FlotillaError firstError() {
        return Objects.requireNonNull(firstError);
    }

    /** Fails a request that was not started. */
    void reject(FlotillaError error) {
        abortLaterRequests();
        response.complete(PublishResponse.newBuilder()
                .setError(toMessage(error, "", error.outcome()))
                .build());
    }

    void start(int records, String nextProducerToken) {
        results = new PublishResult[records];
        nextToken = nextProducerToken;
    }

    void onAcknowledged(int partition, ImmutableIntArray indexes, long baseOffset, boolean duplicate) {
        PublishResult.Builder result =
                PublishResult.newBuilder().setPartition(partition).setDuplicate(duplicate && hasToken);
        for (int i = 0; i < indexes.length(); i++) {
            results[indexes.get(i)] = result.setOffset(baseOffset + i).build();
        }
        acknowledged += indexes.length();
        maybeRespond();
    }

    void onFailed(int partition, ImmutableIntArray indexes, FlotillaError error, Outcome outcome) {
        abortLaterRequests();
        Error message = toMessage(error, "partition " + partition + ": ", outcome);
        PublishResult full = PublishResult.newBuilder()
                .setPartition(partition)
                .setError(message)
                .build();
        PublishResult brief =
                full.toBuilder().setError(message.toBuilder().clearMessage()).build();
        indexes.forEach(index -> results[index] = failed++ < MESSAGES_MAX ? full : brief);
        anyUnknown |= outcome == Outcome.UNKNOWN;
        if (firstError == null) {
            firstError = Errors.ofMessage(message);
        }
        maybeRespond();
    }

    private void abortLaterRequests() {
        if (hasToken) {
            abort.onTokenRequestFailed(ordinal);
        }
    }

    private void maybeRespond() {
        if (acknowledged + failed < results.length) {
            return;
        }
        PublishResponse.Builder builder = PublishResponse.newBuilder()
                .addAllResults(Arrays.asList(results))
                .setNextProducerToken(nextToken);
        if (firstError != null) {
            Outcome outcome = acknowledged > 0 || anyUnknown ? Outcome.UNKNOWN : Outcome.NOT_APPLIED;
            builder.setError(summary(firstError, failed, results.length, outcome));
        }
        response.complete(builder.build());
    }

    /** The response to a request without a token that had only the records from {@code start} to {@code end}. */
    static PublishResponse part(PublishResponse whole, int start, int end) {
        PublishResponse.Builder part = PublishResponse.newBuilder();
        Error first = null;
        int failures = 0;
        int notApplied = 0;
        for (int i = start; i < end; i++) {
            PublishResult result = whole.getResults(i);
            part.addResults(result);
            if (result.hasError()) {
                first = first == null ? result.getError() : first;
                failures++;
                notApplied += Errors.ofMessage(result.getError()).outcome() == Outcome.NOT_APPLIED ? 1 : 0;
            }
        }
        if (first != null) {
            Outcome outcome = notApplied == end - start ? Outcome.NOT_APPLIED : Outcome.UNKNOWN;
            part.setError(summary(Errors.ofMessage(first), failures, end - start, outcome));
        }
        return part.build();
    }

    private static Error summary(FlotillaError first, int failures, int records, Outcome outcome) {
        return toMessage(first, failures + " of " + records + " records failed; ", outcome);
    }

    /** Drops the leader hint: the caller may use any broker. */
    private static Error toMessage(FlotillaError error, String prefix, Outcome outcome) {
        String message = prefix + ErrorText.abbreviate(error.message(), MESSAGE_CHARS_MAX);
        return Errors.toMessage(
                new FlotillaError(error.code(), message, outcome, Optional.empty(), error.retryAfterMs()));
    }
}
