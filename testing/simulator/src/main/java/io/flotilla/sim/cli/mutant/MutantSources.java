package io.flotilla.sim.cli.mutant;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads the mutants, the files that they patch and their tests from the source tree. */
final class MutantSources {
    private static final String FOLDER = "testing/simulator/src/main/mutants";
    private static final String SIMULATOR_TESTS = "testing/simulator/src/test/java";
    private static final String SUFFIX = ".mutant";

    private final Path root;

    /** @param root of the source tree */
    MutantSources(Path root) {
        this.root = root;
    }

    /** Every mutant, sorted by name. */
    List<Mutant> all() {
        try (Stream<Path> files = Files.list(root.resolve(FOLDER))) {
            return files.filter(file -> file.toString().endsWith(SUFFIX))
                    .sorted()
                    .map(MutantSources::mutant)
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the mutants; specify the root of the source tree", e);
        }
    }

    Mutant named(String name) {
        return all().stream()
                .filter(mutant -> mutant.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("unknown mutant '" + name + "'; expected one of "
                        + all().stream().map(Mutant::name).toList()));
    }

    private static Mutant mutant(Path file) {
        String name = String.valueOf(file.getFileName());
        return Mutant.parse(
                name.substring(0, name.length() - SUFFIX.length()),
                read(file).lines().toList());
    }

    /** The patched contents of the files that the mutant changes, by path. */
    Map<String, String> changedFiles(Mutant mutant) {
        return mutant.sources(file -> read(root.resolve(file)));
    }

    /** A test class, and the source folder that holds it and its fixtures. */
    record TestSource(Path folder, Path file) {
        String className() {
            return folder.relativize(file).toString().replace(".java", "").replace(File.separatorChar, '.');
        }
    }

    /** Finds the mutant's test in the module of its first hunk, or else in the simulator. */
    TestSource testOf(Mutant mutant) {
        Path folder = root.resolve(mutant.edits().get(0).file().replaceFirst("/src/main/.*", "/src/test/java"));
        return testIn(folder, mutant)
                .or(() -> testIn(root.resolve(SIMULATOR_TESTS), mutant))
                .orElseThrow(() -> new IllegalArgumentException(
                        folder + " has no test " + mutant.test() + "; update the mutant " + mutant.name()));
    }

    private static Optional<TestSource> testIn(Path folder, Mutant mutant) {
        if (!Files.isDirectory(folder)) {
            return Optional.empty();
        }
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(file -> file.endsWith(mutant.testClass() + ".java"))
                    .filter(file -> read(file).contains("void " + mutant.testMethod() + "("))
                    .findFirst()
                    .map(file -> new TestSource(folder, file));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
