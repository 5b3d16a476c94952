package io.flotilla.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MainTest {
    @ParameterizedTest
    @CsvSource({
        "--duration=0, between 1 and 3600",
        "--warm-up=-1, between 0 and 3600",
        "--partitions=0, between 1 and 10000",
        "--connections=1001, between 1 and 1000",
        "--rate=0, between 1 and 1000000",
        "--variants=noop, ack-rf3 has no variant noop",
        "--variants=fast, kafka-fsync"
    })
    void anInvalidOptionFailsBeforeAnyClusterStarts(String option, String message, @TempDir Path work) {
        StringWriter err = new StringWriter();

        int code = Main.commandLine()
                .setErr(new PrintWriter(err))
                .execute("run", "ack-rf3", option, "--flotilla-lib=.", "--bench-lib=.", "--kafka=.", "--work=" + work);

        assertThat(err.toString().lines().findFirst().orElseThrow()).contains(message);
        assertThat(code).isEqualTo(2);
        assertThat(work).isEmptyDirectory();
    }

    @Test
    void anUnknownRowFailsBeforeTheResultsFileIsWritten(@TempDir Path work) {
        StringWriter err = new StringWriter();

        int code = Main.commandLine()
                .setErr(new PrintWriter(err))
                .execute(
                        "table",
                        "produce",
                        "--output=" + work.resolve("table.jsonl"),
                        "--flotilla-lib=.",
                        "--bench-lib=.",
                        "--kafka=.",
                        "--work=" + work);

        assertThat(err.toString()).contains("unknown row 'produce'", "kafka-produce-json");
        assertThat(code).isEqualTo(2);
        assertThat(work).isEmptyDirectory();
    }

    @Test
    void anUnreadableArgumentFileIsAUsageError(@TempDir Path directory) {
        StringWriter err = new StringWriter();

        int code = Main.commandLine().setErr(new PrintWriter(err)).execute("@" + directory);

        assertThat(err.toString())
                .contains("Could not read argument file @" + directory, "write @@ for a literal @")
                .doesNotContain("Exception");
        assertThat(code).isEqualTo(2);
    }
}
