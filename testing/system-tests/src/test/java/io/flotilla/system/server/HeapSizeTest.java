package io.flotilla.system.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.Repository;
import io.flotilla.system.support.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The heap that the JVM chooses from the launcher's options. It prints its flags and exits, so no node starts. */
@Tag("process")
class HeapSizeTest {
    private static final String KAFKA_START = "kafka/kafka-server-start.sh missing.properties";
    private static final String CONTAINER = "entrypoint.sh server";
    private static final String KAFKA_CONTAINER = "KAFKA_PROCESS_ROLES=broker ";

    @TempDir
    Path folder;

    @BeforeEach
    void layOutTheScriptsAsInTheImage() throws IOException {
        Files.copy(Repository.ROOT.resolve("docker/entrypoint.sh"), folder.resolve("entrypoint.sh"));
        Files.createSymbolicLink(folder.resolve("flotilla"), Shell.SCRIPTS.resolve("flotilla"));
        Files.createSymbolicLink(folder.resolve("kafka"), Shell.SCRIPTS.resolve("kafka"));
    }

    @ParameterizedTest
    @CsvSource({
        "2g, '', 718",
        "1g, '', 360",
        "512g, '', 1024",
        "2g, FLOTILLA_HEAP=1g, 1024",
        "8g, FLOTILLA_OPTS=-Xmx300m, 300",
        "8g, FLOTILLA_OPTS=-XX:MaxRAMPercentage=25, 2048",
        "8g, JAVA_TOOL_OPTIONS=-XX:MaxRAMPercentage=25, 2048"
    })
    void heapFollowsTheMemoryUnlessItIsSet(String memory, String variables, long mebibytes) throws Exception {
        assertThat(flags(memory, variables, "flotilla server file"))
                .containsPattern(flag("MaxHeapSize", mebibytes << 20))
                .containsPattern(flag("InitialHeapSize", mebibytes << 20))
                .containsPattern(flag("UseCompressedOops", true));
    }

    @ParameterizedTest
    @CsvSource({
        "KAFKA_HEAP_OPTS=-XX:MaxRAMPercentage=25, " + KAFKA_START + ", 2048",
        "KAFKA_HEAP_OPTS=-XX:MaxRAMPercentage=25, " + CONTAINER + ", 2048",
        KAFKA_CONTAINER + "KAFKA_HEAP_OPTS=-XX:MaxRAMPercentage=25.0, " + CONTAINER + ", 2048",
        "KAFKA_HEAP_OPTS=\"-Xmx256m -Xms128m -Xmx384m\", " + KAFKA_START + ", 384",
        "KAFKA_HEAP_OPTS=\"-Xms2g -Xmx2g\" FLOTILLA_HEAP=256m, " + KAFKA_START + ", 256",
        KAFKA_CONTAINER + "EXTRA_ARGS=\"-name kafkaServer -loggc -Xmx320m\", " + CONTAINER + ", 320"
    })
    void kafkasVariablesSetTheHeap(String variables, String command, long mebibytes) throws Exception {
        assertThat(flags("8g", variables, command)).containsPattern(flag("MaxHeapSize", mebibytes << 20));
    }

    @ParameterizedTest
    @CsvSource({KAFKA_START, CONTAINER})
    void kafkasOtherJvmOptionsApply(String command) throws Exception {
        String variables = KAFKA_CONTAINER + "KAFKA_HEAP_OPTS=-XX:MaxDirectMemorySize=100m"
                + " KAFKA_JVM_PERFORMANCE_OPTS='-server -XX:+UseParallelGC' KAFKA_GC_LOG_OPTS=-Xlog:gc";

        assertThat(flags("8g", variables, command))
                .containsPattern(flag("MaxDirectMemorySize", 100 << 20))
                .contains("Using Parallel");
    }

    @ParameterizedTest
    @CsvSource({"2g, 226", "64g, 1024"})
    void threeLocalNodesShareTheMemory(String memory, long mebibytes) throws Exception {
        String options = "FLOTILLA_OPTS=\"$(. " + Shell.SCRIPTS + "/lib.sh; shared_heap_options 3)\"";

        assertThat(flags(memory, options, "flotilla server file"))
                .containsPattern(flag("MaxHeapSize", mebibytes << 20));
    }

    @Test
    void daemonGetsOnlyTheUsersCollector() throws Exception {
        Shell.Run run = run("KAFKA_JVM_PERFORMANCE_OPTS=-XX:+UseParallelGC JDK_JAVA_OPTIONS=-XX:+PrintVMOptions"
                + " ./kafka/kafka-server-start.sh -daemon missing.properties");

        assertThat(run.output()).contains("ExitOnOutOfMemoryError").doesNotContain("UseG1GC");
    }

    private static String flag(String name, Object value) {
        return " " + name + " += " + value + " ";
    }

    private String flags(String memory, String variables, String command) throws Exception {
        Shell.Run run = run("export FLOTILLA_OPTS= " + variables + "; FLOTILLA_OPTS+=' -XX:MaxRAM=" + memory
                + " -XX:+PrintFlagsFinal -version'; ./" + command);
        assertThat(run.code()).as(run.output()).isZero();
        return run.output();
    }

    private Shell.Run run(String command) throws Exception {
        return Shell.run(
                Map.of("FLOTILLA_HEAP", "", "FLOTILLA_PROPERTIES", "server.properties", "FLOTILLA_LOG_DIRS", "data"),
                "cd '" + folder + "'; " + command);
    }
}
