package io.flotilla.architecture;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The Maven reactor on disk: its modules, their sources and their compiled main classes. Stateless. */
final class Reactor {
    private static final Pattern MODULE = Pattern.compile("<module>([^<]+)</module>");

    private Reactor() {}

    /** The nearest ancestor directory whose pom lists modules. */
    static Path root() {
        Path directory = Path.of("").toAbsolutePath();
        while (!isRoot(directory)) {
            directory = directory.getParent();
            if (directory == null) {
                throw new IllegalStateException(
                        "no parent pom above " + Path.of("").toAbsolutePath());
            }
        }
        return directory;
    }

    /** The modules' directories, in the order of the parent pom. Few builds have the harness of Kafka's tests. */
    static List<Path> modules() {
        Path root = root();
        return MODULE.matcher(read(root.resolve("pom.xml")))
                .results()
                .map(match -> root.resolve(match.group(1)))
                .filter(module -> !module.endsWith("kafka-suites"))
                .toList();
    }

    /** Every compiled main class of every module, the ones generated from .proto files included. */
    static JavaClasses mainClasses() {
        return new ClassFileImporter()
                .importPaths(modules().stream()
                        .map(module -> module.resolve("target/classes"))
                        .filter(Files::isDirectory)
                        .toList());
    }

    /** The packages that have a main source file other than package-info. */
    static List<String> sourcePackages() {
        return modules().stream()
                .map(module -> module.resolve("src/main/java"))
                .flatMap(sources -> filesUnder(sources).map(sources::relativize))
                .filter(file -> file.toString().endsWith(".java") && !file.endsWith("package-info.java"))
                .map(file -> file.getParent().toString().replace('/', '.'))
                .distinct()
                .toList();
    }

    /** The packages that contain a class other than package-info. */
    static List<String> packagesOf(JavaClasses classes) {
        return classes.stream()
                .filter(type -> !type.getSimpleName().equals("package-info"))
                .map(JavaClass::getPackageName)
                .distinct()
                .sorted()
                .toList();
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean isRoot(Path directory) {
        Path pom = directory.resolve("pom.xml");
        return Files.isRegularFile(pom) && read(pom).contains("<modules>");
    }

    private static Stream<Path> filesUnder(Path place) {
        if (!Files.exists(place)) {
            return Stream.empty();
        }
        try (Stream<Path> files = Files.walk(place)) {
            return files.filter(Files::isRegularFile).sorted().toList().stream();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
