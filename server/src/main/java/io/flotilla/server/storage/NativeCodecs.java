package io.flotilla.server.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses where Snappy and zstd unpack their native libraries. Hardened hosts mount java.io.tmpdir noexec or read-only,
 * and a leader cannot accept a batch that it cannot decompress. LZ4 falls back to Java by itself.
 */
final class NativeCodecs {
    private static final Logger LOG = LoggerFactory.getLogger(NativeCodecs.class);
    private static final List<String> PROPERTIES = List.of("org.xerial.snappy.tempdir", "ZstdTempFolder");
    private static final String FOLDER = "native-codecs.tmp";

    private NativeCodecs() {}

    /** Uses a log directory if java.io.tmpdir is unusable. Call after locking them, before any codec is used. */
    static void chooseDirectory(List<Path> logDirs) {
        Path temporary = Path.of(System.getProperty("java.io.tmpdir"));
        if (allowsExecution(temporary) || System.getProperties().keySet().containsAll(PROPERTIES)) {
            return;
        }
        for (Path logDir : logDirs) {
            Path folder = logDir.resolve(FOLDER).toAbsolutePath();
            if (createEmpty(folder) && allowsExecution(folder)) {
                PROPERTIES.forEach(name -> System.getProperties().putIfAbsent(name, folder.toString()));
                LOG.info("java.io.tmpdir {} is not writable and executable; unpacking codecs in {}", temporary, folder);
                return;
            }
        }
        LOG.warn(
                "neither java.io.tmpdir {} nor log.dirs is writable and executable, so Snappy and zstd batches will be"
                        + " refused; set -Djava.io.tmpdir in FLOTILLA_OPTS",
                temporary);
    }

    /** Creates or empties the folder, since a killed process leaves its unpacked libraries behind. */
    private static boolean createEmpty(Path folder) {
        try (var files = Files.newDirectoryStream(Files.createDirectories(folder))) {
            for (Path file : files) {
                Files.delete(file);
            }
            return true;
        } catch (IOException e) {
            LOG.debug("cannot prepare {}", folder, e);
            return false;
        }
    }

    /** On a noexec mount, access(2) denies execution whatever the file's mode. */
    private static boolean allowsExecution(Path folder) {
        try {
            Path probe = Files.createTempFile(folder, "flotilla", null);
            boolean executable = probe.toFile().setExecutable(true) && Files.isExecutable(probe);
            Files.delete(probe);
            return executable;
        } catch (IOException e) {
            LOG.debug("cannot write to {}", folder, e);
            return false;
        }
    }
}
