package io.flotilla.bench.runner;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class RunnerTest {
    @Test
    void contendersTakeTurnsToStartAndKeepTheirOwnResults() throws IOException {
        List<Integer> order = new ArrayList<>();

        List<Series> results = Runner.alternate(List.of(10, 20, 30), 2, (contender, round) -> {
            order.add(contender);
            return new Figure(contender + round, 0);
        });

        assertThat(order).containsExactly(10, 20, 30, 20, 30, 10);
        assertThat(results).extracting(Series::range).containsExactly("11.0-12.0", "21.0-22.0", "31.0-32.0");
    }

    @ParameterizedTest
    @CsvSource({"MB/s, 4.00", "ms, 0.25"})
    void aRatioAboveOneMeansThatTheFirstIsBetter(String unit, String ratio) {
        StringWriter out = new StringWriter();
        Runner runner = new Runner() {
            @Override
            public Integer call() throws IOException {
                List<Series> results =
                        alternate(List.of(4, 1), 3, (factor, round) -> new Figure(factor * round, round));
                printResult("w", unit, "flotilla", results.get(0), "kafka", results.get(1));
                return 0;
            }
        };

        new CommandLine(runner)
                .setOut(new PrintWriter(out, true))
                .execute("--flotilla-lib=.", "--bench-lib=.", "--kafka=.", "--work=.");

        assertThat(out.toString().lines())
                .containsExactly(
                        "  ranges flotilla=4.0-12.0 kafka=1.0-3.0; CPU s of the nodes flotilla=2.0 kafka=2.0",
                        "result w flotilla=8.0 kafka=2.0 ratio=" + ratio + " unit=" + unit);
    }
}
