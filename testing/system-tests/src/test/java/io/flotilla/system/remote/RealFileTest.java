package io.flotilla.system.remote;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.collect.Lists;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.RecordMetadata;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.proto.v1.FetchResponse;
import io.flotilla.proto.v1.RecordBatch;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.system.support.SeaweedFs;
import io.flotilla.system.support.StubClient;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The JVM's own library goes through a topic that keeps 1 MiB locally, while leaders are killed during uploads. */
@Tag("process")
class RealFileTest {
    private static final Path FILE =
            Path.of(System.getProperty("java.home"), "lib", "server", System.mapLibraryName("jvm"));
    private static final Duration WAIT = Duration.ofSeconds(120);
    private static final int RECORD_BYTES = 16 << 10;
    private static final String MIB = "1048576";

    @Order(1)
    @RegisterExtension
    static final SeaweedFs S3 = new SeaweedFs();

    @Order(2)
    @RegisterExtension
    static final TestCluster CLUSTER =
            TestCluster.ofNodes(3, S3.properties(Map.of("remote.storage.object.bytes", MIB)));

    static {
        SeaweedFs.CREDENTIALS.forEach((key, value) ->
                CLUSTER.nodes().forEach(node -> node.withJvmOptions(List.of("-D" + key + "=" + value))));
    }

    @Test
    void fileReadsBackAfterLeadersDieDuringUploads(@TempDir Path folder) throws Exception {
        byte[] file = Files.readAllBytes(FILE);
        assertThat(file.length).isGreaterThan(10 << 20);
        List<byte[]> records = IntStream.iterate(0, at -> at < file.length, at -> at + RECORD_BYTES)
                .mapToObj(at -> Arrays.copyOfRange(file, at, Math.min(file.length, at + RECORD_BYTES)))
                .toList();
        List<List<byte[]>> thirds = Lists.partition(records, records.size() / 3 + 1);
        RemoteFixture.createTieredTopic(
                CLUSTER, "file", 1, 3, Map.of("local.retention.bytes", MIB, "segment.ms", "3600000"));

        try (var producer = new Producer(CLUSTER.config(Map.of()))) {
            var sentBytes = new AtomicLong();
            int first = killLeader(
                    producer,
                    thirds.get(0),
                    (toStore, chunk) -> toStore && sentBytes.addAndGet(chunk.length()) > 1_500_000);
            CLUSTER.node(first).start();
            CLUSTER.awaitNodeReady(first);
            CLUSTER.awaitFullIsr();
            CLUSTER.awaitVotersInSync();
            // The store has this object, but its leader never commits it.
            killLeader(
                    producer,
                    thirds.get(1),
                    (toStore, chunk) -> !toStore && chunk.contains("Content-Length: 0\r\nETag"));
            send(producer, thirds.get(2)).forEach(CompletableFuture::join);
        }
        for (int id : CLUSTER.layout().brokers()) {
            Await.until(
                    "node " + id + " keeps at most 4 MiB",
                    WAIT,
                    () -> !CLUSTER.node(id).isRunning()
                            || RemoteFixture.localStart(CLUSTER, id, "file", 0)
                                    >= records.size() - (4 << 20) / RECORD_BYTES);
        }

        HashCode expected = Hashing.sha256().hashBytes(file);
        assertThat(readWithStub(records.size())).isEqualTo(expected);
        Await.until("the orphans are deleted", WAIT, () -> {
            List<String> baseOffsets = S3.tieredObjects().stream()
                    .map(key -> key.replaceAll(".*/(\\d+)-.*", "$1"))
                    .toList();
            return Set.copyOf(baseOffsets).size() == baseOffsets.size();
        });
        assertThat(readWithKcat(folder.resolve("copy"))).isEqualTo(expected);
    }

    private static List<CompletableFuture<RecordMetadata>> send(Producer producer, List<byte[]> records) {
        return records.stream()
                .map(value -> producer.send(new ProducerRecord("file", 0, null, value)))
                .toList();
    }

    /**
     * Sends the records, holds an upload at the first chunk that matches, and kills the leader, whose id it returns.
     */
    private static int killLeader(Producer producer, List<byte[]> records, BiPredicate<Boolean, String> holdAt) {
        var held = new AtomicBoolean();
        var killed = new CompletableFuture<Void>();
        S3.proxy().filter((toStore, bytes, length) -> {
            if (holdAt.test(toStore, new String(bytes, 0, length, ISO_8859_1))) {
                held.set(true);
                killed.join();
                throw new IOException("the leader is dead");
            }
        });
        var acks = send(producer, records);
        Await.until("an upload is held", WAIT, held::get);
        PartitionDescription before = CLUSTER.awaitLeader("file", 0);
        CLUSTER.node(before.leader()).kill();
        S3.heal();
        killed.complete(null);
        acks.forEach(CompletableFuture::join);
        return before.leader();
    }

    private static HashCode readWithStub(int count) {
        List<ByteString> values = new ArrayList<>();
        Await.untilNoneMissing(WAIT, () -> {
            try (var stub = new StubClient(CLUSTER.client(CLUSTER.leader("file", 0)))) {
                FetchResponse response = stub.fetch("file", values.size());
                assertThat(response.getError().getCode()).isNotEqualTo(ErrorCode.OFFSET_OUT_OF_RANGE.number());
                for (RecordBatch batch : response.getBatchesList()) {
                    StubClient.records(batch).forEach(record -> values.add(record.getValue()));
                }
                return values.size() >= count ? "" : "at offset " + values.size() + ": " + response.getError();
            } catch (IOException e) {
                throw new AssertionError(e);
            }
        });
        return Hashing.sha256().hashBytes(ByteString.copyFrom(values).toByteArray());
    }

    private static HashCode readWithKcat(Path copy) throws IOException {
        assumeTrue(
                Files.isExecutable(Path.of("/usr/bin/kcat")) || System.getenv("CI") != null, "kcat is not installed");
        String command = "kcat -C -e -q -t file -p 0 -o beginning -f %s -X check.crcs=true -b ";
        try (var kcat = new ClientProcess(command + CLUSTER.layout().bootstrapServers(), copy)) {
            assertThat(kcat.awaitExit()).as(kcat::toString).isZero();
        }
        return Hashing.sha256().hashBytes(Files.readAllBytes(copy));
    }
}
