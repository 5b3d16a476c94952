package io.flotilla.quorum.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.quorum.raft.Directories;
import io.flotilla.quorum.raft.Member;
import io.flotilla.quorum.raft.MetadataRaft;
import io.flotilla.quorum.raft.Quorum;
import io.flotilla.quorum.raft.QuorumChange;
import io.flotilla.quorum.raft.config.RaftConfig;
import io.flotilla.quorum.raft.config.Voter;
import io.flotilla.testsupport.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A voter starts on corrupt Raft files: it repairs them without losing an entry, or names the file and the remedy. */
@Tag("slow")
@Tag("ci")
class CorruptStorageTest {
    /** Three terms with one command, one segment and one snapshot each. */
    @TempDir
    static Path template;

    private static List<Voter> voters;

    @TempDir
    Path directory;

    private RaftConfig config;

    enum Damage {
        FLIP,
        HEADER,
        TRUNCATE,
        EMPTY,
        DELETE
    }

    @BeforeAll
    static void writeThreeTerms() throws IOException {
        voters = Quorum.freeVoters(1);
        for (String command : List.of("a", "b", "c")) {
            try (Member member = Member.start(Quorum.configOf(1, voters, template))) {
                Await.until("a leader", member.raft()::isLeader);
                member.apply(command);
            }
        }
    }

    @BeforeEach
    void copyTemplate() throws IOException {
        Directories.copy(template, directory);
        config = Quorum.configOf(1, voters, directory);
    }

    @ParameterizedTest
    @CsvSource({
        "current/log_0-1, FLIP",
        "current/log_2-3, HEADER",
        "current/log_2-3, TRUNCATE",
        "current/log_2-3, EMPTY",
        "current/log_2-3, DELETE",
        "sm/snapshot.3_5, FLIP",
        "sm/snapshot.3_5.md5, HEADER",
        "sm/snapshot.1_1.md5, HEADER",
        "current/raft-meta.conf, FLIP",
        "current/raft-meta.conf, TRUNCATE"
    })
    void corruptRedundantFileIsQuarantined(String name, Damage damage) throws IOException {
        damage(file(name), damage);

        assertStartsWithAllCommands();
        assertThat(Files.exists(directory.resolve("corrupt").resolve(file(name).getFileName())))
                .isEqualTo(damage != Damage.DELETE);
    }

    @Test
    void nodeStartsFromACompleteLogIfAllSnapshotsAreCorrupt() throws IOException {
        for (String name : List.of("1_1", "2_3", "3_5")) {
            damage(file("sm/snapshot." + name), Damage.FLIP);
        }

        assertStartsWithAllCommands();
    }

    @ParameterizedTest
    @CsvSource({
        "current/log_2-3, FLIP",
        "current/log_2-3, EMPTY",
        "current/log_inprogress_4, FLIP",
        "current/log_inprogress_4, HEADER",
        "current/raft-meta, TRUNCATE"
    })
    void corruptOnlyCopyFailsStartupWithFileNameAndRemedy(String name, Damage damage) throws IOException {
        Directories.delete(file("sm"));
        damage(file(name), damage);

        assertRefused(config, file(name));
    }

    @Test
    void aMissingSegmentIsRefused() throws IOException {
        Directories.delete(file("sm"));
        Files.delete(file("current/log_0-1"));

        assertRefused(config, file("current/log_2-3"));
    }

    @Test
    void corruptSnapshotBeyondTheEndOfTheLogFailsStartup() throws IOException {
        damage(file("sm/snapshot.3_5"), Damage.FLIP);
        Files.delete(file("current/log_inprogress_4"));

        assertRefused(config, file("sm/snapshot.3_5"));
    }

    @Test
    void corruptVoterConfigurationFailsStartupIfTheLogHasNoCopyOfIt() throws IOException {
        for (Path segment : Directories.filesStartingWith(file("current"), "log_")) {
            Files.delete(segment);
        }
        damage(file("current/raft-meta.conf"), Damage.TRUNCATE);

        assertRefused(config, file("current/raft-meta.conf"));
    }

    @Test
    void missingVoterConfigurationFileIsRebuiltFromTheLog() throws IOException {
        Path configuration = file("current/raft-meta.conf");
        byte[] original = Files.readAllBytes(configuration);
        Files.delete(configuration);

        StorageRepair.run(config.groupDirectory(), directory.resolve("corrupt"));

        assertThat(configuration).hasBinaryContent(original);
    }

    @Test
    void storedTermBelowTheLastLogTermFailsStartup() throws IOException {
        Path meta = file("current/raft-meta");
        Files.writeString(meta, Files.readString(meta).replace("term=3", "term=2"));

        assertRefused(config, meta);
    }

    @Test
    void aCorruptFormattedFlagDoesNotFormatTheStorage() throws IOException {
        Path identity = config.identityFile();
        Files.writeString(identity, Files.readString(identity).replace("=true", "=trud"));

        assertRefused(config, identity);
    }

    @Test
    void voterWithCorruptStorageCanBeRemovedWipedAndAddedAgain(@TempDir Path nodes) throws IOException {
        try (Quorum quorum = Quorum.of(3, nodes, Quorum.stableLeader())) {
            quorum.leader().apply("a");
            Member victim = quorum.followers().get(0);
            quorum.stop(victim);
            Path meta = victim.config().groupDirectory().resolve("current/raft-meta");
            damage(meta, Damage.EMPTY);
            assertRefused(victim.config(), meta);

            MetadataRaft leader = quorum.leader().raft();
            assertThat(leader.removeVoter(victim.id(), Quorum.TIMEOUT).join()).matches(QuorumChange::succeeded);
            Directories.delete(victim.config().directory());
            Voter voter = victim.config().voters().get(victim.id() - 1);
            Member rebuilt = quorum.join(voter);
            assertThat(leader.addVoter(voter, voter.address()).join()).matches(QuorumChange::succeeded);

            quorum.leader().apply("b");
            Await.until("it has caught up", () -> rebuilt.core().commands().equals(List.of("a", "b")));
            assertThat(leader.status().voters()).hasSize(3);
        }
    }

    private Path file(String name) {
        return config.groupDirectory().resolve(name);
    }

    private void assertStartsWithAllCommands() throws IOException {
        try (Member member = Member.start(config)) {
            Await.until("a leader", member.raft()::isLeader);
            member.apply("d");
            assertThat(member.core().commands()).containsExactly("a", "b", "c", "d");
        }
    }

    private static void assertRefused(RaftConfig config, Path file) {
        assertThatThrownBy(() -> Member.start(config).close())
                .isInstanceOf(StorageRefusedException.class)
                .hasMessageContainingAll(file.toString(), "add it again as a new voter");
        assertThat(file).exists();
        assertThat(config.directory().resolve("corrupt")).doesNotExist();
    }

    private static void damage(Path file, Damage damage) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        switch (damage) {
            case FLIP -> bytes[Math.min(16, bytes.length - 1)] ^= 1;
            case HEADER -> bytes[0] = '?';
            case TRUNCATE -> bytes = Arrays.copyOf(bytes, bytes.length / 2);
            default -> bytes = new byte[0];
        }
        Files.write(file, bytes);
        if (damage == Damage.DELETE) {
            Files.delete(file);
        }
    }
}
