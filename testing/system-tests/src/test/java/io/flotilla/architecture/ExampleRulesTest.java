package io.flotilla.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The examples stay short and self-contained. StubLanguagesTest runs them. */
class ExampleRulesTest {
    private static final Path EXAMPLES = Reactor.root().resolve("examples");
    private static final String ALLOWED_IMPORT = "(import|from) (sys|time|concurrent\\.futures|flotilla)( import .*)?"
            + "|import .* from \"flotilla-client\";"
            + "|import (io\\.grpc|com\\.google\\.protobuf|io\\.flotilla\\.proto\\.v1)\\..*";

    static List<Path> programs() throws IOException {
        List<Path> programs = new ArrayList<>();
        for (String language : List.of("python", "node", "java", "grpcurl", "curl")) {
            try (DirectoryStream<Path> files =
                    Files.newDirectoryStream(EXAMPLES.resolve(language), "*.{py,js,java,sh}")) {
                files.forEach(programs::add);
            }
        }
        return programs;
    }

    @ParameterizedTest
    @MethodSource("programs")
    void isShort(Path program) throws IOException {
        // With plain stubs, a program needs its own loop to retry on the next broker.
        int linesMax = program.toString().endsWith(".java") ? 40 : 25;
        assertThat(Files.readAllLines(program))
                .hasSizeLessThanOrEqualTo(linesMax)
                .allMatch(line -> line.length() <= 120);
    }

    @ParameterizedTest
    @MethodSource("programs")
    void usesOnlyALibraryOrStubsAndDoesNoRouting(Path program) throws IOException {
        assertThat(Files.readAllLines(program))
                .noneMatch(line -> line.matches("(?i).*(leader|coordinator|MetadataService).*"))
                .filteredOn(line -> line.matches("(import|from) .*"))
                .allMatch(line -> line.matches(ALLOWED_IMPORT));
    }

    @ParameterizedTest
    @MethodSource("programs")
    void hasACommandInTheReadme(Path program) {
        assertThat(EXAMPLES.resolve("README.md")).content().contains("examples/" + EXAMPLES.relativize(program) + " ");
    }
}
