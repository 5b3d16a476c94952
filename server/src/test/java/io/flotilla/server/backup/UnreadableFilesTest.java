package io.flotilla.server.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.server.config.ConfigException;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.StorageBootstrap;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A file that cannot be examined does not count as missing. A link to itself causes that error, even for root. */
class UnreadableFilesTest {
    @TempDir
    Path root;

    @Test
    void nodeDoesNotStartOnWhatMayBeAPartialRestore() throws Exception {
        var directories = new NodeDirectories(config());

        assertFailsOn("b/restore-in-progress", directories::refuseUnfinishedRestore);
    }

    @Test
    void directoryCountsNeitherAsEmptyNorAsCopied() throws Exception {
        var directories = new NodeDirectories(config());

        assertFailsOn("b", () -> directories.requireEmpty(directories.all()));
        assertFailsOn("c", () -> FileTrees.copy(root.resolve("c"), root, Path.of("copy"), new ArrayList<>()));
        assertFailsOn("d", () -> FileTrees.delete(root.resolve("d/leftover")));
    }

    @Test
    void generationIsNeitherReusedNorOverwritten() throws Exception {
        var file = GenerationFile.inBackup(root, 1);

        assertFailsOn("node-1/restored-generation", file::read);
        assertThat(file.raiseTo(1)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"b/meta.properties", "b/bootstrap.properties"})
    void nodeIsNotFormattedAgain(String name) throws Exception {
        Path file = configFile();

        assertFailsOn(name, () -> StorageBootstrap.format(file, Map.of(), "test", StorageBootstrap.Format.NONE));
        assertThat(root.resolve("a/bootstrap.properties")).doesNotExist();
    }

    @Test
    void nodeDoesNotStartWithoutItsFormattedSettings() throws Exception {
        NodeConfig config = config();

        assertFailsOn("a/bootstrap.properties", () -> StorageBootstrap.initialUsers(config));
        assertThatThrownBy(this::config).isInstanceOf(ConfigException.class);
    }

    @Test
    void metadataDoesNotMoveToAnEmptyDirectory() throws Exception {
        breakFile("b/__metadata");
        assertThat(config().quorum().metadataDir()).isEqualTo(root.resolve("b/__metadata"));

        Files.createFile(Files.createDirectories(root.resolve("c/__metadata")).resolve("meta.properties"));
        assertThat(config().quorum().metadataDir()).isEqualTo(root.resolve("c/__metadata"));
    }

    private NodeConfig config() throws IOException, ConfigException {
        return NodeConfig.load(configFile(), Map.of());
    }

    private Path configFile() throws IOException {
        return Files.writeString(root.resolve("server.properties"), """
                node.id=1
                cluster.id=test
                controller.quorum.voters=1@127.0.0.1:9094
                controller.quorum.bootstrap.servers=127.0.0.1:9093
                log.dirs=ROOT/a,ROOT/b,ROOT/c
                """.replace("ROOT", root.toString()));
    }

    private Path breakFile(String name) throws IOException {
        Path file = root.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.createSymbolicLink(file, file.getFileName());
    }

    private void assertFailsOn(String name, ThrowingCallable action) throws IOException {
        Path file = breakFile(name);

        assertThatThrownBy(action).hasMessageContainingAll(file.toString(), "symbolic link");
    }
}
