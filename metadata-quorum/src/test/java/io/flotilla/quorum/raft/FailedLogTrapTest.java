package io.flotilla.quorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.quorum.raft.config.RaftConfig;
import io.flotilla.testsupport.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Ratis pitfall: after one failed write, the log rejects appends until the process restarts, even if the disk recovers.
 * The test simulates a full disk with an IOException at the next segment roll: every possible segment name is a
 * dangling link.
 */
@Tag("slow")
@Tag("ci")
class FailedLogTrapTest {

    private static final String MEGABYTE = "x".repeat(MetadataRaft.COMMAND_BYTES_MAX);

    /** This many 1 MiB commands do not fit into one log segment. */
    private static final int COMMANDS = 20;

    @TempDir
    Path directory;

    @Test
    void inRatisTheLogStaysFailedAfterTheDiskRecovers() throws Exception {
        RaftConfig config = Quorum.configOf(1, Quorum.freeVoters(1), directory);
        AtomicBoolean failed = new AtomicBoolean();
        RawRatis.Journal journal = new RawRatis.Journal() {
            @Override
            public void notifyLogFailed(Throwable cause, LogEntryProto entry) {
                failed.set(true);
            }
        };
        try (RawRatis raw = RawRatis.start(config, journal)) {
            raw.awaitLeader().submit("before").get(5, TimeUnit.SECONDS);
            refuseNewSegments(config);
            boolean accepted = true;
            for (int i = 0; !failed.get() && i < COMMANDS; i++) { // a timeout alone may be a slow fsync
                accepted = accepts(raw, MEGABYTE);
            }
            Await.until("the log has failed", failed::get);
            assertThat(accepted).isFalse();

            Files.createDirectory(directory.resolve("missing"));

            assertThat(accepts(raw, "after")).isFalse();
            assertThat(raw.leads()).as("it still reports itself as the leader").isTrue();
        }
    }

    @Test
    void nodeWhoseLogFailedStopsWithAdvice() throws Exception {
        try (Quorum quorum = Quorum.of(1, directory)) {
            Member member = quorum.leader();
            member.apply("before");
            refuseNewSegments(member.config());

            submitUntilStopped(member);

            assertThat(member.stops().get(0)).contains("The Raft log failed").contains("restart this node");
            assertThat(member.submit("after")).isNotInstanceOf(SubmitOutcome.Applied.class);
        }
    }

    /** Some disk errors close Ratis's group without notifying the state machine. */
    @Test
    void nodeWhoseLogDirectoryVanishedStopsWithAdvice() throws Exception {
        try (Quorum quorum = Quorum.of(1, directory)) {
            Member member = quorum.leader();
            member.apply("before");
            Directories.delete(member.config().groupDirectory().resolve("current"));

            submitUntilStopped(member);

            assertThat(member.stops().get(0)).contains("check the disk").contains("restart this node");
        }
    }

    private static void submitUntilStopped(Member member) {
        for (int i = 0; member.stops().isEmpty() && i < COMMANDS; i++) {
            SubmitOutcome unused = member.submit(MEGABYTE, Duration.ofSeconds(1));
        }
        Await.until("the process is stopped", () -> !member.stops().isEmpty());
    }

    private void refuseNewSegments(RaftConfig config) throws IOException {
        for (int index = 1; index <= COMMANDS + 5; index++) {
            Path segment = config.groupDirectory().resolve("current").resolve("log_inprogress_" + index);
            if (!Files.exists(segment)) {
                Files.createSymbolicLink(segment, directory.resolve("missing").resolve("" + index));
            }
        }
    }

    private static boolean accepts(RawRatis raw, String command) throws InterruptedException {
        try {
            return raw.submit(command).get(1, TimeUnit.SECONDS).isSuccess();
        } catch (ExecutionException | TimeoutException e) {
            return false;
        }
    }
}
