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
}
