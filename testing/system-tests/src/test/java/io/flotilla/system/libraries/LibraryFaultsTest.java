package io.flotilla.system.libraries;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.flotilla.client.Admin;
import io.flotilla.client.NewTopic;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.Repository;
import io.flotilla.system.support.Shell;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.FreePorts;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the snippets of the manual with Python, asyncio and Node at once, on three secure nodes. They share their
 * topics, groups, queue and lock: each order becomes a job.
 */
@Tag("process")
class LibraryFaultsTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final String PASSWORD = "s3cret:1";
    private static final int BUFFERED_LINES = (32 << 20) / 10_000;

    enum Library {
        DEBIAN_PYTHON(Interpreter.DEBIAN_PYTHON),
        CONDA_PYTHON(Interpreter.CONDA_PYTHON),
        ASYNCIO(Interpreter.CONDA_PYTHON),
        NODE(Interpreter.NODE);

        private final Interpreter interpreter;

        Library(Interpreter interpreter) {
            this.interpreter = interpreter;
        }

        /** For asyncio, adds the keywords that the manual names. */
        String snippet(String heading) throws IOException {
            String source = interpreter.snippet(Interpreter.MANUAL, heading);
            if (this != ASYNCIO) {
                return source;
            }
            String body = source.replaceAll("(for .* in|with) client\\.", "async $0")
                    .replaceAll("client\\.(publish|send|flush|work|keys\\.get|keys\\.put)\\(", "await $0");
            return """
                    import asyncio
                    async def main():
                        async with flotilla.aio.connect(servers, ca=ca, user="app", password=password) as client:
                    %sclient.close()
                    asyncio.run(main())
                    """.formatted(body.indent(8));
        }
    }

    private enum Role {
        PUBLISHER("Publish"),
        SENDER("Publish without waiting"),
        CONSUMER("Consume"),
        TRANSFORMER("Process exactly once"),
        WORKER("Work on a queue"),
        COUNTER("Locks"),
        WATCHER("Keys");

        private final String heading;

        Role(String heading) {
            this.heading = heading;
        }
    }

    private final int basePort = FreePorts.takeConsecutive(30);
    private final String servers =
            "127.0.0.1:%d,127.0.0.1:%d,127.0.0.1:%d".formatted(basePort, basePort + 10, basePort + 20);
    private final Map<String, ClientProcess> programs = new TreeMap<>();
    private Optional<Proxy> proxy = Optional.empty();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    Optional<Proxy.Kind> proxyKind() {
        return Optional.empty();
    }

    /** At least two, so that a lock can pass on. */
    List<Library> libraries() {
        return List.of(Library.DEBIAN_PYTHON, Library.ASYNCIO, Library.NODE);
    }

    /** How long all nodes stay down before they are started. */
    Duration outage() {
        return Duration.ofMinutes(1);
    }

    @AfterEach
    void killEverything() throws Exception {
        programs.values().forEach(ClientProcess::close);
        proxy.ifPresent(Proxy::close);
        Shell.run(Map.of(), Shell.SCRIPTS + "/stop-cluster.sh --kill --dir " + folder.resolve("cluster"));
    }

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void noProgramExitsAndNothingIsLostOrStoredTwice() throws Exception {
        Interpreter.requireAll();
        proxyKind().ifPresent(kind -> Proxy.requirePackages());
        startNodes();
        startProxy();
        try (Admin admin = admin()) {
            createUser(admin);
            assertMistakesFail();
            admin.createTopics(List.of(new NewTopic("orders", 6, 3), new NewTopic("logs", 3, 3)))
                    .forEach(result -> result.orThrow());
            admin.queues().createQueue("emails", 3, 3, Map.of());
        }
        Path slow = slowDown();
        for (Library library : libraries()) {
            for (Role role : Role.values()) {
                start(library, role);
            }
        }
        Files.delete(slow);
        awaitProgress("the start");

        // Each program is connected to one of the three.
        stopNodes("TERM", 1);
        awaitProgress("SIGTERM");
        startNodes();
        stopNodes("KILL", 2);
        awaitProgress("SIGKILL");
        startNodes();
        shell("kill -STOP " + pid(3));
        awaitProgress("a frozen node");
        shell("kill -CONT " + pid(3));
        stopAllNodes();

        slow = slowDown();
        interruptWorkers(libraries(), "TERM");
        for (Library library : libraries()) {
            interruptWorkers(List.of(library), "KILL");
            pauseLockHolder(library);
        }
        Files.delete(slow);
        awaitProgress("interrupted workers and paused lock holders");

        assertNothingLostOrStoredTwice();
    }

    private void startProxy() throws IOException {
        if (proxyKind().isPresent()) {
            Proxy.Kind kind = proxyKind().get();
            List<Proxy.Broker> brokers = IntStream.of(basePort, basePort + 10, basePort + 20)
                    .mapToObj(port -> new Proxy.Broker("127.0.0.1:" + port, "127.0.0.1:" + (port + 3)))
                    .toList();
            String config = kind.example(brokers, Optional.of(folder.resolve("cluster/secrets")));
            proxy = Optional.of(new Proxy(kind, config, folder));
        }
    }

    private String addresses() {
        return proxy.map(Proxy::address).orElse(servers);
    }

    private void assertMistakesFail() throws IOException {
        Path output = folder.resolve("mistakes");
        // These try for 5 s, while the others run.
        for (Library library : libraries()) {
            String command = command(library, Role.PUBLISHER).replace(addresses(), "127.0.0.1:" + (basePort + 9));
            programs.put(name(library, Role.PUBLISHER), new ClientProcess(command, output));
        }
        for (Library library : libraries()) {
            String command = command(library, Role.PUBLISHER);
            assertFails(new ClientProcess(command, output), "topic 'orders' does not exist");
            assertFails(new ClientProcess(command.replace(PASSWORD, "wrong"), output), "SASL_AUTHENTICATION_FAILED");
        }
        programs.values().forEach(program -> assertFails(program, "cannot connect"));
        programs.clear();
    }

    private static void assertFails(ClientProcess program, String error) {
        try (program) {
            assertThat(program.awaitExit()).isEqualTo(1);
            assertThat(program.errors()).contains(error);
        }
    }

    /** The publishers and senders run at a quarter of their rate until the file is deleted, to leave CPU time. */
    private Path slowDown() throws IOException {
        return Files.createFile(folder.resolve("slow"));
    }

    private void stopAllNodes() throws Exception {
        stopNodes("KILL", 1, 2, 3);
        long endNanos = System.nanoTime() + outage().toNanos();
        Map<ClientProcess, Long> residentBefore = Maps.toMap(programs.values(), LibraryFaultsTest::residentMib);
        Map<ClientProcess, Integer> sentBefore =
                Maps.toMap(all(Role.SENDER), sender -> sender.output().size());
        Path flood = Files.createFile(folder.resolve("flood"));
        Await.until("the outage is over", TIMEOUT, () -> System.nanoTime() > endNanos);

        programs.values().forEach(ClientProcess::assertRunning);
        sentBefore.forEach((sender, sent) ->
                assertThat(sender.output().size() - sent).isBetween(BUFFERED_LINES / 2, BUFFERED_LINES));
        residentBefore.forEach((program, mib) ->
                assertThat(residentMib(program) - mib).as(program::toString).isLessThan(128));
        Files.delete(flood);
        startNodes();
        awaitProgress("the outage");
    }

    /** SIGTERM lets a worker finish its job. After SIGKILL, another worker gets it. */
    private void interruptWorkers(List<Library> libraries, String signal) throws Exception {
        List<Path> holds = hold(libraries, Role.WORKER);
        List<ClientProcess> workers = libraries.stream()
                .map(library -> programs.get(name(library, Role.WORKER)))
                .toList();
        for (ClientProcess worker : workers) {
            shell("kill -" + signal + " " + worker.pid());
        }
        for (Path hold : holds) {
            Files.delete(hold);
        }
        if (signal.equals("TERM")) {
            for (ClientProcess worker : workers) {
                assertThat(worker.errors()).contains("holding " + Iterables.getLast(worker.finish()));
                assertThat(worker.errors()).doesNotContainPattern("(?s)holding.*not acknowledged");
            }
        }
        for (Library library : libraries) {
            start(library, Role.WORKER);
        }
    }

    /** It stops between its read and its write, until another holder has counted on. */
    private void pauseLockHolder(Library library) throws Exception {
        ClientProcess holder = programs.get(name(library, Role.COUNTER));
        Files.delete(hold(List.of(library), Role.COUNTER).get(0));
        int counted = output(Role.COUNTER).size();
        Await.until(
                "the lock has passed on", TIMEOUT, () -> output(Role.COUNTER).size() > counted + 1);
        shell("kill -CONT " + holder.pid());
        Await.untilNoneMissing(TIMEOUT, () -> {
            holder.assertRunning();
            return holder.errors().matches("(?s).*holding.*was lost.*") ? "" : "it has not noticed the loss: " + holder;
        });
    }

    /** Returns the files that keep these programs in their next job or count. */
    private List<Path> hold(List<Library> libraries, Role role) throws IOException {
        List<String> names =
                libraries.stream().map(library -> name(library, role)).toList();
        List<Path> flags = new ArrayList<>();
        for (String name : names) {
            flags.add(Files.createFile(folder.resolve("hold-" + name)));
        }
        for (String name : names) {
            Await.until(
                    name + " holds", TIMEOUT, () -> programs.get(name).errors().contains("holding"));
        }
        return flags;
    }

    private void assertNothingLostOrStoredTwice() throws Exception {
        Files.createFile(folder.resolve("stop"));
        for (Role role : List.of(Role.PUBLISHER, Role.SENDER, Role.COUNTER)) {
            assertThat(all(role)).allMatch(program -> program.awaitExit() == 0);
        }
        List<String> orders = output(Role.PUBLISHER);
        for (Role role : List.of(Role.CONSUMER, Role.WORKER)) {
            Await.until(
                    role + " has seen every order",
                    TIMEOUT,
                    () -> Set.copyOf(output(role)).equals(Set.copyOf(orders)));
        }
        assertThat(stored("orders")).isEqualTo(orders);
        assertThat(stored("emails")).isEqualTo(orders);
        assertThat(stored("logs")).isEqualTo(output(Role.SENDER));

        List<String> counts = IntStream.rangeClosed(1, output(Role.COUNTER).size())
                .mapToObj(String::valueOf)
                .toList();
        assertThat(output(Role.COUNTER)).containsExactlyInAnyOrderElementsOf(counts);
        for (ClientProcess watcher : all(Role.WATCHER)) {
            Await.until(
                    "the watcher has caught up", TIMEOUT, () -> watcher.output().contains(Iterables.getLast(counts)));
            assertThat(counts).endsWith(watcher.output().toArray(String[]::new));
        }
        System.out.printf(
                "verdict: %d orders, consumed %d times and run %d times; the counter is at %d%n",
                orders.size(), output(Role.CONSUMER).size(), output(Role.WORKER).size(), counts.size());
    }

    private void awaitProgress(String after) {
        long startNanos = System.nanoTime();
        var printing = Sets.difference(Set.copyOf(programs.values()), Set.copyOf(all(Role.TRANSFORMER)));
        Maps.toMap(printing, program -> program.output().size())
                .forEach((program, lines) -> Await.untilNoneMissing(TIMEOUT, () -> {
                    programs.values().forEach(ClientProcess::assertRunning);
                    return program.output().size() > lines + 2 ? "" : "no progress after " + after + ": " + program;
                }));
        System.out.printf(
                "recovery: all programs ran %.1f s after %s%n", (System.nanoTime() - startNanos) / 1e9, after);
    }

    private void start(Library library, Role role) throws IOException {
        String name = name(library, role);
        var program = new ClientProcess(command(library, role), folder.resolve(name + ".out"));
        programs.put(name, program);
        // If all started at once, a small machine could not complete their handshakes within connect's 5 s.
        Await.until(name + " is connected", TIMEOUT, () -> {
            program.assertRunning();
            return program.errors().contains("connected");
        });
    }

    private String command(Library library, Role role) throws IOException {
        return command(library, name(library, role), library.snippet(role.heading));
    }

    private String command(Library library, String name, String source) throws IOException {
        String prelude = library == Library.NODE
                ? "import '" + Repository.ROOT.resolve("sdk/node/test/scenario.js") + "';\n"
                : "from scenario import *\n";
        return String.join(
                " ",
                "env PYTHONPATH=sdk/python:sdk/python/tests",
                library.interpreter.program(folder, prelude + source),
                name,
                folder.toString(),
                addresses(),
                folder + "/cluster/secrets/ca.pem",
                PASSWORD);
    }

    private static String name(Library library, Role role) {
        return (library + "-" + role).toLowerCase(Locale.ROOT);
    }

    private List<ClientProcess> all(Role role) {
        return libraries().stream()
                .map(library -> programs.get(name(library, role)))
                .toList();
    }

    private List<String> output(Role role) {
        return all(role).stream()
                .flatMap(program -> program.output().stream())
                .sorted()
                .toList();
    }

    private List<String> stored(String topic) throws IOException {
        String source = "for record in client.read('" + topic + "'): print(record.text.strip())";
        try (var reader = new ClientProcess(command(Library.DEBIAN_PYTHON, "reader", source), folder.resolve(topic))) {
            return reader.finish().stream().sorted().toList();
        }
    }

    private static long residentMib(ClientProcess program) {
        try {
            String status = Files.readString(Path.of("/proc/" + program.pid() + "/status"));
            return Long.parseLong(status.replaceFirst("(?s).*VmRSS:\\s*(\\d+).*", "$1")) >> 10;
        } catch (IOException e) {
            throw new UncheckedIOException(program.toString(), e);
        }
    }

    private Admin admin() throws IOException {
        var config = new Properties();
        config.load(new StringReader(Files.readString(folder.resolve("cluster/secrets/client.properties"))));
        config.put("bootstrap.servers", servers);
        return new Admin(Maps.fromProperties(config));
    }

    private static void createUser(Admin admin) {
        admin.security().setPassword("app", PASSWORD, 4096);
        admin.security()
                .createAcls(Stream.of(
                                Resource.Type.TOPIC,
                                Resource.Type.GROUP,
                                Resource.Type.TRANSACTIONAL_ID,
                                Resource.Type.KEY)
                        .map(type -> new Acl(
                                new ResourcePattern(type, false, "*"),
                                "User:app",
                                Acl.ANY_HOST,
                                AclOperation.ALL,
                                true))
                        .toList());
    }

    /** Starts the nodes that are down, and waits until their replicas are in sync. */
    private void startNodes() throws Exception {
        Path slow = slowDown();
        shell("%s/start-cluster.sh --secure --timeout 240 --dir %s/cluster --base-port %d"
                .formatted(Shell.SCRIPTS, folder, basePort));
        Files.delete(slow);
        try (Admin admin = admin()) {
            Await.until(
                    "all replicas are in sync",
                    TIMEOUT,
                    () -> admin.describeTopics().values().stream()
                            .flatMap(topic -> topic.partitions().stream())
                            .allMatch(partition -> partition.isr().size() == 3));
        }
    }

    private void stopNodes(String signal, int... ids) throws Exception {
        for (int id : ids) {
            ProcessHandle node = ProcessHandle.of(pid(id)).orElseThrow();
            shell("kill -" + signal + " " + node.pid());
            // A zombie counts as alive, but has no command.
            Await.until(
                    "node " + id + " has exited",
                    TIMEOUT,
                    () -> node.info().command().isEmpty());
        }
    }

    private long pid(int id) throws IOException {
        return Long.parseLong(
                Files.readString(folder.resolve("cluster/node-" + id + "/pid")).strip());
    }

    private static void shell(String command) throws Exception {
        Shell.Run run = Shell.run(
                Map.of(
                        "FLOTILLA_HEAP",
                        "512m",
                        "FLOTILLA_OFFSETS_TOPIC_NUM_PARTITIONS",
                        "3",
                        "FLOTILLA_TRANSACTION_STATE_LOG_NUM_PARTITIONS",
                        "3"),
                command);
        assertThat(run.code()).as(run.output()).isZero();
    }
}
