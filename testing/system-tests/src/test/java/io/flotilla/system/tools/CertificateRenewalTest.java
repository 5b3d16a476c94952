package io.flotilla.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Admin;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.system.support.Shell;
import io.flotilla.testkit.internal.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** renew-certificates.sh on a local cluster. */
@Tag("process")
class CertificateRenewalTest {
    private static final String RENEW = "renew-certificates.sh --dir .";
    private static final String REPLACE = RENEW + " --replace-ca";
    private static final String START = "start-cluster.sh --dir . --timeout 240";
    private static final String MAKE = "make-certificate.sh --secrets secrets ";

    private final int port = FreePorts.takeConsecutive(24);

    @TempDir
    Path folder;

    @AfterEach
    void stop() throws Exception {
        run(0, "stop-cluster.sh --kill --dir .");
    }

    @Test
    void clientsAndReplicationGoOnWhileEachStepOfANewCaIsKilledAndRepeated() throws Exception {
        run(0, START + " --secure --controllers 1 --brokers 2 --base-port " + port);
        run(0, MAKE + "--client billing --days 30; " + MAKE + "--client retired --days -1");
        run(0, "make-certificate.sh --secrets other --client a; cat other/ca.pem >>node-2/ca.pem; cp -R secrets old");
        var done = new AtomicBoolean();
        try (Admin admin = new Admin(client());
                Producer producer = new Producer(client())) {
            admin.createTopics(List.of(new NewTopic("t", 1, 2))).getFirst().orThrow();
            var writes = CompletableFuture.runAsync(() -> {
                while (!done.get()) {
                    producer.send(ProducerRecord.of("t", null, "v")).join();
                }
            });
            try {
                replaceTheCa();
            } finally {
                done.set(true);
            }
            writes.join();
        }

        assertThat(handshake("secrets/ca.pem", "secrets/billing.pem")).isZero();
        assertThat(handshake("secrets/ca.pem", "other/a.pem")).isZero();
        assertThat(handshake("secrets/ca.pem", "old/billing.pem")).isNotZero();
        assertThat(handshake("old/ca.pem", "secrets/billing.pem")).isNotZero();
        run(1, "openssl x509 -checkend " + 32 * 86_400 + " -in secrets/billing.pem");
        run(0, "cmp secrets/retired.pem old/retired.pem; cmp secrets/ca.pem node-1/ca.pem");
        assertThat(run(0, "find secrets -name '*.key'")).isEqualTo("secrets/ca.key\n");
        // A restarted node makes new connections to the others.
        run(0, "stop-cluster.sh --kill --dir . --node 3; " + START);
    }

    private void replaceTheCa() throws Exception {
        killWhen("true", REPLACE);
        assertThat(run(1, RENEW)).contains("add --replace-ca");
        assertThat(run(1, REPLACE + " </dev/null")).contains("secrets/billing.pem", "the old CA is still trusted");
        assertThat(handshake("old/ca.pem", "old/billing.pem")).isZero();
        assertThat(handshake("secrets/ca.pem", "secrets/billing.pem")).isZero();

        killWhen("true", REPLACE + " --yes");
        assertThat(handshake("secrets/ca.pem", "secrets/billing.pem")).isZero();
        killWhen("[ $(grep -c BEGIN node-1/ca.pem) = 1 ]", REPLACE + " --yes");
        assertThat(run(0, REPLACE + " --yes")).contains("node 1 serves", "node 3 serves", "replaced the CA");
    }

    @Test
    void renewalKeepsTheNamesAndRevivesAnExpiredCluster() throws Exception {
        run(0, START + " --secure --nodes 1 --base-port " + port);
        run(0, MAKE + "--node 1 --host 127.0.0.1 --alias installed; cp secrets/node-1.pem node-1/node.pem");
        run(0, MAKE + "--node 1 --host 127.0.0.1 --alias issued");

        run(0, RENEW + " --days 700");
        String served = "openssl s_client -connect 127.0.0.1:" + port + " </dev/null 2>/dev/null | openssl x509 ";
        assertThat(run(0, served + "-noout -ext subjectAltName")).contains("DNS:installed", "DNS:issued", "localhost");
        run(0, served + "-checkend " + 699 * 86_400);

        run(0, MAKE + "--node 7 --host elsewhere");
        assertThat(run(1, RENEW)).contains("found no directory of node 7");
        assertThat(run(1, REPLACE + " --yes")).contains("nothing was changed: found no directory of node 7");

        run(0, "rm secrets/node-7.pem; stop-cluster.sh --kill --dir .; " + MAKE + "--client admin --days -1");
        run(0, "make-certificate.sh --secrets other --node 1 --host 127.0.0.1; cp other/node-1.pem node-1/node.pem");
        assertThat(run(1, RENEW)).contains("the certificate of node 1 is not from the CA");
        run(0, MAKE + "--node 1 --host 127.0.0.1 --days -1; cp secrets/node-1.pem node-1/node.pem");
        assertThat(run(0, RENEW)).contains("node 1 is stopped");
        run(0, START);
    }

    /** Kills the command's processes when it first checks a node's certificate while the condition holds. */
    private void killWhen(String condition, String command) throws Exception {
        Path shim = Files.createDirectories(folder.resolve("shim")).resolve("openssl");
        Files.writeString(shim, """
                #!/bin/bash
                if [ "$1" = s_client ] && %s; then kill -KILL -- "-$GROUP"; exit 1; fi
                exec %s "$@"
                """.formatted(condition, Shell.tool("openssl")));
        assertThat(shim.toFile().setExecutable(true)).isTrue();
        run(137, "PATH=$PWD/shim:$PATH TMPDIR=$PWD/shim setsid bash -c 'GROUP=$$ exec " + command + "' || exit");
    }

    /** The exit code of a handshake with the first broker. Before TLS 1.3, it ends with the server's verdict. */
    private int handshake(String ca, String certificate) throws Exception {
        String connect = "openssl s_client -tls1_2 -verify_return_error -connect 127.0.0.1:" + (port + 10);
        return shell(connect + " -CAfile " + ca + " -cert " + certificate + " </dev/null")
                .code();
    }

    private Map<String, String> client() {
        return Map.of(
                "bootstrap.servers",
                "127.0.0.1:" + (port + 10),
                "security.protocol",
                "SSL",
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.location",
                folder + "/secrets/ca.pem",
                "ssl.keystore.type",
                "PEM",
                "ssl.keystore.location",
                folder + "/secrets/admin.pem");
    }

    private String run(int code, String command) throws Exception {
        Shell.Run run = shell(command);
        assertThat(run.code()).as("%s: %s", command, run.output()).isEqualTo(code);
        return run.output();
    }

    private Shell.Run shell(String command) throws Exception {
        return Shell.run(
                Map.of("FLOTILLA_HEAP", "256m", "FLOTILLA_OPTS", "-XX:TieredStopAtLevel=1"),
                "cd " + folder + "; PATH=" + Shell.SCRIPTS + ":$PATH; " + command);
    }
}
