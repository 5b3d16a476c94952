package io.flotilla.broker.request.security;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.io.BaseEncoding;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.ScramCredential;
import io.flotilla.model.security.ScramMechanism;
import io.flotilla.model.security.ScramUser;
import io.flotilla.model.time.Clock;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Establishes who a client is, from its certificate, password, token or ticket. Failures are FlotillaExceptions.
 * Thread-safe; only the methods that say so block.
 *
 * <p>gRPC has no SCRAM exchange, because stubs could not compute a proof without a library. A token issued after an
 * exchange would cross a plaintext network on every call, where it is as good as the password until it expires.
 */
public final class Authenticator {
    public static final String PLAIN = "PLAIN";
    public static final String OAUTHBEARER = "OAUTHBEARER";
    public static final String GSSAPI = "GSSAPI";

    /** Successful logins cost as much as failed ones, so one address must not fill the workers' queue. */
    static final int PENDING_PER_ADDRESS_MAX = 100;

    private static final String ONLY_KERBEROS = "this listener requires GSSAPI, which only Kafka's clients have;"
            + " use another listener, or add a mechanism to its sasl.enabled.mechanisms";

    private final Settings settings;
    private final Supplier<Optional<MetadataImage>> metadata;
    private final Authorizer authorizer;
    private final Optional<TokenVerifier> tokens;
    private final Executor workers;
    private final Clock clock;
    private final Multiset<String> pending = ConcurrentHashMultiset.create();
    private final LoginThrottle throttle;
    private volatile @Nullable ScramDecoys decoys;

    /**
     * What a listener demands of its clients.
     *
     * @param mechanisms the enabled SASL mechanisms; unless empty, a TLS client must authenticate
     * @param certificateLogin whether a client certificate can take the place of those mechanisms
     * @param plaintextLogin whether clients log in without TLS, as on a SASL_PLAINTEXT listener
     * @param subjects parses ssl.principal.mapping.rules
     * @param kerberos present if clients can log in with GSSAPI
     */
    public record Settings(
            boolean requiresTls,
            List<String> mechanisms,
            boolean certificateLogin,
            boolean plaintextLogin,
            ListenerRules rules,
            Function<String, PrincipalMapper> subjects,
            Optional<KerberosAcceptor> kerberos) {
        public Settings(boolean requiresTls, List<String> mechanisms) {
            this(requiresTls, mechanisms, true, false, ListenerRules.DEFAULTS, rules -> Optional::of, Optional.empty());
        }
    }

    /** @param workers check passwords and tokens */
    public Authenticator(
            Settings settings,
            Supplier<Optional<MetadataImage>> metadata,
            Authorizer authorizer,
            Optional<TokenVerifier> tokens,
            Executor workers,
            Clock clock) {
        this.settings = settings;
        this.metadata = metadata;
        this.authorizer = authorizer;
        this.tokens = tokens;
        this.workers = workers;
        this.clock = clock;
        this.throttle = new LoginThrottle(clock);
    }

    public List<String> mechanisms() {
        return settings.mechanisms();
    }

    /** The mechanisms with which a connection may log in. */
    public List<String> mechanisms(@Nullable SSLSession tls) {
        return tls != null || settings.plaintextLogin() ? mechanisms() : List.of();
    }

    public static boolean usesPassword(String mechanism) {
        return !mechanism.equals(OAUTHBEARER) && !mechanism.equals(GSSAPI);
    }

    /** Whether a Basic header is refused because it shows the password to the network, which only PLAIN permits. */
    public boolean refusesClearPasswords() {
        return settings.plaintextLogin() && !mechanisms().contains(PLAIN);
    }

    /** Whether a connection may make requests without a password or token. */
    public boolean needsNoLogin(@Nullable SSLSession tls) {
        return tls == null
                ? !settings.requiresTls() && !settings.plaintextLogin()
                : mechanisms().isEmpty() || certificate(tls).isPresent();
    }

    /** The identity of a client that sends no password or token. */
    public Identity ofConnection(@Nullable SSLSession tls, String host) {
        if (tls == null && settings.requiresTls()) {
            throw audited(
                    host,
                    FlotillaError.notApplied(
                            ErrorCode.SSL_AUTHENTICATION_FAILED,
                            "this listener requires TLS; use https, or security.protocol=SSL or SASL_SSL"));
        }
        if (settings.plaintextLogin()) {
            throw audited(
                    host,
                    failed(
                                    refusesClearPasswords()
                                            ? noClearPasswords()
                                            : "this listener requires a login; use security.protocol=SASL_PLAINTEXT")
                            .error());
        }
        Optional<Identity> certified = Optional.ofNullable(tls)
                .flatMap(this::certificate)
                .map(certificate -> ofCertificate(certificate, host));
        if (certified.isEmpty() && tls != null && !mechanisms().isEmpty()) {
            String logins = settings.certificateLogin()
                    ? "a password, a token or a client certificate"
                    : "a password or a token";
            throw audited(
                    host,
                    failed(mechanisms().equals(List.of(GSSAPI)) ? ONLY_KERBEROS : "this listener requires " + logins)
                            .error());
        }
        Identity identity = certified.orElse(Identity.ANONYMOUS);
        if (!identity.isValid()) {
            throw audited(host, FlotillaError.notApplied(ErrorCode.NETWORK_EXCEPTION, Identity.EXPIRED));
        }
        authorizer.requireReady(identity.principal());
        return identity;
    }

    private Optional<X509Certificate> certificate(SSLSession tls) {
        if (!settings.certificateLogin() && !mechanisms().isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.of((X509Certificate) tls.getPeerCertificates()[0]);
        } catch (SSLPeerUnverifiedException e) {
            return Optional.empty();
        }
    }

    private Identity ofCertificate(X509Certificate certificate, String host) {
        @SuppressWarnings("JavaUtilDate") // the type of the JDK's API
        long expiresAtMs = certificate.getNotAfter().getTime();
        String subject = certificate.getSubjectX500Principal().getName();
        try {
            MappedPrincipal name = map(subject, settings.subjects(), BrokerConfigKey.SSL_PRINCIPAL_MAPPING_RULES);
            return identity(name, () -> clock.wallMs() <= expiresAtMs, Identity.NEVER);
        } catch (FlotillaException e) {
            throw audited(host, e.error());
        }
    }

    /** Only for a listener with GSSAPI. */
    public KerberosAcceptor kerberos() {
        return settings.kerberos().orElseThrow();
    }

    /** As in Kafka, the session outlives the ticket. Call it within {@link #attempt}. */
    public Identity ofTicket(String client) {
        MappedPrincipal name = map(client, kerberos()::mapper, BrokerConfigKey.SASL_KERBEROS_PRINCIPAL_TO_LOCAL_RULES);
        return identity(name, () -> true, Identity.NEVER);
    }

    private static Identity identity(MappedPrincipal name, BooleanSupplier unexpired, long expiresAtMs) {
        return new Identity(
                name.principal(), () -> unexpired.getAsBoolean() && name.isCurrent(), expiresAtMs, Optional.of(name));
    }

    /**
     * A mapped name is never a node's: the internal principal has no {@code User:} prefix, and ANONYMOUS, which is a
     * super user where nodes connect in plaintext, is refused.
     */
    private MappedPrincipal map(String name, Function<String, PrincipalMapper> parser, BrokerConfigKey key) {
        Function<String, Optional<String>> userByRules =
                rules -> parser.apply(rules).user(name);
        String rules = settings.rules().current(key);
        String user = userByRules
                .apply(rules)
                .orElseThrow(() -> failed("no rule of " + key.key() + " maps " + name + " to a user"));
        if (user.equals("ANONYMOUS") || (user.isEmpty() && !name.isEmpty())) {
            throw failed(key.key() + " maps " + name + " to the reserved name '" + user + "'");
        }
        return new MappedPrincipal(settings.rules(), key, userByRules, rules, user);
    }

    /** Checks an HTTP {@code Authorization} header, Basic or Bearer. */
    public CompletableFuture<Identity> ofHeader(String header, String host) {
        return attempt(host, () -> {
            String[] parts = header.strip().split(" +", 2);
            if (parts.length == 2 && parts[0].equalsIgnoreCase("Bearer")) {
                return ofToken(parts[1], host);
            }
            boolean basic = parts.length == 2
                    && parts[0].equalsIgnoreCase("Basic")
                    && BaseEncoding.base64().canDecode(parts[1]);
            String[] pair = (basic ? new String(BaseEncoding.base64().decode(parts[1]), StandardCharsets.UTF_8) : "")
                    .split(":", 2);
            if (pair.length < 2) {
                throw failed("the authorization header must be 'Basic base64(user:password)' or 'Bearer token'");
            }
            if (mechanisms().stream().noneMatch(Authenticator::usesPassword)) {
                throw failed(
                        mechanisms().contains(OAUTHBEARER)
                                ? "passwords are not in sasl.enabled.mechanisms; send a bearer token"
                                : ONLY_KERBEROS);
            }
            if (refusesClearPasswords()) {
                throw failed(noClearPasswords());
            }
            return ofPassword(pair[0], pair[1], host);
        });
    }

    private String noClearPasswords() {
        return "this SASL_PLAINTEXT listener requires " + String.join(" or ", mechanisms())
                + ", and gRPC and HTTP have no SCRAM or GSSAPI; use another listener, or add PLAIN to its"
                + " sasl.enabled.mechanisms to accept passwords in clear text";
    }

    /** Runs a check on a worker, and logs its failure. */
    public <T> CompletableFuture<T> attempt(String host, Supplier<T> check) {
        if (pending.add(host, 1) >= PENDING_PER_ADDRESS_MAX) {
            pending.remove(host);
            return CompletableFuture.failedFuture(FlotillaError.notApplied(
                            ErrorCode.OVERLOADED,
                            PENDING_PER_ADDRESS_MAX + " logins from " + host + " are already waiting; retry")
                    .exception());
        }
        var result = new CompletableFuture<T>();
        workers.execute(() -> {
            pending.remove(host);
            result.completeAsync(() -> evaluate(host, check), Runnable::run);
        });
        return result;
    }

    private <T> T evaluate(String host, Supplier<T> check) {
        if (metadata.get().isEmpty()) {
            throw Authorizer.NOT_READY.exception();
        }
        try {
            return check.get();
        } catch (FlotillaException e) {
            throw audited(host, e.error());
        }
    }

    /** Blocks, so call it within {@link #attempt}. An unknown user takes as long to reject as a wrong password. */
    public Identity ofPassword(String user, String password, String host) {
        return throttle.run(host, Acl.USER + user, () -> checkPassword(user, password));
    }

    private Identity checkPassword(String user, String password) {
        ScramMechanism mechanism = Collections.min(
                decoys().mechanisms(user),
                Comparator.comparing(each -> !mechanisms().contains(each.saslName())));
        ScramCredential expected = credentialOrDecoy(user, mechanism);
        byte[] salt = expected.salt();
        int iterations = expected.iterations();
        ScramCredential given =
                mechanism.credential(salt, mechanism.saltedPassword(password, salt, iterations), iterations);
        if (!expected.equals(given)) {
            throw wrongPassword();
        }
        return ofCredential(user, mechanism, given);
    }

    /**
     * The user's credential, or else a decoy that no password matches and that is the same on every broker. Call it
     * within {@link #attempt}.
     */
    public ScramCredential credentialOrDecoy(String user, ScramMechanism mechanism) {
        ScramCredential decoy = decoys().credential(user, mechanism); // always computed, to keep the timing equal
        return credential(user, mechanism).orElse(decoy);
    }

    private ScramDecoys decoys() {
        MetadataImage image = metadata.get().orElseThrow(Authorizer.NOT_READY::exception);
        ScramDecoys current = decoys;
        if (current == null || !current.isCurrent(image)) {
            current = new ScramDecoys(image);
            decoys = current;
        }
        return current;
    }

    private Optional<ScramCredential> credential(String user, ScramMechanism mechanism) {
        try {
            var key = new ScramUser(user, mechanism);
            return metadata.get().map(image -> image.security().credentials().get(key));
        } catch (IllegalArgumentException invalidName) {
            return Optional.empty();
        }
    }

    /** Ends a SCRAM exchange. A throttled client does not learn whether its proof was valid. */
    public Identity ofProof(
            String user, ScramMechanism mechanism, ScramCredential credential, boolean valid, String host) {
        return throttle.run(host, Acl.USER + user, () -> {
            if (!valid) {
                throw wrongPassword();
            }
            return ofCredential(user, mechanism, credential);
        });
    }

    /** The identity of a user who has proved to know this credential's password. */
    private Identity ofCredential(String user, ScramMechanism mechanism, ScramCredential proved) {
        return new Identity(Acl.USER + user, () -> credential(user, mechanism).equals(Optional.of(proved)));
    }

    /** Blocks, so call it within {@link #attempt}. */
    public Identity ofToken(String token, String host) {
        return throttle.run(host, "Bearer " + token, () -> checkToken(token));
    }

    private Identity checkToken(String token) {
        BrokerConfigKey key = BrokerConfigKey.SASL_OAUTHBEARER_SUB_CLAIM_NAME;
        String userClaim = settings.rules().current(key);
        TokenVerifier.Claims claims = tokens.filter(any -> mechanisms().contains(OAUTHBEARER))
                .orElseThrow(() -> failed("this listener accepts no tokens; see sasl.oauthbearer.jwks.endpoint.url"))
                .verify(token, userClaim);
        var name = new MappedPrincipal(
                settings.rules(),
                key,
                claim -> Optional.ofNullable(claims.names().get(claim)),
                userClaim,
                claims.subject());
        return identity(name, () -> clock.wallMs() < claims.expiresAtMs(), claims.expiresAtMs());
    }

    /** Omits the user name, because people sometimes type their password into that field. */
    public static FlotillaException wrongPassword() {
        return failed("the user is unknown or the password is wrong");
    }

    public static FlotillaException failed(String reason) {
        return FlotillaError.notApplied(ErrorCode.SASL_AUTHENTICATION_FAILED, "authentication failed: " + reason)
                .exception();
    }

    private FlotillaException audited(String host, FlotillaError error) {
        authorizer.audit().authenticationFailed(host, error.message());
        return error.exception();
    }
}
