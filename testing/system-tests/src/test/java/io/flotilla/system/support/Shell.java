package io.flotilla.system.support;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;

/** Runs a bash command and waits for it to exit. */
public final class Shell {
    public static final Path SCRIPTS = Repository.ROOT.resolve("scripts");

    public record Run(int code, String output) {}

    private Shell() {}

    /** @param environment added to the test's environment, from which JAVA_HOME is removed */
    public static Run run(Map<String, String> environment, String command) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(tool("bash").toString(), "-c", "set -euo pipefail; " + command)
                .redirectErrorStream(true);
        builder.environment().remove("JAVA_HOME");
        builder.environment().putAll(environment);
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Run(process.waitFor(), output);
    }

    public static Path tool(String name) {
        return Stream.of("/bin", "/usr/bin")
                .map(folder -> Path.of(folder, name))
                .filter(Files::isExecutable)
                .findFirst()
                .orElseThrow();
    }
}
