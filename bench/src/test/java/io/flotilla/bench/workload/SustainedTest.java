package io.flotilla.bench.workload;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class SustainedTest {
    @Test
    void missingDiskSpaceIsReportedWithTheAmountNeeded() throws IOException {
        Sustained row = (Sustained) Workloads.named("sustained-1k");

        row.requireFree(Path.of("work"), 48_000_000_000L);
        assertThatThrownBy(() -> row.requireFree(Path.of("work"), 47_900_000_000L))
                .hasMessageStartingWith("sustained-1k needs 48 GB of free disk, but work has 47 GB");
    }
}
