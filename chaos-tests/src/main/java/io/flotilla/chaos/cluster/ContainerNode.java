package io.flotilla.chaos.cluster;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.InspectContainerResponse.ContainerState;
import com.github.dockerjava.api.model.HealthCheck;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.testcontainers.containers.BindMode;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.utility.DockerImageName;

/** A node in a container. Its data survives restarts and upgrades. Closed by its cluster. */
public final class ContainerNode {
    static final String LABEL = "io.flotilla.chaos";

    /** Nodes run for seconds, too briefly for the C2 compiler to pay off. */
    static final String SHORT_LIVED_JVM = "-XX:TieredStopAtLevel=1";

    /** The harness asks the nodes itself, and each of the image's checks starts several processes. */
    static final HealthCheck NO_HEALTH_CHECK = new HealthCheck().withTest(List.of("NONE"));

    private static final int EXIT_CODE_OF_SIGKILL = 137;
    private static final int EXIT_CODE_OF_SIGTERM = 143;
    private static final int POLL_INTERVAL_MS = 20;
    private static final int POLLS_MAX = 3_000;

    private final int id;
    private final int size;
    private final PrivateNetwork network;
    private final Map<String, String> overrides;
    private final @Nullable LoopDisk disk;
    private final Setup setup;
    private @Nullable PacketDelay delay;

    /** One per image that the node has run, oldest first. */
    private final List<GenericContainer<?>> containers = new CopyOnWriteArrayList<>();

    /** Adjusts a node's container before it starts. */
    public interface Setup {
        void apply(ContainerNode node, GenericContainer<?> container) throws IOException;
    }

    ContainerNode(
            int id,
            int size,
            PrivateNetwork network,
            Map<String, String> overrides,
            @Nullable LoopDisk disk,
            Setup setup) {
        this.id = id;
        this.size = size;
        this.network = network;
        this.overrides = overrides;
        this.disk = disk;
        this.setup = setup;
    }

    /** Starts the node in a new container of the image, with the data of its stopped container if it has one. */
    public synchronized void startFrom(String image) throws IOException {
        GenericContainer<?> container = new GenericContainer<>(DockerImageName.parse(image))
                .withImagePullPolicy(Engine.NEVER_PULL)
                .withNetwork(network.network())
                .withNetworkAliases(name(id))
                .withEnv(environment(id, size, address()))
                .withEnv(overrides)
                .withLabel(LABEL, "node")
                .withCreateContainerCmdModifier(command -> command.withHostName(name(id))
                        .withIpv4Address(address())
                        .withHealthcheck(NO_HEALTH_CHECK));
        addHostNames(container, size, network);
        setup.apply(this, container);
        if (!containers.isEmpty()) {
            container.withVolumesFrom(container(), BindMode.READ_WRITE);
        } else if (disk != null) {
            container.withFileSystemBind(disk.path().toString(), "/var/lib/flotilla", BindMode.READ_WRITE);
        }
        containers.add(container);
        container.start();
        delayPackets();
    }

    /** Each start gives the container a new network namespace. */
    private synchronized void delayPackets() {
        endDelay();
        if (network.roundTripMs() > 0) {
            delay = new PacketDelay(firewall(), network, network.roundTripMs() / 2.0);
        }
    }

    private void endDelay() {
        if (delay != null) {
            delay.close();
        }
    }

    /**
     * Puts the node names in the hosts file. The engine's DNS server drops a dead node and then queries upstream
     * servers, which an internal network cannot reach, so a lookup would take 20 s.
     */
    static void addHostNames(GenericContainer<?> container, int size, PrivateNetwork network) {
        for (int id = 1; id <= size; id++) {
            container.withExtraHost(name(id), address(id, network));
        }
    }

    static String name(int id) {
        return "node-" + id;
    }

    static String address(int id, PrivateNetwork network) {
        return network.address(10 + id);
    }

    public String address() {
        return address(id, network);
    }

    private static Map<String, String> environment(int id, int size, String address) {
        StringBuilder voters = new StringBuilder();
        StringBuilder controllers = new StringBuilder();
        for (int other = 1; other <= size; other++) {
            String comma = other == 1 ? "" : ",";
            voters.append(comma).append(other).append('@').append(name(other)).append(":9094");
            controllers.append(comma).append(name(other)).append(":9093");
        }
        Map<String, String> environment = new TreeMap<>();
        environment.put("FLOTILLA_NODE_ID", Integer.toString(id));
        environment.put("FLOTILLA_CLUSTER_ID", "chaos");
        environment.put("FLOTILLA_CONTROLLER_QUORUM_VOTERS", voters.toString());
        environment.put("FLOTILLA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS", controllers.toString());
        // Advertise IP addresses to clients, because the admin client on the host cannot resolve the names.
        environment.put(
                "FLOTILLA_ADVERTISED_LISTENERS", "CLIENT://" + address + ":9092,INTERNAL://" + name(id) + ":9093");
        environment.put("FLOTILLA_HEAP", "512m");
        environment.put("FLOTILLA_OPTS", SHORT_LIVED_JVM);
        return environment;
    }

    public int id() {
        return id;
    }

    public String endpoint() {
        return address() + ":9092";
    }

    public LoopDisk disk() {
        return Objects.requireNonNull(disk, "the cluster was started without loop disks");
    }

    /** The returned firewall is valid only until the node's process exits. */
    public Firewall firewall() {
        return new Firewall(pid());
    }

    /** Returns the id of the node's process on the host. */
    public long pid() {
        long pid = Objects.requireNonNull(state().getPidLong());
        if (pid == 0) {
            throw new IllegalStateException("node " + id + " is not running");
        }
        return pid;
    }

    /** Returns a host command that runs the script in a new container with this node's image, user and files. */
    public List<String> shellCommand(String script) {
        List<String> command = new ArrayList<>(List.of("docker", "run"));
        for (int other = 1; other <= size; other++) { // see addHostNames
            command.add("--add-host=" + name(other) + ":" + address(other, network));
        }
        command.addAll(List.of(
                "--rm",
                "--pull=never",
                "--label=" + LABEL + "=shell",
                "--network=" + network.network().getId(),
                "--volumes-from=" + container().getContainerId(),
                "--entrypoint=bash",
                container().getDockerImageName(),
                "-ec",
                script));
        return command;
    }

    /** Returns whether the node has ever been started. */
    public boolean isCreated() {
        return !containers.isEmpty();
    }

    /** Sets how far the node's wall clock is ahead. Requires {@link Capability#FAKE_TIME}. */
    public void setClockOffset(Duration offset) throws IOException, InterruptedException {
        FakeTime.setOffset(container(), offset);
    }

    /** Sends SIGKILL and waits for the exit. */
    public void kill() throws InterruptedException {
        long exitCode = terminate("KILL");
        if (exitCode != EXIT_CODE_OF_SIGKILL) {
            throw new IllegalStateException(
                    "node " + id + " was sent SIGKILL but exited with " + exitCode + ": it was already terminating");
        }
    }

    /** Sends SIGTERM and waits for the controlled shutdown. */
    public void stop() throws InterruptedException {
        long exitCode = terminate("TERM");
        if (exitCode != 0 && exitCode != EXIT_CODE_OF_SIGTERM) {
            throw new IllegalStateException("node " + id + " failed to shut down: exit code " + exitCode);
        }
    }

    private long terminate(String signal) throws InterruptedException {
        docker().killContainerCmd(container().getContainerId())
                .withSignal(signal)
                .exec();
        for (int poll = 0; isRunning(); poll++) {
            if (poll == POLLS_MAX) {
                throw new IllegalStateException("node " + id + " is still running after SIG" + signal);
            }
            TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
        }
        return Objects.requireNonNull(state().getExitCodeLong());
    }

    /** Starts the stopped container again. */
    public void start() {
        docker().startContainerCmd(container().getContainerId()).exec();
        delayPackets();
    }

    /** Suspends the process. The kernel keeps its connections open. */
    public void pause() {
        docker().pauseContainerCmd(container().getContainerId()).exec();
    }

    public void resume() {
        docker().unpauseContainerCmd(container().getContainerId()).exec();
    }

    public boolean isRunning() {
        return Boolean.TRUE.equals(state().getRunning());
    }

    private ContainerState state() {
        return docker().inspectContainerCmd(container().getContainerId()).exec().getState();
    }

    private GenericContainer<?> container() {
        return containers.get(containers.size() - 1);
    }

    private DockerClient docker() {
        return container().getDockerClient();
    }

    /** Returns the node's output, across all restarts and upgrades. */
    public String log() {
        return containers.stream()
                .filter(container -> container.getContainerId() != null)
                .map(GenericContainer::getLogs)
                .collect(Collectors.joining());
    }

    synchronized void close() throws IOException {
        // Close the disk first: a process that is blocked on a frozen file system cannot be killed.
        try {
            if (disk != null) {
                disk.close();
            }
        } finally {
            for (int i = containers.size() - 1; i >= 0; i--) {
                containers.get(i).stop();
            }
            endDelay();
        }
    }
}
