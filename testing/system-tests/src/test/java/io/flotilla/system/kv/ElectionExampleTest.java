package io.flotilla.system.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.Repository;
import io.flotilla.system.support.StubClient;
import io.flotilla.testkit.FlotillaCluster;
import io.flotilla.testkit.internal.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Runs the election of examples/README.md. Needs scripts/dev/check-examples.sh. */
@Tag("process")
class ElectionExampleTest {
    @RegisterExtension
    static final FlotillaCluster CLUSTER =
            FlotillaCluster.inProcess().withConfig("transaction.state.log.num.partitions", "1");

    @Test
    void aPausedLeaderIsReplacedAndItsWriteIsRefused(@TempDir Path folder) throws Exception {
        try (var probe = new ClientProcess("/usr/bin/python3 -m flotilla.v1.kv_pb2_grpc", folder.resolve("probe"))) {
            assumeTrue(
                    probe.awaitExit() == 0 || System.getenv("CI") != null, "run scripts/dev/check-examples.sh first");
        }
        CLUSTER.createTopic("orders", 1);
        String command = Files.readAllLines(Repository.ROOT.resolve("examples/README.md")).stream()
                .filter(line -> line.contains("election.py"))
                .findFirst()
                .orElseThrow()
                .replaceFirst("127.0.0.1:9092\\S*", CLUSTER.bootstrapServers());
        try (var alice = new ClientProcess(command, folder.resolve("alice"))) {
            awaitLines(alice, 2);
            signal("STOP", alice);
            try (var bob = new ClientProcess(command.replace("alice", "bob"), folder.resolve("bob"))) {
                awaitLines(bob, 2);

                signal("CONT", alice);

                Await.until(
                        "the write is refused",
                        ClientProcess.TIMEOUT,
                        () -> alice.errors().contains("does not hold lock '/elections/orders'"));
                awaitLines(bob, bob.output().size() + 2);
            }
        }
        try (var client = new StubClient(CLUSTER.bootstrapServers())) {
            List<String> writers = new ArrayList<>();
            var responses = client.streams()
                    .read(ReadRequest.newBuilder().setTopic("orders").build());
            while (Collections.frequency(writers, "bob") < 3) {
                responses
                        .next()
                        .getRecordsList()
                        .forEach(record -> writers.add(record.getValue().toStringUtf8()));
            }
            assertThat(String.join("", writers)).matches("(alice)+(bob)+");
        }
    }

    private static void awaitLines(ClientProcess process, int count) {
        Await.until("it has led " + count + " times", ClientProcess.TIMEOUT, () -> {
            process.assertRunning();
            return process.output().size() >= count;
        });
    }

    private static void signal(String name, ClientProcess process) throws Exception {
        assertThat(new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid())
                        .start()
                        .waitFor())
                .isZero();
    }
}
