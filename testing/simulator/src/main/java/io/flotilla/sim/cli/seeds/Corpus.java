package io.flotilla.sim.cli.seeds;

import io.flotilla.sim.run.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A local file of the seeds that have failed, one per line, so that the next run tries them first. It is not checked
 * in, because a seed reproduces a failure only on the same code.
 */
final class Corpus {
    private Corpus() {}

    static List<Long> known(@Nullable Path file) throws IOException {
        if (file == null || !Files.exists(file)) {
            return List.of();
        }
        return Files.readAllLines(file).stream()
                .map(line -> line.split("#", 2)[0].strip())
                .filter(line -> !line.isEmpty())
                .map(Long::valueOf)
                .distinct()
                .toList();
    }

    /** Appends a failing seed, unless the file already has it. */
    static void add(@Nullable Path file, Outcome failed) throws IOException {
        if (file == null || known(file).contains(failed.seed())) {
            return;
        }
        Path folder = file.toAbsolutePath().getParent();
        if (folder != null) {
            Files.createDirectories(folder);
        }
        String why = failed.failure().map(Outcome.Failure::predicate).orElse("");
        Files.writeString(
                file,
                failed.seed() + " # " + why + System.lineSeparator(),
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
    }
}
