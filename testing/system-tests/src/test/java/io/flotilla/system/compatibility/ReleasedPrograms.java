package io.flotilla.system.compatibility;

import static io.flotilla.system.libraries.Interpreter.DEBIAN_PYTHON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.Repository;
import io.flotilla.system.support.Shell;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * Runs the examples and the gRPC guide's programs of a release, as git has them, on stubs from that release's schema.
 * Closing it kills them.
 */
final class ReleasedPrograms implements AutoCloseable {
    private static final String IMPORTS = """
            import grpc, itertools, queue, sys, time
            from flotilla.v1.stream_pb2 import *
            from flotilla.v1.stream_pb2_grpc import *
            """;

    private final Path root;
    private final String broker;
    private final List<ClientProcess> running = new ArrayList<>();

    ReleasedPrograms(String commit, Path root, String broker) throws Exception {
        this.root = root;
        this.broker = broker;
        // The Python library has its stubs in sdk/python. Earlier releases told their users to generate them.
        Shell.Run unpacked = Shell.run(Map.of(), """
                set -e -o pipefail; cd '%1$s'
                git archive %2$s $(git ls-tree --name-only %2$s docs examples proto sdk) | tar -x -C '%3$s'
                cd '%3$s'
                ln -s '%1$s/examples/node/node_modules' examples/node/
                [ ! -d sdk/python ] || exit 0
                mkdir -p sdk/python
                protoc -I proto/src/main/proto --python_out=sdk/python --grpc_out=sdk/python \
                  --plugin=protoc-gen-grpc=/usr/bin/grpc_python_plugin proto/src/main/proto/flotilla/v1/*.proto
                """.formatted(Repository.ROOT, commit, root));
        assertThat(unpacked.code()).as(unpacked.output()).isZero();
    }

    /** Starts a program of the folder "examples". The broker is its first argument. */
    ClientProcess example(String runner, String file, String arguments) throws IOException {
        return start(runner + " " + root.resolve("examples").resolve(file) + " " + broker + " " + arguments);
    }

    /** The guide's code under this heading. */
    String snippet(String heading) throws IOException {
        return DEBIAN_PYTHON.snippet(guide().toString(), heading);
    }

    boolean guideHas(String text) throws IOException {
        return Files.readString(guide()).contains(text);
    }

    /** Starts code that uses the guide's stub. Only the address and the names of topics and groups are replaced. */
    ClientProcess onTheGuidesStub(String source, String prefix) throws IOException {
        String errors = guideHas("def retriable(") ? snippet("Errors") : "";
        String program = (IMPORTS + snippet("Connecting") + errors + source)
                .replaceAll("127\\.0\\.0\\.1:[\\d.:,]+", broker)
                .replaceAll("\"(orders|payments|invoices|jobs|billing|shop-1)\"", "\"" + prefix + "-$1\"");
        return start(DEBIAN_PYTHON.program(root, program));
    }

    /** Fails as soon as the program has exited. */
    static void await(ClientProcess program, String what, BooleanSupplier condition) {
        Await.untilNoneMissing(ClientProcess.TIMEOUT, () -> {
            program.assertRunning();
            return condition.getAsBoolean() ? "" : "waiting until " + what + ": " + program;
        });
    }

    private Path guide() {
        return root.resolve("docs/develop/grpc.md");
    }

    private ClientProcess start(String command) throws IOException {
        var program = new ClientProcess(
                "env PYTHONPATH=" + root.resolve("sdk/python") + ":testing/system-tests/src/test/clients " + command,
                Files.createTempFile(root, "program", ".out"));
        running.add(program);
        return program;
    }

    @Override
    public void close() {
        running.forEach(ClientProcess::close);
    }
}
