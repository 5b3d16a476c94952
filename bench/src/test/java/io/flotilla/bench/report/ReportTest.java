package io.flotilla.bench.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class ReportTest {
    private static final String ONE_ROW_PAGE = """
            | Write | | | | | <!-- produce-300p value --> |

            | Workload | Metric |
            |---|---|

            Measured long ago.
            """;

    @TempDir
    Path directory;

    @Test
    void tableShowsTheMedianTheRangeAndTheRatioToKafka() throws IOException {
        var measured = read(
                produce("synced", 150, "--warm-up=30"),
                produce("kafka", 75, "--warm-up=30"),
                produce("synced", 90.04, "--warm-up=30"),
                produce("synced", 1234, "--warm-up=30"));

        assertThat(ResultTable.format(measured))
                .containsExactly(
                        "| Workload | Metric | Flotilla (`synced`) | Kafka (`kafka`) |",
                        "|---|---|---|---|",
                        "| Writes to 300 partitions (`produce-300p`) | MB/s | 150 (90–1230) "
                                + "| 75 (75–75): **win** 2.00× |",
                        "|  | CPU s/GB | 2 (2–2) | 2 (2–2): tie 1.00× |");
    }

    @ParameterizedTest
    @CsvSource({
        "101, 300, 2.11×, **win**, **领先**",
        "100.2, 300, 2.11×, inconclusive, 无定论",
        "10, 300, 1.63×, inconclusive, 无定论",
        "10, 90, 0.53×, inconclusive, 无定论",
        "10, 89, 0.52×, **loss**, **落后**",
        "92, 102, 1.02×, tie, 持平"
    })
    void overlappingRangesAreInconclusiveUnlessTheMediansAreClose(
            double low, double high, String ratio, String english, String chinese) throws IOException {
        var results = read(
                produce("synced", low, ""),
                produce("synced", high, ""),
                produce("kafka", 90, ""),
                produce("kafka", 100, ""));
        String row = "| %s | | | | | <!-- produce-300p value --> |";

        assertThat(ResultTable.format(results).get(2)).endsWith("| 95 (90–100): " + english + " " + ratio + " |");
        assertThat(Pages.update(row.formatted("Write"), results))
                .contains("| 95 | " + english + " " + ratio + " | tie 1.00× <!--");
        assertThat(Pages.update(row.formatted("写入"), results))
                .contains("| 95 | " + chinese + " " + ratio + " | 持平 1.00× <!--");
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            200; 110; **win** 2.00×, 1.10×; 1 of the first run's 1
            200; 100; inconclusive 2.00×, 1.00×; 0 of the first run's 1
            200; 90; inconclusive 2.00×, 0.90×; 0 of the first run's 1
            50; 60; **loss** 0.50×, 0.60×; 1 of the first run's 1
            96; 104; tie 0.96×, 1.04×; 0 of the first run's 0
            96; 146; inconclusive 0.96×, 1.46×; 0 of the first run's 0
            """)
    void aVerdictHoldsOnlyIfTheSecondRunHasItToo(int first, int second, String result, String confirmed)
            throws IOException {
        Files.write(
                directory.resolve("results-repeat.jsonl"),
                List.of(produce("synced", second, ""), produce("kafka", 100, "")));

        assertThat(Pages.update(ONE_ROW_PAGE, read(produce("synced", first, ""), produce("kafka", 100, ""))))
                .contains("| 100 | " + result + " |", "The second run confirmed " + confirmed + " wins and losses.");
    }

    @Test
    void figuresMeasuredWithoutC2SaySo() throws IOException {
        String mark = "{\"c2_disabled\":true,";
        var results = read(
                produce("synced", 200, "").replace("{", mark),
                produce("kafka", 100, "").replace("{", mark));

        assertThat(Pages.update(ONE_ROW_PAGE, results))
                .contains("| Write | Off | 200 | 100 |", "(`produce-300p`), no C2 | MB/s |");
        assertThat(Pages.update(ONE_ROW_PAGE.replace("Write", "写入"), results)).contains("| 关 | 200 | 100 |");
    }

    @ParameterizedTest
    @CsvSource({"27, true", "1.5, false"})
    void aPageWithdrawsKeyedRowsThatWaitedForACore(double load, boolean withdrawn) throws IOException {
        String keyed = ("{'workload':'kafka-keyed','variant':'%s','value':%d,'unit':'ms','cores':2,'load':" + load
                        + "}")
                .replace('\'', '"');
        var results = read(
                produce("synced", 200, "").replace("{", "{\"cores\":2,\"load\":27,"),
                produce("kafka", 100, "").replace("{", "{\"cores\":2,\"load\":27,"),
                keyed.formatted("synced", 287),
                keyed.formatted("kafka", 1120));

        String page = Pages.update("| Keyed | | | | | <!-- kafka-keyed value --> |\n" + ONE_ROW_PAGE, results);

        assertThat(page).contains("| 200 (200–200) |");
        assertThat(page.contains("287")).isEqualTo(!withdrawn);
        assertThat(page.contains("Withdrawn: `kafka-keyed`. At load averages of up to 27,"))
                .isEqualTo(withdrawn);
        assertThat(ResultTable.format(results)).anyMatch(line -> line.contains("| 287 (287–287) |"));
    }

    @ParameterizedTest
    @CsvSource({"60, 70, false", "60, 95, true", "95, 60, true"})
    void aKeyedRowIsWithdrawnIfEitherSystemSaturatesTheMachine(int ours, int kafkas, boolean withdrawn)
            throws IOException {
        String keyed = "{'workload':'kafka-keyed-400','variant':'%s','value':5,'unit':'ms','cores':2,'load':7,"
                + "'machine_busy_percent':%d}";

        var results = read(
                keyed.formatted("synced", ours).replace('\'', '"'),
                keyed.formatted("kafka", kafkas).replace('\'', '"'));

        assertThat(results.get(0).isWithdrawn()).isEqualTo(withdrawn);
    }

    @Test
    void aSustainedRowAlsoShowsItsRateWithoutTheFinalFlush() throws IOException {
        String line = "{'workload':'sustained-1k','variant':'%s','unit':'MB/s','value':%d,'mb_per_s':%d,"
                + "'until_on_disk_s':31}";
        var results = read(
                line.formatted("synced", 60, 60).replace('\'', '"'),
                line.formatted("kafka", 40, 80).replace('\'', '"'));

        assertThat(ResultTable.format(results))
                .endsWith(
                        "| Sustained writes (`sustained-1k`) | MB/s | 60 (60–60) | 40 (40–40): **win** 1.50× |",
                        "|  | MB/s without the final flush | 60 (60–60) | 80 (80–80): **loss** 0.75× |");
    }

    @Test
    void bothVariantsOfFlotillaAreComparedWithAPeer() throws IOException {
        var results = read(produce("synced", 50, ""), produce("replicated", 200, ""), produce("kafka", 100, ""));

        assertThat(ResultTable.format(results).get(2))
                .endsWith("| 100 (100–100): **loss** 0.50×; `replicated`: **win** 2.00× |");
    }

    @Test
    void anInterruptedRunRepeatsNothing() throws IOException {
        Files.writeString(directory.resolve("results-repeat.jsonl"), produce("synced", 1, ""));

        assertThat(Pages.update(ONE_ROW_PAGE, read(produce("synced", 50, ""), produce("kafka", 100, ""))))
                .contains("| 50 | 100 | **loss** 0.50× |", "There was no second run.");
    }

    @Test
    void aRunOfAnotherCommitRepeatsNothing() throws IOException {
        Files.writeString(
                directory.resolve("results-repeat.jsonl"),
                (produce("synced", 1, "") + "\n" + produce("kafka", 10, "")).replace("{", "{\"commit\":\"b\","));

        assertThat(Pages.update(ONE_ROW_PAGE, read(produce("synced", 200, ""), produce("kafka", 100, ""))))
                .contains("| 200 | 100 | **win** 2.00× |", "There was no second run.");
    }

    @Test
    void aHigherCostIsALossAndAMissingRowKeepsNoEarlierFigure() throws IOException {
        String line =
                "{'workload':'stub-read','variant':'%s','unit':'records/s','value':%d,'broker_cpu_us_per_record':%<d}"
                        .replace('\'', '"');
        var results = read(line.formatted("synced", 4), line.formatted("kafka", 2), line.formatted("noop", 8));
        String page = """
                | A | | | | | <!-- stub-read broker_cpu_us_per_record --> |
                | B | | | | | <!-- stub-read value noop --> |
                | C | On | 7 | 1 | win | – <!-- ack-rf3 value --> |
                | D | On | 7 | 1 | win | – <!-- queue-rf3 value --> |
                """;

        assertThat(Pages.update(page, results))
                .contains(
                        "| A | On | 4 | 2 | **loss** 2.00× | **loss** 2.00×",
                        "| B | On | 4 | 8 | **loss** 0.50× | **win** 0.50×",
                        "| C | – | – | – | not measured",
                        "| D | On | 7 | 1 | win");
        assertThat(ResultTable.format(results))
                .endsWith("|  | CPU µs/record | 4 (4–4) | 2 (2–2): **loss** 2.00× | 8 (8–8): **win** 0.50× |");
    }

    @ParameterizedTest
    @CsvSource({"b, x", "a, y", "'', ''"})
    void resultsOfSeveralCommitsOrHostsArePrintedButUpdateNoPage(String commit, String host) throws IOException {
        String line = "{'workload':'ack-rf3','value':1,'commit':'%s','host':'%s'}".replace('\'', '"');
        String first = line.formatted("a", "x");
        Path mixed = Files.write(directory.resolve("mixed.jsonl"), List.of(first, line.formatted(commit, host)));
        Path page = Files.writeString(directory.resolve("page.md"), "");
        StringWriter out = new StringWriter();
        ReportCommand update = CommandLine.populateCommand(new ReportCommand(), mixed.toString(), "--update=" + page);

        assertThat(read(first, first)).hasSize(1);
        assertThat(new CommandLine(new ReportCommand())
                        .setOut(new PrintWriter(out))
                        .execute(mixed.toString()))
                .isZero();
        assertThat(out.toString()).contains("`ack-rf3`");
        assertThatThrownBy(update::call)
                .hasMessageContainingAll("line 2", "commit a on host x", "one file per commit and host");
    }

    @Test
    void aMissingHeadlineFailsTheReportAndNamesItsCommand() throws IOException {
        Path results = Files.writeString(directory.resolve("results.jsonl"), produce("synced", 1, ""));
        Path page = Files.writeString(directory.resolve("page.md"), "| A | | | | | <!-- produce-300p value --> |");
        ReportCommand report = CommandLine.populateCommand(new ReportCommand(), results.toString(), "--update=" + page);

        assertThatThrownBy(report::call).hasMessageContaining("bench.sh table produce-300p");
    }

    @Test
    void updateRewritesTheTableAndTheMarkedMediansOnly() throws IOException {
        var results = read(produce("synced", 150, "--duration=4"), produce("kafka", 100, "--duration=4"));
        String page = """
                | Produce | Own | 0 | 1 | 2 | 3 | 4 <!-- produce-300p value --> |
                | Other | Own | 1 | 2 | 3 |

                | Workload | Metric |
                |---|---|
                | stale |

                Measured long ago.
                The end.
                """;

        assertThat(Pages.update(page, results))
                .startsWith(
                        "| Produce | Own | On | 150 | 100 | **win** 1.50× | tie 1.00× <!-- produce-300p value --> |\n"
                                + "| Other | Own | 1 | 2 | 3 |")
                .contains("| MB/s | 150 (150–150) | 100 (100–100): **win** 1.50× |", "`--rounds=1 --duration=4`")
                .doesNotContain("stale", "long ago")
                .endsWith("The end.\n");
        assertThatThrownBy(() -> Pages.update(page, List.of())).hasMessageContaining("no results; run: bench.sh table");
    }

    @Test
    void queueResultsHaveARatioPerPeerAndLeaveTheMainTableAlone() throws IOException {
        String line = "{'workload':'queue-rf3','variant':'%s','value':%d,'unit':'acks/s','options':['--prefetch=5']}"
                .replace('\'', '"');
        var results = read(line.formatted("synced", 90), line.formatted("kafka", 60), line.formatted("rabbitmq", 30));
        var main = Measurement.read(Path.of("../docs/benchmarks/results.jsonl"));

        String page = Pages.update(Files.readString(Path.of("../docs/benchmarks.md")), results);

        assertThat(page)
                .containsOnlyOnce("| Queue workload | Metric | Flotilla (`synced`) | Kafka (`kafka`) | RabbitMQ")
                .contains("| 90 (90–90) | 60 (60–60): **win** 1.50× | 30 (30–30): **win** 3.00× |")
                .contains("`--rounds=1 --prefetch=5`")
                .isEqualTo(Pages.update(page, results))
                .isEqualTo(Pages.update(page, main));
    }

    @Test
    void aFilterRowShowsItsLagAndItsCpuBesideAnotherBuild() throws IOException {
        String line = ("{'workload':'stub-filter-64','variant':'%s','unit':'ms','value':5,'e2e_p50_ms':5,"
                        + "'lag_ms':%d,'broker_cpu_us_per_record':%d}")
                .replace('\'', '"');

        assertThat(ResultTable.format(read(line.formatted("synced", 10, 60), line.formatted("baseline", 1000, 120))))
                .containsExactly(
                        "| Workload | Metric | Flotilla (`synced`) | Other build (`baseline`) |",
                        "|---|---|---|---|",
                        "| 64 share groups that filter JSON (`stub-filter-64`) | p50, ms | 5 (5–5) "
                                + "| 5 (5–5): tie 1.00× |",
                        "|  | Lag at the end, ms | 10 (10–10) | 1000 (1000–1000): **win** 0.01× |",
                        "|  | CPU µs/record | 60 (60–60) | 120 (120–120): **win** 0.50× |");
    }

    @Test
    void aReadmeNamesTheKafkaVersionOfItsResults() throws IOException {
        var results = read(produce("kafka", 1, "").replace("{", "{\"kafka\":\"9.8.7\","));

        assertThat(Pages.update("| Kafka 4.3.1, no fsync |", results)).isEqualTo("| Kafka 9.8.7, no fsync |");
    }

    @Test
    void aWriteRowHasARatioAndABatchSizeForEachKafka() throws IOException {
        var results = read(
                produce("synced", 60, ""),
                produce("kafka", 30, "").replace("{", "{\"batch_size\":131072,"),
                produce("kafka-fsync", 20, "").replace("{", "{\"batch_size\":1000000,"));

        assertThat(ResultTable.format(results))
                .anyMatch(line -> line.endsWith("| 30 (30–30): **win** 2.00× | 20 (20–20): **win** 3.00× |"))
                .contains("|  | `batch.size` | – | 131072 | 1000000 |");
        assertThat(Pages.update("| A | | | | | <!-- produce-300p value kafka-fsync --> |", results))
                .startsWith("| A | On | 60 | 20 | **win** 3.00× |");
    }

    @Test
    void roundsWithDifferentOptionsAreNeverMerged() throws IOException {
        var measured = read(produce("synced", 10, "--warm-up=0"), produce("synced", 20, "--warm-up=60"));

        assertThat(measured).hasSize(2);
    }

    @Test
    void invalidLineIsRejectedWithItsLineNumber() {
        String invalidName = produce("kafka", 1, "").replace("produce-300p", "not a name");
        for (String line : List.of("{\"workload\":", "[]", invalidName)) {
            assertThatThrownBy(() -> read(produce("kafka", 1, ""), "", line))
                    .hasMessageContaining("line 3: not a result");
        }
    }

    private List<Measurement> read(String... lines) throws IOException {
        return Measurement.read(Files.write(directory.resolve("results.jsonl"), List.of(lines)));
    }

    private static String produce(String variant, double value, String option) {
        return ("{'workload':'produce-300p','variant':'%s','value':%s,'unit':'MB/s','broker_cpu_s_per_gb':2,"
                        + "'options':['%s']}")
                .replace('\'', '"')
                .formatted(variant, value, option);
    }
}
