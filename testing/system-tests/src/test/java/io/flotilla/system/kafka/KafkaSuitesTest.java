package io.flotilla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.Repository;
import io.flotilla.system.support.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** CI's sample of Kafka's own tests. scripts/test.sh --kafka builds their harness and runs this. */
@Tag("process")
@EnabledIfSystemProperty(named = "flotilla.kafka.ecosystem", matches = "true")
class KafkaSuitesTest {
    @TempDir
    private Path folder;

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void everyCaseOfTheSamplePasses() throws Exception {
        List<String> sample = Files.readAllLines(Repository.ROOT.resolve("testing/kafka-suites/sample.txt")).stream()
                .filter(line -> !line.startsWith("#"))
                .toList();
        Path output = folder.resolve("output");
        Process suites = new ProcessBuilder(
                        Shell.SCRIPTS + "/kafka-suites.sh", "--no-build", "--sample", "--workers", "1")
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            int code = suites.waitFor();

            assertThat(Files.readString(output)).contains("%d of %<d applicable cases pass".formatted(sample.size()));
            assertThat(code).as(Files.readString(output)).isZero();
        } finally {
            suites.descendants().forEach(ProcessHandle::destroyForcibly);
        }
    }
}
