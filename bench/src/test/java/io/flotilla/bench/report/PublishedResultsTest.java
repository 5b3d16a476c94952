package io.flotilla.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the tables of the READMEs and docs/benchmarks.md against the checked-in results. */
class PublishedResultsTest {
    @ParameterizedTest
    @ValueSource(strings = {"docs/benchmarks.md", "README.md", "README.zh-CN.md"})
    void pageShowsTheCheckedInResults(String name) throws IOException {
        String page = Files.readString(Path.of("..", name));

        assertThat(page)
                .containsPattern("<!-- sustained-rf3-1k value kafka-fsync -->|<!-- queue results -->")
                .doesNotContain("not measured", "尚未测量");
        for (String file : List.of("results", "queues")) {
            assertThat(page)
                    .as("run: scripts/bench.sh report docs/benchmarks/%s.jsonl --update %s", file, name)
                    .isEqualTo(Pages.update(page, read(file)));
        }
    }

    private static List<Measurement> read(String file) throws IOException {
        return Measurement.read(Path.of("../docs/benchmarks", file + ".jsonl"));
    }
}
