package io.flotilla.system.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.checker.AnomalyKind;
import io.flotilla.chaos.checker.HistoryChecker;
import io.flotilla.chaos.checker.Verdict;
import io.flotilla.chaos.history.HistoryFile;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.workload.WorkloadCommand;
import io.flotilla.client.Kv;
import io.flotilla.testkit.FlotillaCluster;
import io.flotilla.testkit.internal.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** The chaos workload of the key-value store against a broker in this process, without faults. */
@Tag("slow")
class KvWorkloadTest {
    @RegisterExtension
    static final FlotillaCluster CLUSTER =
            FlotillaCluster.inProcess().withConfig("transaction.state.log.num.partitions", "1");

    @Test
    void checkerAcceptsARealHistoryAndRejectsItWithOneStaleRead(@TempDir Path folder) throws Exception {
        List<Op> ops = new ArrayList<>(run(folder));
        Verdict verdict = HistoryChecker.check(ops, Set.of(AnomalyKind.VACUOUS));
        assertThat(verdict.examples()).isEmpty();
        assertThat(verdict.kv()).isPresent();

        List<Op> gets = ops.stream()
                .filter(op -> op.f() == Act.KV
                        && call(op).method().equals("Get")
                        && call(op).request().contains("/hot/1"))
                .toList();
        Op last = gets.get(gets.size() - 1);
        var stale = new Mop.KvCall(
                "Get",
                call(last).request(),
                call(gets.get(0)).response(),
                false,
                call(last).startNanos(),
                call(last).endNanos());
        ops.set(
                ops.indexOf(last),
                new Op(last.idx(), last.process(), last.type(), last.f(), List.of(stale), last.tNanos()));

        assertThat(HistoryChecker.check(ops, Set.of(AnomalyKind.VACUOUS)).examples())
                .singleElement()
                .asString()
                .contains("nonlinearizable", "is stale");
    }

    private static Mop.KvCall call(Op op) {
        return (Mop.KvCall) op.mops().get(0);
    }

    private static List<Op> run(Path folder) throws Exception {
        CLUSTER.createTopic("beside", 1);
        Path history = folder.resolve("history.jsonl");
        Path stop = folder.resolve("stop");
        var exitCode = CompletableFuture.supplyAsync(() -> new CommandLine(new WorkloadCommand())
                .execute(
                        "--bootstrap-server=" + CLUSTER.bootstrapServers(),
                        "--topic=beside",
                        "--partitions=1",
                        "--workloads=producer,kv",
                        "--history=" + history,
                        "--until=" + stop));
        try (var kv = new Kv(Map.of("bootstrap.servers", CLUSTER.bootstrapServers()))) {
            Await.until(
                    "the store has had 150 changes",
                    Duration.ofMinutes(2),
                    () -> kv.status().revision() >= 150);
        } finally {
            Files.createFile(stop);
        }
        assertThat(exitCode.get()).isZero();
        return HistoryFile.read(history);
    }
}
