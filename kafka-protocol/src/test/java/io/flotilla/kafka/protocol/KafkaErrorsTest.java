package io.flotilla.kafka.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.util.List;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class KafkaErrorsTest {
    @Test
    void aProduceThatMayHaveBeenWrittenIsNeverReportedAsRefused() {
        for (ErrorCode code : List.of(ErrorCode.NOT_LEADER_OR_FOLLOWER, ErrorCode.KAFKA_STORAGE_ERROR)) {
            assertThat(KafkaErrors.ofProduce(FlotillaError.unknown(code, ""), (short) 11))
                    .isEqualTo(Errors.REQUEST_TIMED_OUT);
        }
    }

    @ParameterizedTest
    @EnumSource(
            names = {"OVERLOADED", "COORDINATOR_LOAD_IN_PROGRESS", "COORDINATOR_NOT_AVAILABLE", "REQUEST_TIMED_OUT"})
    void groupRequestsGetOnlyCodesThatTheJavaConsumerAndSaramaRetry(ErrorCode code) {
        FlotillaError error = FlotillaError.notApplied(code, "");

        assertThat(KafkaErrors.ofSyncGroup(error)).isIn(Errors.REBALANCE_IN_PROGRESS, Errors.NOT_COORDINATOR);
        assertThat(KafkaErrors.ofMembership(error)).isIn(Errors.COORDINATOR_LOAD_IN_PROGRESS, Errors.NOT_COORDINATOR);
        assertThat(KafkaErrors.ofOffsetFetch(error)).isIn(Errors.COORDINATOR_LOAD_IN_PROGRESS, Errors.NOT_COORDINATOR);
    }

    @ParameterizedTest
    @EnumSource
    void errorsThatFlotillaRetriesAreRetriableForKafkaClients(ErrorCode code) {
        FlotillaError error = FlotillaError.notApplied(code, "");
        List<Errors> mapped = List.of(
                KafkaErrors.ofProduce(error, (short) 11),
                KafkaErrors.ofFetch(error, (short) 16),
                KafkaErrors.ofOffsetLookup(error, true),
                KafkaErrors.ofCoordinator(error));

        if (code.retriable() && code != ErrorCode.INELIGIBLE_REPLICA) { // which only brokers see
            assertThat(mapped).extracting(Errors::exception).hasOnlyElementsOfType(RetriableException.class);
        } else {
            assertThat(mapped).doesNotContain(Errors.NONE);
        }
    }
}
