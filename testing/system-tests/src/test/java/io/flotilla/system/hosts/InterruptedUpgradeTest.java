package io.flotilla.system.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.hosts.SshHosts.Result;
import io.flotilla.system.support.Release;
import io.flotilla.system.support.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Upgrades a controller and a broker from the last release over ssh, and kills the script after each of its steps. */
@Tag("process")
class InterruptedUpgradeTest {
    @RegisterExtension
    static final SshHosts HOSTS = SshHosts.of(2);

    private static final String BOOTSTRAP = "--bootstrap-server=host2:9092";
    private static final int KILLED = 137;

    /** Runs the script with an ssh that kills it after each command that changes a host, the first time only. */
    private static final String KILLING_SCRIPT = """
            #!/bin/bash
            ssh() {
              command ssh "$@" || return
              local step="${*: -2}" reads='inspect|settings|alive|tool|upgrade_record'
              if [[ $step =~ " -- '"($reads)"'" || $step == exit* ]]; then return; fi
              if grep -qxF "$step" "$STEPS"; then return; fi
              echo "$step" >>"$STEPS"
              kill -KILL 0
            }
            export -f ssh
            unset FLOTILLA_HEAP
            export STEPS=%s/steps
            setsid %s/upgrade-cluster.sh "$@" &
            wait $!
            """;

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void upgradeThatIsKilledAfterEachStepRunsToItsEnd(@TempDir Path folder) throws Exception {
        Path start = Release.of(Release.SIXTH).directory().resolve("scripts/start-cluster.sh");
        succeeded(HOSTS.script(
                start.toString(),
                "--hosts",
                HOSTS.names(),
                "--controllers",
                "1",
                "--brokers",
                "1",
                "--timeout",
                "280"));
        succeeded(HOSTS.flotilla("", "kv", BOOTSTRAP, "put", "/rate", "0.19"));
        Path released = Files.readSymbolicLink(HOSTS.home(2).resolve("flotilla/bin/flotilla"));
        Path steps = Files.createFile(folder.resolve("steps"));
        Path script = Files.writeString(folder.resolve("upgrade"), KILLING_SCRIPT.formatted(folder, Shell.SCRIPTS));
        assertThat(script.toFile().setExecutable(true)).isTrue();

        Result upgrade;
        boolean lostPower = false;
        Path pidFile = HOSTS.home(1).resolve("flotilla/node-1/pid");
        Set<String> pids = new HashSet<>();
        while ((upgrade = HOSTS.script(script.toString(), "--hosts", HOSTS.names())).exitCode() == KILLED) {
            pids.add(Files.readString(pidFile));
            List<String> taken = Files.readAllLines(steps);
            if (!lostPower && taken.get(taken.size() - 1).matches("host2 .* -- '(stop|restart)' .*")) {
                lostPower = true;
                HOSTS.cutPower(2);
                assertThat(HOSTS.script("upgrade-cluster.sh", "--hosts", HOSTS.names())
                                .output())
                        .contains("cannot reach host2");
                HOSTS.boot(2);
            }
        }

        assertThat(succeeded(upgrade)).contains("flotilla features", "--upgrade");
        assertThat(lostPower).isTrue();
        assertThat(pids).as("node 1 restarts once").hasSize(2);
        for (int node = 1; node <= 2; node++) {
            String process = "cd /proc/$(cat flotilla/node-" + node + "/pid); cat cmdline environ | tr '\\0' ' '";
            assertThat(succeeded(HOSTS.on(node, process)))
                    .contains("/lib/*", "FLOTILLA_HEAP=384m")
                    .doesNotContain(released.getParent().getParent() + "/lib");
        }
        assertThat(succeeded(HOSTS.flotilla("", "kv", BOOTSTRAP, "get", "/rate")))
                .contains("0.19");
    }

    private static String succeeded(Result command) {
        assertThat(command.exitCode()).as(command.output()).isZero();
        return command.output();
    }
}
