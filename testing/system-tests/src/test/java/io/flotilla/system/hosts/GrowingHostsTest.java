package io.flotilla.system.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.hosts.SshHosts.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A cluster gains a host and loses it again, over real ssh. */
@Tag("process")
class GrowingHostsTest {
    @RegisterExtension
    static final SshHosts HOSTS = SshHosts.of(2);

    @Test
    void newHostGetsABrokerWhichIsForgottenOnceItIsUnregistered() throws IOException {
        succeeds(HOSTS.script("start-cluster.sh", "--hosts", "host1", "--timeout", "180"));
        Path pidFile = HOSTS.home(1).resolve("flotilla/node-1/pid");
        String pid = Files.readString(pidFile);

        assertThat(succeeds(HOSTS.script("start-cluster.sh", "--hosts", HOSTS.names(), "--timeout", "180")))
                .contains("2 of 2 nodes are serving", "added node 2", "--rebalance");
        assertThat(HOSTS.home(2).resolve("flotilla/node-2/server.properties"))
                .content()
                .contains("process.roles=broker\n");
        assertThat(forget().output()).contains("broker 2 is still registered", "--decommission 2");

        succeeds(HOSTS.script("stop-cluster.sh", "--hosts", "host2"));
        succeeds(HOSTS.flotilla("", "cluster", "unregister", "--id", "2", "--bootstrap-server", "host1:9092"));
        assertThat(succeeds(forget())).contains("forgot node 2");

        assertThat(succeeds(HOSTS.script("start-cluster.sh", "--hosts", HOSTS.names())))
                .contains("already running")
                .doesNotContain("node 2");
        assertThat(succeeds(HOSTS.script("cluster-status.sh", "--hosts", HOSTS.names())))
                .doesNotContain("host2");
        assertThat(Files.readString(pidFile)).isEqualTo(pid);
    }

    private static Result forget() {
        return HOSTS.script("stop-cluster.sh", "--hosts", HOSTS.names(), "--node", "2", "--forget");
    }

    private static String succeeds(Result result) {
        assertThat(result.exitCode()).as(result.output()).isZero();
        return result.output();
    }
}
