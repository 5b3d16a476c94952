package io.flotilla.bench.cluster;

import io.flotilla.bench.load.LoadClients;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The paths and JVM options of a benchmark run.
 *
 * @param flotillaLib the jars of the distribution
 * @param benchLib the jar of the load generators
 * @param kafka the directory with Kafka's jars in lib, and log4j2.properties
 * @param work the directory for node data; a cluster deletes its own after a successful run
 * @param jvmOptions additional options for every node and load generator
 */
public record Home(Path flotillaLib, Path benchLib, Path kafka, Path work, List<String> jvmOptions, Launcher launcher) {
    /** The CPU time of a compiler thread that has exited could not be attributed to the compiler. */
    static final String KEEP_COMPILER_THREADS = "-XX:-UseDynamicNumberOfCompilerThreads";

    /** The command line of a peer's node or of a load generator, with the JVM flags of Kafka's start script. */
    List<String> jvm(String... arguments) {
        List<String> command = new ArrayList<>(List.of(
                java(),
                "-Xms1g",
                "-Xmx1g",
                "-XX:+UseG1GC",
                "-XX:MaxGCPauseMillis=20",
                "-XX:InitiatingHeapOccupancyPercent=35",
                "-XX:+ExplicitGCInvokesConcurrent"));
        command.add(KEEP_COMPILER_THREADS);
        command.addAll(List.of("--sun-misc-unsafe-memory-access=allow", "--enable-native-access=ALL-UNNAMED"));
        command.addAll(jvmOptions);
        command.addAll(List.of(arguments));
        return command;
    }

    /** For Kafka's client, Kafka's jars come first, so that its versions of shared libraries are used. */
    String driverClassPath(LoadClients client) {
        String own = jars(benchLib) + ":" + jars(flotillaLib);
        return client == LoadClients.KAFKA ? jars(kafka.resolve("lib")) + ":" + own : own;
    }

    /** All jars of a folder, as a class path. */
    static String jars(Path folder) {
        return folder.resolve("*").toString();
    }

    /** Sends a diagnostic command to a JVM, and returns its output. */
    static String jcmd(long pid, String... arguments) throws IOException {
        List<String> command =
                new ArrayList<>(List.of(Path.of(java()).resolveSibling("jcmd").toString(), Long.toString(pid)));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    /** The JVM that runs this process. */
    static String java() {
        return ProcessHandle.current().info().command().orElse("java");
    }
}
