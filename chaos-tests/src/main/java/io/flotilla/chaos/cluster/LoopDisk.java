package io.flotilla.chaos.cluster;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A node's disk: an ext4 file system in a sparse file. Every fault first verifies the mount, because on a bare mount
 * point it would hit the host's file system. Thread-safe.
 */
public final class LoopDisk implements AutoCloseable {
    /** {@code chaos.sh clean} uses the same path. */
    private static final Path HOME = Path.of("/var/lib/flotilla-chaos");

    /** A script that freezes the file system until its stdin closes, which also happens if this JVM is killed. */
    private static final String FREEZER =
            "trap '' HUP INT TERM PIPE; fsfreeze --freeze . || exit; echo frozen; read _; fsfreeze --unfreeze .";

    private final Path directory;
    private final Path image;
    private final Path mount;
    private @Nullable Process freezer;

    private LoopDisk(Path directory) {
        this.directory = directory;
        this.image = directory.resolve("image");
        this.mount = directory.resolve("mount");
    }

    /** Creates and mounts a disk that is owned by the user that the node runs as. The caller closes it. */
    static LoopDisk create() throws IOException {
        LoopDisk disk = new LoopDisk(
                Files.createTempDirectory(Files.createDirectories(HOME).toRealPath(), "disk-"));
        try {
            Files.createDirectory(disk.mount);
            Host.run("mkfs.ext4", "-q", "-m0", "-Eroot_owner=9092:9092", disk.image.toString(), "4G");
            disk.mount();
            return disk;
        } catch (IOException | RuntimeException e) {
            disk.close();
            throw e;
        }
    }

    /** Returns the mount point, after verifying that this disk is mounted there. */
    public synchronized Path path() throws IOException {
        if (!isMounted()) {
            throw new IllegalStateException(mount + " is not a mount of " + image);
        }
        return mount;
    }

    /** Returns the path of the loop device. */
    public String device() throws IOException {
        return Host.run("findmnt", "--noheadings", "--output", "SOURCE", path().toString());
    }

    private boolean isMounted() throws IOException {
        if (!Files.exists(mount)) {
            return false;
        }
        long device = (Long) Files.getAttribute(mount, "unix:dev");
        long major = (device >> 8) & 0xfff;
        long minor = (device & 0xff) | ((device >> 12) & 0xfff00);
        Path backingFile = Path.of("/sys/dev/block", major + ":" + minor, "loop", "backing_file");
        return Files.exists(backingFile) && Files.readAllLines(backingFile).equals(List.of(image.toString()));
    }

    private void mount() {
        Host.run("mount", "-o", "loop,noinit_itable", image.toString(), mount.toString());
    }

    /** Blocks every write until {@link #thaw}. */
    public synchronized void freeze() throws IOException {
        Process process = new ProcessBuilder("setsid", "sh", "-c", FREEZER)
                .directory(path().toFile())
                .redirectErrorStream(true)
                .start();
        String output = process.inputReader(StandardCharsets.UTF_8).readLine();
        if (!"frozen".equals(output)) {
            process.getOutputStream().close();
            throw new IOException("cannot freeze " + mount + ": " + output);
        }
        freezer = process;
    }

    /** Does nothing unless the disk is frozen. */
    public synchronized void thaw() throws IOException {
        Process process = freezer;
        freezer = null;
        if (process != null) {
            process.getOutputStream().close();
            if (process.onExit().join().exitValue() != 0) {
                throw new IOException("cannot thaw " + mount + "; run: scripts/chaos.sh clean");
            }
        }
    }

    /** Allocates space until at most {@code freeBytes} are left. This takes no space on the host. */
    public synchronized void fill(long freeBytes) throws IOException {
        long excess = usableBytes() - freeBytes;
        try {
            Host.run(
                    "fallocate",
                    "-l",
                    Long.toString(excess),
                    path().resolve("filler").toString());
        } catch (IllegalStateException e) {
            // The node may have taken the last blocks itself.
            if (usableBytes() > freeBytes + (1 << 20)) {
                throw e;
            }
        }
    }

    /** Releases the space that {@link #fill} took. */
    public synchronized void free() throws IOException {
        Files.deleteIfExists(path().resolve("filler"));
    }

    private long usableBytes() throws IOException {
        return path().toFile().getUsableSpace();
    }

    /** Shuts the file system down without flushing its page cache or journal (EXT4_IOC_SHUTDOWN, NOLOGFLUSH). */
    public synchronized void cutPower() throws IOException {
        Host.run("xfs_io", "-x", "-c", "shutdown", path().toString());
    }

    /** Discards the page cache and replays the journal. The node must be stopped. */
    public synchronized void remount() throws IOException {
        Host.run("umount", path().toString());
        mount();
    }

    @Override
    public synchronized void close() throws IOException {
        thaw();
        if (isMounted()) {
            Host.run("umount", "--lazy", mount.toString());
        }
        for (Path file : List.of(mount, image, directory)) {
            Files.deleteIfExists(file);
        }
    }
}
