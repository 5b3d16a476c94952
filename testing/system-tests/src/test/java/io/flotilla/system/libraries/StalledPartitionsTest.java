package io.flotilla.system.libraries;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.NewTopic;
import io.flotilla.client.internal.batch.Murmur2;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A partition that cannot store records holds up no other, and loses, repeats and reorders nothing. */
@Tag("process")
class StalledPartitionsTest {
    private static final int RECORDS = 10_000;

    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofBrokers(1, 2);

    @RegisterExtension
    final PublisherPrograms programs = new PublisherPrograms(() -> CLUSTER.address(1));

    @Test
    void offlinePartitionHoldsUpNeitherOtherKeysNorRecordsWithoutAKey() throws Exception {
        var placement = Map.of(0, List.of(1), 1, List.of(2), 2, List.of(1));
        CLUSTER.createTopic(new NewTopic(programs.topic, 0, 0, Map.of(), placement));
        CLUSTER.stop(2);
        List<ClientProcess> running = new ArrayList<>();
        for (Interpreter interpreter : Interpreter.values()) {
            running.add(programs.start(interpreter, """
                    NAME, RECORDS = "%s", %d
                    with flotilla.connect(SERVERS) as client:
                        for number in range(RECORDS):
                            client.send(TOPIC, f"{NAME} {number}", key=str(number))
                        for number in range(30):
                            client.publish(TOPIC, "without a key")
                        print(client.publish(TOPIC, "in 2", partition=2).partition)
                        client.flush()
                    """.formatted(interpreter, RECORDS), """
                    const client = await connect(SERVERS);
                    for (let number = 0; number < %d; number++) {
                      await client.send(TOPIC, `NODE ${number}`, { key: String(number) });
                    }
                    for (let number = 0; number < 30; number++) await client.publish(TOPIC, "without a key");
                    console.log((await client.publish(TOPIC, "in 2", { partition: 2 })).partition);
                    await client.flush();
                    """.formatted(RECORDS)));
        }
        for (ClientProcess program : running) {
            Await.untilNoneMissing(
                    ClientProcess.TIMEOUT, () -> program.output().contains("2") ? "" : program.toString());
            program.assertRunning();
        }

        CLUSTER.startInOrder(2);

        for (ClientProcess program : running) {
            program.finish();
        }
        assertThat(programs.values()).filteredOn("without a key"::equals).hasSize(30 * running.size());
        for (Interpreter interpreter : Interpreter.values()) {
            assertStoredOnceAndInOrder(interpreter + " ", 3);
        }
    }

    /** Waiting 2 s for each offline partition in turn would take minutes. */
    @Test
    void manyOfflinePartitionsHoldUpRecordsWithoutAKeyOnce() throws Exception {
        var placement = IntStream.range(0, 100)
                .boxed()
                .collect(Collectors.toMap(number -> number, number -> List.of(number == 0 ? 1 : 2)));
        CLUSTER.createTopic(new NewTopic(programs.topic, 0, 0, Map.of(), placement));
        CLUSTER.stop(2);
        try {
            List<ClientProcess> running = new ArrayList<>();
            for (Interpreter interpreter : Interpreter.values()) {
                running.add(programs.start(interpreter, """
                        with flotilla.connect(SERVERS, retry_timeout=30) as client:
                            print(*{client.publish(TOPIC, "").partition for _ in range(100)})
                        """, """
                        const client = await connect(SERVERS, { retryTimeoutMs: 30_000 });
                        const partitions = new Set();
                        for (let n = 0; n < 100; n++) partitions.add((await client.publish(TOPIC, "")).partition);
                        console.log(...partitions);
                        """));
            }
            for (ClientProcess program : running) {
                assertThat(program.finish()).containsExactly("0");
            }
        } finally {
            CLUSTER.startInOrder(2);
        }
    }

    @ParameterizedTest
    @EnumSource
    void partitionsThatStallAtRandomStoreEachRecordOnce(Interpreter interpreter) throws Exception {
        CLUSTER.createTopic(new NewTopic(
                programs.topic,
                0,
                0,
                Map.of("max.message.bytes", "4000"),
                IntStream.range(0, 5).boxed().collect(Collectors.toMap(number -> number, number -> List.of(1)))));
        try (var broker = new StallingBroker(CLUSTER.address(1))) {
            programs.connectTo(broker.address());

            programs.start(interpreter, """
                            with flotilla.connect(SERVERS, buffer_bytes=200_000) as client:
                                for number in range(%d):
                                    client.send(TOPIC, str(number), key=str(number))
                                    if number %% 50 == 0:
                                        client.send(TOPIC, f"free {number}")
                                client.flush()
                            """.formatted(RECORDS), """
                            const client = await connect(SERVERS, { bufferBytes: 200_000 });
                            for (let number = 0; number < %d; number++) {
                              await client.send(TOPIC, String(number), { key: String(number) });
                              if (number %% 50 === 0) await client.send(TOPIC, `free ${number}`);
                            }
                            await client.flush();
                            """.formatted(RECORDS))
                    .finish();

            assertThat(broker.stalls()).isGreaterThan(5);
        }
        assertStoredOnceAndInOrder("", 5);
        assertThat(programs.values())
                .filteredOn(value -> value.startsWith("free"))
                .hasSize(RECORDS / 50)
                .doesNotHaveDuplicates();
    }

    private void assertStoredOnceAndInOrder(String prefix, int partitions) {
        Map<Integer, List<String>> stored = programs.records().stream()
                .filter(record -> record.hasKey() && value(record).startsWith(prefix))
                .collect(Collectors.groupingBy(
                        ConsumedRecord::getPartition,
                        Collectors.mapping(StalledPartitionsTest::value, Collectors.toList())));
        Map<Integer, List<String>> sent = IntStream.range(0, RECORDS)
                .mapToObj(String::valueOf)
                .collect(Collectors.groupingBy(
                        key -> Murmur2.partition(key.getBytes(UTF_8), partitions),
                        Collectors.mapping(key -> prefix + key, Collectors.toList())));
        assertThat(stored).isEqualTo(sent);
    }

    private static String value(ConsumedRecord record) {
        return record.getValue().toStringUtf8();
    }
}
