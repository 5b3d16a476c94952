package io.flotilla.gateway.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.AcknowledgeResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RetrierTest {
    private static final FlotillaError BUSY = FlotillaError.notApplied(ErrorCode.OVERLOADED, "busy");

    private final ManualLoop loop = new ManualLoop();
    private final GatewayContext context = new GatewayContext(
            null,
            null,
            null,
            null,
            () -> false,
            null,
            null,
            null,
            null,
            null,
            List.of(loop),
            List.of(loop),
            null,
            loop,
            () -> new UUID(0, 0));
    private final List<CompletableFuture<AcknowledgeResponse>> attempts = new ArrayList<>();
    private final CompletableFuture<AcknowledgeResponse> result = new Retrier(
                    context, loop, TimeUnit.SECONDS.toNanos(5), code -> false)
            .call("the leader", () -> {
                var attempt = new CompletableFuture<AcknowledgeResponse>();
                attempts.add(attempt);
                return attempt;
            });

    @Test
    void rejectionOfAnItemAfterALostResponseIsUnknown() {
        failFirstAttempt(FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "lost"));
        loop.pass(2);

        attempts.get(1).complete(secondItemFails(FlotillaError.notApplied(ErrorCode.INVALID_RECORD_STATE, "done")));
        loop.pass(0);

        assertThat(result)
                .isCompletedWithValue(secondItemFails(FlotillaError.unknown(ErrorCode.INVALID_RECORD_STATE, "done")));
    }

    @Test
    void retryWaitsAsLongAsTheErrorAsks() {
        failFirstAttempt(BUSY.withRetryAfterMs(100));

        loop.pass(99);
        assertThat(attempts).hasSize(1);
        loop.pass(1);
        assertThat(attempts).hasSize(2);
    }

    @Test
    void transactionThatAwaitsMarkersIsRetriedSooner() {
        failFirstAttempt(FlotillaError.notApplied(ErrorCode.CONCURRENT_TRANSACTIONS, "wait")
                .withRetryAfterMs(20));

        loop.pass(2);

        assertThat(attempts).hasSize(2);
    }

    @Test
    void timeoutDuringTheBackoffIsNotApplied() {
        failFirstAttempt(BUSY.withRetryAfterMs(60_000));

        assertThat(errorAtTheDeadline())
                .isEqualTo(FlotillaError.notApplied(
                        ErrorCode.REQUEST_TIMED_OUT,
                        "timed out waiting for the leader; the last error was OVERLOADED: busy"));
        assertThat(loop.hasTimers()).isFalse();
    }

    @Test
    void timeoutOfTheLastAttemptKeepsTheCause() {
        failFirstAttempt(BUSY);
        loop.pass(2);
        attempts.get(1)
                .completeExceptionally(FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "silent")
                        .exception());

        FlotillaError error = errorAtTheDeadline();

        assertThat(error.message()).contains("silent").containsOnlyOnce("busy");
        assertThat(error.outcome()).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void timeoutDuringAnAttemptIsUnknown() {
        failFirstAttempt(BUSY);

        assertThat(errorAtTheDeadline().outcome()).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void unexpectedExceptionFailsTheCallAndLeavesNoTimer() {
        var own = new ManualLoop();
        var failed = new Retrier(context, own, TimeUnit.SECONDS.toNanos(5), code -> {
                    throw new IllegalStateException("a bug");
                })
                .call("the leader", () -> CompletableFuture.failedFuture(BUSY.exception()));
        own.pass(0);

        assertThatThrownBy(() -> failed.getNow(null)).hasMessageContaining("UNKNOWN_SERVER_ERROR (UNKNOWN)");
        assertThat(own.hasTimers()).isFalse();
    }

    private void failFirstAttempt(FlotillaError error) {
        loop.pass(0);
        attempts.get(0).completeExceptionally(error.exception());
    }

    private FlotillaError errorAtTheDeadline() {
        loop.pass(5_000);
        return result.handle((response, failure) -> StatusErrors.ofFailure(failure))
                .getNow(null);
    }

    private static AcknowledgeResponse secondItemFails(FlotillaError error) {
        var response = AcknowledgeResponse.newBuilder();
        response.addResultsBuilder();
        response.addResultsBuilder().setError(Errors.toMessage(error));
        return response.build();
    }
}
