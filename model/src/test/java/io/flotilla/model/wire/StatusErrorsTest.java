package io.flotilla.model.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.LeaderHint;
import io.flotilla.model.error.Outcome;
import io.flotilla.proto.v1.CreateTopicResult;
import io.grpc.Status;
import io.grpc.protobuf.StatusProto;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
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

    @ParameterizedTest
    @CsvSource({"OVERLOADED, true", "NOT_COORDINATOR, true", "STORE_FULL, false", "UNKNOWN_TOPIC_OR_PARTITION, false"})
    void everyFormSaysWhetherTheErrorIsRetriable(ErrorCode code, boolean retriable) {
        FlotillaError error = FlotillaError.notApplied(code, "failed");
        var stored = CreateTopicResult.newBuilder()
                .setError(Errors.toStoredMessage(error))
                .build();

        assertThat(Errors.toMessage(error).getRetriable()).isEqualTo(retriable);
        assertThat(stored.getError().getRetriable())
                .as("older voters store the same bytes")
                .isFalse();
        assertThat(Errors.withClientErrors(stored).getError().getRetriable()).isEqualTo(retriable);
        assertThat(StatusErrors.toStatus(error).getTrailers())
                .asString()
                .contains("flotilla-retriable=" + retriable, "flotilla-reason=" + code, "flotilla-outcome=NOT_APPLIED");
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
