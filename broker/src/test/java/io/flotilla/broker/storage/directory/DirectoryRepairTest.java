package io.flotilla.broker.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.ForwardingDisk;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.sim.disk.SimulatedDisk;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Repairing a directory's files loses no records, but erases its incarnations so that its logs count as lost (R6). */
class DirectoryRepairTest {
    private static final PartitionId ID = new PartitionId(new TopicId(new UUID(5, 6)), 0);
    private static final IncarnationId REGISTERED = new IncarnationId(new UUID(1, 1));

    private final SimulatedDisk disk = new SimulatedDisk("/data");
    private List<ByteBuffer> written;
    private String lastSegment;

    private static LogDirectory open(Disk on) {
        var settings = new DirectorySettings("cluster", 1, new DirectoryId(UUID.randomUUID()), LogOnDisk.SMALL);
        return LogDirectory.open(on, settings, Runnable::run, failure -> {});
    }

    @BeforeEach
    void fill() {
        var directory = open(disk);
        directory.recordIncarnation(REGISTERED);
        directory.create(Map.of(ID, "orders"));
        var log = directory.openLog(ID);
        for (int i = 0; i < 20; i++) {
            log.appendAsLeader(Batches.ofBytes(200), 0, 10);
        }
        log.advanceLogStart(2);
        directory.checkpoint();
        directory.flusher().submit(log.beginSync(), log::completeSync);
        written = LogOnDisk.content(log.view(), 2, 1_000);
        var extents = log.view().extents();
        lastSegment = log.folder() + "/"
                + LogFileNames.name(extents.get(extents.size() - 1).baseOffset(), LogFileNames.SEGMENT);
        disk.kill();
    }

    private PartitionLog assertRebuilt(Disk on) {
        var directory = open(on);
        assertThat(directory.incarnations()).isEmpty();
        var log = directory.openLog(ID);
        assertThat(directory.lost()).isEmpty();
        assertThat(LogOnDisk.content(log.view(), 2, 1_000)).isEqualTo(written);
        return log;
    }

    @ParameterizedTest
    @ValueSource(strings = {"catalogue", "offsets", "incarnations"})
    void aCorruptFileIsRebuilt(String file) {
        disk.flipBit(file, 9, 3);

        assertRebuilt(disk);
    }

    @ParameterizedTest
    @ValueSource(strings = {"catalogue", "synced", "incarnations"})
    void aMissingFileIsRebuiltAndDeletedRecordsStayDeleted(String file) {
        disk.delete(file);

        assertThat(assertRebuilt(disk).logStart()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"offsets", "synced"})
    void withoutRecoveryPointsNothingIsTruncatedAsATornWrite(String file) {
        disk.delete(file);
        disk.flipBit(lastSegment, 150, 1);
        byte[] stored = disk.contentOf(lastSegment);

        assertThat(open(disk).openLog(ID).corruption()).isNotNull();
        assertThat(disk.contentOf(lastSegment)).isEqualTo(stored);
    }

    @ParameterizedTest
    @ValueSource(strings = {"catalogue", "offsets", "synced"})
    void anInterruptedRepairIsRepeated(String file) {
        disk.delete(file);
        disk.syncDirectory("");
        for (int seed = 0; seed < 40; seed++) {
            var copy = disk.copy();
            int[] syncsLeft = {seed % 4};
            var failing = new ForwardingDisk(copy) {
                @Override
                public void syncDirectory(String path) {
                    if (syncsLeft[0]-- == 0) {
                        throw new DiskException(DiskException.Kind.SYNC_FAILED, "injected");
                    }
                    super.syncDirectory(path);
                }
            };
            assertThatThrownBy(() -> open(failing)).isInstanceOf(DiskException.class);
            copy.crash(new Random(seed));

            assertRebuilt(copy);
        }
    }

    @Test
    void corruptMetaPropertiesCanBeReplacedAsTheErrorSuggestsWithoutLosingLogs() {
        var before = DirectoryIdentity.read(disk).directoryId();
        for (int at = 0; at < disk.contentOf(DirectoryIdentity.FILE).length; at++) {
            var copy = disk.copy();
            copy.flipBit(DirectoryIdentity.FILE, at, 7);
            String advice = catchThrowable(() -> open(copy)).getMessage();
            assertThat(advice).contains("these four lines: ");
            String lines = advice.substring(advice.lastIndexOf("version=1")).replace(", ", "\n");
            copy.delete(DirectoryIdentity.FILE);
            try (var file = copy.create(DirectoryIdentity.FILE)) {
                file.append(StandardCharsets.UTF_8.encode(lines));
            }

            var directory = open(copy);

            assertThat(directory.id()).isNotEqualTo(before);
            assertThat(directory.openLog(ID).logEnd()).isEqualTo(20);
        }
    }

    @Test
    void aDirectoryThatHoldsOnlyTheMetadataLogIsFormatted() {
        var emptied = new SimulatedDisk("/emptied");
        emptied.createDirectory("__metadata");

        assertThat(open(emptied).logs()).isEmpty();
        assertThat(emptied.exists("__metadata")).isTrue();
    }
}
