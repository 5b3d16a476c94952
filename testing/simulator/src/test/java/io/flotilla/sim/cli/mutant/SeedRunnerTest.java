package io.flotilla.sim.cli.mutant;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A runner applies exactly one mutant at a time, and reuses its classes where it can. */
@Tag("system")
class SeedRunnerTest {
    private static final MutantSources SOURCES =
            new MutantSources(Path.of("../..").toAbsolutePath().normalize());
    private static final String CLASS = "io.flotilla.broker.storage.file.LogFileNames";
    private static final String DIGITS = "    private static final int DIGITS = 20;";
    private static final String UNCHANGED = "00000000000000000007.log";

    private final SeedRunner runner = new SeedRunner();

    @Test
    void changedMethodBodiesAreRedefinedAndRestored() throws ReflectiveOperationException {
        ClassLoader shared = runner.loaderWith(Map.of());
        assertThat(fileName(shared)).isEqualTo(UNCHANGED);

        assertThat(runner.loaderWith(mutant("private static final int DIGITS = 3;")))
                .isSameAs(shared);
        assertThat(fileName(shared)).isEqualTo("007.log");
        assertThat(fileName(getClass().getClassLoader())).isEqualTo(UNCHANGED);
        assertThat(fileName(new SeedRunner().loaderWith(Map.of()))).isEqualTo(UNCHANGED);

        assertThat(fileName(runner.loaderWith(Map.of()))).isEqualTo(UNCHANGED);
    }

    @Test
    void mutantThatAddsAMemberGetsItsOwnClasses() throws ReflectiveOperationException {
        ClassLoader shared = runner.loaderWith(mutant("private static final int DIGITS = 3;"));

        for (String member : List.of("int field;", "void method() {}", "class Nested {}")) {
            ClassLoader own = runner.loaderWith(mutant("private static final int DIGITS = 2; " + member));
            assertThat(fileName(own)).as(member).isEqualTo("07.log");
            assertThat(fileName(shared)).as(member).isEqualTo(UNCHANGED);
        }
        assertThat(runner.loaderWith(Map.of())).isSameAs(shared);
    }

    @Test
    void mutantThatChangesAStaticInitializerGetsItsOwnClasses() throws ReflectiveOperationException {
        ClassLoader shared = runner.loaderWith(Map.of());
        assertThat(fileName(runner.loaderWith(mutant("private static final int DIGITS = Integer.parseInt(\"2\");"))))
                .isEqualTo("07.log");

        // This one only reorders the cases of an enum switch.
        Mutant reordered = SOURCES.named("keep-rejected-isr-change");
        try (MutantCompiler compiler = new MutantCompiler()) {
            assertThat(runner.loaderWith(compiler.compile("test", SOURCES.changedFiles(reordered))))
                    .isNotSameAs(shared);
        }
    }

    private static Map<String, byte[]> mutant(String replacement) {
        Edit edit = new Edit(
                "broker/src/main/java/" + CLASS.replace('.', '/') + ".java", List.of(DIGITS), List.of(replacement));
        try (MutantCompiler compiler = new MutantCompiler()) {
            return compiler.compile(
                    "test", SOURCES.changedFiles(new Mutant("test", "b", "r", "p", "", "", "", List.of(edit))));
        }
    }

    private static Object fileName(ClassLoader loader) throws ReflectiveOperationException {
        return loader.loadClass(CLASS)
                .getMethod("name", long.class, String.class)
                .invoke(null, 7L, ".log");
    }
}
