package io.flotilla.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.bench.scale.ScaleCommand;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Repository;
import io.flotilla.testkit.internal.FreePorts;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** The smallest run of {@code bench.sh scale}. */
@Tag("process")
class ScaleBenchmarkTest {
    @Test
    void everyOperationOfOneNodeCompletes(@TempDir Path work) {
        StringWriter out = new StringWriter();

        int code = new CommandLine(new ScaleCommand())
                .setOut(new PrintWriter(out, true))
                .execute(
                        "--nodes=1",
                        "--size=20",
                        "--one-size",
                        "--flotilla-only",
                        "--heap-mib=256",
                        "--jvm-option=-XX:TieredStopAtLevel=1",
                        "--base-port=" + FreePorts.takeConsecutive(3),
                        "--flotilla-lib=" + NodeProcess.distribution(),
                        "--bench-lib=" + Repository.ROOT.resolve("bench/target/flotilla/lib"),
                        "--launcher=" + Repository.ROOT.resolve("scripts/flotilla"),
                        "--kafka=" + work,
                        "--work=" + work);

        assertThat(code).as(out.toString()).isZero();
        assertThat(out.toString().lines().filter(line -> line.startsWith("| `")))
                .hasSize(11)
                .allMatch(row -> row.matches(".* flotilla-20 \\| [0-9.]+ \\|.*"));
        assertThat(work).isEmptyDirectory();
    }
}
