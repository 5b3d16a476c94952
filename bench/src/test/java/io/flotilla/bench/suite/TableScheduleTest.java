package io.flotilla.bench.suite;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.bench.cluster.Variant;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TableScheduleTest {
    private final List<String> steps = new ArrayList<>();

    @TempDir
    Path directory;

    @Test
    void variantsAlternateAndSustainedRowsRunLast() throws IOException {
        run("", "sustained-1k", "stub-read");

        assertThat(steps)
                .endsWith(
                        "1 stub-read synced",
                        "1 stub-read kafka",
                        "2 stub-read kafka",
                        "2 stub-read synced",
                        "1 sustained-1k synced",
                        "1 sustained-1k kafka",
                        "1 sustained-1k kafka-fsync",
                        "2 sustained-1k kafka",
                        "2 sustained-1k kafka-fsync",
                        "2 sustained-1k synced");
    }

    @Test
    void busyCompilersGetOneMorePass() throws IOException {
        run("", "stub-read");

        assertThat(steps)
                .startsWith(
                        "warm stub-read synced",
                        "warm stub-read kafka",
                        "warm stub-read synced",
                        "warm stub-read kafka",
                        "warm stub-read synced",
                        "1 stub-read synced");
    }

    @Test
    void aFailedRoundDropsItsRowAndTheNewClusterIsWarmedUp() throws IOException {
        List<String> saved = run("2 stub-publish kafka", "stub-publish", "stub-read");

        assertThat(saved).hasSize(4).allMatch(line -> line.contains("stub-read"));
        assertThat(steps)
                .endsWith(
                        "discard kafka",
                        "warm stub-read kafka",
                        "warm stub-read kafka",
                        "2 stub-read kafka",
                        "2 stub-read synced");
    }

    @Test
    void aFailedWarmUpDropsOnlyItsRow() throws IOException {
        List<String> saved = run("warm stub-publish synced", "stub-publish", "stub-read");

        assertThat(saved).hasSize(4).allMatch(line -> line.contains("stub-read"));
        assertThat(steps).filteredOn(step -> step.contains("stub-publish")).hasSize(1);
    }

    /** Runs two rounds, in which only Kafka's compilers become idle, and returns the saved lines. */
    private List<String> run(String failingStep, String... names) throws IOException {
        var runner = new TableSchedule.Load() {
            @Override
            public boolean warmUp(TableRow row, Variant variant) throws IOException {
                step("warm " + row.name() + " " + variant);
                return variant == Variant.KAFKA;
            }

            @Override
            public String measure(TableRow row, Variant variant, int round) throws IOException {
                step(round + " " + row.name() + " " + variant);
                return "{\"workload\":\"" + row.name() + "\"}";
            }

            @Override
            public void onFailure(TableRow row, Variant variant, Exception cause) {
                steps.add("discard " + variant);
            }

            private void step(String step) throws IOException {
                steps.add(step);
                if (step.equals(failingStep)) {
                    throw new IOException(step);
                }
            }
        };
        Path file = directory.resolve("table.jsonl");
        List<TableRow> rows = TableRow.ALL.stream()
                .filter(row -> List.of(names).contains(row.name()))
                .toList();
        new TableSchedule(rows, runner, new TableFile(file)).run(2);
        return Files.readAllLines(file);
    }
}
