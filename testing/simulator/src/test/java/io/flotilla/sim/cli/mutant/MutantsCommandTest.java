package io.flotilla.sim.cli.mutant;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** The verdicts on mutants that name a test, in a source tree with one class of the product. */
@Tag("system")
class MutantsCommandTest {
    private static final String SOURCE = "broker/src/main/java/io/flotilla/broker/storage/file/LogFileNames.java";
    private static final String TESTS = """
            package io.flotilla.broker.storage.file;

            import org.junit.jupiter.api.*;

            class NamesTest {
                int length() { return LogFileNames.name(7, "").length(); }

                @Test void asserts() { Assertions.assertEquals(20, length()); }
                @Test void breaksAnInvariant() { io.flotilla.model.error.Invariant.check(length() == 20, "short"); }
                @Test void overlooks() { Assertions.assertTrue(length() > 0); }
                @Test void crashes() { LogFileNames.name(7, "").charAt(19); }
                @Test void wraps() { Assertions.assertDoesNotThrow(this::crashes); }
                @Test void failsToLink() { if (length() < 20) throw new NoSuchMethodError(); }
                @Test void alwaysFails() { Assertions.assertEquals(0, length()); }
                @Test void skips() { Assumptions.assumeTrue(length() < 20); Assertions.fail(); }
            }
            """;

    @TempDir
    Path root;

    private final StringWriter output = new StringWriter();

    @BeforeEach
    void createSourceTree() throws IOException {
        write(SOURCE, Files.readString(Path.of("../..", SOURCE)));
        write("broker/src/test/java/io/flotilla/broker/storage/file/NamesTest.java", TESTS);
    }

    @ParameterizedTest
    @CsvSource({
        "asserts, 0, CAUGHT",
        "breaksAnInvariant, 0, CAUGHT",
        "overlooks, 1, NamesTest#overlooks passes",
        "crashes, 1, not by an assertion: java.lang.StringIndexOutOfBoundsException",
        "wraps, 1, not by an assertion",
        "failsToLink, 1, not by an assertion: java.lang.NoSuchMethodError",
        "alwaysFails, 1, does not pass without the mutant",
        "skips, 1, was skipped",
        "renamed, 1, has no test NamesTest#renamed"
    })
    void onlyAFailedAssertionOfAPassingTestIsACatch(String test, int status, String message) throws IOException {
        addMutant(test);

        assertThat(run()).as("%s", output).isEqualTo(status);
        assertThat(output.toString()).contains(message);
    }

    @Test
    void everyMutantMustBeCaught() throws IOException {
        addMutant("asserts");
        addMutant("overlooks");

        assertThat(run()).isEqualTo(1);
        assertThat(output.toString())
                .contains("mutants: 2, caught: 1, escaped: 1, undecided: 0")
                .containsPattern("(?m)^asserts +\\d+\\.\\d +none +CAUGHT");
    }

    private void addMutant(String test) throws IOException {
        write("testing/simulator/src/main/mutants/" + test + ".mutant", """
                bug: File names are too short.
                rule: none
                predicate: None
                test: NamesTest#%s
                @ %s
                -    private static final int DIGITS = 20;
                +    private static final int DIGITS = 3;
                """.formatted(test, SOURCE));
    }

    private void write(String file, String text) throws IOException {
        Files.createDirectories(root.resolve(file).getParent());
        Files.writeString(root.resolve(file), text);
    }

    private int run() {
        PrintWriter writer = new PrintWriter(output);
        return new CommandLine(new MutantsCommand())
                .setOut(writer)
                .setErr(writer)
                .execute("--sources", root.toString());
    }
}
