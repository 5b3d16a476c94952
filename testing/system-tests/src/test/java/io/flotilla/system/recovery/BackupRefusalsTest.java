package io.flotilla.system.recovery;

import static io.flotilla.system.recovery.BackupTool.fails;
import static io.flotilla.system.recovery.BackupTool.succeeds;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.flotilla.client.NewTopic;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.InProcessNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The mistakes that {@code flotilla backup} refuses, with a controller (node 1) and a broker (node 2). */
@Tag("slow")
class BackupRefusalsTest {
    private static final InProcessCluster CLUSTER = InProcessCluster.ofBrokers(2);
    private static final BackupTool TOOL = new BackupTool(CLUSTER);

    /** Two consistent backups, with a restart between them. */
    @TempDir
    static Path older;

    @TempDir
    static Path newer;

    private static String whileRunning = "";

    @TempDir
    Path backup;

    @BeforeAll
    static void backUpTwice() throws IOException {
        for (Path to : List.of(older, newer)) {
            CLUSTER.startInOrder(1, 2);
            CLUSTER.createTopic(new NewTopic(to.equals(older) ? "orders" : "bills", 1, 1));
            whileRunning = fails(TOOL.create(1, to)) + fails(TOOL.create(2, to));
            CLUSTER.stop(2, 1);
            succeeds(TOOL.create(1, to));
            succeeds(TOOL.create(2, to));
        }
    }

    @AfterAll
    static void close() {
        CLUSTER.close();
    }

    @Test
    void runningNodeIsNotCopied() {
        assertThat(whileRunning)
                .contains(
                        CLUSTER.data(1) + " is in use by a running node",
                        CLUSTER.data(2) + " is in use by a running node");
    }

    @Test
    void directoryWithoutACleanShutdownIsNotCopied() throws IOException {
        Path marker = CLUSTER.data(2).resolve(".clean-stop");
        Files.delete(marker);
        try {
            assertThat(fails(TOOL.create(2, backup))).contains("snapshot of a running node");
            assertThat(backup).isEmptyDirectory();
        } finally {
            Files.createFile(marker);
        }
    }

    @Test
    void backupIsNeitherOverwrittenNorWrittenIntoTheNode() throws IOException {
        assertThat(fails(TOOL.create(2, older))).contains("node-2 already exists");
        assertThat(fails(TOOL.create(2, CLUSTER.data(2).resolve("copy")))).contains("is inside the node's directory");
    }

    @Test
    void interruptedBackupIsRefusedUntilItIsRepeated() throws IOException {
        copy(newer, 1);
        Files.createDirectories(backup.resolve("node-2.partial/log-1"));
        assertThat(fails(verify())).contains("node-2.partial is an interrupted backup");

        succeeds(TOOL.create(2, backup));
        assertThat(succeeds(verify())).contains("consistent backup", "generation 0");
    }

    @Test
    void brokerOlderThanTheMetadataIsRefused() throws IOException {
        copy(newer, 1);
        copy(older, 2);
        assertThat(fails(verify())).contains("node 2 was copied in broker epoch");
        assertThat(fails(TOOL.restore(1, backup, "--generation=1"))).contains("node 2 was copied in broker epoch");
        succeeds(BackupTool.run("verify", backup.toString(), "--node", "2"));
    }

    @Test
    void brokerNewerThanTheMetadataIsRefused() throws IOException {
        copy(older, 1);
        copy(newer, 2);
        assertThat(fails(verify())).contains("node 2 was copied at metadata revision");
    }

    @Test
    void missingNodesAreNamed() throws IOException {
        assertThat(fails(verify())).contains("has no node-ID folder");
        copy(newer, 2);
        assertThat(fails(verify())).contains("has no controller");
        MoreFiles.deleteDirectoryContents(backup, RecursiveDeleteOption.ALLOW_INSECURE);
        copy(newer, 1);
        assertThat(fails(verify())).contains("no complete replica of bills-0", "brokers [2]");
    }

    @Test
    void backupOfAnotherClusterIsRefused() throws IOException {
        try (InProcessCluster other = InProcessCluster.ofBrokers(2)) {
            BackupTool tool = new BackupTool(other);
            assertThat(fails(tool.restore(1, newer, "--generation=1"))).contains("is a backup of cluster");
            assertThat(fails(tool.restore(2, newer, "--rejoin"))).contains("is a backup of cluster");
            assertThat(other.data(2)).doesNotExist();

            other.startInOrder(1);
            other.stop(1);
            succeeds(tool.create(1, backup));
            copy(newer, 2);
            assertThat(fails(verify())).contains("mixes the nodes of several clusters");
        }
    }

    @Test
    void restoreNeedsEmptyDirectoriesAndAGenerationInRange() throws IOException {
        assertThat(fails(TOOL.restore(2, older, "--rejoin"))).contains(CLUSTER.data(2) + " is not empty");
        assertThat(fails(TOOL.restore(1, older, "--generation=1"))).contains(CLUSTER.data(1) + " is not empty");
        assertThat(fails(TOOL.restore(1, older, "--generation=0"))).contains("from 1 to 1000");
        assertThat(fails(TOOL.restore(1, older, "--generation=1001"))).contains("from 1 to 1000");
        assertThat(CLUSTER.data(2).resolve("restore-in-progress")).doesNotExist();
    }

    @Test
    void changedManifestIsRefused() throws IOException {
        copy(newer, 2);
        Path manifest = backup.resolve("node-2/manifest");
        Files.write(
                manifest,
                Files.readAllLines(manifest).stream()
                        .filter(line -> !line.endsWith("catalogue"))
                        .toList());
        assertThat(fails(verify())).contains(manifest + " does not match its checksum");
    }

    @Test
    void nodeDoesNotStartAfterAFailedRestoreUntilItIsRepeated(@TempDir Path home) throws IOException {
        copy(newer, 1);
        copy(newer, 2);
        Path corrupt = Files.writeString(backup.resolve("node-2/log-1/offsets"), "x", StandardOpenOption.APPEND);
        assertThat(fails(verify())).contains(corrupt + " does not match its checksum");
        Path data = home.resolve("data");
        InProcessNode node = InProcessCluster.newNode(CLUSTER.layout().properties(2, home, false));

        assertThat(fails(TOOL.restore(2, backup, "--rejoin", "--override=log.dirs=" + data)))
                .contains(corrupt + " does not match its checksum");
        assertThat(InProcessCluster.startupFailure(node)).contains("run flotilla backup restore again");

        succeeds(TOOL.restore(2, newer, "--rejoin", "--override=log.dirs=" + data));
        assertThat(data.resolve("offsets")).hasSameBinaryContentAs(newer.resolve("node-2/log-1/offsets"));
        assertThat(data.resolve("restore-in-progress")).doesNotExist();
    }

    private Command verify() {
        return BackupTool.run("verify", backup.toString());
    }

    private void copy(Path from, int id) throws IOException {
        try (Stream<Path> files = Files.walk(from.resolve("node-" + id))) {
            for (Path file : files.toList()) {
                Files.copy(file, backup.resolve(from.relativize(file)));
            }
        }
    }
}
