package io.flotilla.system.libraries;

import com.google.common.collect.Maps;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Runs the scenarios of network.py and network.js, each on a topic of its own. Closing it kills them. */
final class NetworkPrograms implements AutoCloseable {
    private final TestCluster cluster;
    private final Path folder;
    private final List<ClientProcess> started = new ArrayList<>();

    NetworkPrograms(TestCluster cluster, Path folder) {
        this.cluster = cluster;
        this.folder = folder;
    }

    /** With every interpreter at once, since the scenarios mostly wait. */
    List<ClientProcess> startAll(String scenario, String servers) throws IOException {
        List<ClientProcess> programs = new ArrayList<>();
        for (Interpreter interpreter : Interpreter.values()) {
            programs.add(start(interpreter, "", scenario, servers));
        }
        return programs;
    }

    ClientProcess start(Interpreter interpreter, String environment, String scenario, String servers)
            throws IOException {
        String name = UUID.randomUUID().toString();
        cluster.createTopic(name, 1, cluster.nodes().size());
        String file = interpreter == Interpreter.NODE ? "sdk/node/test/network.js" : "sdk/python/tests/network.py";
        var program = new ClientProcess(
                String.join(" ", "env", environment, interpreter.command, file, scenario, servers, name),
                Files.createTempFile(folder, scenario, ".out"));
        started.add(program);
        return program;
    }

    static List<String> lines(ClientProcess program, String prefix) {
        return program.output().stream().filter(line -> line.startsWith(prefix)).toList();
    }

    static void awaitLines(ClientProcess program, String prefix, int count) {
        Await.untilNoneMissing(ClientProcess.TIMEOUT, () -> {
            program.assertRunning();
            return lines(program, prefix).size() >= count ? "" : count + " lines '" + prefix + "' of " + program;
        });
    }

    /** Waits until each program of the scenario "steady" or "paced" has published and consumed a later record. */
    static void awaitProgress(List<ClientProcess> programs) {
        Maps.toMap(programs, program -> lines(program, "published").size())
                .forEach((program, published) -> awaitLines(program, "consumed " + (published + 2), 1));
    }

    /**
     * The longest call of publish so far in one of those scenarios, without the first, which may start a coordinator.
     */
    static long longestPauseMs(ClientProcess program) {
        return lines(program, "published").stream()
                .skip(1)
                .mapToLong(line -> Long.parseLong(line.split(" ", -1)[2]))
                .max()
                .orElseThrow();
    }

    @Override
    public void close() {
        started.forEach(ClientProcess::close);
    }
}
