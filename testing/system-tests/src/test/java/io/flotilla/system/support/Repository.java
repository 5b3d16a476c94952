package io.flotilla.system.support;

import java.nio.file.Files;
import java.nio.file.Path;

/** Locates the checkout in which the tests run. */
public final class Repository {
    /** The nearest ancestor of the working directory that contains the launcher script. */
    public static final Path ROOT = findRoot(Path.of("").toAbsolutePath());

    private Repository() {}

    private static Path findRoot(Path directory) {
        return Files.exists(directory.resolve("scripts/flotilla")) ? directory : findRoot(directory.getParent());
    }
}
