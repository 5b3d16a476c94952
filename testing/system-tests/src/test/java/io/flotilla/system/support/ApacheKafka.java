package io.flotilla.system.support;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Runs the programs of Apache Kafka that scripts/test.sh downloads. */
public final class ApacheKafka {
    public enum Version {
        NEWEST,
        /** Runs Connect and MirrorMaker. */
        PREVIOUS
    }

    /** Starts a JVM for released jars. Verifying their bytecode would take a fifth of the CPU time of its start. */
    public static final String JAVA =
            "java -XX:+UseSerialGC -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote";

    private ApacheKafka() {}

    public static void assumeDownloaded() {
        assumeTrue(
                Files.isDirectory(Repository.ROOT.resolve("target/kafka/old")) || System.getenv("CI") != null,
                "Kafka's jars are missing; scripts/test.sh --all downloads them");
    }

    /** @param command a main class and its arguments, in the shell's syntax */
    public static ClientProcess start(Path folder, String command) throws IOException {
        return start(
                command.contains("org.apache.kafka.connect.") ? Version.PREVIOUS : Version.NEWEST, folder, command);
    }

    public static ClientProcess start(Version version, Path folder, String command) throws IOException {
        assumeDownloaded();
        String first = version == Version.PREVIOUS ? "target/kafka/previous/*:" : "";
        return new ClientProcess(
                JAVA + " -Xmx512m -cp '" + first + "target/kafka/lib/*' " + command,
                Files.createTempFile(folder, "kafka", ".out"));
    }

    /** Runs a tool of org.apache.kafka.tools to its end, and returns its output. */
    public static String tool(Path folder, String command) throws IOException {
        try (ClientProcess tool = start(folder, "org.apache.kafka.tools." + command)) {
            return String.join("\n", tool.finish());
        }
    }
}
