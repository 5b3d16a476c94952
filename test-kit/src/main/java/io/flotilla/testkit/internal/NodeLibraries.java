package io.flotilla.testkit.internal;

import com.google.common.io.Resources;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The jars that nodes run from. They are nested in the test kit's jar, where an application's dependency management
 * cannot replace them, and are unpacked once per JVM. Before the kit is packaged, which only Flotilla's own tests see,
 * nodes run from the test's class path. Thread-safe.
 */
record NodeLibraries(String classPath, ClassLoader loader) {
    private static final String FOLDER = "/META-INF/flotilla-node/";
    private static @Nullable NodeLibraries shared;

    static synchronized NodeLibraries get() {
        if (shared == null) {
            shared = load();
        }
        return shared;
    }

    private static NodeLibraries load() {
        ClassLoader application = NodeLibraries.class.getClassLoader();
        URL index = NodeLibraries.class.getResource(FOLDER + "index");
        if (index == null) {
            return new NodeLibraries(System.getProperty("java.class.path"), application);
        }
        try {
            List<Path> jars = unpack(Resources.readLines(index, StandardCharsets.UTF_8));
            return new NodeLibraries(
                    jars.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator)),
                    new NodeClassLoader(jars, application));
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "cannot unpack the node's jars into " + System.getProperty("java.io.tmpdir")
                            + "; set java.io.tmpdir to a writable directory with 100 MB free",
                    e);
        }
    }

    private static List<Path> unpack(List<String> names) throws IOException {
        Path folder = Files.createTempDirectory("flotilla-jars-").toAbsolutePath();
        folder.toFile().deleteOnExit();
        List<Path> jars = new ArrayList<>();
        for (String name : names) {
            Path jar = folder.resolve(name);
            jar.toFile().deleteOnExit();
            try (InputStream nested = NodeLibraries.class.getResourceAsStream(FOLDER + name)) {
                Files.copy(Objects.requireNonNull(nested, () -> "the test kit's jar lacks " + name), jar);
            }
            jars.add(jar);
        }
        return jars;
    }
}
