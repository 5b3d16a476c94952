package io.flotilla.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the READMEs and docs/benchmarks.md against the checked-in results. */
class PublishedResultsTest {
    private static final String SUMMARY = "the sentences that open docs/benchmarks.md and the READMEs' performance";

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

    @ParameterizedTest
    @ValueSource(strings = {"results", "queues"})
    void everyRowHasATitleAndASecondRun(String file) throws IOException {
        assertThat(read(file)).isNotEmpty().allSatisfy(measured -> {
            assertThat(RowTitles.of(measured.workload()))
                    .as(measured.workload())
                    .isPresent();
            assertThat(measured.repeat()).as(measured.workload()).isPresent();
        });
    }

    @Test
    void eightOfTenWriteRatesBeatAKafkaThatFsyncs() throws IOException {
        List<Comparison> rates = read("results").stream()
                .filter(measured -> measured.unit().endsWith("/s"))
                .map(measured -> new Comparison(measured, "synced", "kafka-fsync", Measurement.VALUE))
                .filter(Comparison::exists)
                .toList();

        assertThat(rates)
                .as(SUMMARY)
                .hasSize(10)
                .filteredOn(rate -> rate.verdict() != Verdict.WIN)
                .extracting(rate -> rate.measured().workload())
                .containsExactly("stub-publish-stream", "kafka-produce-rf3-json");
    }

    @Test
    void noReadRateBeatsKafkaAndEveryReadCostsMoreCpu() throws IOException {
        assertThat(read("results"))
                .as(SUMMARY)
                .filteredOn(measured -> measured.workload().matches(".*(read|consume).*"))
                .isNotEmpty()
                .allSatisfy(measured -> {
                    assertThat(verdict(measured, "kafka", Measurement.VALUE)).isIn(Verdict.LOSS, Verdict.INCONCLUSIVE);
                    assertThat(verdict(
                                    measured,
                                    "kafka",
                                    ResultTable.cpuMetric(measured).orElseThrow()))
                            .isEqualTo(Verdict.LOSS);
                });
    }

    @Test
    void theTailIsShorterThanKafkasAtBothRates() throws IOException {
        assertThat(read("results"))
                .as(SUMMARY)
                .filteredOn(measured -> measured.workload().startsWith("kafka-keyed"))
                .extracting(measured -> verdict(measured, "kafka", "e2e_p99_ms"))
                .containsExactly(Verdict.WIN, Verdict.WIN);
    }

    @ParameterizedTest
    @CsvSource({
        "results, stub-publish-single, kafka, LOSS",
        "results, stub-publish-stream, kafka, LOSS",
        "results, leader-kill, kafka, WIN",
        "results, idle-rf3, kafka, LOSS",
        "queues, queue-rf3, kafka, INCONCLUSIVE",
        "queues, queue-rf3, rabbitmq, WIN"
    })
    void theSummaryHasTheVerdictOfARow(String file, String workload, String peer, Verdict expected) throws IOException {
        assertThat(read(file))
                .as(SUMMARY)
                .filteredOn(measured -> measured.workload().equals(workload))
                .extracting(measured -> verdict(measured, peer, Measurement.VALUE))
                .containsExactly(expected);
    }

    private static Verdict verdict(Measurement measured, String peer, String metric) {
        return new Comparison(measured, "synced", peer, metric).verdict();
    }

    private static List<Measurement> read(String file) throws IOException {
        return Measurement.read(Path.of("../docs/benchmarks", file + ".jsonl"));
    }
}
