package io.flotilla.chaos.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Builds the image of the current build and runs commands for the container tests. Thread-safe. */
final class ImageUnderTest {
    static final String NAME = "flotilla:chaos-test";

    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

    private static boolean built;

    private ImageUnderTest() {}

    /** Builds once per JVM, because the script takes seconds even if nothing has changed. */
    static synchronized void build() throws IOException, InterruptedException {
        if (built) {
            return;
        }
        Path script = ROOT.resolve("scripts/build-image.sh");
        Process build =
                new ProcessBuilder(script.toString(), "--tag", NAME).inheritIO().start();
        assertThat(build.waitFor()).as("exit code of " + script).isZero();
        built = true;
    }

    /** Uses the engine's compose plugin if it is installed, otherwise Debian's docker-compose. */
    static List<String> compose(String project, String file, String... arguments) {
        List<String> command = new ArrayList<>(List.of(
                "bash",
                "-c",
                "if docker compose version >/dev/null 2>&1; then docker compose \"$@\"; else docker-compose \"$@\"; fi",
                "compose",
                "-p",
                project,
                "-f",
                file));
        command.addAll(List.of(arguments));
        return command;
    }

    /** Runs a command in the repository root, expects exit code 0 and returns the output. */
    static String run(Map<String, String> environment, String input, List<String> command)
            throws IOException, InterruptedException {
        Path out = Files.createTempFile("command", ".out");
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(ROOT.toFile())
                .redirectErrorStream(true)
                .redirectOutput(out.toFile());
        builder.environment().putAll(environment);
        Process process = builder.start();
        try (var stdin = process.getOutputStream()) {
            stdin.write(input.getBytes(StandardCharsets.UTF_8));
        }
        int exit = process.waitFor();
        String text = Files.readString(out);
        Files.delete(out);
        assertThat(exit).as(command + "\n" + text).isZero();
        return text;
    }
}
