package io.flotilla.system.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.Command;
import io.flotilla.system.support.Repository;
import io.flotilla.system.support.Shell;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the image's entry point as a plain process, with the variables of a compose file for a dynamic quorum. */
@Tag("process")
class StorageFormatArgsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    /** Each node's client and HTTP ports. */
    private final List<Integer> ports = FreePorts.take(4);

    /** A controller also binds the port 1000 above its own, which only an address of its own keeps free. */
    private final int controllerPort = FreePorts.take(1).getFirst();

    private final List<Process> nodes = new ArrayList<>();

    @TempDir
    Path folder;

    @BeforeEach
    void layOutTheScriptsAsInTheImage() throws IOException {
        Files.copy(Repository.ROOT.resolve("docker/entrypoint.sh"), folder.resolve("entrypoint.sh"));
        Files.createSymbolicLink(folder.resolve("flotilla"), Shell.SCRIPTS.resolve("flotilla"));
    }

    @AfterEach
    void killNodes() {
        nodes.forEach(node -> node.destroyForcibly().onExit().join());
    }

    @Test
    void initialControllersFormTheQuorumWithItsUsers() throws IOException {
        String arguments = " --initial-controllers 1@%s:AAAAAAAAAAAAAAAAAAAAAQ,2@%s:AAAAAAAAAAAAAAAAAAAAAg\n"
                        .formatted(controller(1), controller(2))
                + " -g --add-scram SCRAM-SHA-256=[name=alice,password=s3cret]";
        start(1, arguments);
        start(2, arguments);

        Await.until("both nodes are ready", TIMEOUT, () -> (log(1) + log(2)).split("is ready", -1).length == 3);
        assertThat(Command.run("users", "--list", "--bootstrap-server", "127.0.0.1:" + ports.getFirst())
                        .output())
                .contains("alice");
    }

    @ParameterizedTest
    @CsvSource({
        "--standalone --feature=kraft.version=1, --feature",
        "--standalone --no-initial-controllers, at most one of",
        "'-I --add-scram=SCRAM-SHA-256=[name=a,password=s3cret]', --initial-controllers",
        "'--add-scram SCRAM-SHA-256=[name=a,password=a s3cret]', --add-scram",
        "--add-scram s3cret, --add-scram number 1"
    })
    void otherArgumentsStopTheNode(String arguments, String problem) throws IOException {
        Process node = start(1, arguments);

        assertThat(node.onExit()).succeedsWithin(TIMEOUT);
        assertThat(node.exitValue()).isEqualTo(1);
        assertThat(log(1)).contains("STORAGE_FORMAT_ARGS", problem).doesNotContain("s3cret");
    }

    @Test
    void variableAloneStopsTheNode() throws Exception {
        Shell.Run run = Shell.run(
                Map.of("STORAGE_FORMAT_ARGS", "--standalone", "FLOTILLA_OPTS", "-version"),
                "cd '" + folder + "'; FLOTILLA_PROPERTIES=file FLOTILLA_LOG_DIRS=data ./entrypoint.sh server");

        assertThat(run.code()).isEqualTo(2);
        assertThat(run.output()).contains("STORAGE_FORMAT_ARGS", "KAFKA_LISTENERS");
    }

    private Process start(int id, String arguments) throws IOException {
        var builder = new ProcessBuilder(folder.resolve("entrypoint.sh").toString(), "server")
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve(id + ".log").toFile());
        String listeners = "PLAINTEXT://127.0.0.1:" + ports.get(id - 1) + ",CONTROLLER://" + controller(id);
        Map<String, String> environment = builder.environment();
        environment.put("STORAGE_FORMAT_ARGS", arguments);
        environment.put("KAFKA_NODE_ID", Integer.toString(id));
        environment.put("KAFKA_PROCESS_ROLES", "broker,controller");
        environment.put("KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS", controller(1) + "," + controller(2));
        environment.put("KAFKA_CONTROLLER_LISTENER_NAMES", "CONTROLLER");
        environment.put("KAFKA_LISTENERS", listeners);
        environment.put("KAFKA_ADVERTISED_LISTENERS", listeners);
        environment.put("KAFKA_LOG_DIRS", folder.resolve("data-" + id).toString());
        environment.put("KAFKA_HEAP_OPTS", "-Xmx256m");
        environment.put("FLOTILLA_HTTP_LISTENER", "127.0.0.1:" + ports.get(id + 1));
        environment.put("FLOTILLA_OPTS", "-XX:TieredStopAtLevel=1");
        nodes.add(builder.start());
        return nodes.getLast();
    }

    private String controller(int id) {
        return "127.0.9." + id + ":" + controllerPort;
    }

    private String log(int id) {
        try {
            return Files.readString(folder.resolve(id + ".log"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
