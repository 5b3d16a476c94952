package io.flotilla.broker.storage.disk;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.flotilla.model.disk.Inodes;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts a file system's inodes with statvfs(3), since {@code FileStore} has only bytes. Thread-safe. */
public final class Statvfs {
    private static final Logger LOG = LoggerFactory.getLogger(Statvfs.class);

    /** On 64-bit Linux, with glibc or musl, the struct has 112 bytes and begins with eight fields of 8 bytes. */
    private static final int STRUCT_LONGS = 32;

    private static final int F_FILES = 5;
    private static final int F_FAVAIL = 7;

    /** Null on other systems. */
    private static final @Nullable MethodHandle STATVFS = link();

    private Statvfs() {}

    @SuppressWarnings("restricted") // the descriptor is that of POSIX
    private static @Nullable MethodHandle link() {
        if (!"Linux".equals(System.getProperty("os.name")) || ADDRESS.byteSize() != Long.BYTES) {
            return null;
        }
        try {
            Linker linker = Linker.nativeLinker();
            return linker.downcallHandle(
                    linker.defaultLookup().findOrThrow("statvfs"), FunctionDescriptor.of(JAVA_INT, ADDRESS, ADDRESS));
        } catch (RuntimeException e) {
            LOG.warn("Cannot count free inodes, so none are reserved: {}", e.toString());
            return null;
        }
    }

    /** {@link Inodes#UNLIMITED} if the system cannot tell. Needs no file descriptor. Blocks. */
    public static Inodes inodesOf(Path directory) {
        if (STATVFS == null) {
            return Inodes.UNLIMITED;
        }
        try (Arena arena = Arena.ofConfined()) {
            var struct = arena.allocate(JAVA_LONG, STRUCT_LONGS);
            int result = (int) STATVFS.invokeExact(arena.allocateFrom(directory.toString()), struct);
            return result == 0
                    ? Inodes.reported(struct.getAtIndex(JAVA_LONG, F_FILES), struct.getAtIndex(JAVA_LONG, F_FAVAIL))
                    : Inodes.UNLIMITED;
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new IllegalStateException("statvfs threw a checked exception", e);
        }
    }
}
