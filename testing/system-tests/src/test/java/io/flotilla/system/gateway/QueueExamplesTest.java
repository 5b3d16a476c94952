package io.flotilla.system.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.client.Admin;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.Repository;
import io.flotilla.testkit.FlotillaCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the queue workers with the commands of examples/README.md. Needs scripts/dev/check-examples.sh. */
@Tag("process")
class QueueExamplesTest {
    @RegisterExtension
    static final FlotillaCluster CLUSTER = FlotillaCluster.inProcess()
            .withConfig("offsets.topic.num.partitions", "1")
            .withConfig("http.api.enable", "true");

    private static final int JOBS = 6;

    @ParameterizedTest
    @CsvSource({
        "examples/python/worker.py, /usr/bin/python3 -m flotilla.v1.stream_pb2_grpc, UNKNOWN_TOPIC",
        "examples/curl/worker.sh, jq --version, UNKNOWN_TOPIC"
    })
    void twoWorkersRunEachJobOnceAndAcceptIt(Path file, String toolProbe, String notFound, @TempDir Path folder)
            throws IOException {
        assertThat(Files.readAllLines(Repository.ROOT.resolve(file))).hasSizeLessThanOrEqualTo(20);
        try (var probe = new ClientProcess(toolProbe, folder.resolve("probe"))) {
            assumeTrue(
                    probe.awaitExit() == 0 || System.getenv("CI") != null, "run scripts/dev/check-examples.sh first");
        }
        String name = file.getName(1).toString();
        String command = Files.readAllLines(Repository.ROOT.resolve("examples/README.md")).stream()
                .filter(line -> line.contains(file.toString()))
                .findFirst()
                .orElseThrow()
                .replaceFirst("127.0.0.1:9092\\S* ", CLUSTER.bootstrapServers() + " ")
                .replaceFirst("127.0.0.1:9095\\S* ", CLUSTER.httpAddress(1) + " ")
                .replace(" jobs", " " + name);
        try (var withoutTopic = new ClientProcess(command, folder.resolve("error"))) {
            assertThat(withoutTopic.awaitExit()).isNotZero();
            assertThat(withoutTopic.errors()).contains(notFound);
        }
        try (var admin = new Admin(Map.of("bootstrap.servers", CLUSTER.bootstrapServers()))) {
            admin.queues().createQueue(name);
        }

        try (var queue = new QueueClient(CLUSTER.bootstrapServers(), name);
                var first = new ClientProcess(command, folder.resolve("first"));
                var second = new ClientProcess(command, folder.resolve("second"))) {
            queue.publish(IntStream.range(0, JOBS).mapToObj(n -> QueueClient.record("job-" + n)));
            Await.until("all jobs have run", ClientProcess.TIMEOUT, () -> {
                first.assertRunning();
                second.assertRunning();
                return first.output().size() + second.output().size() >= JOBS;
            });
            queue.awaitMetric(CLUSTER.httpAddress(1), "depth", 0);

            assertThat(Stream.concat(first.output().stream(), second.output().stream()))
                    .containsExactlyInAnyOrderElementsOf(IntStream.range(0, JOBS)
                            .mapToObj(n -> "job-" + n + " attempt 1")
                            .toList());
            assertThat(first.errors() + second.errors()).isEmpty();
        }
    }
}
