package io.flotilla.broker.coordinator.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.InternalTopic;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ShardErrorsTest {
    @Test
    void anAppendToAStoppedReplicaSendsTheClientToAnotherCoordinator() {
        var stopped = FlotillaError.notApplied(ErrorCode.NOT_LEADER_OR_FOLLOWER, "stopped");

        assertThat(new ShardErrors(new ShardId(
                                new InternalTopic(
                                        "__counters",
                                        0,
                                        50,
                                        Map.of(),
                                        Map.of(),
                                        false,
                                        new InternalTopic.Terms("counter", "", "", "")),
                                new PartitionId(new TopicId(new UUID(1, 1)), 0),
                                0))
                        .afterAppend(stopped)
                        .code())
                .isEqualTo(ErrorCode.NOT_COORDINATOR);
    }
}
