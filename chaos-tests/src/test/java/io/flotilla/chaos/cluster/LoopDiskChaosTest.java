package io.flotilla.chaos.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("chaos")
class LoopDiskChaosTest {
    @BeforeAll
    static void requireLoopDevices() {
        if (System.getenv("CI") == null) {
            Capability.LOOP_DISKS.missing().ifPresent(Assumptions::abort);
        }
    }

    @Test
    void powerLossKeepsOnlyFsyncedWrites() throws IOException {
        try (LoopDisk disk = LoopDisk.create()) {
            Path file = disk.path().resolve("log");
            Files.writeString(file, "synced", StandardOpenOption.CREATE, StandardOpenOption.SYNC);
            Files.writeString(file, " cached", StandardOpenOption.APPEND);

            disk.cutPower();
            disk.remount();

            assertThat(file).hasContent("synced");
        }
    }

    @Test
    void aFrozenDiskBlocksWritesUntilItIsThawed() throws Exception {
        try (LoopDisk disk = LoopDisk.create()) {
            Path file = disk.path().resolve("log");
            FutureTask<Path> write = new FutureTask<>(() -> Files.writeString(file, "record"));

            disk.freeze();
            new Thread(write).start();
            assertThatThrownBy(() -> write.get(200, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
            disk.thaw();

            assertThat(write.get()).hasContent("record");
        }
    }

    @Test
    void aFullDiskRejectsWritesUntilSpaceIsFreed() throws IOException {
        try (LoopDisk disk = LoopDisk.create()) {
            Path file = disk.path().resolve("log");
            byte[] bytes = new byte[8192];

            disk.fill(0);
            assertThatThrownBy(() -> Files.write(file, bytes)).isInstanceOf(IOException.class);
            disk.free();

            assertThat(Files.write(file, bytes)).hasSize(bytes.length);
        }
    }

    @Test
    void faultsRefuseAnotherFileSystemAtTheMountPoint() throws IOException {
        try (LoopDisk disk = LoopDisk.create();
                LoopDisk other = LoopDisk.create()) {
            String mount = disk.path().toString();
            Host.run("mount", "--bind", other.path().toString(), mount);
            try {
                assertThatThrownBy(disk::freeze).hasMessageContaining("is not a mount of");
                assertThatThrownBy(disk::cutPower).hasMessageContaining("is not a mount of");
                assertThatThrownBy(() -> disk.fill(0)).hasMessageContaining("is not a mount of");
                assertThatThrownBy(disk::remount).hasMessageContaining("is not a mount of");
            } finally {
                disk.thaw();
                Host.run("umount", mount);
            }
        }
    }
}
