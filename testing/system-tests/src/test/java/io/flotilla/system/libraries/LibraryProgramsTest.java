package io.flotilla.system.libraries;

import static io.flotilla.system.libraries.Interpreter.DEBIAN_PYTHON;
import static io.flotilla.system.libraries.Interpreter.MANUAL;
import static io.flotilla.system.libraries.Interpreter.NODE;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.Repository;
import io.flotilla.system.support.Shell;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The libraries' packages, the documented programs and the examples, on one node. */
@Tag("process")
class LibraryProgramsTest {
    private static final String GUIDE = "docs/develop/grpc.md";

    @RegisterExtension
    static final TestCluster CLUSTER =
            TestCluster.ofNodes(1, Map.of("http.api.enable", "true", "transaction.state.log.num.partitions", "1"));

    private final List<ClientProcess> programs = new ArrayList<>();

    @TempDir
    private Path folder;

    @BeforeAll
    static void requireLibraries() {
        Interpreter.requireAll();
    }

    @AfterEach
    void killPrograms() {
        programs.forEach(ClientProcess::close);
    }

    @Test
    void packagesAndAGitUrlInstallElsewhereAndRunTheDocumentedPrograms() throws Exception {
        shell(folder, Repository.ROOT.resolve("sdk/package.sh") + " packages");
        for (Interpreter interpreter : Interpreter.values()) {
            String pip = interpreter.command + " -m pip install --no-index --no-deps --no-build-isolation --target . ";
            List<String> installations = interpreter == NODE
                    ? List.of(
                            "npm install --prefix . --prefer-offline --no-audit --no-update-notifier ../packages/*.tgz")
                    : List.of(
                            pip + "../packages/*.whl",
                            pip + "'git+file://" + Repository.ROOT + "#subdirectory=sdk/python'");
            for (String installation : installations) {
                Path project = Files.createTempDirectory(folder, "project");
                shell(project, installation);

                run(interpreter, project, interpreter.snippet(MANUAL, "Connect"));
                assertThat(run(interpreter, project, interpreter.snippet("README.md", "What it does")))
                        .contains("shipped");
                assertThat(run(interpreter, project, otherSnippets(interpreter)))
                        .containsPattern("(?m)^\\d+$");
            }
        }
    }

    /** Those that LibraryFaultsTest does not run. */
    private static String otherSnippets(Interpreter interpreter) throws IOException {
        String snippets = interpreter.snippet(MANUAL, "Transactions") + interpreter.snippet(MANUAL, "Other calls");
        String connect = interpreter.snippet(MANUAL, "Connect");
        return interpreter == NODE
                ? connect.replace("await client.close();", snippets)
                : connect + snippets.indent(4) + "async def main():\n"
                        + interpreter.snippet(MANUAL, "asyncio").indent(4) + "import asyncio\nasyncio.run(main())\n";
    }

    @Test
    void examplesAndPlainStubProgramsContinueAfterTheirNodeRestarts() throws Exception {
        List.of("events", "elected", "python-input", "node-input").forEach(topic -> CLUSTER.createTopic(topic, 1, 1));
        List.of("python", "curl", "jobs", "python-service", "node-service")
                .forEach(CLUSTER.admin().queues()::createQueue);
        List<String> inputs = List.of("events", "python-input", "node-input", "python", "curl", "jobs");
        List<ClientProcess> services = List.of(
                start("/usr/bin/python3 examples/python/service.py BROKER python-input python-service"),
                start("node examples/node/service.js BROKER node-input node-service"));
        start("/usr/bin/python3 examples/python/consumer.py BROKER events python-group");
        start("/usr/bin/python3 examples/python/worker.py BROKER python");
        start("node examples/node/consumer.js BROKER events node-group");
        start("java -cp 'cli/target/flotilla/lib/*' examples/java/Consumer.java BROKER events java-group");
        start("examples/curl/worker.sh " + CLUSTER.http(1) + " curl");
        start(plainStubs("Consuming in a group"));
        start(plainStubs("Working on a queue"));
        List<ClientProcess> readers = List.copyOf(programs);
        ClientProcess election = start("/usr/bin/python3 examples/python/election.py BROKER elected alice");
        publishAndAwait("before", inputs, readers);
        Await.until("it leads", ClientProcess.TIMEOUT, () -> !election.output().isEmpty());

        CLUSTER.node(1).stop();
        int terms = election.output().size();
        CLUSTER.node(1).start();

        publishAndAwait("after", inputs, readers);
        Await.until(
                "it leads again", ClientProcess.TIMEOUT, () -> election.output().size() > terms + 1);
        services.forEach(ClientProcess::terminate);
        assertThat(services).allMatch(service -> service.awaitExit() == 0);
    }

    private void publishAndAwait(String value, List<String> topics, List<ClientProcess> readers) throws Exception {
        CLUSTER.awaitNodeReady(1);
        for (String topic : topics) {
            start(plainStubs("Retries without duplicates") + " " + topic + " " + value)
                    .finish();
        }
        for (ClientProcess reader : readers) {
            Await.untilNoneMissing(ClientProcess.TIMEOUT, () -> {
                reader.assertRunning();
                return reader.output().toString().contains(value) ? "" : value + " has not reached " + reader;
            });
        }
    }

    /** A program of the gRPC guide. Its optional arguments are a topic and a value to publish. */
    private String plainStubs(String heading) throws IOException {
        String prelude = """
                import grpc, itertools, queue, sys, time
                from flotilla.v1.stream_pb2 import *
                from flotilla.v1.stream_pb2_grpc import *
                topic, value = sys.argv[1:] or ("events", "")
                batches = [[PublishRecord(value=value.encode())]]
                def process(records): print(records, flush=True)
                """;
        return DEBIAN_PYTHON.program(
                folder,
                prelude
                        + withAddress(DEBIAN_PYTHON.snippet(GUIDE, "Connecting"))
                        + DEBIAN_PYTHON.snippet(GUIDE, "Errors")
                        + DEBIAN_PYTHON.snippet(GUIDE, heading).replace("\"orders\"", "topic"));
    }

    private ClientProcess start(String command) throws IOException {
        var program = new ClientProcess(
                command.replace("BROKER", CLUSTER.client(1)), Files.createTempFile(folder, "program", ".out"));
        programs.add(program);
        return program;
    }

    private static String withAddress(String source) {
        return source.replaceAll("127\\.0\\.0\\.1:[\\d.:,]+", CLUSTER.client(1));
    }

    private static String run(Interpreter interpreter, Path project, String source) throws Exception {
        return shell(project, interpreter.program(project, withAddress(source)));
    }

    private static String shell(Path directory, String command) throws Exception {
        Shell.Run run = Shell.run(Map.of("FLOTILLA_SERVERS", CLUSTER.client(1)), "cd " + directory + " && " + command);
        assertThat(run.code()).as("%s%n%s", command, run.output()).isZero();
        return run.output();
    }
}
