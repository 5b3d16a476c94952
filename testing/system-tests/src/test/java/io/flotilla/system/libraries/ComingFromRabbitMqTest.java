package io.flotilla.system.libraries;

import static io.flotilla.system.libraries.Interpreter.DEBIAN_PYTHON;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.Repository;
import io.flotilla.system.support.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands and programs of "Coming from RabbitMQ or SQS", and expects the output that the page shows. */
@Tag("process")
class ComingFromRabbitMqTest {
    private static final Pattern PROGRAM =
            Pattern.compile("```python\n(# (\\S+)\n[^`]*)```(?:\\s+```text\n([^`]*)```)?");
    private static final Pattern COMMANDS = Pattern.compile("```sh\n([^`]*)```");
    private static final Pattern FUNCTION = Pattern.compile("(?m)^\\w+\\(\\) \\{.*\n");
    private static final Pattern CONSUMER = Pattern.compile("(?m)^\\| `python3 receive.py (\\S+)` \\|.*\\| (.*) \\|$");

    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(1);

    @TempDir
    private static Path folder;

    private static String page;

    private final List<ClientProcess> programs = new ArrayList<>();

    @BeforeAll
    static void savePrograms() throws Exception {
        boolean ready = Shell.run(Map.of(), DEBIAN_PYTHON.command + " -c 'import grpc, google.protobuf'")
                        .code()
                == 0;
        assumeTrue(ready || System.getenv("CI") != null, "run scripts/dev/check-examples.sh first");
        page = Files.readString(Repository.ROOT.resolve("docs/start/coming-from-rabbitmq-or-sqs.md"))
                .replace("127.0.0.1:9092", CLUSTER.address(1));
        for (MatchResult program : find(PROGRAM)) {
            Files.writeString(folder.resolve(program.group(2)), program.group(1));
        }
        assertThat(find(PROGRAM))
                .as("the tests below run every program")
                .hasSize((int) page.lines().filter("```python"::equals).count())
                .map(program -> program.group(2))
                .containsExactly("emit.py", "receive.py", "emails.py", "notify.py", "crash.py");
    }

    @AfterEach
    void killPrograms() {
        programs.forEach(ClientProcess::close);
    }

    @Test
    void eachQueueGetsWhatItsBindingWouldAndNothingElse() throws Exception {
        for (MatchResult commands : find(COMMANDS)) {
            shell(commands.group(1));
        }
        Map<String, List<String>> expected = new LinkedHashMap<>();
        find(CONSUMER)
                .forEach(row -> expected.put(row.group(1), List.of(row.group(2).split(", "))));
        assertThat(expected.keySet())
                .as("the table has every queue")
                .containsExactlyElementsOf(find(Pattern.compile("(?m)^bind_queue (\\S+)")).stream()
                        .map(command -> command.group(1))
                        .toList());

        for (var row : expected.entrySet()) {
            assertThat(receiveAll(row.getKey())).as(row.getKey()).isEqualTo(row.getValue());
        }

        kafkaConsumerGetsTheSameAndItsRejectionsAreDeadLettered(expected.get("pager"));
        newFilterAndNewQueueGetOnlyLaterRecords(expected.get("audit"));
    }

    private void kafkaConsumerGetsTheSameAndItsRejectionsAreDeadLettered(List<String> routes) throws Exception {
        start("emit.py").finish();

        assertThat(rejectWithKafkaConsumer("pager", routes.size())).isEqualTo(routes);
        awaitFinished("pager");
        assertThat(shell("flotilla console-consumer --bootstrap-server " + CLUSTER.address(1)
                        + " --topic pager.dlq --from-beginning --max-messages " + routes.size()))
                .contains(routes);
    }

    private void newFilterAndNewQueueGetOnlyLaterRecords(List<String> allRoutes) throws Exception {
        String functions = find(FUNCTION).stream().map(MatchResult::group).collect(Collectors.joining());
        shell(functions + """
                flotilla queues --bootstrap-server %s --alter --queue pager --filter "route = 'kern'"
                bind_queue late ""
                python3 emit.py
                """.formatted(CLUSTER.address(1)));

        assertThat(receiveAll("pager")).containsExactly("kern");
        assertThat(receiveAll("late")).isEqualTo(allRoutes);
    }

    @Test
    void rejectedAndFailingJobsBecomeDeadLetters() throws Exception {
        assertThat(start("emails.py").finish()).isEqualTo(outputOf("emails.py"));
    }

    @Test
    void urgentJobRunsFirstAndDelayedJobLast() throws Exception {
        assertThat(start("notify.py").finish()).isEqualTo(outputOf("notify.py"));
    }

    @Test
    void jobOfACrashedWorkerIsDeliveredAgain() throws Exception {
        ClientProcess crashed = start("crash.py");
        assertThat(crashed.awaitExit()).as(crashed::toString).isOne();

        List<String> output = new ArrayList<>(crashed.output());
        output.addAll(start("crash.py").finish());
        assertThat(output).isEqualTo(outputOf("crash.py"));
    }

    private List<String> receiveAll(String group) throws IOException {
        try (ClientProcess consumer = start("receive.py " + group)) {
            await().atMost(ClientProcess.TIMEOUT)
                    .failFast(consumer::assertRunning)
                    .until(() -> !consumer.output().isEmpty());
            awaitFinished(group);
            return consumer.output();
        }
    }

    /** Returns the routes of the records. */
    private static List<String> rejectWithKafkaConsumer(String group, int count) {
        Map<String, Object> config = Map.of(
                "bootstrap.servers", CLUSTER.address(1), "group.id", group, "share.acknowledgement.mode", "explicit");
        List<String> routes = new ArrayList<>();
        try (var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("logs", group));
            await().pollInSameThread().atMost(ClientProcess.TIMEOUT).until(() -> {
                for (var record : consumer.poll(Duration.ofMillis(100))) {
                    routes.add(new String(record.headers().lastHeader("route").value(), UTF_8));
                    consumer.acknowledge(record, AcknowledgeType.REJECT);
                }
                return routes.size() >= count;
            });
            consumer.commitSync();
        }
        return routes;
    }

    /** Once a group has no lag, it gets no further record. */
    private static void awaitFinished(String group) {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", CLUSTER.address(1)))) {
            await().atMost(ClientProcess.TIMEOUT)
                    .untilAsserted(
                            () -> assertThat(admin.listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec()))
                                            .partitionsToOffsetInfo(group)
                                            .get()
                                            .get(new TopicPartition("logs", 0))
                                            .lag())
                                    .as("the lag of %s", group)
                                    .contains(0L));
        }
    }

    private ClientProcess start(String program) throws IOException {
        var process = new ClientProcess(
                DEBIAN_PYTHON.command + " " + folder.resolve(program), Files.createTempFile(folder, "program", ".out"));
        programs.add(process);
        return process;
    }

    private static String shell(String commands) throws Exception {
        Path python = Path.of(DEBIAN_PYTHON.command).getParent();
        Shell.Run run = Shell.run(
                Map.of(
                        "FOLDER", folder.toString(),
                        "COMMANDS", commands,
                        "JAVA_HOME", System.getProperty("java.home"),
                        "PATH", Shell.SCRIPTS + ":" + python + ":" + System.getenv("PATH"),
                        "PYTHONPATH", Repository.ROOT.resolve("sdk/python").toString()),
                "cd \"$FOLDER\"; timeout 300 bash -euo pipefail -c \"$COMMANDS\"");
        assertThat(run.code()).as("%s%s", commands, run.output()).isZero();
        return run.output();
    }

    private static List<String> outputOf(String name) {
        return find(PROGRAM).stream()
                .filter(program -> program.group(2).equals(name))
                .flatMap(program -> program.group(3).lines())
                .toList();
    }

    private static List<MatchResult> find(Pattern pattern) {
        return pattern.matcher(page).results().toList();
    }
}
