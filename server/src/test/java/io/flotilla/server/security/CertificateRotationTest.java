package io.flotilla.server.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A node keeps its certificate rather than load one that its peers would reject. */
class CertificateRotationTest {
    private static final String MUTUAL = "CLIENT:SSL,INTERNAL:SSL";
    private static final String CLIENTS_ONLY = "CLIENT:SSL";
    private static final String HOST = "127.0.0.1";

    // Certificate lifetimes in days; the tests identify the certificate in use by its expiry.
    private static final int FIRST = 10;
    private static final int NEXT = 20;

    private static String oldCa = "";
    private static String newCa = "";
    private static String first = "";
    private static String renewed = "";
    private static String forAnotherHost = "";
    private static String fromNewCa = "";

    @TempDir
    Path folder;

    @BeforeAll
    static void issueCertificates(@TempDir Path secrets) throws Exception {
        var old = new TestCa(secrets.resolve("old"));
        var next = new TestCa(secrets.resolve("new"));
        first = old.issue(HOST, FIRST);
        renewed = old.issue(HOST, NEXT);
        forAnotherHost = old.issue("other.example", NEXT);
        fromNewCa = next.issue(HOST, NEXT);
        oldCa = old.certificate();
        newCa = next.certificate();
    }

    @ParameterizedTest
    @ValueSource(strings = {MUTUAL, CLIENTS_ONLY})
    void aCertificateFromAnotherCaIsNotLoaded(String protocols) throws Exception {
        SecuredNode node = start(first, oldCa, protocols);

        reload(node, node.keyStore, fromNewCa);
        assertUses(node, FIRST, true);
        reload(node, node.keyStore, renewed);
        assertUses(node, NEXT, false);
    }

    @ParameterizedTest
    @ValueSource(strings = {MUTUAL, CLIENTS_ONLY})
    void aCertificateForAnotherHostIsNotLoaded(String protocols) throws Exception {
        SecuredNode node = start(first, oldCa, protocols);

        reload(node, node.keyStore, forAnotherHost);
        assertUses(node, FIRST, true);
    }

    @Test
    void aCertificateIsLoadedOnlyOnceItIsValid() throws Exception {
        SecuredNode node = start(first, oldCa, MUTUAL);

        node.advance(Duration.ofDays(-2));
        reload(node, node.keyStore, renewed);
        node.advance(Duration.ofDays(2));
        assertUses(node, FIRST, true);
        node.security.reloadCertificates();
        assertUses(node, NEXT, false);
    }

    @Test
    void aPlannedCaRotationLoadsAtEveryStep() throws Exception {
        SecuredNode node = start(first, oldCa, MUTUAL);

        reload(node, node.trustStore, oldCa + newCa);
        assertUses(node, FIRST, false);
        reload(node, node.keyStore, fromNewCa);
        assertUses(node, NEXT, false);
        reload(node, node.trustStore, newCa);
        assertUses(node, NEXT, false);
    }

    @Test
    void aCertificateFromANewCaIsLoadedOnceTheCaIsTrusted() throws Exception {
        SecuredNode node = start(first, oldCa, MUTUAL);

        reload(node, node.keyStore, fromNewCa);
        reload(node, node.trustStore, oldCa + newCa);
        assertUses(node, NEXT, false);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {MUTUAL + "|true", CLIENTS_ONLY + "|false"})
    void aTrustStoreWithoutTheNodesCaIsRejectedOnlyWithMutualTls(String protocols, boolean kept) throws Exception {
        SecuredNode node = start(first, oldCa, protocols);

        reload(node, node.trustStore, newCa);
        assertUses(node, FIRST, kept);
    }

    @Test
    void aNodeThatTrustsOnlyTheCaOfItsClientsRenewsItsCertificate() throws Exception {
        SecuredNode node = start(first, newCa, CLIENTS_ONLY);

        reload(node, node.keyStore, renewed);
        assertUses(node, NEXT, false);
    }

    @Test
    void aRenewedCertificateNeedNotNameTheHostIfTheOldOneDidNot() throws Exception {
        SecuredNode node = start(new TestCa(folder.resolve("ca")).issue("other.example", FIRST), oldCa, CLIENTS_ONLY);

        reload(node, node.keyStore, forAnotherHost);
        assertUses(node, NEXT, false);
    }

    @ParameterizedTest
    @CsvSource({
        "Node.Example.com, node.example.com, true",
        "*.example.com, node.example.com, true",
        "*.example.com, a.node.example.com, false",
        "*.example.com, example.com, false"
    })
    void aWildcardStandsForOneLabel(String name, String host, boolean matches) {
        assertThat(HostNames.matches(name, host)).isEqualTo(matches);
    }

    private SecuredNode start(String key, String authorities, String protocols) throws Exception {
        return new SecuredNode(folder, key, authorities, "listener.security.protocol.map=" + protocols);
    }

    private static void reload(SecuredNode node, Path store, String content) throws IOException {
        Files.writeString(store, content);
        node.security.reloadCertificates();
    }

    private static void assertUses(SecuredNode node, int days, boolean reloadFails) {
        double expirySeconds = node.metric("tls_certificate_expiry_timestamp_seconds{certificate=\"node\"}");
        assertThat(Math.round((expirySeconds - node.clock.wallMs() / 1000.0)
                        / Duration.ofDays(1).toSeconds()))
                .as("the days until the certificate in use expires")
                .isEqualTo(days);
        assertThat(node.metric("tls_reload_failing")).isEqualTo(reloadFails ? 1 : 0);
    }
}
