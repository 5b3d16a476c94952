package io.flotilla.quorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.testsupport.Await;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.TimeDuration;
import org.apache.ratis.util.function.CheckedConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reports a pause to Ratis as its JVM pause monitor does after a laptop or VM resumes. */
class SuspendedVoterTest {
    @Test
    void voterResumesAfterAPauseOfAnyLength(@TempDir Path directory) throws Exception {
        try (Quorum quorum = Quorum.of(1, directory)) {
            Member voter = quorum.leader();

            pauseHandler(voter).accept(TimeDuration.valueOf(26, TimeUnit.MINUTES));
            pauseHandler(voter).accept(TimeDuration.valueOf(Long.MAX_VALUE, TimeUnit.NANOSECONDS));

            Await.until("it steps down", () -> voter.events().contains("lost"));
            Await.until(
                    "it commits again",
                    Duration.ofSeconds(30),
                    () -> voter.submit("resumed") instanceof SubmitOutcome.Applied);
            assertThat(voter.stops()).isEmpty();
        }
    }

    /** Health checks and metrics race with a close, and must not turn it into an uncaught exception. */
    @Test
    void closedLeaderStillReportsItsStatus(@TempDir Path directory) throws IOException {
        try (Quorum quorum = Quorum.of(1, directory)) {
            Member leader = quorum.leader();
            quorum.stop(leader);

            assertThat(leader.raft().status().voters()).hasSize(1);
            assertThat(leader.raft().isReady()).isFalse();
        }
    }

    @SuppressWarnings("unchecked") // the declared type of the last field
    private static CheckedConsumer<TimeDuration, IOException> pauseHandler(Member voter) throws Exception {
        Object owner = voter.raft();
        for (String name : new String[] {"node", "server", "pauseMonitor", "handler"}) {
            Field field = owner.getClass().getDeclaredField(name);
            field.setAccessible(true);
            owner = field.get(owner);
        }
        return (CheckedConsumer<TimeDuration, IOException>) owner;
    }
}
