package io.flotilla.chaos.cluster;

import io.flotilla.chaos.workload.WorkloadCommand;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.testcontainers.containers.BindMode;
import org.testcontainers.containers.Container.ExecResult;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.utility.DockerImageName;
import org.testcontainers.utility.MountableFile;

/** The container that runs the workloads. Closed by its cluster. */
public final class DriverContainer implements AutoCloseable {
    private static final String HISTORY = "/var/lib/flotilla/history.jsonl";
    private static final String STOP_FILE = "/var/lib/flotilla/end";
    private static final String JAR = "/opt/flotilla/workload.jar";

    /** Has the clients of the key-value store. */
    private static final String SIMULATOR_JAR = "/opt/flotilla/simulator.jar";

    /** Runs WorkloadCommand directly: the other chaos subcommands do not link against an earlier release's jars. */
    private static final List<String> JAVA = List.of(
            "java",
            "-Xmx1g",
            "-XX:+UseSerialGC",
            ContainerNode.SHORT_LIVED_JVM,
            "-XX:SharedArchiveFile=/opt/flotilla/classes.jsa",
            "-Dlogback.configurationFile=logback-workload.xml",
            "-cp",
            "/opt/flotilla/lib/*:" + JAR + ":" + SIMULATOR_JAR,
            WorkloadCommand.class.getName());

    private static final Duration START_TIMEOUT = Duration.ofMinutes(3);
    private static final int END_SECONDS_MAX = 300;
    private static final int POLL_INTERVAL_MS = 100;
    private static final int THREAD_DUMP_SECONDS_MAX = 10;
    private static final String END_OF_THREAD_DUMP = "JNI global refs";

    private final GenericContainer<?> container;
    private final Path history;

    DriverContainer(String image, PrivateNetwork network, String endpoints, Path history, List<String> arguments) {
        this.history = history.toAbsolutePath();
        List<String> command = new ArrayList<>(List.of("--bootstrap-server", endpoints));
        command.addAll(List.of("--history", HISTORY, "--until", STOP_FILE));
        command.addAll(arguments);
        this.container = new GenericContainer<>(DockerImageName.parse(image))
                .withImagePullPolicy(Engine.NEVER_PULL)
                .withNetwork(network.network())
                .withLabel(ContainerNode.LABEL, "driver")
                .withCreateContainerCmdModifier(
                        create -> create.withEntrypoint(JAVA).withHealthcheck(ContainerNode.NO_HEALTH_CHECK))
                .withCopyFileToContainer(MountableFile.forHostPath(jar("flotilla-chaos-tests"), 0644), JAR)
                .withCopyFileToContainer(MountableFile.forHostPath(jar("flotilla-simulator"), 0644), SIMULATOR_JAR)
                .withFileSystemBind(this.history.toString(), HISTORY, BindMode.READ_WRITE)
                .withCommand(command.toArray(String[]::new))
                .waitingFor(Wait.forLogMessage(".*" + WorkloadCommand.UNDER_WAY + ".*\\n", 1)
                        .withStartupTimeout(START_TIMEOUT));
    }

    /** The jar of a module that the image does not hold. */
    private static Path jar(String module) {
        try {
            Path self = Path.of(DriverContainer.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
            Path lib = Files.isDirectory(self) ? self.resolveSibling("flotilla").resolve("lib") : self.getParent();
            try (var files = Files.list(lib)) {
                return files.filter(file -> file.getFileName().toString().matches(module + ".*\\.jar"))
                        .findFirst()
                        .orElseThrow(() -> new NoSuchFileException(lib + "/" + module + ".jar"));
            }
        } catch (IOException | URISyntaxException e) {
            throw new IllegalStateException(
                    "cannot find the jar of " + module + "; run: mvn -q package -DskipTests", e);
        }
    }

    /** Starts the load and waits until records are acknowledged. */
    public void start() throws IOException {
        Files.write(history, new byte[0]);
        // The file is world-writable only until the container, which runs as another user, has opened it.
        Files.setPosixFilePermissions(history, PosixFilePermissions.fromString("rw-rw-rw-"));
        try {
            container.start();
        } finally {
            Files.setPosixFilePermissions(history, PosixFilePermissions.fromString("rw-r--r--"));
        }
    }

    public boolean isRunning() {
        return container.isRunning();
    }

    /** Stops the load and waits for its final read. */
    public void end() throws IOException, InterruptedException {
        ExecResult touched = container.execInContainer("touch", STOP_FILE);
        if (touched.getExitCode() != 0) {
            throw new IOException("cannot signal the driver to stop: " + touched.getStderr());
        }
        for (int ms = 0; container.isRunning() && ms < END_SECONDS_MAX * 1_000; ms += POLL_INTERVAL_MS) {
            TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
        }
        if (container.isRunning()) {
            throw new IOException("the driver did not exit within " + END_SECONDS_MAX + " s; its output:\n"
                    + logWithThreadDump().replace("\t", "    "));
        }
    }

    private String logWithThreadDump() throws InterruptedException {
        container
                .getDockerClient()
                .killContainerCmd(container.getContainerId())
                .withSignal("QUIT")
                .exec();
        for (int seconds = 0; !log().contains(END_OF_THREAD_DUMP) && seconds < THREAD_DUMP_SECONDS_MAX; seconds++) {
            TimeUnit.SECONDS.sleep(1);
        }
        return log();
    }

    public String log() {
        return container.getContainerId() == null ? "" : container.getLogs();
    }

    @Override
    public void close() {
        container.stop();
    }
}
