package io.flotilla.system.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.flotilla.client.Admin;
import io.flotilla.client.NewTopic;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclFilter;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.Shell;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;

/**
 * One node, started by {@code scripts/start-cluster.sh --secure}, that also accepts OAuth tokens. It runs for the
 * duration of a test class. A failure prints its log and keeps its folder. Register it in a static field.
 */
final class SecureCluster implements BeforeAllCallback, AfterAllCallback, TestExecutionExceptionHandler {
    /** Every password starts with this, so that one search finds any of them. */
    static final String PASSWORD_PREFIX = "s3cret-of-";

    private static final String ISSUER = "https://issuer.invalid";
    private static final String AUDIENCE = "flotilla";
    private static final int ITERATIONS = 4096;
    private static final int PORTS = 4;
    private static final int TAIL_CHARS = 8_000;

    private final Path folder = Path.of(
                    "target", "process", UUID.randomUUID().toString().substring(0, 8))
            .toAbsolutePath();
    private final Path home = folder.resolve("cluster");
    private final int basePort = FreePorts.takeConsecutive(PORTS);
    private @Nullable RSAKey signingKey;
    private @Nullable Admin admin;
    private boolean failed;

    @Override
    public void beforeAll(ExtensionContext context) throws Exception {
        signingKey = new RSAKeyGenerator(2048).keyID("test").generate();
        Path keys = Files.createDirectories(folder).resolve("jwks.json");
        Files.writeString(keys, new JWKSet(signingKey.toPublicJWK()).toString());
        Shell.Run start = Shell.run(
                Map.of(
                        "FLOTILLA_HEAP",
                        "384m",
                        "FLOTILLA_OPTS",
                        "-XX:TieredStopAtLevel=1",
                        "FLOTILLA_HTTP_API_ENABLE",
                        "true",
                        "FLOTILLA_OFFSETS_TOPIC_NUM_PARTITIONS",
                        "1",
                        "FLOTILLA_TRANSACTION_STATE_LOG_NUM_PARTITIONS",
                        "1",
                        "FLOTILLA_SASL_OAUTHBEARER_JWKS_ENDPOINT_URL",
                        "file:" + keys,
                        "FLOTILLA_SASL_OAUTHBEARER_EXPECTED_ISSUER",
                        ISSUER,
                        "FLOTILLA_SASL_OAUTHBEARER_EXPECTED_AUDIENCE",
                        AUDIENCE),
                "%s/start-cluster.sh --secure --nodes 1 --timeout 120 --dir %s --base-port %d"
                        .formatted(Shell.SCRIPTS, home, basePort));
        failed = start.code() != 0;
        assertThat(start.code()).as(start.output()).isZero();
        admin = new Admin(as("admin").config(client()));
    }

    @Override
    public void handleTestExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
        failed = true;
        String log = log();
        System.err.println(log.substring(Math.max(0, log.length() - TAIL_CHARS)));
        System.err.println("---- node files are kept in " + folder);
        throw failure;
    }

    @Override
    public void afterAll(ExtensionContext context) throws Exception {
        try {
            if (admin != null) {
                admin.close();
            }
        } finally {
            Shell.run(Map.of(), Shell.SCRIPTS + "/stop-cluster.sh --kill --dir " + home);
        }
        if (!failed && context.getExecutionException().isEmpty()) {
            MoreFiles.deleteRecursively(folder, RecursiveDeleteOption.ALLOW_INSECURE);
        }
    }

    String client() {
        return address(0);
    }

    String internal() {
        return address(1);
    }

    String raft() {
        return address(2);
    }

    String http() {
        return address(3);
    }

    private String address(int offset) {
        return "127.0.0.1:" + (basePort + offset);
    }

    CertificateAuthority secrets() {
        return new CertificateAuthority(home.resolve("secrets"));
    }

    /** The super user's properties file. */
    Path commandConfig() {
        return secrets().folder().resolve("client.properties");
    }

    /** The super user's client, closed with the cluster. */
    Admin admin() {
        return Objects.requireNonNull(admin);
    }

    TlsClient anonymous() {
        return new TlsClient(secrets().ca(), null);
    }

    /** A client with the certificate that was issued for this name. */
    TlsClient as(String name) {
        return new TlsClient(secrets().ca(), secrets().pem(name));
    }

    String log() {
        try {
            return new String(Files.readAllBytes(home.resolve("node-1/server.log")), UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Creates a topic of one partition unless it exists, and appends a record. */
    void fill(String topic, String value) {
        if (!admin().listTopics().contains(topic)) {
            assertThat(admin().createTopics(List.of(new NewTopic(topic, 1, 1))))
                    .allMatch(result -> result.error().isEmpty());
        }
        Await.untilNoneMissing(TlsClient.TIMEOUT, () -> {
            String body = "{\"records\":[{\"value\":\"" + value + "\"}]}";
            Scrape.Response response = as("admin").https(http(), "/v1/topics/" + topic + "/records", body);
            return response.status() == 200 ? "" : response.toString();
        });
    }

    static Acl acl(String user, AclOperation operation, Resource resource) {
        var pattern = new ResourcePattern(resource.type(), false, resource.name());
        return new Acl(pattern, Acl.USER + user, Acl.ANY_HOST, operation, true);
    }

    /** Creates the ACLs and returns once the node enforces them. */
    void grant(List<Acl> acls) {
        if (!acls.isEmpty()) {
            admin().security().createAcls(acls);
            assertThat(admin().security().describeAcls(AclFilter.ANY)).containsAll(acls);
        }
    }

    /** Deletes the ACLs and returns once the node has dropped them. */
    void revoke(List<Acl> acls) {
        if (!acls.isEmpty()) {
            admin().security().deleteAcls(acls.stream().map(AclFilter::of).toList());
            assertThat(admin().security().describeAcls(AclFilter.ANY)).doesNotContainAnyElementsOf(acls);
        }
    }

    static String password(String user) {
        return PASSWORD_PREFIX + user;
    }

    /** Returns once the user can log in with {@link #password}. */
    void createUser(String user) {
        admin().security().setPassword(user, password(user), ITERATIONS);
        assertThat(admin().security().describeUsers()).isNotEmpty();
    }

    Map<String, String> login(String user, String mechanism) {
        return anonymous().config(client(), mechanism, user, password(user));
    }

    static String basic(String user) {
        return "Basic " + Base64.getEncoder().encodeToString((user + ":" + password(user)).getBytes(UTF_8));
    }

    /** @param lifetime negative for a token that has expired */
    String token(String user, Duration lifetime) throws JOSEException, ParseException {
        var header = new JWSHeader.Builder(JWSAlgorithm.RS256).keyID("test").build();
        var token = new SignedJWT(header, claims(user, lifetime));
        token.sign(new RSASSASigner(Objects.requireNonNull(signingKey)));
        return token.serialize();
    }

    static JWTClaimsSet claims(String user, Duration lifetime) throws ParseException {
        long expiry = Instant.now().plus(lifetime).getEpochSecond();
        return JWTClaimsSet.parse(Map.of("sub", user, "iss", ISSUER, "aud", AUDIENCE, "exp", expiry));
    }
}
