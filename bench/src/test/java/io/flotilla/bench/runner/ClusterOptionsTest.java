package io.flotilla.bench.runner;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class ClusterOptionsTest {
    @ParameterizedTest
    @CsvSource({"1000, -Xss1m, true", "1, -Xss1m, false", "1000, -XX:TieredStopAtLevel=4, false"})
    void c2IsDisabledWhenCoresAreShortUnlessAnOptionSetsIt(int nodes, String option, boolean disabled) {
        ClusterOptions options = CommandLine.populateCommand(
                new ClusterOptions(),
                "--flotilla-lib=.",
                "--bench-lib=.",
                "--kafka=.",
                "--work=.",
                "--jvm-option=" + option);
        assertThat(options.disablesC2(nodes)).isFalse();

        options.disableC2WhenShortOfCores();

        assertThat(options.disablesC2(nodes)).isEqualTo(disabled);
    }
}
