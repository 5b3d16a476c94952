package io.flotilla.bench.suite;

import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.runner.ClusterOptions;
import io.flotilla.bench.runner.Runner;
import io.flotilla.bench.runner.SharedWorkload;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;

/**
 * Orders the warm-up and the rounds of rows that share clusters. A row is saved after its last round. A failed row is
 * dropped, and the others continue once the cluster that replaces the failed one is warm. Used by one thread.
 */
final class TableSchedule {
    /** Other rows, new topics and closed connections invalidate code that C2 compiled in the first pass. */
    private static final int PASSES_MIN = 2;

    private static final int PASSES_MAX = 3;

    /** Applies the load. */
    interface Load {
        /** Runs one warm-up pass, and returns whether the JIT compilers were mostly idle. */
        boolean warmUp(TableRow row, Variant variant) throws IOException;

        /** Runs one round, and returns its line of the results file. */
        String measure(TableRow row, Variant variant, int round) throws IOException;

        /** Reports the failure, and discards the variant's cluster. */
        void onFailure(TableRow row, Variant variant, Exception cause) throws IOException;
    }

    private record Pass(TableRow row, Variant variant, int number) {}

    private final Map<TableRow, List<String>> unfinished = new LinkedHashMap<>();
    private final Queue<Pass> passes = new ArrayDeque<>();
    private final Load load;
    private final TableFile file;

    TableSchedule(List<TableRow> rows, Load load, TableFile file) {
        this.load = load;
        this.file = file;
        for (TableRow row : rows) {
            unfinished.put(row, new ArrayList<>());
            row.warmedUp().forEach(variant -> passes.add(new Pass(row, variant, 1)));
        }
    }

    void run(int rounds) throws IOException {
        for (boolean alone : List.of(false, true)) {
            List<TableRow> rows = unfinished.keySet().stream()
                    .filter(row -> (row.workload() instanceof SharedWorkload shared && shared.runsAlone()) == alone)
                    .toList();
            for (int round = 1; round <= rounds; round++) {
                for (TableRow row : rows) {
                    warmUp();
                    measure(row, round, round == rounds);
                }
            }
        }
    }

    private void warmUp() throws IOException {
        for (Pass pass = passes.poll(); pass != null; pass = passes.poll()) {
            try {
                boolean compiled = load.warmUp(pass.row(), pass.variant());
                int passesMin =
                        ClusterOptions.isShortOfCores(pass.row().workload().nodes()) ? 1 : PASSES_MIN;
                if (pass.number() < (compiled ? passesMin : PASSES_MAX)) {
                    passes.add(new Pass(pass.row(), pass.variant(), pass.number() + 1));
                }
            } catch (IOException | RuntimeException e) {
                drop(pass.row(), pass.variant(), e);
            }
        }
    }

    private void measure(TableRow row, int round, boolean last) throws IOException {
        List<String> lines = unfinished.get(row);
        if (lines == null) {
            return;
        }
        for (Variant variant : Runner.inTurn(row.variants(), round)) {
            try {
                lines.add(load.measure(row, variant, round));
            } catch (IOException | RuntimeException e) {
                drop(row, variant, e);
                return;
            }
        }
        if (last) {
            unfinished.remove(row);
            for (String line : lines) {
                file.add(row.name(), line);
            }
        }
    }

    private void drop(TableRow failed, Variant variant, Exception cause) throws IOException {
        load.onFailure(failed, variant, cause);
        unfinished.remove(failed);
        passes.removeIf(
                pass -> pass.row().equals(failed) || pass.variant().server().equals(variant.server()));
        for (TableRow row : unfinished.keySet()) {
            row.warmedUpOn(variant.server()).forEach(cold -> passes.add(new Pass(row, cold, 1)));
        }
    }
}
