package io.flotilla.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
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
        "--flotilla-java-home=missing, missing has no bin/java",
        "--baseline=missing, missing has no flotilla-server jar",
        "--variants=baseline, needs --baseline DIR",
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

    @ParameterizedTest
    @CsvSource({
        "scale --size=9, between 10 and 100000",
        "scale --size=100000, add --one-size",
        "scale --nodes=2, must be 1 or 3",
        "scale leaders --nodes=1, need --nodes 3",
        "scale delete, delete-records",
        "silent-failover --rounds=0, between 1 and 1000",
        "silent-failover --warm-up=601, between 0 and 600",
        "consumer-failover --rounds=0, between 1 and 1000",
        "backlog --warm-up=601, between 0 and 600",
        "distance far --delay-script=., unknown row",
        "kv redis --peers=., unknown service",
        "mirror --records=1, between 1000000 and",
        "queue-latency --duration=0, between 1 and 600",
        "queues --backlog=1 --output=., between 100000 and",
        "remote --history-mib=1 --weed=., between 640 and",
        "run http-pages --secure, only in plaintext",
        "run stub-filter-64 --variants=kafka, only on Flotilla",
        "run idle nothing, unknown workload 'nothing'",
        "silent-failover leader, controller"
    })
    void anInvalidArgumentOfAnySubcommandIsAUsageError(String arguments, String message, @TempDir Path work) {
        StringWriter err = new StringWriter();
        List<String> all = new ArrayList<>(List.of(arguments.split(" ", -1)));
        all.addAll(List.of("--flotilla-lib=.", "--bench-lib=.", "--kafka=.", "--work=" + work));

        assertThat(Main.commandLine().setErr(new PrintWriter(err)).execute(all.toArray(String[]::new)))
                .isEqualTo(2);
        assertThat(err.toString()).contains(message).hasLineCount(2);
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

        assertThat(err.toString()).contains("unknown row 'produce'", "kafka-produce-rf3-json");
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
