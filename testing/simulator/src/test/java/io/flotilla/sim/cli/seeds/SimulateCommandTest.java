package io.flotilla.sim.cli.seeds;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.flotilla.sim.run.Family;
import io.flotilla.sim.run.Outcome;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** Which seeds the command runs, and its verdict on given outcomes. */
@Tag("system")
class SimulateCommandTest {
    private final Map<String, Long> counts = Stream.of(
                    "records acknowledged",
                    "partitions that must be whole in the end",
                    "while faults struck: acknowledged for good",
                    "while faults struck: leader changes",
                    "while faults struck: events that changed something",
                    "gateway: records acknowledged",
                    "groups: commits acknowledged",
                    "groups: commits and stubs' confirmations",
                    "kv: transactions checked",
                    "logs compacted",
                    "mirror: batches copied",
                    "mirror: offsets copied",
                    "mirror: promotions verified",
                    "queues: accepted",
                    "queues: deliveries through a filter",
                    "queues: jobs acknowledged",
                    "queues: records skipped",
                    "remote: objects committed",
                    "schemas: versions added",
                    "settings: responses that differ from the node's file",
                    "settings: stored values changed",
                    "transactions: committed",
                    "trash: deleted logs found",
                    "trash: batches compared",
                    "trash: purges checked",
                    "upgrade: raises")
            .collect(Collectors.toMap(name -> name, name -> 1_000L));
    private final List<Long> ran = new ArrayList<>();
    private final StringWriter output = new StringWriter();
    private LongPredicate redrives = seed -> true;
    private boolean deterministic = true;

    @BeforeEach
    void raiseTheRequiredCounts() {
        Stream.of(Family.values())
                .flatMap(family -> RequiredCounts.of(family).stream())
                .forEach(name -> counts.put(name, 1L));
    }

    @Test
    void aFamilyGetsMoreSeedsUntilOneRaisesARequiredCount() {
        redrives = seed -> seed == 3_000_002;

        assertThat(run("--seeds 1 --features 1")).isZero();
        assertThat(ran).filteredOn(seed -> Family.of(seed) == Family.JOBS).containsExactly(3_000_001L, 3_000_002L);
    }

    @Test
    void runFailsIfARepeatedSeedDiffers() {
        assertThat(run("--seeds 3")).isZero();

        deterministic = false;

        assertThat(run("--seeds 3")).isEqualTo(1);
        assertThat(output.toString()).contains("seed 3: two runs differ");
    }

    @Test
    void featuresRunEveryFamilyWhateverTheFirstSeed() {
        assertThat(run("--seeds 1 --features 1 --from 2000007")).isZero();
        assertThat(ran)
                .containsExactly(
                        7L,
                        1_000_007L,
                        2_000_007L,
                        3_000_007L,
                        4_000_007L,
                        5_000_007L,
                        6_000_007L,
                        7_000_007L,
                        8_000_007L,
                        9_000_007L);
    }

    @ParameterizedTest
    @CsvSource({
        "--from 999999, 999999, 0",
        "--from 3999999, 3999999, 3000000",
        "--from 999999 --mirror, 4999999, 4000000",
        "--from 71999999 --remote, 5999999, 5000000",
        "--from 999999 --settings, 6999999, 6000000",
        "--from 999999 --schemas, 7999999, 7000000",
        "--from 999999 --filters, 8999999, 8000000",
        "--from 999999 --trash, 9999999, 9000000",
        "--from 10999999, 10999999, 11000000"
    })
    void seedsStayInTheirFamily(String options, long first, long second) {
        assertThat(run("--seeds 2 " + options)).isZero();
        assertThat(ran).containsExactly(first, second);
    }

    @ParameterizedTest
    @CsvSource({
        "--seeds 1 --queues, queues: accepted",
        "--seeds 1 --kv, kv: transactions checked",
        "--seeds 1 --jobs, queues: jobs acknowledged",
        "--seeds 1 --mirror, mirror: batches copied",
        "--seeds 1 --from 4000000, mirror: batches copied",
        "--seeds 1 --features 1, mirror: batches copied",
        "--seeds 1 --features 1, queues: jobs redriven",
        "--seeds 1 --remote, remote: objects committed",
        "--seeds 1 --settings, settings: stored values changed",
        "--seeds 1 --schemas, schemas: versions added",
        "--seeds 1 --filters, queues: records skipped",
        "--seeds 1 --trash, trash: deleted logs found",
        "--seeds 20, transactions: committed",
        "--seeds 20, groups: commits acknowledged",
        "--seeds 20, groups: commits and stubs' confirmations",
        "--seeds 20, gateway: records acknowledged",
        "--seeds 20, logs compacted",
        "--seeds 20, upgrade: raises"
    })
    void runFailsIfAFeatureDidNothing(String options, String count) {
        assertThat(run(options)).isZero();

        counts.remove(count);

        assertThat(run(options)).isEqualTo(1);
        assertThat(output.toString()).contains("a feature did nothing: \"" + count);
    }

    @ParameterizedTest
    @CsvSource({
        "--features -1, must be at least 0",
        "--features 1 --queues, --features excludes",
        "--features 1 --kv, --features excludes",
        "--features 1 --jobs, --features excludes",
        "--features 1 --mirror, --features excludes",
        "--features 1 --remote, --features excludes",
        "--features 1 --transactions, --features excludes",
        "--features 1 --trace, --features excludes",
        "--kv --mirror, --kv excludes --mirror",
        "--transactions --jobs, no jobs seed has any",
        "--transactions --from 4000000, no mirror seed has any"
    })
    void contradictoryOptionsAreRefused(String options, String message) {
        assertThat(run(options)).isEqualTo(2);
        assertThat(output.toString()).contains(message);
        assertThat(ran).isEmpty();
    }

    private int run(String options) {
        PrintWriter writer = new PrintWriter(output);
        return new CommandLine(new SimulateCommand(this::outcome))
                .setOut(writer)
                .setErr(writer)
                .execute(("--threads 1 " + options).split(" "));
    }

    private Outcome outcome(long seed) {
        ran.add(seed);
        Map<String, Long> raised = Maps.filterKeys(counts, name -> redrives.test(seed) || !name.endsWith("redriven"));
        var extent = new Outcome.Extent(100_000, 0, deterministic ? 0 : ran.size());
        return new Outcome(seed, extent, raised, Map.of("a", 1, "b", 1, "c", 1), Optional.empty());
    }
}
