package io.flotilla.system.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cli.Main;
import io.flotilla.server.EmbeddedServer;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.testkit.internal.ClusterLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The users of {@code storage format --add-scram} are created with the cluster, and never again. */
@Tag("smoke")
class InitialUsersTest {
    private final ClusterLayout layout = ClusterLayout.combined(1);

    @TempDir
    Path folder;

    @Test
    void theFirstLoginSucceedsAndADeletedUserStaysDeleted() throws Exception {
        NodeConfig config = format();
        try (var node = EmbeddedServer.start(config);
                var admin = admin()) {
            assertThat(admin.describeUserScramCredentials().users().get()).containsOnly("admin", "temporary");
            var deletion = new UserScramCredentialDeletion("temporary", ScramMechanism.SCRAM_SHA_256);
            admin.alterUserScramCredentials(List.of(deletion)).all().get();
            assertThat(node.fault()).isEmpty();
        }
        try (var node = EmbeddedServer.start(config);
                var admin = admin()) {
            assertThat(admin.describeUserScramCredentials().users().get()).containsOnly("admin");
            assertThat(node.fault()).isEmpty();
        }
    }

    private NodeConfig format() throws Exception {
        Map<String, String> keys = layout.properties(1, folder, false);
        keys.put("listener.security.protocol.map", "CLIENT:SASL_PLAINTEXT");
        Path file = Files.write(
                folder.resolve("server.properties"),
                keys.entrySet().stream().map(Object::toString).toList());
        String command = "storage format -c " + file + " -t " + keys.get("cluster.id")
                + " -S SCRAM-SHA-512=[name=admin,password=secret] -S SCRAM-SHA-256=[name=temporary,password=other]";
        assertThat(Main.commandLine().execute(command.split(" "))).isZero();
        return NodeConfig.load(file, Map.of());
    }

    private AdminClient admin() {
        return AdminClient.create(Map.of(
                "bootstrap.servers",
                layout.client(1),
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                "SCRAM-SHA-512",
                "sasl.jaas.config",
                ScramLoginModule.class.getName() + " required username=admin password=secret;"));
    }
}
