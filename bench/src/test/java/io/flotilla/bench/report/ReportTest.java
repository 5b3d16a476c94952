package io.flotilla.bench.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReportTest {
    @TempDir
    Path directory;

    @Test
    void tableShowsTheMedianTheRangeAndTheRatioToKafka() throws IOException {
        var measured = read(
                produce("synced", 150, "--warm-up=30"),
                produce("kafka", 100, "--warm-up=30"),
                produce("synced", 90.04, "--warm-up=30"),
                produce("synced", 1234, "--warm-up=30"));

        assertThat(ResultTable.format(measured).subList(2, 4))
                .containsExactly(
                        "| `produce-300p` | MB/s | 150 (90–1230) **1.50×** |  | 100 (100–100) |  |",
                        "|  | CPU s/GB | 2 (2–2) **1.00×** |  | 2 (2–2) |  |");
    }

    @Test
    void roundsWithDifferentOptionsAreNeverMerged() throws IOException {
        var measured = read(produce("synced", 10, "--warm-up=0"), produce("synced", 20, "--warm-up=60"));

        assertThat(measured).hasSize(2);
    }

    @Test
    void growthPlotOrdersThePartitionCountsAndIncludesTheDefault() throws IOException {
        var scripts = Plots.scripts(read(
                produce("kafka", 1, "--partitions=3000"),
                produce("kafka", 3, "--partitions=6"),
                produce("kafka", 2, "--warm-up=30")));

        assertThat(scripts).containsOnlyKeys("throughput.svg", "growth.svg");
        assertThat(scripts.get("growth.svg"))
                .contains("6 3.0 3.0 3.0\n300 2.0 2.0 2.0\n3000 1.0 1.0 1.0\n")
                .doesNotContain("connections");
    }

    @Test
    void aLineThatIsNotAResultIsNamed() {
        String gnuplotCommand = produce("kafka", 1, "").replace("produce-300p", "x'; reset; '");
        for (String line : List.of("{\"workload\":", "[]", gnuplotCommand)) {
            assertThatThrownBy(() -> read("{\"workload\":\"machine\"}", "", line))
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
