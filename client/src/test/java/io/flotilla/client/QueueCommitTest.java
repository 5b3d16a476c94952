package io.flotilla.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.AcknowledgeResult;
import io.flotilla.proto.v1.ReceivedRecord;
import java.util.List;
import org.junit.jupiter.api.Test;

class QueueCommitTest {
    private final QueueCommit commit = new QueueCommit();

    @Test
    void retryDelayIsTheLongestOfTheLastResponse() {
        var received = ReceivedRecord.newBuilder().setReceipt("receipt");
        received.getRecordBuilder().setTopic("jobs");
        QueueRecord.of(List.of(received.build(), received.build()))
                .forEach(record -> commit.add(record, AcknowledgeType.ACCEPT, null, ""));

        assertThat(delayAfter(overloaded(900), overloaded(50))).isEqualTo(900);
        assertThat(delayAfter(overloaded(0), overloaded(50))).isEqualTo(50);
    }

    private long delayAfter(AcknowledgeResult... results) {
        commit.nextRequest();
        assertThat(commit.onConfirmed(List.of(results))).isFalse();
        return commit.retryAfterMs;
    }

    private static AcknowledgeResult overloaded(long retryAfterMs) {
        return AcknowledgeResult.newBuilder()
                .setError(Errors.toMessage(
                        FlotillaError.notApplied(ErrorCode.OVERLOADED, "busy").withRetryAfterMs(retryAfterMs)))
                .build();
    }
}
