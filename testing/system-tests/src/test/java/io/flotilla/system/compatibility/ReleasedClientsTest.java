package io.flotilla.system.compatibility;

import static io.flotilla.system.compatibility.ReleasedPrograms.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.CommittedOffset;
import io.flotilla.client.NewTopic;
import io.flotilla.system.libraries.Interpreter;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.Release;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The Java client of every release reads what this build stores, and the documented programs of 0.4.0 and later run
 * unchanged. The programs need scripts/dev/check-examples.sh.
 */
@Tag("process")
class ReleasedClientsTest extends MixedEncodingsCases {
    private static final String PYTHON = "/usr/bin/python3";
    private static final String PRINT =
            "def process(records):\n    for record in records: print(record.value.decode(), flush=True)\n";

    @Override
    List<String> releases() {
        return Release.ALL;
    }

    @ParameterizedTest
    @ValueSource(strings = {Release.FOURTH, Release.FIFTH})
    void programsOfTheGuideRunUnchanged(String release, @TempDir Path folder) throws Exception {
        createTopics(release, "orders", "payments", "invoices");
        try (var programs = programsOf(release, folder)) {
            String publish = "batches = [[PublishRecord(value=b'first')], [PublishRecord(value=b'second')]]\n"
                    + programs.snippet("Publishing")
                    + programs.snippet("Retries without duplicates")
                    + programs.snippet("Transactions");
            programs.onTheGuidesStub(publish, release).finish();
            List<String> values = List.of("paid", "first", "second", "paid");

            var consumer = programs.onTheGuidesStub(PRINT + programs.snippet("Consuming in a group"), release);
            await(consumer, "it has committed the records and the marker", () -> committed(release + "-billing") == 5);
            assertThat(consumer.output()).isEqualTo(values);
            consumer.close();
            assertThat(programs.onTheGuidesStub(PRINT + programs.snippet("Reading"), release)
                            .finish())
                    .isEqualTo(values);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {Release.FOURTH, Release.FIFTH})
    void exactlyOnceLoopAndWorkerOfTheGuideRunUnchanged(String release, @TempDir Path folder) throws Exception {
        String prefix = release + "-once";
        createTopics(prefix, "orders", "invoices");
        cluster.admin().queues().createQueue(prefix + "-jobs");
        try (var programs = programsOf(release, folder)) {
            publish(programs, prefix, "orders", 2_000);
            publish(programs, prefix, "jobs", 3);

            String copy = "requests = queue.Queue()\n"
                    + "def process(records): return [PublishRecord(value=r.value) for r in records]\n";
            var copier = programs.onTheGuidesStub(copy + programs.snippet("Exactly-once processing"), prefix);
            await(copier, "it has committed", () -> committed(prefix + "-billing") == 2_000);
            String read = PRINT + programs.snippet("Reading").replace("\"orders\"", "\"invoices\"");
            var reader = programs.onTheGuidesStub(read.replace(", stop_at_end=True", ""), prefix);
            await(reader, "the last marker is written", () -> reader.output().contains("1999"));
            assertThat(reader.output()).hasSize(2_000).doesNotHaveDuplicates();

            var worker = programs.guideHas("# Working on a queue")
                    ? programs.onTheGuidesStub(PRINT + programs.snippet("Working on a queue"), prefix)
                    : programs.example(PYTHON, "python/worker.py", prefix + "-jobs");
            await(worker, "it has run the jobs", () -> worker.output().size() == 3);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {Release.FOURTH, Release.FIFTH})
    void examplesRunUnchanged(String release, @TempDir Path folder) throws Exception {
        String prefix = release + "-examples";
        String topic = prefix + "-orders";
        createTopics(prefix, "orders", "shouted", "elected");
        // Later Node examples use the library, which would have to be compiled.
        boolean node = release.equals(Release.FOURTH);
        String java = "java -cp '" + Release.of(release).lib() + "/*'";
        try (var programs = programsOf(release, folder)) {
            programs.example(PYTHON, "python/producer.py", topic + " order-1 paid")
                    .finish();
            programs.example(java, "java/Producer.java", topic + " order-2 packed")
                    .finish();
            programs.example(
                            node ? "node" : PYTHON,
                            node ? "node/producer.js" : "python/producer.py",
                            topic + " order-3 shipped")
                    .finish();

            assertConsumes(programs, PYTHON, "python/consumer.py", topic);
            assertConsumes(programs, java, "java/Consumer.java", topic);
            if (node) {
                assertConsumes(programs, "node", "node/consumer.js", topic);
            }
            var transform =
                    programs.example(PYTHON, "python/transform.py", topic + " " + prefix + "-shouted " + prefix);
            await(transform, "it has committed", () -> committed(prefix) == 3);
            var election = programs.example(PYTHON, "python/election.py", prefix + "-elected alice");
            await(
                    election,
                    "it has written as the leader",
                    () -> election.output().size() > 1);
        }
    }

    /** DeliveryPacingTest and QueueApiTest have the exact times. These bounds only exclude those of 1.0.0. */
    @Test
    void slowHandlersAndBulkWritersMakeProgressByDefaultAndCollectorsWithTheirSetting(@TempDir Path folder)
            throws Exception {
        createTopics("paced", "orders");
        cluster.admin().queues().createQueue("paced-jobs");
        try (var programs = programsOf(Release.FOURTH, folder)) {
            publish(programs, "paced", "orders", 20_000);
            publish(programs, "paced", "jobs", 100);
            String loop = programs.snippet("Consuming in a group");

            String imports = "from slow_consumers import *\n";
            var writer = programs.onTheGuidesStub(imports + "process = write_in_bulk\n" + loop, "paced");
            var slow = programs.onTheGuidesStub(
                    imports + "process = handle_each\n" + loop.replace("billing", "slow"), "paced");
            var collector =
                    programs.onTheGuidesStub(imports + "collect_records(stub, 'paced-orders', 'collector')", "paced");
            var worker = programs.onTheGuidesStub(imports + "collect_jobs(stub, 'paced-jobs')", "paced");

            await(worker, "it has accepted its batch", () -> worker.output().contains("100 accepted"));
            await(collector, "it has committed two batches", () -> committed("collector") >= 2_000);
            assertThat(Double.parseDouble(collector.output().get(0))).isLessThan(9);
            await(writer, "its deliveries have grown", () -> committed("paced-billing") > 20);
            await(slow, "it has committed", () -> committed("slow") > 100);
        }
    }

    private void assertConsumes(ReleasedPrograms programs, String runner, String file, String topic)
            throws IOException {
        String group = topic + "-" + file.replace('/', '-');
        try (ClientProcess consumer = programs.example(runner, file, topic + " " + group)) {
            await(consumer, "it has committed", () -> committed(group) == 3);
            assertThat(consumer.output()).containsExactly("order-1 paid", "order-2 packed", "order-3 shipped");
        }
    }

    private ReleasedPrograms programsOf(String release, Path folder) throws Exception {
        Interpreter.requireAll();
        return new ReleasedPrograms(release, folder, cluster.address(1));
    }

    private void createTopics(String prefix, String... names) {
        for (String name : names) {
            cluster.createTopic(new NewTopic(prefix + "-" + name, 0, 0, Map.of(), Map.of(0, List.of(1))));
        }
    }

    /** The values count from 0. */
    private static void publish(ReleasedPrograms programs, String prefix, String topic, int records)
            throws IOException {
        String batches = """
                values = [PublishRecord(value=str(i).encode()) for i in range(%d)]
                batches = [values[n:n + 1000] for n in range(0, len(values), 1000)]
                """.formatted(records);
        String program = programs.snippet("Retries without duplicates").replace("\"orders\"", "\"" + topic + "\"");
        programs.onTheGuidesStub(batches + program, prefix).finish();
    }

    private long committed(String group) {
        return cluster.admin().groups().listConsumerGroupOffsets(group).values().stream()
                .mapToLong(CommittedOffset::offset)
                .sum();
    }
}
