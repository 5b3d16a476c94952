package io.flotilla.sim.cli.mutant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.sim.run.PlannedFaults;
import io.flotilla.sim.run.Workload;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Every mutant still applies to the current sources. It is compiled only when it runs. */
@Tag("system")
class MutantsTest {
    /** The tests run in the module's folder. */
    private static final MutantSources SOURCES =
            new MutantSources(Path.of("../..").toAbsolutePath().normalize());

    private static final List<String> PATCH = List.of(
            "bug: A test bug.",
            "rule: R0",
            "predicate: None",
            "",
            "@ a/B.java",
            " one",
            "-two",
            "+2",
            "+and more",
            " three");

    @Test
    void everyPatchMatchesAndNamesAnInvariant() {
        assertThat(SOURCES.all()).hasSizeGreaterThanOrEqualTo(18).allSatisfy(mutant -> {
            assertThatCode(() -> SOURCES.changedFiles(mutant)).doesNotThrowAnyException();
            assertThat(mutant.predicate()).isNotEqualToIgnoringCase("none");
        });
    }

    @Test
    void aPatchReplacesItsLines() {
        Mutant mutant = Mutant.parse("test", PATCH);
        assertThat(mutant.sources(file -> "zero\none\ntwo\nthree\nfour\n"))
                .containsExactly(Map.entry("a/B.java", "zero\none\n2\nand more\nthree\nfour\n"));
    }

    @Test
    void patchThatNoLongerMatchesIsRejected() {
        Mutant mutant = Mutant.parse("test", PATCH);
        assertThatThrownBy(() -> mutant.sources(file -> "one\ntwo and a half\nthree\n"))
                .hasMessageContaining("a/B.java no longer contains these lines");
    }

    @Test
    void patchThatMatchesTwiceIsRejected() {
        Mutant mutant = Mutant.parse("test", PATCH);
        assertThatThrownBy(() -> mutant.sources(file -> "one\ntwo\nthree\none\ntwo\nthree\n"))
                .hasMessageContaining("more than once");
    }

    @Test
    void aPatchThatChangesNothingIsRefused() {
        List<String> patch = List.of("bug: b", "rule: r", "predicate: p", "@ a/B.java", " one");
        assertThatThrownBy(() -> Mutant.parse("test", patch)).hasMessageContaining("changes nothing");
    }

    @Test
    void patchWithoutABugLineIsRejected() {
        assertThatThrownBy(() -> Mutant.parse("test", PATCH.subList(1, PATCH.size())))
                .hasMessageContaining("'bug: ...'");
    }

    @Test
    void everyNamedTestExists() {
        assertThat(SOURCES.all())
                .filteredOn(mutant -> !mutant.test().isEmpty())
                .isNotEmpty()
                .allSatisfy(mutant -> assertThat(SOURCES.testOf(mutant).file()).exists());
    }

    @Test
    void workloadLimitsTheSeeds() {
        assertThat(withHeaders("workload: stale-coordinator").seedsFrom(1).limit(5))
                .allMatch(seed -> Workload.of(seed).stale());
        assertThat(withHeaders("workload: groups").seedsFrom(1).limit(20))
                .allMatch(seed -> Workload.of(seed).grouped());
    }

    @Test
    void faultLimitsTheSeedsOfTheWorkload() {
        assertThat(withHeaders("workload: groups", "fault: slow-disks")
                        .seedsFrom(1)
                        .limit(5))
                .allMatch(seed ->
                        Workload.of(seed).grouped() && PlannedFaults.of(seed).contains("slow-disks"));
    }

    @Test
    void faultThatTheWorkloadNeverInjectsIsRejected() {
        assertThatThrownBy(() -> withHeaders("workload: kv", "fault: slow-disks"))
                .hasMessageContainingAll("'slow-disks'", "kv-leader-lost");
    }

    @Test
    void invalidHeadersAreRejected() {
        assertThatThrownBy(() -> withHeaders("workload: queue")).hasMessageContainingAll("'queue'", "queues");
        assertThatThrownBy(() -> withHeaders("seed: 1")).hasMessageContainingAll("'seed'", "workload");
        assertThatThrownBy(() -> withHeaders("test: LogTest")).hasMessageContainingAll("'LogTest'", "Class#method");
    }

    private static Mutant withHeaders(String... headers) {
        return Mutant.parse(
                "test", Stream.concat(Stream.of(headers), PATCH.stream()).toList());
    }

    @Test
    void mutantClassesAreIsolatedFromTheOriginals() throws ReflectiveOperationException {
        String file = "broker/src/main/java/io/flotilla/broker/storage/truncation/EpochEnd.java";
        Mutant mutant = Mutant.parse(
                "test",
                List.of(
                        "bug: b",
                        "rule: r",
                        "predicate: p",
                        "@ " + file,
                        "-    public static final int NO_EPOCH = -1;",
                        "+    public static final int NO_EPOCH = -2;"));
        try (MutantCompiler compiler = new MutantCompiler()) {
            MutantLoader loader = new MutantLoader(compiler.compile("test", SOURCES.changedFiles(mutant)));
            Class<?> changed = loader.loadClass("io.flotilla.broker.storage.truncation.EpochEnd");
            assertThat(changed.getField("NO_EPOCH").getInt(null)).isEqualTo(-2);
            assertThat(loader.loadClass("io.flotilla.broker.replication.isr.LeaderState")
                            .getClassLoader())
                    .isSameAs(loader);
            assertThat(Class.forName("io.flotilla.broker.storage.truncation.EpochEnd")
                            .getField("NO_EPOCH")
                            .getInt(null))
                    .isEqualTo(-1);
        }
    }
}
