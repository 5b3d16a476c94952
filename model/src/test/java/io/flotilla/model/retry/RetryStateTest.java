package io.flotilla.model.retry;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import org.junit.jupiter.api.Test;

class RetryStateTest {
    @Test
    void rejectionAfterALostResponseIsUnknown() {
        var retry = new RetryState(new Backoff(Backoff.FAST), Long.MAX_VALUE);
        var rejection = FlotillaError.notApplied(ErrorCode.GROUP_ID_NOT_FOUND, "no such group");
        retry.onFailure(rejection);
        assertThat(retry.finalError(rejection).outcome()).isEqualTo(Outcome.NOT_APPLIED);

        retry.onFailure(FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "connection reset"));
        retry.onFailure(rejection);

        assertThat(retry.finalError(rejection).outcome()).isEqualTo(Outcome.UNKNOWN);
    }

    /** A failure to connect has the code of a timeout. */
    @Test
    void timeoutsKeepTheFirstOneIfThereIsNoOtherCause() {
        var retry = new RetryState(new Backoff(Backoff.FAST), Long.MAX_VALUE);
        var refused = FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "connection refused");
        retry.onFailure(refused);
        assertThat(retry.lastError()).isEqualTo(refused);

        retry.onFailure(FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "silent"));
        retry.onFailure(FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "silent"));

        assertThat(retry.lastError().message())
                .isEqualTo("silent; an earlier attempt failed with REQUEST_TIMED_OUT: connection refused");
    }
}
