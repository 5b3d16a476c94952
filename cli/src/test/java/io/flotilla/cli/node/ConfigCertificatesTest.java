package io.flotilla.cli.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.time.SystemClock;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.security.NodeSecurity;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** {@code flotilla config check} reads the dates of every certificate on which a node depends. */
class ConfigCertificatesTest {
    @TempDir
    static Path folder;

    @BeforeAll
    static void issueCertificates() throws Exception {
        Files.writeString(folder.resolve("openssl.cnf"), """
                [ca]
                default_ca=own
                [own]
                database=index
                serial=serial
                new_certs_dir=.
                default_md=sha256
                policy=policy
                x509_extensions=extensions
                [policy]
                commonName=supplied
                [req]
                distinguished_name=policy
                [extensions]
                basicConstraints=CA:TRUE
                """);
        issue("root", "root", "root", -900, 900);
        issue("root-expired", "root", "root", -900, -1);
        issue("root-ending", "root", "root", -900, 10);
        issue("retired", "retired", "retired", -900, -1);
        issue("root-crossed", "root", "retired", -900, -1);
        issue("middle", "middle", "root", -1, 900);
        issue("middle-expired", "middle", "root", -900, -1);
        issue("valid", "node", "root", -1, 90);
        issue("expired", "node", "root", -90, -1);
        issue("early", "node", "root", 2, 90);
        issue("ending", "node", "root", -1, 10);
        issue("below", "node", "middle", -1, 90);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            expired              | root         | 1 | certificate CN=node in ssl.keystore.location=\\S+ expired at
            early                | root         | 1 | certificate CN=node in \\S+ is not valid until
            below middle-expired | root         | 1 | CA certificate CN=middle in ssl.keystore.location=\\S+ expired
            valid                | root-expired | 1 | CA certificate CN=root in ssl.truststore.location=\\S+ expired
            below middle         | root-expired | 1 | CA certificate CN=root in \\S+ expired
            below         | middle root-expired | 1 | CA certificate CN=root in \\S+ expired
            ending               | root         | 0 | warning: the certificate CN=node in \\S+ expires in 9 days
            valid                | root-ending  | 0 | warning: the CA certificate CN=root in \\S+ expires in 9 days
            valid                | root retired | 0 | warning: the CA certificate CN=retired in \\S+ expired
            valid           | root-expired root | 0 | warning: the CA certificate CN=root in \\S+ expired
            valid root-crossed   | root         | 0 | warning: the CA certificate CN=root in \\S+ expired
            """)
    void aCertificateOutsideItsDatesIsReported(String chain, String trusted, int code, String message)
            throws Exception {
        String output = check(code, configure(chain, trusted, ""));

        assertThat(output).containsPattern(message);
        assertThat(output.contains("is valid: node 1")).isEqualTo(code == 0);
    }

    @ParameterizedTest
    @CsvSource({"valid,root", "below middle,root", "below middle root,root"})
    void aValidChainGetsNoWarning(String chain, String trusted) throws Exception {
        assertThat(check(0, configure(chain, trusted, ""))).doesNotContain("CN=", "not checked");
    }

    @Test
    void theKeyStoreOfOneListenerIsCheckedToo() throws Exception {
        Path own = Files.writeString(folder.resolve("client.pem"), read("node.key") + read("expired.crt"));

        assertThat(check(1, configure("valid", "root", "listener.name.client.ssl.keystore.location=" + own)))
                .contains(own + " expired at");
    }

    @Test
    void aStoreThatIsNotOnThisHostGetsAWarningAndABrokenOneAnError() throws Exception {
        Path file = configure("valid", "root", "");
        Files.writeString(folder.resolve("keys.pem"), "garbage");
        assertThat(check(1, file)).contains("keys.pem cannot be loaded");

        Files.delete(folder.resolve("keys.pem"));
        assertThat(check(0, file)).contains("warning: the certificates were not checked", "keys.pem");
    }

    @ParameterizedTest
    @CsvSource({"early,root", "below middle-expired,root", "valid,root-expired"})
    void aNodeStillLoadsWhatEarlierReleasesLoaded(String chain, String trusted) throws Exception {
        NodeConfig config = NodeConfig.load(configure(chain, trusted, ""), Map.of());

        assertThat(new NodeSecurity(config.security(), Runnable::run, new SystemClock()).raft())
                .isPresent();
    }

    private static Path configure(String chain, String trusted, String more) throws Exception {
        Path keys = Files.writeString(folder.resolve("keys.pem"), read("node.key") + certificates(chain));
        Path authorities = Files.writeString(folder.resolve("trusted.pem"), certificates(trusted));
        return Files.writeString(folder.resolve("server.properties"), """
                node.id=1
                cluster.id=test
                controller.quorum.voters=1@127.0.0.1:9094
                controller.quorum.bootstrap.servers=127.0.0.1:9093
                log.dirs=/data
                listener.security.protocol.map=CLIENT:SSL,INTERNAL:SSL
                ssl.node.subject=CN=node
                ssl.keystore.type=PEM
                ssl.keystore.location=%s
                ssl.truststore.type=PEM
                ssl.truststore.location=%s
                %s
                """.formatted(keys, authorities, more));
    }

    private static String check(int code, Path file) {
        var console = new StringWriter();
        var command = new CommandLine(new ConfigCommand())
                .setOut(new PrintWriter(console))
                .setErr(new PrintWriter(console));
        assertThat(command.execute("check", file.toString())).as("%s", console).isEqualTo(code);
        return console.toString();
    }

    private static String certificates(String names) throws Exception {
        var text = new StringBuilder();
        for (String name : names.split(" ", -1)) {
            text.append(read(name + ".crt"));
        }
        return text.toString();
    }

    private static String read(String file) throws Exception {
        return Files.readString(folder.resolve(file));
    }

    /** Certificates with the same subject share a key. The dates are in days from now. */
    private static void issue(String name, String subject, String issuer, int from, int until) throws Exception {
        Files.writeString(folder.resolve("index"), "");
        if (!Files.exists(folder.resolve(subject + ".key"))) {
            openssl("genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out " + subject + ".key");
        }
        openssl("req -new -config openssl.cnf -key " + subject + ".key -subj /CN=" + subject + " -out request");
        openssl("ca -batch -notext -rand_serial -config openssl.cnf -in request -out " + name + ".crt -keyfile "
                + issuer + ".key " + (issuer.equals(subject) ? "-selfsign" : "-cert " + issuer + ".crt")
                + " -startdate " + date(from) + " -enddate " + date(until));
    }

    private static String date(int days) {
        return DateTimeFormatter.ofPattern("yyyyMMddHHmmss'Z'", Locale.ROOT)
                .withZone(ZoneOffset.UTC)
                .format(Instant.ofEpochMilli(new SystemClock().wallMs()).plus(Duration.ofDays(days)));
    }

    private static void openssl(String arguments) throws Exception {
        Process process = new ProcessBuilder(("openssl " + arguments).split(" ", -1))
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
    }
}
