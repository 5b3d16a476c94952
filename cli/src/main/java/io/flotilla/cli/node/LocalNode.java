package io.flotilla.cli.node;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The single node on loopback that {@code flotilla server} runs when it is given no file. */
final class LocalNode {
    private LocalNode() {}

    /** Its server.properties, which may not exist yet. */
    static Path file() {
        return file(System.getenv());
    }

    /**
     * The file of a process that was started without one; empty if its environment cannot be read. Without /proc, as on
     * macOS, assumes that it has this process's environment.
     */
    static Optional<Path> fileOf(ProcessHandle process) {
        if (!Files.exists(Path.of("/proc/self"))) {
            return Optional.of(file());
        }
        try {
            byte[] variables = Files.readAllBytes(Path.of("/proc", Long.toString(process.pid()), "environ"));
            return Optional.of(file(Stream.of(new String(variables, StandardCharsets.UTF_8).split("\0"))
                    .map(variable -> variable.split("=", 2))
                    .filter(pair -> pair.length == 2)
                    .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1], (first, second) -> first))));
        } catch (IOException exited) {
            return Optional.empty();
        }
    }

    private static Path file(Map<String, String> environment) {
        String state = environment.getOrDefault("XDG_STATE_HOME", "");
        String home = environment.getOrDefault("HOME", System.getProperty("user.home"));
        return (state.isEmpty() ? Path.of(home, ".local", "state") : Path.of(state))
                .resolve("flotilla/local/server.properties")
                .toAbsolutePath();
    }

    /** Writes the file unless it exists. */
    static void create() throws IOException {
        Path file = file();
        if (Files.exists(file)) {
            return;
        }
        Files.createDirectories(file.resolveSibling("data"));
        Files.writeString(
                file, """
                # Written once by 'flotilla server'; edit freely. 'flotilla config keys' lists what can be set.
                process.roles=broker,controller
                node.id=1
                cluster.id=local
                listeners=CLIENT://127.0.0.1:9092,INTERNAL://127.0.0.1:9093
                controller.quorum.voters=1@127.0.0.1:9094
                controller.quorum.bootstrap.servers=127.0.0.1:9093
                http.api.enable=true
                log.dirs=%s
                """.formatted(file.resolveSibling("data").toString().replace("\\", "\\\\")));
    }
}
