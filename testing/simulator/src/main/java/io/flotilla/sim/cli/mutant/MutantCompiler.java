package io.flotilla.sim.cli.mutant;

import io.flotilla.sim.cli.mutant.MutantSources.TestSource;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import javax.tools.FileObject;
import javax.tools.ForwardingJavaFileManager;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.StandardLocation;
import javax.tools.ToolProvider;

/**
 * Compiles the patched files and the tests of mutants in memory, against this process's class path. Not thread-safe;
 * closed by its creator.
 */
final class MutantCompiler implements AutoCloseable {
    private final JavaCompiler compiler;
    /** Caches the contents of the class path's jars across mutants. */
    private final StandardJavaFileManager classes;

    private final Map<TestSource, Map<String, byte[]>> tests = new HashMap<>();

    MutantCompiler() {
        JavaCompiler installed = ToolProvider.getSystemJavaCompiler();
        if (installed == null) {
            throw new IllegalStateException("mutants are compiled; run this on a JDK, not on a JRE");
        }
        this.compiler = installed;
        this.classes = compiler.getStandardFileManager(null, Locale.ROOT, StandardCharsets.UTF_8);
    }

    /**
     * Compiles sources.
     *
     * @param sources Java files by path
     * @return class files by binary name
     */
    Map<String, byte[]> compile(String mutant, Map<String, String> sources) {
        List<SourceText> units = sources.entrySet().stream()
                .map(source -> new SourceText(source.getKey(), source.getValue()))
                .toList();
        return compile("mutant " + mutant, units, List.of());
    }

    /** Compiles a test class and the fixtures that it uses, which scripts/build.sh does not build. */
    Map<String, byte[]> compile(TestSource test) {
        return tests.computeIfAbsent(
                test,
                absent -> compile(test.className(), classes.getJavaFileObjects(test.file()), List.of(test.folder())));
    }

    private Map<String, byte[]> compile(String name, Iterable<? extends JavaFileObject> units, List<Path> sourcePath) {
        try {
            classes.setLocationFromPaths(StandardLocation.SOURCE_PATH, sourcePath);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Output output = new Output(classes);
        StringWriter diagnostics = new StringWriter();
        // Not --release, which lists the JDK's classes again for each task.
        List<String> options = List.of("-proc:none", "-nowarn", "-Xlint:none", "-source", "17", "-target", "17");
        if (!compiler.getTask(diagnostics, output, null, options, null, units).call()) {
            throw new IllegalArgumentException(name + " does not compile any more:\n" + diagnostics);
        }
        return output.compiled();
    }

    @Override
    public void close() {
        try {
            classes.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static final class SourceText extends SimpleJavaFileObject {
        private final String text;

        SourceText(String path, String text) {
            super(URI.create("text:///" + path), Kind.SOURCE);
            this.text = text;
        }

        @Override
        public CharSequence getCharContent(boolean ignoreEncodingErrors) {
            return text;
        }
    }

    /** Collects the compiled classes in memory. */
    private static final class Output extends ForwardingJavaFileManager<StandardJavaFileManager> {
        private final Map<String, ByteArrayOutputStream> written = new TreeMap<>();

        Output(StandardJavaFileManager classes) {
            super(classes);
        }

        @Override
        public JavaFileObject getJavaFileForOutput(
                JavaFileManager.Location location, String className, JavaFileObject.Kind kind, FileObject sibling) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            written.put(className, bytes);
            return new SimpleJavaFileObject(URI.create("bytes:///" + className), kind) {
                @Override
                public OutputStream openOutputStream() {
                    return bytes;
                }
            };
        }

        Map<String, byte[]> compiled() {
            Map<String, byte[]> compiled = new TreeMap<>();
            written.forEach((name, bytes) -> compiled.put(name, bytes.toByteArray()));
            return compiled;
        }
    }
}
