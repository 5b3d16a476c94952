package io.flotilla.bench.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Starts Flotilla's nodes through scripts/flotilla, so that they have the JVM settings that users get.
 *
 * @param lib the jars of the nodes
 * @param jvmOptions for these nodes only; they override the script's and those common to both systems
 */
public record Launcher(Path script, Path lib, Path javaHome, List<String> jvmOptions) {
    /** A JVM does not start with two collectors selected. */
    private static final List<String> NO_COLLECTOR =
            List.of("-XX:-UseG1GC", "-XX:-UseParallelGC", "-XX:-UseSerialGC", "-XX:-UseZGC");

    /**
     * The command that starts the node in a folder.
     *
     * @param program a class path, main class and arguments to run with a node's JVM settings instead of the node
     */
    List<String> command(Home home, Path folder, String... program) throws IOException {
        List<String> options = new ArrayList<>(List.of(Home.KEEP_COMPILER_THREADS));
        for (String option :
                Stream.concat(home.jvmOptions().stream(), jvmOptions.stream()).toList()) {
            if (option.matches("-XX:\\+Use(G1|Parallel|Serial|Z|Shenandoah)GC")) {
                options.addAll(NO_COLLECTOR);
            }
            options.add(option);
        }
        options.addAll(List.of(program));
        // The script splits FLOTILLA_OPTS at spaces, which an option or the checkout's path may contain.
        options.replaceAll(option -> '"' + option.replace("\\", "\\\\").replace("\"", "\\\"") + '"');
        Path file = Files.write(folder.resolve("jvm.options"), options).toRealPath();
        return List.of(
                "env",
                "JMX_PORT=",
                "KAFKA_JMX_OPTS=",
                "KAFKA_OPTS=",
                "FLOTILLA_HEAP=",
                "JAVA_HOME=" + javaHome,
                "FLOTILLA_LIB=" + lib,
                "FLOTILLA_OPTS=@" + Path.of("").toRealPath().relativize(file),
                script.toString(),
                "server",
                folder.resolve("server.properties").toString());
    }
}
