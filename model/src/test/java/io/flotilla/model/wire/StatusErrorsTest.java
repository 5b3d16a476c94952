package io.flotilla.model.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.LeaderHint;
import io.flotilla.model.error.Outcome;
import io.grpc.Status;
import io.grpc.protobuf.StatusProto;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class StatusErrorsTest {
    @ParameterizedTest
    @EnumSource(ErrorCode.class)
    void errorRoundTripsThroughStatusAndMessage(ErrorCode code) {
        FlotillaError error = new FlotillaError(
                code, "partition 7 moved", Outcome.NOT_APPLIED, Optional.of(new LeaderHint(2, "b:9092", 5)), 1250);

        assertThat(StatusErrors.ofFailure(StatusErrors.toStatus(error))).isEqualTo(error);
        assertThat(Errors.ofMessage(Errors.toMessage(error))).isEqualTo(error);
    }

    @ParameterizedTest
    @EnumSource(
            value = Status.Code.class,
            names = {"UNAVAILABLE", "CANCELLED", "INTERNAL", "DEADLINE_EXCEEDED"})
    void aFailureOfTheTransportLeavesTheOutcomeUnknown(Status.Code code) {
        FlotillaError error = StatusErrors.ofFailure(code.toStatus().asRuntimeException());

        assertThat(error.outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(error.message()).contains(code.name());
    }

    /** Stock clients accept 8 KiB of trailers. The message is percent-encoded there, and the details are in base64. */
    @ParameterizedTest
    @ValueSource(strings = {"x", "%", "\n", "题", "😀"})
    void statusThatQuotesALongInputFitsTheTrailers(String character) {
        var status = StatusErrors.toStatus(FlotillaError.notApplied(
                ErrorCode.INVALID_REQUEST, "topic " + character.repeat(50_000) + " does not exist"));

        String message = StatusErrors.ofFailure(status).message();
        assertThat(URLEncoder.encode(message, StandardCharsets.UTF_8).length()
                        + StatusProto.fromThrowable(status).getSerializedSize() * 4 / 3)
                .isLessThan(7 << 10);
        assertThat(message)
                .startsWith("topic ")
                .contains(character + "..." + character)
                .endsWith(" does not exist");
    }
}
