package io.flotilla.quorum.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.quorum.raft.Quorum;
import io.flotilla.quorum.raft.config.RaftConfig;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A file that cannot be examined does not count as missing. A link to itself causes that error, even for root. */
class UnreadableStorageTest {
    @TempDir
    Path directory;

    private RaftConfig config;

    @BeforeEach
    void configure() throws IOException {
        config = Quorum.configOf(1, Quorum.freeVoters(1), directory);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "meta.properties",
                "recovery.properties",
                "raft/other",
                "raft/other/current",
                "raft/GROUP/current/raft-meta"
            })
    void storageIsNotFormatted(String name) throws IOException {
        Path file = directory.resolve(
                name.replace("GROUP", config.groupDirectory().getFileName().toString()));

        assertFailsOn(file, () -> new StoragePreflight(config).check());
        assertThat(Files.isRegularFile(config.identityFile())).isFalse();
    }

    @Test
    void markersAreNotIgnored() throws IOException {
        assertFailsOn(directory.resolve("halted"), () -> HaltMarker.read(directory));
        assertFailsOn(directory.resolve("rejoin-in-progress"), () -> RejoinMarker.exists(directory));
        assertFailsOn(directory.resolve("recovery.properties"), () -> RecoveryMarker.read(directory));
    }

    @ParameterizedTest
    @ValueSource(strings = {"sm", "sm/snapshot.1_5.md5", "current/raft-meta.conf"})
    void logIsNotReplayedWithoutItsSnapshotOrVoters(String name) throws IOException {
        Path group = config.groupDirectory();
        Files.writeString(Files.createDirectories(group.resolve("current")).resolve("raft-meta"), "term=1\n");
        if (name.startsWith("sm/")) {
            Files.createFile(Files.createDirectory(group.resolve("sm")).resolve("snapshot.1_5"));
        }

        assertFailsOn(group.resolve(name), () -> StoredLog.replay(group, null));
    }

    @Test
    void recoveryDoesNotFinishWithoutItsStagedStorage() throws IOException {
        MetaProperties.fresh(config.self()).asFormatted().write(config.identityFile());
        new RecoveryMarker(new UUID(1, 1), "backup").write(directory);

        try (var recovery = LostMajorityRecovery.open(directory)) {
            assertFailsOn(directory.resolve("raft.recovered"), recovery::finishInterrupted);
        }
        assertThat(RecoveryMarker.read(directory)).isPresent();
    }

    @Test
    void pathBelowAFileIsMissing() throws IOException {
        assertThat(HaltMarker.read(Files.createFile(directory.resolve("file")).resolve("below")))
                .isEmpty();
    }

    private static void assertFailsOn(Path file, ThrowingCallable action) throws IOException {
        Files.createDirectories(file.getParent());
        Files.createSymbolicLink(file, file.getFileName());

        assertThatThrownBy(action).isInstanceOf(FileSystemException.class).hasMessageContaining(file.toString());
    }
}
