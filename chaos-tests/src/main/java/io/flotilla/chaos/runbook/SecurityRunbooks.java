package io.flotilla.chaos.runbook;

import static io.flotilla.chaos.runbook.Runbooks.ORDERS;
import static io.flotilla.chaos.runbook.Runbooks.expect;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.Payload;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import io.flotilla.chaos.cluster.ContainerNode;
import io.flotilla.chaos.runbook.Operator.Steps;
import io.flotilla.chaos.runbook.Runbooks.Runbook;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;

/** The runbooks of security.md, listeners.md and console.md. The first secures the cluster for the others. */
record SecurityRunbooks(Deployment deployment, Operator operator) {
    private static final String SECRETS = "run/cluster/secrets";
    static final String ADMIN_CONFIG = SECRETS + "/admin.properties";

    private static final String PHASE = "security.migration.phase";
    private static final String PASSWORD_ON_STDIN = " <<<PASSWORD";

    List<Runbook> all() {
        return List.of(
                new Runbook("secure a running cluster, and add a listener", this::secure),
                new Runbook("users, ACLs, quotas and clients", this::users),
                new Runbook("console user", this::console),
                new Runbook("JWT, and SASL without TLS", this::tokensAndPlaintext),
                new Runbook("rotate the certificates and the CA", this::rotate));
    }

    private void secure() throws IOException, InterruptedException {
        issueAdminCertificate();
        trust(read(SECRETS + "/ca.pem"));
        issueNodeCertificates();
        operator.rollingRestart(node -> {
            deployment.configure(node, operator.open("security.md#manual-setup").properties());
            deployment.configure(node, Map.of(PHASE, "prepare", "super.users", "User:CN=admin;User:ANONYMOUS"));
        });
        operator.rollingRestart(node -> deployment.configure(node, Map.of(PHASE, "switch")));
        deployment.cluster().useCredentials(Operator.parseProperties(read(ADMIN_CONFIG)));
        operator.rollingRestart(node -> {
            deployment.configure(
                    node, Map.of(PHASE, "none", "super.users", "User:CN=admin", "http.api.enable", "true"));
            deployment.configure(
                    node,
                    operator.open("listeners.md")
                            .about(node)
                            .with(":9093", ":9093,RAFT://" + node.address() + ":9094")
                            .with("map=", "map=CLIENT:SASL_SSL,INTERNAL:SSL,")
                            .with("public.pem", "node.pem")
                            .properties());
        });
        operator.open("listeners.md").with("FILE", "server.properties").runOnHost("config check");
    }

    private void users() throws IOException, InterruptedException {
        Steps first =
                operator.open("security.md").with("--user alice", "--user alice --password-file -" + PASSWORD_ON_STDIN);
        first.with("--create --topic orders", "--create --topic invoices").runAll();
        Steps users =
                operator.open("security.md#users").with("--password-file -", "--password-file -" + PASSWORD_ON_STDIN);
        Files.writeString(
                deployment.home().resolve("alice.properties"),
                operator.open("security.md#command-line-and-java-client")
                        .with("/path/to/", "")
                        .block("properties"));
        expect(
                operator.shell("flotilla topics --list --command-config alice.properties --bootstrap-server "
                        + deployment.cluster().bootstrapServers()),
                ORDERS);
        expect(operator.open("security.md#kafka-clients").runAll(), Deployment.VALUE);
        expect(operator.open("security.md#kafka-clients").with(":9092", ":9192").runAll(), Deployment.VALUE);
        operator.open("security.md#curl-and-prometheus")
                .with("alice", "alice:PASSWORD")
                .runAll();
        expect(
                operator.open("security.md#acls")
                        .with("--remove", "--remove --force")
                        .runAll(),
                "User:CN=billing");
        expect(operator.open("security.md#quotas").runAll(), "1048576");
        expect(users.runAll(), "alice");
    }

    private void console() throws IOException, InterruptedException {
        operator.open("console.md#on-a-secure-cluster")
                .with("--user viewer", "--user viewer --password-file -" + PASSWORD_ON_STDIN)
                .runAll();
        operator.open("security.md#curl-and-prometheus")
                .with("alice", "viewer:PASSWORD")
                .run("--user");
    }

    private void tokensAndPlaintext() throws IOException, InterruptedException {
        Map<String, String> jwt = operator.open("security.md#jwt").properties();
        String keys = issueToken();
        operator.rollingRestart(node -> {
            deployment.install(node, "jwks.json", keys);
            deployment.configure(node, jwt);
            deployment.configure(
                    node,
                    Map.of(
                            "sasl.oauthbearer.jwks.endpoint.url", "file:/etc/flotilla/jwks.json",
                            "listener.security.protocol.map", "CLIENT:SASL_SSL,INTERNAL:SSL,OUTSIDE:SASL_PLAINTEXT",
                            "listener.name.outside.ssl.keystore.type", "",
                            "listener.name.outside.ssl.keystore.location", ""));
        });
        String config = operator.open("security.md#command-line-and-java-client")
                .with("/path/to/", "")
                .block("properties")
                .replaceAll("sasl\\..*\n", "");
        Files.writeString(
                deployment.home().resolve("token.properties"),
                config + "sasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url=file:"
                        + deployment.home().resolve("token"));
        expect(
                operator.shell("flotilla topics --list --command-config token.properties --bootstrap-server "
                        + deployment.cluster().bootstrapServers()),
                ORDERS);
        expect(
                operator.open("security.md#kafka-clients")
                        .with(":9092", ":9192")
                        .with("SASL_SSL", "SASL_PLAINTEXT")
                        .with("alice", "viewer")
                        .runAll(),
                Deployment.VALUE);
    }

    /** Writes a token of the console's user, and returns the key set that verifies it. */
    private String issueToken() throws IOException {
        try {
            ECKey key = new ECKeyGenerator(Curve.P_256).generate();
            var token = new JWSObject(
                    new JWSHeader(JWSAlgorithm.ES256),
                    new Payload(Map.<String, Object>of(
                            "iss",
                            "https://login.example.com",
                            "aud",
                            "flotilla",
                            "sub",
                            "viewer",
                            "exp",
                            Integer.MAX_VALUE)));
            token.sign(new ECDSASigner(key));
            Files.writeString(deployment.home().resolve("token"), token.serialize());
            return new JWKSet(key).toString();
        } catch (JOSEException e) {
            throw new IllegalStateException(e);
        }
    }

    private void rotate() throws IOException, InterruptedException {
        String oldCa = read("ca.pem");
        operator.shell("mv " + SECRETS + " old-secrets");
        issueAdminCertificate();
        String newCa = read(SECRETS + "/ca.pem");
        trust(oldCa + newCa);
        for (ContainerNode node : deployment.nodes()) {
            operator.shell("until curl -o /dev/null --cacert ca.pem --cert admin.pem https://" + node.address()
                    + ":9095/metrics; do sleep 0.3; done");
        }
        issueNodeCertificates();
        trust(newCa);
        for (ContainerNode node : deployment.nodes()) {
            operator.awaitReady(node);
        }
    }

    private void issueAdminCertificate() throws IOException, InterruptedException {
        operator.open("security.md#users").with("billing", "admin").run("make-certificate.sh");
        operator.shell("cp " + SECRETS + "/admin.pem .");
    }

    private void issueNodeCertificates() throws IOException, InterruptedException {
        for (ContainerNode node : deployment.nodes()) {
            if (!Files.exists(deployment.configDirectory(node).resolve("node.pem"))) {
                // cp keeps the owner of an existing file.
                deployment.install(node, "node.pem", "");
            }
            operator.open("security.md#nodes-without-the-scripts").about(node).runAll();
        }
    }

    private void trust(String certificates) throws IOException {
        Files.writeString(deployment.home().resolve("ca.pem"), certificates);
        for (ContainerNode node : deployment.nodes()) {
            deployment.install(node, "ca.pem", certificates);
        }
    }

    private String read(String file) throws IOException {
        return Files.readString(deployment.home().resolve(file));
    }
}
