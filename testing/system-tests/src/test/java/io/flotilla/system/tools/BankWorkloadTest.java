package io.flotilla.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.checker.AnomalyKind;
import io.flotilla.chaos.checker.HistoryChecker;
import io.flotilla.chaos.checker.Verdict;
import io.flotilla.chaos.history.HistoryFile;
import io.flotilla.chaos.history.HistoryTail;
import io.flotilla.chaos.history.Money;
import io.flotilla.chaos.history.Mop;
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

/** The transactional chaos workloads against a broker in this process, without faults. */
@Tag("slow")
class BankWorkloadTest {
    private static final String WORKLOADS =
            "producer,transfer,transform,consumer,kafka_producer,kafka_transfer,kafka_transform,kafka_consumer";

    @RegisterExtension
    static final FlotillaCluster CLUSTER =
            FlotillaCluster.inProcess().withConfig("transaction.state.log.num.partitions", "3");

    @Test
    void checkerAcceptsARealHistoryAndRejectsItWithoutOneCredit(@TempDir Path folder) throws Exception {
        List<Op> ops = runUntilEveryProducerWasFenced(folder);

        Verdict verdict = check(ops);
        assertThat(verdict.examples()).isEmpty();
        // Half of the producers give up after 2 s, which a busy host reaches without any fault.
        assertThat(ops)
                .filteredOn(op -> op.f() == Act.ERROR)
                .allSatisfy(error -> assertThat(error.toString()).containsPattern("max.block.ms 2000;|after 2000 ?ms"));
        assertThat(ops).anyMatch(op -> op.f() == Act.FINAL);

        assertThat(check(withoutReadsOf(firstCredit(ops), ops)).counts())
                .containsKeys(AnomalyKind.TORN_TRANSACTION, AnomalyKind.UNBALANCED);
    }

    private static List<Op> runUntilEveryProducerWasFenced(Path folder) throws Exception {
        CLUSTER.createTopic("bank", 3);
        Path history = Files.createFile(folder.resolve("history.jsonl"));
        Path stop = folder.resolve("stop");
        var exitCode = CompletableFuture.supplyAsync(() -> new CommandLine(new WorkloadCommand())
                .execute(
                        "--bootstrap-server=" + CLUSTER.bootstrapServers(),
                        "--topic=bank",
                        "--partitions=3",
                        "--workloads=" + WORKLOADS,
                        "--history=" + history,
                        "--until=" + stop));
        try {
            Await.until("all eight producers were fenced", Duration.ofMinutes(2), () -> fencedProcesses(history) >= 8);
        } finally {
            Files.createFile(stop);
        }
        assertThat(exitCode.get()).isZero();
        return HistoryFile.read(history);
    }

    private static long fencedProcesses(Path history) {
        try (HistoryTail tail = new HistoryTail(history)) {
            return tail.poll().stream()
                    .filter(op -> op.f() == Act.FENCE)
                    .map(Op::process)
                    .distinct()
                    .count();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A run without faults is always vacuous. */
    private static Verdict check(List<Op> ops) {
        return HistoryChecker.check(ops, Set.of(AnomalyKind.VACUOUS));
    }

    private static Mop firstCredit(List<Op> ops) {
        return ops.stream()
                .flatMap(op -> op.mops().stream())
                .filter(mop -> mop instanceof Mop.Read read && Money.amount(read.value()) > 0)
                .findFirst()
                .orElseThrow();
    }

    private static List<Op> withoutReadsOf(Mop read, List<Op> ops) {
        return ops.stream()
                .map(op -> new Op(
                        op.idx(),
                        op.process(),
                        op.type(),
                        op.f(),
                        op.mops().stream().filter(mop -> !mop.equals(read)).toList(),
                        op.tNanos()))
                .toList();
    }
}
