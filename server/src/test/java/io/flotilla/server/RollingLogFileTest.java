package io.flotilla.server;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.core.ContextBase;
import ch.qos.logback.core.util.FileSize;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RollingLogFileTest {
    @Test
    void emptyWriteDoesNotRotate(@TempDir Path folder) throws IOException {
        Path file = folder.resolve("server.log");
        try (var log = new RollingLogFile(new ContextBase(), file.toString(), new FileSize(4))) {
            log.write("stopped".getBytes(StandardCharsets.UTF_8));
            log.write(new byte[0]);
        }

        assertThat(file).hasContent("stopped");
    }

    @Test
    void keepsTheNewestEntriesInABoundedNumberOfFiles(@TempDir Path folder) throws IOException {
        Path file = folder.resolve("100%d (a) dir/server.log");
        try (var log = new RollingLogFile(new ContextBase(), file.toString(), new FileSize(100))) {
            for (int i = 0; i < 500; i++) {
                log.write("entry %03d\n".formatted(i).getBytes(StandardCharsets.UTF_8));
            }
        }

        List<String> kept = new ArrayList<>();
        for (int old = RollingLogFile.OLD_FILES_MAX; old >= 0; old--) {
            kept.addAll(Files.readAllLines(Path.of(file + (old == 0 ? "" : "." + old))));
        }
        assertThat(file.getParent().toFile().list()).hasSize(RollingLogFile.OLD_FILES_MAX + 1);
        assertThat(kept)
                .hasSizeBetween(90, 110)
                .isEqualTo(IntStream.range(500 - kept.size(), 500)
                        .mapToObj("entry %03d"::formatted)
                        .toList());
    }
}
