package io.flotilla.server.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.flotilla.client.internal.security.KeyMaterial;
import io.flotilla.client.internal.security.Secret;
import io.flotilla.client.internal.security.StoreFile;
import io.flotilla.model.id.ClientListener;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tokens are checked against a JWKS endpoint whose certificate is from the cluster's CA. */
class JwtVerifierTest {
    private static String ca = "";
    private static String certificate = "";

    private final Path folder;
    private final ECKey key = newKey("first");
    private final AtomicInteger fetches = new AtomicInteger();
    private final HttpsServer endpoint;
    private volatile String jwks = new JWKSet(key).toString();
    private volatile int status = 200;
    private SecuredNode node;

    @BeforeAll
    static void issueCertificate(@TempDir Path secrets) throws Exception {
        certificate = new TestCa(secrets).issue("127.0.0.1", 10);
        ca = new TestCa(secrets).certificate();
    }

    JwtVerifierTest(@TempDir Path folder) throws Exception {
        this.folder = folder;
        endpoint = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        endpoint.setHttpsConfigurator(new HttpsConfigurator(serverTls(folder)));
        endpoint.createContext("/", exchange -> {
            fetches.incrementAndGet();
            exchange.sendResponseHeaders(status, 0);
            exchange.getResponseBody().write(jwks.getBytes(UTF_8));
            exchange.close();
        });
        endpoint.start();
        node = startNode(ca);
    }

    @AfterEach
    void stopEndpoint() {
        endpoint.stop(0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"JWT", "jwt", "application/jwt", "at+jwt", "application/at+jwt", "application/at+JWT"})
    void aTokenIsAcceptedWithEverySpellingOfTheJwtAndAccessTokenTypes(String type) throws Exception {
        assertThat(logIn(key, type)).isEqualTo("User:alice");
    }

    @Test
    void theClusterChoosesTheClaimThatNamesTheUser() throws Exception {
        String claim = "sasl.oauthbearer.sub.claim.name";
        node.security.follow(() -> Optional.of(EffectiveSecurityTest.storing(Map.of(claim, "iss"))));
        assertThat(logIn(key)).isEqualTo("User:issuer");

        node.security.follow(() -> Optional.of(EffectiveSecurityTest.storing(Map.of(claim, "email"))));
        assertThatThrownBy(() -> logIn(key)).hasMessageContaining("the token's email must have");
    }

    @Test
    void aTokenOfAnotherTypeIsRejected() {
        assertThatThrownBy(() -> logIn(key, "logout+jwt")).hasMessageContaining("the token was rejected");
    }

    @Test
    void theEndpointIsTrustedOnlyWhileItsCaIsInTheTrustStore() throws Exception {
        var other = new TestCa(folder.resolve("other"));
        other.issue("127.0.0.1", 10);
        node = startNode(other.certificate());
        assertThatThrownBy(() -> logIn(key)).hasMessageContaining("cannot load the key");
        assertThat(fetches).hasValue(0);

        Files.writeString(node.trustStore, ca);
        node.security.reloadCertificates();
        node.advance(Duration.ofNanos(JwksCache.BACKOFF_NANOS));
        assertThat(logIn(key)).isEqualTo("User:alice");
    }

    @ParameterizedTest
    @ValueSource(ints = {503, 200})
    void cachedKeysStayValidDuringALongJwksOutageDespiteTokensWithUnknownKeys(int outageStatus) throws Exception {
        logIn(key);
        status = outageStatus;
        jwks = "<html>down for maintenance</html>";

        for (int day = 0; day < 3; day++) {
            node.advance(Duration.ofDays(1));
            assertThatThrownBy(() -> logIn(newKey("unknown"))).hasMessageContaining("retry");
            assertThat(logIn(key)).isEqualTo("User:alice");
        }
        assertThat(node.metric("jwks_refresh_failing")).isEqualTo(1);

        status = 200;
        jwks = new JWKSet(newKey("second")).toString();
        node.advance(Duration.ofNanos(JwksCache.BACKOFF_NANOS));
        assertThatThrownBy(() -> logIn(key)).hasMessageContaining("the token was rejected");
        assertThat(node.metric("jwks_refresh_failing")).isZero();
    }

    @Test
    void aWithdrawnKeyIsRejectedAfterTheNextRefresh() throws Exception {
        logIn(key);
        jwks = new JWKSet().toString();

        assertThat(logIn(key)).isEqualTo("User:alice");
        node.advance(Duration.ofNanos(JwksCache.REFRESH_NANOS));
        assertThatThrownBy(() -> logIn(key)).hasMessageContaining("the token was rejected");
    }

    @Test
    void aNewKeyIsFetchedAtOnceButUnknownKeysCannotFloodTheEndpoint() throws Exception {
        logIn(key);
        ECKey second = newKey("second");
        jwks = new JWKSet(second).toString();

        assertThat(logIn(second)).isEqualTo("User:alice");
        assertThatThrownBy(() -> logIn(newKey("unknown"))).hasMessageContaining("retry");
        assertThat(fetches).hasValue(2);
    }

    private SecuredNode startNode(String authorities) throws Exception {
        return new SecuredNode(folder, certificate, authorities, """
                listener.security.protocol.map=CLIENT:SASL_SSL
                sasl.oauthbearer.jwks.endpoint.url=https://127.0.0.1:%d/
                sasl.oauthbearer.expected.issuer=issuer
                sasl.oauthbearer.expected.audience=flotilla
                """.formatted(
                        endpoint.getAddress().getPort()));
    }

    private static SSLContext serverTls(Path folder) throws Exception {
        Path pem = Files.writeString(folder.resolve("endpoint.pem"), certificate);
        var store = new StoreFile(StoreFile.KEYSTORE, pem.toString(), "PEM", new Secret(""), new Secret(""));
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(new KeyManager[] {new KeyMaterial(store, store, (chain, trust) -> {}).keyManager()}, null, null);
        return tls;
    }

    private static ECKey newKey(String id) throws JOSEException {
        return new ECKeyGenerator(Curve.P_256).keyID(id).generate();
    }

    private String logIn(ECKey signer) throws Exception {
        return logIn(signer, "JWT");
    }

    private String logIn(ECKey signer, String type) throws Exception {
        long expirySeconds = node.clock.wallMs() / 1000 + 3_600;
        var token = new SignedJWT(
                new JWSHeader.Builder(JWSAlgorithm.ES256)
                        .keyID(signer.getKeyID())
                        .type(new JOSEObjectType(type))
                        .build(),
                JWTClaimsSet.parse(Map.of("sub", "alice", "iss", "issuer", "aud", "flotilla", "exp", expirySeconds)));
        token.sign(new ECDSASigner(signer));
        return node.security
                .clients(ClientListener.DEFAULT)
                .authenticator()
                .ofToken(token.serialize(), "127.0.0.1")
                .principal();
    }
}
