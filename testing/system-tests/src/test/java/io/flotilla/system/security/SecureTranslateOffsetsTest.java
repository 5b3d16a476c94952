package io.flotilla.system.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Admin;
import io.flotilla.client.NewTopic;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.testkit.internal.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code flotilla translate-offsets} between clusters that require TLS and SCRAM, each with its own user. */
class SecureTranslateOffsetsTest {
    private final String from = "127.0.0.1:" + FreePorts.take(1).get(0);
    private final String to = "127.0.0.1:" + FreePorts.take(1).get(0);

    @TempDir
    private Path folder;

    @Test
    void eachClusterHasItsOwnFileAndMistakesShowNoPassword() throws Exception {
        var authority = new CertificateAuthority(folder.resolve("ca"));
        Path certificate = authority.issueNode(1, "127.0.0.1", 1);
        var client = new TlsClient(authority.ca(), null);
        try (var source = SecureMirrorSourceTest.newSource(from, certificate).start();
                var target = SecureMirrorSourceTest.newSource(to, certificate).start()) {
            prepare(source, "reader");
            prepare(target, "writer");
            var reader = client.config(from, "SCRAM-SHA-256", "reader", "s3cret");
            InProcessCommand result = translate(reader, client.config(to, "SCRAM-SHA-256", "writer", "s3cret"));
            assertThat(result.code()).as(result.output()).isZero();

            assertThat(translate(reader, reader).output()).contains("the target " + to, "SaslAuthentication");
            Map<String, Object> unquoted = new HashMap<>(reader);
            unquoted.put("sasl.jaas.config", "ScramLoginModule required username=reader password=my s3cret;");
            assertThat(translate(unquoted, reader).output())
                    .contains("the source " + from, "sasl.jaas.config")
                    .doesNotContain("s3cret");
        }
    }

    private static void prepare(InProcessCluster cluster, String user) {
        try (var admin = new Admin(cluster.config(Map.of()))) {
            admin.security().setPassword(user, "s3cret", 4096);
            cluster.createTopic(new NewTopic("orders", 1, 1));
        }
    }

    private InProcessCommand translate(Map<String, ?> source, Map<String, ?> target) throws Exception {
        return InProcessCommand.run(
                "translate-offsets",
                from,
                "--command-config=" + write(source),
                "--target-bootstrap-server=" + to,
                "--target-command-config=" + write(target));
    }

    private Path write(Map<String, ?> config) throws Exception {
        Path file = Files.createTempFile(folder, "client", ".properties");
        var properties = new Properties();
        config.forEach((key, value) -> properties.setProperty(key, value.toString()));
        try (var writer = Files.newBufferedWriter(file)) {
            properties.store(writer, null);
        }
        return file;
    }
}
