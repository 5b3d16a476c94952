package io.flotilla.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.broker.remote.tiering.RemoteObjectDump;
import io.flotilla.broker.remote.tiering.RemoteObjectFormat;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.cli.Main;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.TransactionMarker;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.model.record.payload.KafkaBatchBuilder;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.proto.internal.v1.RemoteChunk;
import io.flotilla.proto.internal.v1.RemoteFooter;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** The command on a real log directory. */
class DumpLogCommandTest {
    private static final PartitionId PARTITION = new PartitionId(new TopicId(new UUID(5, 6)), 3);

    @TempDir
    Path directory;

    private final StringWriter output = new StringWriter();
    private final StringWriter errors = new StringWriter();
    private Path folder;
    private Path segment;

    @BeforeEach
    void aLogOfTwoBatches() throws IOException {
        DirectorySettings settings =
                new DirectorySettings("cluster", 1, new DirectoryId(new UUID(7, 7)), LogConfig.DEFAULT);
        LogDirectory open = LogDirectory.open(FileDisk.at(directory), settings, Runnable::run, failure -> {});
        open.create(Map.of(PARTITION, "orders"));
        var log = open.openLog(PARTITION);
        for (String value : List.of("first", "second")) {
            log.appendAsLeader(
                    new RecordBatchBuilder(Codec.NONE, 100)
                            .add(1000, "k".getBytes(StandardCharsets.UTF_8), value.getBytes(StandardCharsets.UTF_8))
                            .build(),
                    4,
                    5000);
        }
        open.close();
        try (var folders = Files.list(directory)) {
            folder = folders.filter(path -> path.getFileName().toString().startsWith("orders-3."))
                    .findFirst()
                    .orElseThrow();
        }
        segment = folder.resolve("00000000000000000000.log");
    }

    private int run(Object... arguments) {
        output.getBuffer().setLength(0);
        errors.getBuffer().setLength(0);
        CommandLine flotilla = Main.commandLine();
        // Like the real console, it shows nothing that was not flushed.
        flotilla.setOut(new PrintWriter(new BufferedWriter(output)));
        flotilla.setErr(new PrintWriter(errors, true));
        List<String> all = new ArrayList<>(List.of("dump-log"));
        for (Object argument : arguments) {
            all.add(argument.toString());
        }
        return flotilla.execute(all.toArray(String[]::new));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void verifyFailsForAPartitionOrAnObjectThatItCannotExamine(boolean isObject) throws IOException {
        String name = folder.getFileName().toString().replace("orders-3.", "orders-4.");
        Path link = directory.resolve(isObject ? "a" + RemoteObjectDump.SUFFIX : name);
        Files.createSymbolicLink(link, link);

        assertThat(run("--verify", directory)).isEqualTo(1);
        assertThat(errors.toString() + output).contains(link.toString());
    }

    @Test
    void segmentDumpIncludesRecordsOnlyWithDeep() {
        assertThat(run(segment)).isZero();
        assertThat(output.toString())
                .contains("# " + segment, "batch position: 0 baseOffset: 0", "leaderEpoch: 4", "codec: none")
                .doesNotContain("first");
        assertThat(run("--files", segment, "--deep")).isZero();
        assertThat(output.toString()).contains("record offset: 1 timestampMs: 1000 key: k value: second");
    }

    @Test
    void transactionsAppearInSegmentsIndexesAndSnapshots() {
        var config = new LogConfig(1024, 4096, ProducerLimits.DEFAULT);
        var settings = new DirectorySettings("cluster", 1, new DirectoryId(new UUID(7, 7)), config);
        LogDirectory open = LogDirectory.open(FileDisk.at(directory), settings, Runnable::run, failure -> {});
        var log = open.openLog(PARTITION);
        log.appendAsLeader(transactionalBatch(70), 4, 5000);
        log.appendAsLeader(new TransactionMarker(70, 1, false, 6, 0, 9, 2).encode(5000), 4, 5000);
        log.appendAsLeader(transactionalBatch(71), 4, 5000);
        ByteBuffer rollsTheSegment = new RecordBatchBuilder(Codec.NONE, 1000)
                .add(1000, null, new byte[600])
                .build();
        log.appendAsLeader(rollsTheSegment, 4, 5000);
        open.close();

        assertThat(run(folder, "--deep")).isZero();
        assertThat(output.toString())
                .contains(
                        "isTransactional: true isControl: false",
                        "marker offset: 3 endTxnMarker: ABORT coordinatorEpoch: 6 transactionEpoch: 0"
                                + " transactionNumber: 9 firstOffset: 2",
                        "abort producerId: 70 firstOffset: 2 markerOffset: 3",
                        "currentTxnFirstOffset: -1 lastMarkerOffset: 3",
                        "currentTxnFirstOffset: 4 lastMarkerOffset: -1")
                .doesNotContain("record offset: 3");
        assertThat(run(folder, "--verify")).as("%s", output).isZero();
    }

    private static ByteBuffer transactionalBatch(long producerId) {
        ByteBuffer batch = new RecordBatchBuilder(Codec.NONE, 100)
                .add(1000, null, new byte[] {'v'})
                .build();
        BatchPatch.producer(BatchView.at(batch, 0), producerId, 0, 0);
        BatchPatch.transactional(BatchView.at(batch, 0), true);
        return batch;
    }

    @Test
    void compactedKafkaBatchShowsTheOffsetsAndTimestampsOfItsRemainingRecords() {
        var tombstones = new KafkaBatchBuilder(5, 20, 2000);
        for (int i = 0; i < 5; i++) {
            tombstones.beginRecord(2000L + i, 4);
            tombstones.field(new byte[] {(byte) ('a' + i)}, 0, 1);
            tombstones.field(new byte[0], 0, -1);
            tombstones.headerCount(0);
        }
        BatchView batch = BatchView.at(tombstones.build(), 0);
        BatchPatch.assign(batch, 2, 4, 5000);
        var settings = new DirectorySettings("cluster", 1, new DirectoryId(new UUID(7, 7)), LogConfig.DEFAULT);
        LogDirectory open = LogDirectory.open(FileDisk.at(directory), settings, Runnable::run, failure -> {});
        open.openLog(PARTITION)
                .appendAsFollower(BatchRewrite.compact(batch, BitSet.valueOf(new byte[] {0b01010}), 9000, true), 4);
        open.close();

        assertThat(run(segment, "--deep")).isZero();
        assertThat(output.toString())
                .containsSubsequence(
                        "baseOffset: 2 lastOffset: 6 count: 2",
                        "baseTimestampMs: 9000 maxTimestampMs: 2003",
                        "encoding: kafka");
        assertThat(output.toString()
                        .lines()
                        .map(String::strip)
                        .filter(line -> line.startsWith("record"))
                        .skip(2))
                .containsExactly(
                        "record offset: 3 timestampMs: 2001 key: b", "record offset: 5 timestampMs: 2003 key: d");
        assertThat(run(folder, "--verify")).isZero();
        assertThat(output.toString()).contains("sound startOffset: 0 endOffset: 7");
    }

    @Test
    void jsonOutputHasOneObjectPerLine() throws IOException {
        assertThat(run(directory, "--deep", "--output", "json")).isZero();
        List<JsonNode> lines = new ArrayList<>();
        for (String line : output.toString().lines().toList()) {
            lines.add(new ObjectMapper().readTree(line));
        }
        assertThat(lines)
                .anyMatch(line -> line.get("kind").asText().equals("record")
                        && line.get("value").asText().equals("first"))
                .anyMatch(line -> line.get("path").asText().endsWith("/offsets")
                        && line.path("recoveryPoint").asLong() == 2)
                .anyMatch(line -> line.get("path").asText().endsWith("/catalogue")
                        && line.path("status").asText().equals("PRESENT"));
    }

    @Test
    void verifyExitsWithOneOnlyForCorruptLog() throws IOException {
        assertThat(run("--verify", directory)).isZero();
        assertThat(output.toString()).contains("sound startOffset: 0 endOffset: 2 segments: 1 batches: 2");

        byte[] bytes = Files.readAllBytes(segment);
        bytes[bytes.length - 1] ^= 1;
        Files.write(segment, bytes);

        assertThat(run("--verify", folder)).isOne();
        assertThat(output.toString()).contains("DAMAGED", "finding defect: ", "offset 1: BAD_CRC");
        assertThat(run(segment)).isOne();
        assertThat(output.toString()).contains("batch position: 0", "DAMAGED defect: ", "BAD_CRC");
    }

    @Test
    void dumpDoesNotModifyFiles() throws IOException {
        byte[] before = Files.readAllBytes(segment);
        assertThat(run("--verify", directory)).isZero();
        assertThat(run("--deep", directory)).isZero();
        assertThat(Files.readAllBytes(segment)).isEqualTo(before);
        assertThat(directory.resolve(".clean-stop")).exists();
    }

    @Test
    void dumpsAndVerifiesTieredObjects(@TempDir Path bucket) throws IOException {
        byte[] batches = Files.readAllBytes(segment);
        byte[] footer = RemoteObjectFormat.encodeFooter(RemoteFooter.newBuilder()
                .setTopic("orders")
                .addChunks(RemoteChunk.newBuilder().setSizeBytes(batches.length))
                .build());
        Path object = Files.write(bucket.resolve("0.remote"), batches);
        assertThat(run("--verify", bucket)).isOne();

        Files.write(object, footer, StandardOpenOption.APPEND);
        assertThat(run("--verify", bucket)).isZero();
        assertThat(run("--deep", object)).isZero();
        assertThat(output.toString()).contains("topic: orders", "value: second");
    }

    @Test
    void invalidPathsAreReported() throws IOException {
        assertThat(run()).isEqualTo(2);
        assertThat(errors.toString()).contains("specify at least one file or directory");
        assertThat(run(directory.resolve("nowhere"))).isOne();
        assertThat(errors.toString()).contains("nowhere does not exist");
        Path other = Files.writeString(directory.resolve("other.txt"), "x");
        assertThat(run(other)).isOne();
        assertThat(errors.toString()).contains("not a supported file type", ".log");
        assertThat(run("--verify", segment)).isOne();
        assertThat(errors.toString()).contains("specify the directory " + folder);
        Path empty = Files.createDirectory(directory.resolve("empty"));
        assertThat(run(empty)).isOne();
        assertThat(errors.toString()).contains("neither a partition directory nor a log directory");
    }
}
