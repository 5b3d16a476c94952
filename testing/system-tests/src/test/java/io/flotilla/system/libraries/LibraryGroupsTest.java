package io.flotilla.system.libraries;

import static io.flotilla.system.libraries.Interpreter.CONDA_PYTHON;
import static io.flotilla.system.libraries.Interpreter.DEBIAN_PYTHON;
import static io.flotilla.system.libraries.Interpreter.MANUAL;
import static io.flotilla.system.libraries.Interpreter.NODE;
import static io.flotilla.system.support.ClientProcess.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import com.google.common.util.concurrent.RateLimiter;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.Repository;
import io.flotilla.system.support.Shell;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Members that hang, slow down or are killed. Each record's value is its number. */
@Tag("process")
class LibraryGroupsTest {
    private static final int RECORDS = 9_000;

    /** By then, a member has its largest window. */
    private static final int FAST_RECORDS = 3_000;

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(1, Map.of("transaction.state.log.num.partitions", "1"));

    private final String topic = UUID.randomUUID().toString();
    private final List<ClientProcess> programs = new ArrayList<>();
    private final RateLimiter polls = RateLimiter.create(10);

    @TempDir
    private Path folder;

    @BeforeAll
    static void requireLibraries() {
        Interpreter.requireAll();
    }

    @AfterEach
    void killPrograms() {
        programs.forEach(ClientProcess::close);
    }

    static Stream<Arguments> loops() {
        return Stream.concat(
                Stream.of(Arguments.of(CONDA_PYTHON, "consume")),
                Stream.of(DEBIAN_PYTHON, NODE)
                        .flatMap(interpreter -> Stream.of("consume", "async", "transform", "batches")
                                .map(loop -> Arguments.of(interpreter, loop))));
    }

    @ParameterizedTest
    @MethodSource("loops")
    void removedMemberStopsAtTheNextRecordAndSaysWhy(Interpreter interpreter, String loop) throws Exception {
        createTopics(1);
        Path hang = Files.createFile(folder.resolve("hang"));
        ClientProcess removed = startMember(interpreter, loop, 5, "inf", hang);
        Await.until("it hangs", TIMEOUT, () -> removed.output().size() > FAST_RECORDS);
        ClientProcess successor = startMember(interpreter, loop, 60, "0", hang);
        awaitCommitted(RECORDS);
        successor.close();

        Files.delete(hang);
        publish(1, RECORDS, RECORDS + 1);
        awaitCommitted(RECORDS + 1);

        int restOfTheBatch = loop.equals("batches") ? 39 : 0;
        assertThat(removed.output().indexOf(String.valueOf(RECORDS)))
                .isBetween(FAST_RECORDS + 1, FAST_RECORDS + 1 + restOfTheBatch);
        assertThat(removed.errors())
                .contains(interpreter == NODE ? "longer than ackTimeoutMs=5000" : "longer than ack_timeout=5 s")
                .doesNotContain("max_batch_records");
        CLUSTER.node(1).awaitOutput("Removing a member of group '" + topic + "'");
    }

    @ParameterizedTest
    @MethodSource("loops")
    void memberThatBecomesSlowGivesUpItsUnstartedRecordsToANewOne(Interpreter interpreter, String loop)
            throws Exception {
        createTopics(16);
        Path slow = Files.createFile(folder.resolve("slow"));
        ClientProcess first = startMember(interpreter, loop, 60, "0.2", slow);
        Await.until("it is slow", TIMEOUT, () -> first.output().size() > FAST_RECORDS + 2);
        // Whichever partitions move, they have records left.
        publish(16, RECORDS, RECORDS + 4_000);

        ClientProcess second = startMember(interpreter, loop, 60, "0", slow);

        Await.until("the new member works", TIMEOUT, () -> !second.output().isEmpty());
        assertThat(first.output().size() - FAST_RECORDS).isLessThan(150);
        Files.delete(slow);
        awaitCommitted(RECORDS + 4_000);
        List<String> handled = loop.equals("transform")
                ? committedOutput(RECORDS + 4_000)
                : Stream.of(first, second)
                        .flatMap(member -> member.output().stream())
                        .toList();
        assertThat(handled.stream().mapToInt(Integer::parseInt).sorted().toArray())
                .isEqualTo(IntStream.range(0, RECORDS + 4_000).toArray());
        assertThat(first.errors()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void bulkWriterOfTheManualThatIsKilledTenTimesStoresEveryRecord(Interpreter interpreter) throws Exception {
        CLUSTER.createTopic(topic, 4, 1);
        String source = interpreter.snippet(MANUAL, "Consume in batches");
        assertThat(source.lines()).hasSizeLessThanOrEqualTo(10);
        String writer = interpreter.program(
                folder,
                source.replace("127.0.0.1:9092", CLUSTER.client(1))
                        .replace("\"flotilla-client\"", "'" + Repository.ROOT.resolve("sdk/node/dist/index.js") + "'")
                        .replace("orders.db", folder.resolve("orders.db").toString())
                        .replaceAll("\"(orders|archive)\"", "'" + topic + "'"));

        List<Long> rowsAtKill = new ArrayList<>(List.of(0L));
        for (int kills = 0; kills < 10; kills++) {
            publish(4, kills * RECORDS, (kills + 1) * RECORDS);
            ClientProcess running = start(writer);
            Await.until("it commits", TIMEOUT, () -> {
                running.assertRunning();
                return committed() > Iterables.getLast(rowsAtKill);
            });
            running.close();
            running.awaitExit();
            long committed = committed();
            rowsAtKill.add(Long.parseLong(query("count(*)")));
            assertThat(Iterables.getLast(rowsAtKill)).isGreaterThanOrEqualTo(committed);
        }
        start(writer);

        awaitCommitted(10 * RECORDS);
        assertThat(query("count(DISTINCT value)")).isEqualTo(String.valueOf(10 * RECORDS));
        System.out.println("verdict: " + interpreter + " had these rows at its kills: " + rowsAtKill);
    }

    private String query(String column) throws Exception {
        Shell.Run run = Shell.run(
                Map.of(),
                "sqlite3 -cmd '.timeout 60000' %s/orders.db 'SELECT %s FROM orders'".formatted(folder, column));
        assertThat(run.code()).as(run.output()).isZero();
        return run.output().strip();
    }

    private void createTopics(int partitions) {
        CLUSTER.createTopic(topic, partitions, 1);
        CLUSTER.createTopic(topic + "-out", 1, 1);
        publish(partitions, 0, RECORDS);
    }

    private void publish(int partitions, int from, int to) {
        try (Producer producer = new Producer(CLUSTER.config(Map.of()))) {
            for (int number = from; number < to; number++) {
                byte[] value = String.valueOf(number).getBytes(StandardCharsets.UTF_8);
                var unused = producer.send(new ProducerRecord(topic, number % partitions, null, value));
            }
        }
    }

    /** Counts records, since the topic has no gaps. */
    private long committed() {
        return CLUSTER.admin().groups().listConsumerGroupOffsets(topic).values().stream()
                .mapToLong(committed -> committed.offset())
                .sum();
    }

    private void awaitCommitted(int records) {
        Await.untilNoneMissing(TIMEOUT, () -> {
            polls.acquire();
            long committed = committed();
            return committed == records ? "" : committed + " committed: " + programs;
        });
    }

    private List<String> committedOutput(int records) throws IOException {
        String source = """
                import flotilla, itertools
                for record in itertools.islice(flotilla.connect("%s").read("%s-out", follow=True), %d):
                    print(record.text)
                """.formatted(CLUSTER.client(1), topic, records);
        return start(DEBIAN_PYTHON.program(folder, source)).finish();
    }

    private ClientProcess startMember(Interpreter interpreter, String loop, int ackSeconds, String seconds, Path flag)
            throws IOException {
        String program = interpreter == NODE ? "sdk/node/test/member.js" : "sdk/python/tests/member.py";
        return start("%s %s %s %s %s %d %d %s %s"
                .formatted(
                        interpreter.command,
                        program,
                        loop,
                        CLUSTER.client(1),
                        topic,
                        ackSeconds,
                        FAST_RECORDS,
                        seconds,
                        flag));
    }

    private ClientProcess start(String command) throws IOException {
        var program = new ClientProcess(command, Files.createTempFile(folder, "program", ".out"));
        programs.add(program);
        return program;
    }
}
