package io.flotilla.system.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.flotilla.system.hosts.SshHosts.Result;
import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The README's command that starts a secure cluster on three hosts, over real ssh. */
@Tag("process")
@Tag("ci")
class SecureHostsTest {
    @RegisterExtension
    static final SshHosts HOSTS = SshHosts.of(3);

    @Test
    void onlyTheAdminIsAdmittedAndEachHostHasOnlyItsOwnKey() throws IOException {
        Result started = HOSTS.script("start-cluster.sh", "--hosts", HOSTS.names(), "--secure", "--timeout", "180");
        assertThat(started.exitCode()).as(started.output()).isZero();
        Matcher printed = Pattern.compile("(?m)^  secrets +(\\S+)").matcher(started.output());
        assertThat(printed.find()).as(started.output()).isTrue();
        Path secrets = Path.of(printed.group(1));
        try {
            String config = "--command-config=" + secrets.resolve("client.properties");
            Result admin =
                    HOSTS.flotilla("", "topics", "--bootstrap-server=host2:9092", config, "--create", "--topic=t");
            assertThat(admin.exitCode()).as(admin.output()).isZero();

            Result anonymous = HOSTS.flotilla("", "topics", "--bootstrap-server=host2:9092", "--list");
            assertThat(anonymous.output()).contains("requires TLS");

            Result status = HOSTS.script("cluster-status.sh", "--hosts", HOSTS.names());
            assertThat(status.output()).contains("CurrentVoters:     [1, 2, 3]");

            String keys = "grep -rl --include='*.pem' --include='*.key' 'PRIVATE KEY' flotilla | xargs stat -c '%a %n'";
            assertThat(HOSTS.on(2, keys).output().strip()).isEqualTo("600 flotilla/node-2/node.pem");
        } finally {
            MoreFiles.deleteRecursively(secrets, RecursiveDeleteOption.ALLOW_INSECURE);
        }
    }
}
