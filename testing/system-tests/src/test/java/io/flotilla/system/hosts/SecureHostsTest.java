package io.flotilla.system.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.flotilla.system.hosts.SshHosts.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The README's command that starts a secure cluster on three hosts, and its certificates' renewal, over real ssh. */
@Tag("process")
@Tag("ci")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class SecureHostsTest {
    @RegisterExtension
    static final SshHosts HOSTS = SshHosts.of(3);

    private Path secrets = Path.of("target", "no-secrets");

    @BeforeAll
    void start() {
        String started =
                exits(0, HOSTS.script("start-cluster.sh", "--hosts", HOSTS.names(), "--secure", "--timeout", "180"));
        Matcher printed = Pattern.compile("(?m)^  secrets +(\\S+)").matcher(started);
        assertThat(printed.find()).as(started).isTrue();
        secrets = Path.of(printed.group(1));
    }

    @AfterAll
    void deleteSecrets() throws IOException {
        if (Files.exists(secrets)) {
            MoreFiles.deleteRecursively(secrets, RecursiveDeleteOption.ALLOW_INSECURE);
        }
    }

    @Test
    @Order(1)
    void onlyTheAdminIsAdmittedAndEachHostHasOnlyItsOwnKey() {
        exits(0, HOSTS.flotilla("", "topics", "--bootstrap-server=host2:9092", admin(), "--create", "--topic=t"));

        Result anonymous = HOSTS.flotilla("", "topics", "--bootstrap-server=host2:9092", "--list");
        assertThat(anonymous.output()).contains("requires TLS");

        Result status = HOSTS.script("cluster-status.sh", "--hosts", HOSTS.names());
        assertThat(status.output()).contains("CurrentVoters:     [1, 2, 3]");

        String keys = "grep -rl --include='*.pem' --include='*.key' 'PRIVATE KEY' flotilla | xargs stat -c '%a %n'";
        assertThat(HOSTS.on(2, keys).output().strip()).isEqualTo("600 flotilla/node-2/node.pem");
    }

    @Test
    @Order(2)
    void hostThatIsDownIsNamedAndHoldsBackTheNewCaUntilItReturns(@TempDir Path before) throws Exception {
        Files.copy(secrets.resolve("admin.pem"), before.resolve("admin.pem"));
        String oldCa = Files.readString(secrets.resolve("ca.pem"));
        String first = nodeFile(1, "node.pem");
        HOSTS.cutPower(3);

        assertThat(exits(1, renew())).contains("host1: node 1 serves its new certificate", "cannot reach host3");
        assertThat(nodeFile(1, "node.pem")).isNotEqualTo(first);
        assertThat(exits(1, renew("--replace-ca", "--yes"))).contains("nothing was changed: cannot reach host3");
        assertThat(nodeFile(1, "ca.pem")).isEqualTo(oldCa);

        HOSTS.boot(3);
        assertThat(exits(0, renew("--replace-ca", "--yes"))).contains("node 2 serves", "node 3 is stopped");
        exits(0, HOSTS.script("start-cluster.sh", "--hosts", HOSTS.names(), "--timeout", "180"));

        for (int id = 1; id <= 3; id++) {
            assertThat(nodeFile(id, "ca.pem")).doesNotContain(oldCa);
        }
        String curl = "curl -sSf --noproxy * -o /dev/null https://host2:9095/metrics --cacert " + secrets + "/ca.pem";
        assertThat(exitCodeOf(curl + " --cert " + secrets + "/admin.pem", before))
                .isZero();
        assertThat(exitCodeOf(curl + " --cert " + before + "/admin.pem", before))
                .isNotZero();
    }

    private static int exitCodeOf(String command, Path folder) throws Exception {
        return HOSTS.start(folder.resolve("out"), folder.resolve("err"), command.split(" ", -1))
                .waitFor();
    }

    private String admin() {
        return "--command-config=" + secrets.resolve("client.properties");
    }

    private static String nodeFile(int id, String name) throws IOException {
        return Files.readString(HOSTS.home(id).resolve("flotilla/node-" + id).resolve(name));
    }

    private static Result renew(String... options) {
        return HOSTS.script(
                "renew-certificates.sh",
                Stream.concat(Stream.of("--hosts", HOSTS.names()), Stream.of(options))
                        .toArray(String[]::new));
    }

    private static String exits(int code, Result result) {
        assertThat(result.exitCode()).as(result.output()).isEqualTo(code);
        return result.output();
    }
}
