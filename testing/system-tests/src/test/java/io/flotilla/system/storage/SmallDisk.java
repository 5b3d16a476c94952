package io.flotilla.system.storage;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A separate file system for a log directory, which a test can fill or make fail. It is mounted for the duration of a
 * test class; register it in a static field before the cluster that uses it. If mounting is impossible, tests that call
 * {@link #assumeMounted} are skipped, or fail in CI.
 */
final class SmallDisk implements BeforeAllCallback, AfterAllCallback {
    private final Path home = Path.of(
                    "target", "process", "disk-" + UUID.randomUUID().toString().substring(0, 8))
            .toAbsolutePath();
    private final boolean inMemory;
    private final int mib;
    private String mountError = "";

    private SmallDisk(boolean inMemory, int mib) {
        this.inMemory = inMemory;
        this.mib = mib;
    }

    /** A resizable tmpfs. */
    static SmallDisk inMemory(int mib) {
        return new SmallDisk(true, mib);
    }

    /** An ext4 file system in a sparse file, which can be made to fail. */
    static SmallDisk onLoopDevice(int mib) {
        return new SmallDisk(false, mib);
    }

    /** The mount point. */
    Path path() {
        return home.resolve("mount");
    }

    private Path image() {
        return home.resolve("image");
    }

    @Override
    public void beforeAll(ExtensionContext context) throws IOException {
        Files.createDirectories(path());
        Runtime.getRuntime().addShutdownHook(new Thread(this::unmount, "unmount-" + home.getFileName()));
        try {
            if (inMemory) {
                run("mount", "-t", "tmpfs", "-o", "size=" + mib + "m", "flotilla-test", path().toString());
            } else {
                run("truncate", "-s", mib + "M", image().toString());
                run("mkfs.ext4", "-q", "-F", image().toString());
                mountImage();
            }
        } catch (AssertionError e) {
            mountError = "cannot mount a file system: " + e.getMessage();
            System.out.println(mountError);
        }
    }

    private void mountImage() {
        run("mount", "-o", "loop,errors=remount-ro", image().toString(), path().toString());
    }

    /** If the mount failed, skips the test, or fails it in CI. */
    void assumeMounted() {
        if (System.getenv("CI") == null) {
            Assumptions.assumeTrue(mountError.isEmpty(), mountError);
        } else if (!mountError.isEmpty()) {
            throw new AssertionError(mountError);
        }
    }

    long freeBytes() {
        try {
            return Files.getFileStore(path()).getUsableSpace();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Only for a tmpfs. */
    void resize(int toMib) {
        run("mount", "-o", "remount,size=" + toMib + "m", path().toString());
    }

    /** Only for a tmpfs, on which a hard link also takes an inode. */
    void limitInodes(int inodes) {
        run("mount", "-o", "remount,nr_inodes=" + inodes, path().toString());
    }

    /** Creates empty files in the folder until the file system has no inode left. */
    void takeInodes(Path folder) throws IOException {
        try {
            while (true) {
                Files.createTempFile(folder, null, null);
            }
        } catch (IOException full) {
            if (!String.valueOf(full.getMessage()).contains("No space left")) {
                throw full;
            }
        }
    }

    /** Fills the file system with one file and returns it. Deleting the file frees the space. */
    Path fill() {
        Path filler = path().resolve("filler");
        byte[] some = new byte[4096];
        try (var out = Files.newOutputStream(filler)) {
            for (long left = freeBytes() + some.length; left > 0; left -= some.length) {
                out.write(some);
            }
        } catch (IOException full) {
            if (!String.valueOf(full.getMessage()).contains("No space left")) {
                throw new UncheckedIOException(full);
            }
        }
        return filler;
    }

    /** Triggers an ext4 error, on which the kernel remounts the file system read-only. */
    void fail() {
        String device = Path.of(
                        run("findmnt", "-n", "-o", "SOURCE", path().toString()).strip())
                .getFileName()
                .toString();
        try {
            Files.writeString(Path.of("/sys/fs/ext4", device, "trigger_fs_error"), "by a test of Flotilla");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Undoes {@link #fail} with fsck and a new mount. The file system must not be in use. */
    void repair() {
        run("umount", path().toString());
        run("fsck.ext4", "-f", "-p", image().toString());
        mountImage();
    }

    private void unmount() {
        if (mountError.isEmpty() && Files.exists(path())) {
            mountError = "already unmounted";
            run("umount", "-l", path().toString());
        }
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        unmount();
        try (Stream<Path> files = Files.walk(home)) { // includes files that a test created next to the mount point
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    private static String run(String... command) {
        try {
            Process process =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            int code = process.waitFor();
            if (code != 0 && !(command[0].startsWith("fsck") && code == 1)) { // 1: errors were corrected
                throw new AssertionError(String.join(" ", command) + " exited with " + code + ": " + output);
            }
            return output;
        } catch (IOException e) {
            throw new AssertionError(String.join(" ", command) + ": " + e.getMessage(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }
}
