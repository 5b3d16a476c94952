package io.flotilla.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.checker.AnomalyKind;
import io.flotilla.chaos.checker.HistoryChecker;
import io.flotilla.chaos.checker.Verdict;
import io.flotilla.chaos.history.HistoryFile;
import io.flotilla.chaos.history.HistoryTail;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.workload.WorkloadCommand;
import io.flotilla.testkit.FlotillaCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** The chaos workloads for queues against a broker in this process, which restarts once. */
@Tag("slow")
class QueueWorkloadTest {
    @RegisterExtension
    static final FlotillaCluster CLUSTER = FlotillaCluster.inProcess().withConfig("offsets.topic.num.partitions", "3");

    @Test
    void checkerAcceptsARealHistoryAndRejectsItWithoutItsDeadLetters(@TempDir Path folder) throws Exception {
        List<Op> ops = runThroughARestart(folder);

        Verdict verdict = check(ops);
        assertThat(verdict.examples()).isEmpty();
        assertThat(ops).noneMatch(op -> op.f() == Act.ERROR);
        assertThat(verdict.errors().kinds()).as("the restart fails requests").isNotEmpty();
        assertThat(ops).filteredOn(op -> op.f() == Act.DRAIN).hasSize(3);

        assertThat(check(ops.stream().filter(op -> op.f() != Act.DEAD_LETTERS).toList())
                        .counts())
                .containsKey(AnomalyKind.LOST_JOB);
    }

    private static List<Op> runThroughARestart(Path folder) throws Exception {
        CLUSTER.createTopic("jobs", 3);
        Path history = Files.createFile(folder.resolve("history.jsonl"));
        Path stop = folder.resolve("stop");
        var exitCode = CompletableFuture.supplyAsync(() -> new CommandLine(new WorkloadCommand())
                .execute(
                        "--bootstrap-server=" + CLUSTER.bootstrapServers(),
                        "--topic=jobs",
                        "--partitions=3",
                        "--workloads=producer,queue,ordered_queue,queue_consumer",
                        "--history=" + history,
                        "--until=" + stop));
        try (HistoryTail tail = new HistoryTail(history)) {
            Await.until("a worker has died", Duration.ofMinutes(2), () -> exitCode.isDone() || hasAbandoned(tail));
            CLUSTER.stop(1);
            CLUSTER.restart(1);
        } finally {
            Files.createFile(stop);
        }
        assertThat(exitCode.get()).isZero();
        return HistoryFile.read(history);
    }

    private static boolean hasAbandoned(HistoryTail tail) {
        try {
            return tail.poll().stream().anyMatch(op -> op.f() == Act.ABANDON);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A run without the scenario's faults is always vacuous. */
    private static Verdict check(List<Op> ops) {
        return HistoryChecker.check(ops, Set.of(AnomalyKind.VACUOUS));
    }
}
