package io.flotilla.chaos.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.testcontainers.containers.Container.ExecResult;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.utility.MountableFile;

/** Shifts the wall clock of one container's processes with libfaketime. The host's clock is never changed. */
public final class FakeTime {
    private static final String LIBRARY = "/usr/lib/libfaketime.so";
    private static final String OFFSET_FILE = "/etc/flotilla/clock-offset";

    private FakeTime() {}

    /** The host's libfaketime. It also works in the image, which is built from the host's Debian release. */
    static Optional<Path> library() {
        try (Stream<Path> architectures = Files.list(Path.of("/usr/lib"))) {
            return architectures
                    .map(directory -> directory.resolve("faketime/libfaketimeMT.so.1"))
                    .filter(Files::exists)
                    .findFirst();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Call before the container starts. The offset is 0 until it is set. */
    public static void install(GenericContainer<?> container) {
        container
                .withCopyFileToContainer(MountableFile.forHostPath(library().orElseThrow()), LIBRARY)
                .withEnv(Map.of(
                        "LD_PRELOAD", LIBRARY,
                        "FAKETIME_TIMESTAMP_FILE", OFFSET_FILE,
                        "FAKETIME_CACHE_DURATION", "1",
                        "FAKETIME_DONT_FAKE_MONOTONIC", "1",
                        // If enabled, this libfaketime workaround makes the JVM's timed waits return at once.
                        "FAKETIME_FORCE_MONOTONIC_FIX", "0"));
    }

    /** Takes effect within two seconds. */
    static void setOffset(GenericContainer<?> container, Duration offset) throws IOException, InterruptedException {
        ExecResult result = container.execInContainer(
                "sh", "-c", "echo %+d >%2$s.new && mv %2$s.new %2$s".formatted(offset.toSeconds(), OFFSET_FILE));
        if (result.getExitCode() != 0) {
            throw new IOException("cannot write " + OFFSET_FILE + ": " + result.getStderr());
        }
    }
}
