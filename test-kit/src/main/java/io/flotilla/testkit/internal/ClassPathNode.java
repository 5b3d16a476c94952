package io.flotilla.testkit.internal;

import io.flotilla.server.ServerProcess;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A node in a child JVM that runs from {@link NodeLibraries} and exits when the test's JVM does. */
public final class ClassPathNode extends ForkedNode {
    public ClassPathNode(Path folder, Map<String, String> properties) {
        super(folder, properties);
    }

    @Override
    protected List<String> command(Path config) throws IOException {
        // A class path can exceed the length limit of a command line.
        Path arguments = Files.writeString(
                config.resolveSibling("classpath.args"),
                "-cp \"" + NodeLibraries.get().classPath().replace("\\", "\\\\").replace("\"", "\\\"") + "\"\n");
        List<String> command = new ArrayList<>(javaCommand());
        command.addAll(List.of(
                "-XX:TieredStopAtLevel=1",
                "-Dio.netty.jfr.enabled=false",
                // A killed node leaves its unpacked native libraries behind.
                "-Djava.io.tmpdir=" + config.getParent(),
                "-Dslf4j.provider=io.flotilla.testkit.internal.NodeLogProvider",
                "-Dslf4j.internal.verbosity=WARN",
                "@" + arguments,
                ClassPathNode.class.getName(),
                config.toString()));
        return command;
    }

    /** The entry point of the child JVM. */
    public static void main(String[] args) {
        Thread watchdog = new Thread(ClassPathNode::haltWithParent, "parent-watchdog");
        watchdog.setDaemon(true);
        watchdog.start();
        System.exit(ServerProcess.run(Path.of(args[0]), Map.of(), Map.of()));
    }

    /** The kernel closes the parent's end of stdin however it exits, even on SIGKILL. */
    private static void haltWithParent() {
        try {
            System.in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            Runtime.getRuntime().halt(1);
        }
    }
}
