package io.flotilla.broker.storage.disk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.DiskException.Kind;
import io.flotilla.model.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OpenFileCacheTest {
    private static final int LIMIT = 2;

    @TempDir
    Path temp;

    private final OpenFileCache cache = new OpenFileCache(LIMIT);
    private final AtomicInteger fsyncs = new AtomicInteger();
    private Runnable duringNextFsync = () -> {};
    private FileDisk disk;
    private FileDisk otherDisk;

    @BeforeEach
    void openDisks() {
        disk = FileDisk.at(temp.resolve("a"), this::watch, cache);
        otherDisk = FileDisk.at(temp.resolve("b"), SyncWatch.NONE, cache);
    }

    private void watch(Runnable fsync) {
        fsyncs.incrementAndGet();
        var action = duringNextFsync;
        duringNextFsync = () -> {};
        action.run();
        fsync.run();
    }

    @Test
    void evictedFilesAreReopenedAtTheirEnd() {
        var files =
                IntStream.range(0, 10).mapToObj(i -> write("f" + i, i + "xx")).toList();
        files.forEach(file -> file.truncate(1));
        files.forEach(file -> file.append(UTF_8.encode("y")));

        for (int i = 0; i < files.size(); i++) {
            assertThat(read(files.get(i))).isEqualTo(i + "y");
            assertThat(cache.openFiles()).isEqualTo(LIMIT);
        }
        assertThat(cache.evictions()).isGreaterThanOrEqualTo(32);
        files.forEach(DiskFile::close);
        assertThat(cache.openFiles()).isZero();
        files.forEach(file -> assertFails(Kind.CLOSED, file::sync));
    }

    @Test
    void aDirtyFileIsFsyncedOnceWhenEvicted() throws IOException {
        var file = write("f", "x");
        evictAll();
        assertThat(fsyncs).hasValue(1);
        file.sync();
        assertThat(fsyncs).hasValue(1);
        file.truncate(0);
        evictAll();
        assertThat(fsyncs).hasValue(2);
    }

    @Test
    void anAppendDuringAnFsyncLeavesTheFileDirty() throws IOException {
        var file = write("f", "x");
        duringNextFsync = () -> file.append(UTF_8.encode("y"));
        file.sync();
        evictAll();
        assertThat(fsyncs).hasValue(2);
    }

    @Test
    void writesOfAKilledProcessAreFsyncedEvenAfterEviction() throws IOException {
        Files.writeString(temp.resolve("a/f"), "x");
        var file = disk.open("f");
        evictAll();
        assertThat(fsyncs).hasValue(0);
        file.sync();
        assertThat(fsyncs).hasValue(1);
    }

    @Test
    void cleanFilesAreEvictedBeforeDirtyOnes() {
        write("dirty", "x");
        IntStream.range(0, 5).forEach(i -> disk.create("clean" + i));
        assertThat(cache.evictions()).isEqualTo(4);
        assertThat(fsyncs).hasValue(0);
    }

    @Test
    void aFailedFsyncAtEvictionFailsItsOwnDiskOnly() {
        var files = List.of(write("f", "x"), write("g", "x"));
        duringNextFsync = () -> {
            throw new DiskException(Kind.SYNC_FAILED, "Input/output error");
        };
        otherDisk.create("f").sync();

        for (var file : files) {
            assertFails(Kind.SYNC_FAILED, file::sync);
            assertFails(Kind.SYNC_FAILED, () -> file.append(UTF_8.encode("y")));
            file.close();
        }
        assertFails(Kind.SYNC_FAILED, () -> disk.open("f").sync());
    }

    @Test
    void busyFilesAreNotEvictedAndDoNotBlockAnOpen() {
        var first = write("f", "x");
        var second = write("g", "x");
        duringNextFsync = () -> {
            duringNextFsync = () -> disk.create("h");
            second.sync();
        };
        first.sync();
        assertThat(cache.openFiles()).isEqualTo(LIMIT + 1);
        disk.create("i");
        assertThat(cache.openFiles()).isEqualTo(LIMIT);
    }

    @Test
    void aHandleKeepsItsFileWhateverHappensToThePath() throws IOException {
        disk.createDirectory("dir");
        var names = List.of("deleted", "replaced", "renamed", "dir/moved");
        var files = names.stream().map(name -> write(name, name)).toList();
        disk.delete("deleted");
        write("deleted", "successor").close();
        disk.rename("renamed", "replaced");
        disk.rename("dir", "aside");
        disk.delete("aside/moved");
        disk.delete("aside");
        evictAll();

        assertThat(cache.openFiles()).isZero();
        assertThat(files).map(OpenFileCacheTest::read).isEqualTo(names);
        files.forEach(DiskFile::close);
        assertThat(disk.list("")).containsExactly("deleted", "replaced");
    }

    @Test
    void aDeletedFileKeepsItsDescriptorIfItCannotBeLinked() throws IOException {
        Files.createFile(temp.resolve("a/" + FileHandles.LINK_PREFIX + 1));
        var file = write("f", "x");
        evictAll();
        disk.delete("f");
        evictAll();
        assertThat(read(file)).isEqualTo("x");
        file.close();
        assertThat(cache.openFiles()).isZero();
    }

    @Test
    void linksLeftByACrashAreDeletedByTheNextOwnerOnly() {
        var lock = disk.lock(".lock");
        write("f", "x");
        disk.delete("f");
        var next = FileDisk.at(temp.resolve("a"));
        assertFails(Kind.LOCKED, () -> next.lock(".lock"));
        assertThat(next.list("")).hasSize(2);
        lock.close();
        next.lock(".lock").close();
        assertThat(next.list("")).containsExactly(".lock");
    }

    @Test
    void onlyALackOfDescriptorsIsRetried() throws IOException {
        failOpens(1, "Too many open files");
        failOpens(1, "Too many open files in system");
        assertThatThrownBy(() -> failOpens(1, "Input/output error")).isInstanceOf(FileSystemException.class);
        assertThat(cache.exhaustions()).isEqualTo(2);
    }

    @Test
    void concurrentReadersNeverSeeTheReplacementOfTheirFile() throws Exception {
        write("shared", "first").close();
        var tasks = new ArrayList<Callable<Void>>();
        for (int thread = 0; thread < 6; thread++) {
            String name = "own" + thread;
            tasks.add(() -> {
                for (int round = 0; round < 100; round++) {
                    try (var shared = disk.open("shared");
                            var own = write(name, name + round)) {
                        String before = read(shared);
                        disk.rename(name, "shared");
                        assertThat(read(own)).isEqualTo(name + round);
                        assertThat(read(shared)).isEqualTo(before);
                    }
                }
                return null;
            });
        }
        var pool = Executors.newFixedThreadPool(tasks.size());
        try {
            for (var result : pool.invokeAll(tasks, 2, TimeUnit.MINUTES)) {
                result.get();
            }
        } finally {
            pool.shutdown();
        }
        assertThat(cache.openFiles()).isZero();
        assertThat(disk.list("")).containsExactly("shared");
    }

    /** Each failure halves the cache. */
    private void evictAll() throws IOException {
        failOpens(LIMIT, "Too many open files");
    }

    private void failOpens(int times, String reason) throws IOException {
        var attempts = new AtomicInteger();
        cache.retryWhileExhausted(() -> {
            if (attempts.incrementAndGet() <= times) {
                throw new FileSystemException("file", null, reason);
            }
            return true;
        });
    }

    private DiskFile write(String name, String content) {
        var file = disk.create(name);
        file.append(UTF_8.encode(content));
        return file;
    }

    private static String read(DiskFile file) {
        var bytes = ByteBuffer.allocate((int) file.size());
        file.read(0, bytes);
        return UTF_8.decode(bytes.flip()).toString();
    }

    private static void assertFails(Kind kind, ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        DiskException.class, e -> assertThat(e.kind()).isEqualTo(kind));
    }
}
