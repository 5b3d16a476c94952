package io.flotilla.bench.scale;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.failover.SteadyLoad;
import org.junit.jupiter.api.Test;

class ScaleTableTest {
    private static final ScaleTable.Run SMALL = new ScaleTable.Run(Variant.SYNCED, 100);
    private static final ScaleTable.Run LARGE = new ScaleTable.Run(Variant.SYNCED, 1_000);

    private final ScaleTable table = new ScaleTable();

    @Test
    void missedTargetsAreBoldAndMarginalHeapOmitsFixedCosts() {
        table.add(Operation.CREATE, SMALL, cost(10, 500 + 1_000, 2));
        table.add(Operation.CREATE, LARGE, cost(130, 500 + 100, 4));
        table.add(Operation.CREATE, new ScaleTable.Run(Variant.KAFKA, 100), cost(40, 0, 1));

        assertThat(table.ratios(100)).endsWith("| `create` | **13.00×** | 1.00× | 2.00× | **4.00×** | 500 |");
    }

    @Test
    void aTimeoutIsARowWithoutRatios() {
        table.add(Operation.LEADERS, SMALL, cost(10, 1, 1));
        table.add(Operation.LEADERS, LARGE, Cost.failed("timed out"));

        assertThat(table.costs()).endsWith("| `leaders` | flotilla-1000 | timed out | – | – | – | – | – |");
        assertThat(table.ratios(100)).endsWith("| `leaders` | – | – | – | – | – |");
    }

    private static Cost cost(double ms, double bytesPerUnit, double bystanderMs) {
        return new Cost(ms, 1, 1e6, bytesPerUnit, new SteadyLoad.AckLatency(bystanderMs, 100), "");
    }
}
