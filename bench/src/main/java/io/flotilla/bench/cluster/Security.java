package io.flotilla.bench.cluster;

import io.flotilla.bench.load.LoadClients;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Mutual TLS on every port, and ACLs. Both systems use the same certificates and nearly the same settings.
 *
 * @param script scripts/make-certificate.sh
 */
public record Security(Path script) {
    static final String ADMIN = "admin";
    static final String CLIENT = "bench";

    void issueCertificates(Path secrets, int nodes) throws IOException {
        issue(secrets, "--client", ADMIN);
        issue(secrets, "--client", CLIENT);
        for (int node = 1; node <= nodes; node++) {
            issue(secrets, "--node", Integer.toString(node), "--host", "127.0.0.1");
        }
    }

    private void issue(Path secrets, String... subject) throws IOException {
        List<String> command = new ArrayList<>(List.of(script.toString(), "--secrets", secrets.toString()));
        command.addAll(List.of(subject));
        Process process = new ProcessBuilder(command)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        if (process.onExit().join().exitValue() != 0) {
            throw new IOException(String.join(" ", command) + " failed");
        }
    }

    /** A node's security settings. Kafka applies ACLs to its own nodes too, so they are made super users. */
    static List<String> properties(LoadClients system, Path secrets, int node, int nodes) {
        String nodePrincipals = IntStream.rangeClosed(1, nodes)
                .mapToObj(id -> ";User:CN=node-" + id + ",OU=flotilla-node")
                .collect(Collectors.joining());
        boolean kafka = system == LoadClients.KAFKA;
        return List.of(
                "listener.security.protocol.map=" + (kafka ? "CLIENT:SSL,CONTROLLER:SSL" : "CLIENT:SSL,INTERNAL:SSL"),
                "ssl.client.auth=required",
                "ssl.keystore.type=PEM",
                "ssl.keystore.location=" + secrets.resolve("node-" + node + ".pem"),
                "ssl.truststore.type=PEM",
                "ssl.truststore.location=" + secrets.resolve("ca.pem"),
                "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users=User:CN=" + ADMIN + (kafka ? nodePrincipals : ""));
    }
}
