package io.flotilla.bench.suite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.bench.runner.Results;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TableFileTest {
    @TempDir
    Path directory;

    @Test
    void aRowMeasuredAgainReplacesItsRoundsAndKeepsItsPlace() throws IOException {
        Path file = Files.write(directory.resolve("table.jsonl"), List.of(line("ack-rf3", 1), line("sustained-1k", 2)));

        TableFile table = new TableFile(file);
        table.add("sustained-1k", line("sustained-1k", 3));
        table.add("sustained-1k", line("sustained-1k", 4));

        assertThat(Files.readAllLines(file))
                .containsExactly(line("sustained-1k", 3), line("sustained-1k", 4), line("ack-rf3", 1));
    }

    @Test
    void fileThatIsNotAResultsFileIsNotOverwritten() throws IOException {
        Path file = Files.writeString(directory.resolve("notes.md"), "# Notes");

        assertThatThrownBy(() -> new TableFile(file)).hasMessageContaining("is not a results file");
        assertThat(file).hasContent("# Notes");
    }

    @Test
    void aResultOfAnotherOriginArchivesTheEarlierOnes() throws IOException {
        Path file = Files.write(directory.resolve("table.jsonl"), List.of(line("ack-rf3", 1)));
        String first = Results.toJson(Map.of("workload", "stub-publish"));
        String second = Results.toJson(Map.of("workload", "stub-read"));

        new TableFile(file).add("stub-publish", first);
        new TableFile(file).add("stub-read", second);

        assertThat(Files.readAllLines(file)).containsExactly(first, second);
        assertThat(directory.resolve("table.jsonl.old")).hasContent(line("ack-rf3", 1));
    }

    @Test
    void theCheckedInResultsHoldEveryRowAndNoOther() throws IOException {
        assertThat(Files.readAllLines(Path.of("../docs/benchmarks/results.jsonl")).stream()
                        .map(line -> line.replaceAll(".*\"workload\":\"([^\"]+)\".*", "$1"))
                        .distinct())
                .containsExactlyElementsOf(
                        TableRow.ALL.stream().map(TableRow::name).toList());
    }

    @ParameterizedTest
    @ValueSource(strings = {"README.md", "README.zh-CN.md"})
    void everyHeadlineIsARowOfTheTable(String page) throws IOException {
        var markers = Pattern.compile("<!-- (?!\\S*queue-)(\\S+) .*-->").matcher(Files.readString(Path.of("..", page)));

        assertThat(markers.results().map(marker -> marker.group(1)))
                .isNotEmpty()
                .isSubsetOf(TableRow.ALL.stream().map(TableRow::name).toList());
    }

    private static String line(String row, int value) {
        return "{\"workload\":\"" + row + "\",\"value\":" + value + "}";
    }
}
