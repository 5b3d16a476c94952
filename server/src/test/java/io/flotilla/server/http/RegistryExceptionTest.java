package io.flotilla.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.Errors;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RegistryExceptionTest {
    @ParameterizedTest
    @CsvSource({
        "COORDINATOR_NOT_AVAILABLE,  503, 50003",
        "OVERLOADED,                 503, 50003",
        "REQUEST_TIMED_OUT,          503, 50002",
        "UNKNOWN_SERVER_ERROR,       500, 50001",
        "THROTTLING_QUOTA_EXCEEDED,  429, 429",
        "SASL_AUTHENTICATION_FAILED, 401, 401",
        "TOPIC_AUTHORIZATION_FAILED, 403, 403",
        "STORE_FULL,                 422, 42205"
    })
    void anErrorHasItsStatusAndCode(ErrorCode cause, int status, int code) {
        assertThat(of(cause).status).isEqualTo(status);
        assertThat(of(cause).code).isEqualTo(code);
    }

    @Test
    void aRetriableErrorHasAStatusThatClientsRetry() {
        assertThat(Arrays.stream(ErrorCode.values()).filter(Errors::isRetriable))
                .allSatisfy(
                        cause -> assertThat(of(cause).status).as("%s", cause).isIn(429, 500, 503));
    }

    @Test
    void onlyAnIncompatibleSchemaIsAConflict() {
        assertThat(Arrays.stream(ErrorCode.values()).filter(cause -> of(cause).status == 409))
                .containsExactly(ErrorCode.INCOMPATIBLE_SCHEMA);
    }

    private static RegistryException of(ErrorCode cause) {
        return RegistryException.of(FlotillaError.notApplied(cause, "failed").exception(), "/subjects");
    }
}
