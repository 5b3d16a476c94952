package io.flotilla.system.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ObjectArrays;
import io.flotilla.system.hosts.SshHosts.Result;
import io.flotilla.system.support.Release;
import io.flotilla.system.support.Shell;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Upgrades three hosts over ssh from 1.1.0, under load from that release's clients. */
@Tag("process")
class UpgradeHostsTest {
    @RegisterExtension
    static final SshHosts HOSTS = SshHosts.of(3);

    private static final String BOOTSTRAP = "--bootstrap-server=host1:9092,host2:9092,host3:9092";
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** Makes a host's Java look like version 17 to the scripts. */
    private static final String OLDER_JAVA = """
            mkdir -p jre/bin
            printf '#!/bin/sh\\nexec java "$@"\\n' >jre/bin/java
            chmod +x jre/bin/java
            echo 'JAVA_VERSION="17.0.1"' >jre/release
            echo 'export JAVA_HOME=~/jre' >.bashrc
            """;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path folder;

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void aBrokenPackageIsRolledBackAndAGoodOneCausesNoClientError() throws Exception {
        Path release = Release.of(Release.SIXTH).directory();
        succeeded(HOSTS.script(release + "/scripts/start-cluster.sh", "--hosts", HOSTS.names(), "--timeout", "180"));
        succeeded(HOSTS.flotilla("", "topics", BOOTSTRAP, "--create", "--topic=t", "--partitions=3"));
        String released = packageOn(1);

        Process consumer = client(release, "console-consumer", "--from-beginning");
        Process producer = client(release, "console-producer");
        ScheduledExecutorService load = Executors.newSingleThreadScheduledExecutor();
        List<String> sent = new ArrayList<>();
        try {
            PrintWriter lines = new PrintWriter(producer.outputWriter(), true);
            Runnable send = () -> {
                sent.add("record " + sent.size());
                lines.println(sent.get(sent.size() - 1));
            };
            Future<?> sending = load.scheduleAtFixedRate(send, 0, 50, TimeUnit.MILLISECONDS);
            Await.until("records flow", TIMEOUT, () -> !consumed().isEmpty());

            Result partial = HOSTS.script("upgrade-cluster.sh", "--hosts", "host1,host2");
            assertThat(partial.output()).contains("nothing was changed: controller 3 is on none of these hosts");

            succeeded(HOSTS.on(3, OLDER_JAVA));
            assertThat(upgrade().output())
                    .contains("host3: upgrade-cluster.sh: found only Java 17", "no node was restarted");
            succeeded(HOSTS.on(3, "rm .bashrc"));

            assertThat(upgradeWithOptions("-XX:-UseBiasedLocking").output())
                    .contains("UseBiasedLocking", "no node was restarted: Java on host1 refuses");
            assertThat(upgradeWithOptions("-XX:MaxRAMFraction=2").output())
                    .contains("MaxRAMFraction", "no node was restarted: Java on host1 refuses");

            Result broken = upgrade("--package", brokenPackage(release).toString());
            assertThat(broken.exitCode()).as(broken.output()).isEqualTo(1);
            assertThat(broken.output())
                    .contains("node 1 exited", "was rolled back and is in sync; upgraded nodes: none");
            assertThat(packageOn(1)).isEqualTo(released);

            assertThat(succeeded(upgrade())).contains("upgraded 3 of 3 nodes");
            assertThat(List.of(packageOn(1), packageOn(2), packageOn(3))).doesNotContain(released);
            assertThat(succeeded(upgrade())).contains("every node already runs");

            sending.cancel(false);
            load.submit(lines::close).get();
            assertThat(producer.waitFor()).isZero();
            Await.until("every record is consumed", TIMEOUT, () -> consumed().size() >= sent.size());
            assertThat(consumed().stream().sorted().toList())
                    .isEqualTo(sent.stream().sorted().toList());
            assertThat(Files.readString(folder.resolve("console-producer.errors")))
                    .isEqualTo("sent " + sent.size() + " records to t\n");
            assertThat(Files.readString(folder.resolve("console-consumer.errors")))
                    .isEmpty();
        } finally {
            load.shutdownNow();
            producer.destroyForcibly();
            consumer.destroyForcibly();
        }
    }

    private Result upgradeWithOptions(String options) throws IOException {
        Path script = Files.writeString(
                folder.resolve("upgrade.sh"),
                "#!/bin/sh\nFLOTILLA_OPTS=%s exec '%s/upgrade-cluster.sh' \"$@\"\n".formatted(options, Shell.SCRIPTS));
        assertThat(script.toFile().setExecutable(true)).isTrue();
        return HOSTS.script(script.toString(), "--hosts", HOSTS.names());
    }

    /** A package with a launcher and an invalid jar. */
    private Path brokenPackage(Path release) throws Exception {
        String command =
                "cd '%s'; mkdir -p p/lib; cp -r '%s/scripts' p/bin; echo x >p/lib/flotilla-cli-9.jar; tar czf p.tgz p";
        assertThat(Shell.run(Map.of(), command.formatted(folder, release)).code())
                .isZero();
        return folder.resolve("p.tgz");
    }

    private Process client(Path release, String tool, String... more) throws IOException {
        List<String> command = new ArrayList<>(List.of(release + "/scripts/flotilla", tool, BOOTSTRAP, "--topic=t"));
        command.addAll(List.of(more));
        return HOSTS.start(folder.resolve(tool), folder.resolve(tool + ".errors"), command.toArray(String[]::new));
    }

    private List<String> consumed() {
        try {
            return Files.readAllLines(folder.resolve("console-consumer"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Result upgrade(String... more) {
        String[] options = {"--hosts", HOSTS.names(), "--timeout", "180"};
        return HOSTS.script("upgrade-cluster.sh", ObjectArrays.concat(options, more, String.class));
    }

    /** The class path of the host's running node. */
    private static String packageOn(int host) {
        return succeeded(
                HOSTS.on(host, "grep -z /lib/ /proc/$(cat flotilla/node-" + host + "/pid)/cmdline | tail -zn 1"));
    }

    private static String succeeded(Result command) {
        assertThat(command.exitCode()).as(command.output()).isZero();
        return command.output();
    }
}
