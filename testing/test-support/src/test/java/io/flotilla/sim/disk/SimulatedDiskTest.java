package io.flotilla.sim.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.DiskFile;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class SimulatedDiskTest {
    private final SimulatedDisk disk = new SimulatedDisk("disk");

    private static void append(DiskFile file, int... values) {
        var bytes = ByteBuffer.allocate(values.length);
        for (int value : values) {
            bytes.put((byte) value);
        }
        file.append(bytes.flip());
    }

    @Test
    void syncedBytesSurviveACrashAndOthersMayNot() {
        var sizes = new HashSet<Integer>();
        for (long seed = 0; seed < 100; seed++) {
            var fresh = new SimulatedDisk("disk");
            var file = fresh.create("a");
            fresh.syncDirectory("");
            append(file, 1, 2, 3);
            file.sync();
            append(file, 4, 5, 6);
            fresh.crash(new Random(seed));
            var content = fresh.contentOf("a");
            assertThat(content).startsWith(1, 2, 3);
            sizes.add(content.length);
        }
        assertThat(sizes).containsExactlyInAnyOrder(3, 4, 5, 6);
    }

    @Test
    void unsyncedOverwritesAreReorderedAndTorn() {
        var outcomes = new HashSet<String>();
        for (long seed = 0; seed < 200; seed++) {
            var fresh = new SimulatedDisk("disk");
            var file = fresh.create("a");
            fresh.syncDirectory("");
            file.append(ByteBuffer.allocate(1024));
            file.sync();
            var ones = new byte[1024];
            Arrays.fill(ones, (byte) 1);
            file.overwrite(0, ByteBuffer.wrap(ones));
            assertThat(fresh.stored().content("a", 100)).hasSize(924).containsOnly(0);
            fresh.crash(new Random(seed));
            byte[] left = fresh.contentOf("a");
            outcomes.add("" + left[0] + left[511] + left[512] + left[1023]);
        }
        assertThat(outcomes).contains("0000", "1111", "1100", "0011", "1011");
    }

    @Test
    void dataOfAFailedFsyncIsNotPersistedByALaterOne() {
        var file = disk.create("a");
        disk.syncDirectory("");
        append(file, 1, 2, 3);
        file.sync();
        append(file, 4);
        disk.failNextSync();
        assertThatThrownBy(file::sync).isInstanceOf(DiskException.class);
        file.sync();
        assertThat(disk.contentOf("a")).containsExactly(1, 2, 3, 4);
        assertThat(disk.stored().size("a")).isEqualTo(3);
        assertThat(disk.hasDroppedWrites()).isTrue();
    }

    @Test
    void fsyncWorksAgainAfterTruncatingTheDataOfAFailedFsync() {
        var file = disk.create("a");
        disk.syncDirectory("");
        append(file, 1, 2);
        disk.failNextSync();
        assertThatThrownBy(file::sync).isInstanceOf(DiskException.class);
        file.truncate(0);
        append(file, 3);
        file.sync();
        assertThat(disk.stored().content("a", 0)).containsExactly(3);
    }

    @Test
    void aFileWhoseDirectoryWasNotSyncedMayBeGone() {
        var outcomes = new HashSet<List<String>>();
        for (long seed = 0; seed < 100; seed++) {
            var fresh = new SimulatedDisk("disk");
            fresh.create("a").close();
            fresh.syncDirectory("");
            fresh.create("b").close();
            fresh.rename("a", "c");
            fresh.crash(new Random(seed));
            outcomes.add(fresh.list(""));
        }
        assertThat(outcomes).containsExactlyInAnyOrder(List.of("a"), List.of("a", "b"), List.of("b", "c"));
    }

    @Test
    void anUnsyncedTruncationMayBeUndone() {
        var outcomes = new HashSet<Integer>();
        for (long seed = 0; seed < 200; seed++) {
            var fresh = new SimulatedDisk("disk");
            var file = fresh.create("a");
            fresh.syncDirectory("");
            append(file, 1, 2, 3, 4);
            file.sync();
            file.truncate(3);
            file.truncate(1);
            append(file, 9);
            fresh.crash(new Random(seed));
            var content = fresh.contentOf("a");
            assertThat(content).startsWith(1);
            if (content.length == 4) {
                assertThat(content).containsExactly(1, 2, 3, 4);
            }
            outcomes.add(content.length);
        }
        assertThat(outcomes).containsExactlyInAnyOrder(1, 2, 4);
    }

    @Test
    void reportsWhenAPowerLossMayUndoATruncation() {
        var file = disk.create("a");
        disk.syncDirectory("");
        append(file, 1, 2, 3);
        file.truncate(2); // these bytes were never synced
        assertThat(disk.stored().files("").get(0).mayGrowBack()).isFalse();
        file.sync();
        file.truncate(1);
        append(file, 9);
        assertThat(disk.stored().files("").get(0).mayGrowBack()).isTrue();
        file.sync();
        assertThat(disk.stored().files("").get(0).mayGrowBack()).isFalse();
    }

    /** A cached view of one directory must stay valid when another directory changes. */
    @Test
    void countsChangesOfEachDirectory() {
        disk.createDirectory("one");
        disk.createDirectory("other");
        var file = disk.create("one/a");
        List<Runnable> changes = List.of(
                () -> append(file, 1, 2),
                file::sync,
                () -> file.truncate(1),
                () -> disk.flipBit("one/a", 0, 1),
                () -> disk.rename("one/a", "one/b"),
                () -> disk.syncDirectory("one"));
        for (var change : changes) {
            long before = disk.changeCount("one");
            long others = disk.changeCount("other");
            change.run();
            assertThat(disk.changeCount("one")).isGreaterThan(before);
            assertThat(disk.changeCount("other")).isEqualTo(others);
        }
        long others = disk.changeCount("other");
        disk.crash(new Random(1));
        assertThat(disk.changeCount("other")).isGreaterThan(others);
    }

    @Test
    void killKeepsUnsyncedBytesButClosesHandles() {
        var file = disk.create("a");
        append(file, 1, 2);
        disk.lock("lock");
        disk.kill();
        assertThat(disk.contentOf("a")).containsExactly(1, 2);
        assertThatThrownBy(file::size).isInstanceOf(DiskException.class);
        disk.lock("lock").close();
    }

    @Test
    void appendToAFullDiskIsPartialAndFails() {
        var file = disk.create("a");
        disk.limitFreeBytes(2);
        assertThatThrownBy(() -> append(file, 1, 2, 3))
                .isInstanceOfSatisfying(
                        DiskException.class, e -> assertThat(e.kind()).isEqualTo(DiskException.Kind.FULL));
        assertThat(disk.contentOf("a")).containsExactly(1, 2);
        assertThat(disk.freeBytes()).isZero();
    }

    @Test
    void deletedFilesStayReadableWhileOpen() {
        var file = disk.create("a");
        append(file, 7);
        disk.delete("a");
        var target = ByteBuffer.allocate(4);
        assertThat(file.read(0, target)).isEqualTo(1);
        assertThat(disk.exists("a")).isFalse();
    }
}
