package io.flotilla.server.security;

import com.google.common.base.Throwables;
import io.flotilla.broker.loop.ThrottledWarning;
import io.flotilla.client.internal.rpc.SecureChannels;
import io.flotilla.client.internal.security.KeyMaterial;
import io.flotilla.model.time.Clock;
import io.flotilla.quorum.raft.network.RaftTls;
import io.flotilla.server.config.SecurityConfig;
import io.flotilla.server.input.ErrorMessages;
import io.flotilla.server.metrics.Readings;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslCertificateException;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.security.auth.x500.X500Principal;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The TLS contexts on one of a node's pairs of key store and trust store. Thread-safe. */
final class NodeTls {
    private static final Logger LOG = LoggerFactory.getLogger(NodeTls.class);

    /** Short, because a resumed TLS session skips the certificate checks. */
    private static final long SESSION_SECONDS = 60;

    private static final int X509_V_ERR_CERT_HAS_EXPIRED = 10;
    private static final int X509_V_ERR_CERT_UNTRUSTED = 27;

    final SslContext internal;
    final SslContext outbound;
    final RaftTls raft;

    private final KeyMaterial material;
    private final X509ExtendedTrustManager clients;
    private final List<Rdn> nodeAttributes;
    private final boolean hasTrustStore;
    private final List<String> cipherSuites;
    private volatile String reloadFailure = "";

    NodeTls(SecurityConfig config, SecurityConfig.Stores stores, Clock clock) throws IOException {
        if (!OpenSsl.isAvailable()) {
            LOG.warn(
                    "BoringSSL did not load; using the JDK's slower TLS. If java.io.tmpdir {} is read-only or"
                            + " noexec, set -Djava.io.tmpdir in FLOTILLA_OPTS",
                    System.getProperty("java.io.tmpdir"));
        }
        this.nodeAttributes = attributes(new X500Principal(config.nodeSubject()));
        this.cipherSuites = stores.cipherSuites();
        this.hasTrustStore = stores.trustStore().isSet();
        boolean mutual = config.protocols().internal().isTls() && stores.equals(config.stores());
        var rotation = new CertificateRotation(config.tlsHosts().getOrDefault(stores, Set.of()), mutual, clock);
        this.material = new KeyMaterial(stores.keyStore(), stores.trustStore(), (chain, trust) -> {
            X509Certificate own = chain.get(0);
            if (own.getNotAfter().toInstant().toEpochMilli() < clock.wallMs()) {
                throw new CertificateException(
                        "its certificate expired at " + own.getNotAfter().toInstant());
            }
            if (mutual) {
                requireNode(own);
            }
            rotation.accept(chain, trust);
        });
        var warning = new ThrottledWarning(NodeTls.class, clock);
        var nodes = material.trustManager(
                true,
                peer -> {
                    try {
                        requireNode(peer);
                    } catch (CertificateException e) {
                        warning.warn("Rejected a connection between nodes: "
                                + ErrorMessages.excerpt(String.valueOf(e.getMessage())));
                        throw e;
                    }
                },
                NodeTls::rejection);
        this.clients = material.trustManager(true, peer -> {}, NodeTls::rejection);

        this.internal = SecureChannels.forGrpc(server(nodes, ClientAuth.REQUIRE), cipherSuites)
                .build();
        this.outbound = SecureChannels.forGrpc(SslContextBuilder.forClient(), cipherSuites)
                .keyManager(material.keyManager())
                .trustManager(nodes)
                .sessionTimeout(SESSION_SECONDS)
                .build();
        this.raft = new RaftTls(
                material.keyManager(),
                nodes,
                cipherSuites,
                config.protocols().dialsTls(),
                config.protocols().acceptsPlaintext());
    }

    /** @param clientAuth the value of ssl.client.auth */
    SslContext forGrpc(String clientAuth) throws IOException {
        return SecureChannels.forGrpc(server(clients, clientAuth(clientAuth)), cipherSuites)
                .build();
    }

    SslContext forHttp(String clientAuth) throws IOException {
        SslContextBuilder builder = server(clients, clientAuth(clientAuth));
        return (cipherSuites.isEmpty()
                        ? builder
                        : builder.sslProvider(SslProvider.JDK).ciphers(cipherSuites))
                .build();
    }

    private static ClientAuth clientAuth(String value) {
        return switch (value) {
            case "required" -> ClientAuth.REQUIRE;
            case "requested" -> ClientAuth.OPTIONAL;
            default -> ClientAuth.NONE;
        };
    }

    /** Attaches an X.509 error code; without one, BoringSSL would send the peer an internal_error alert. */
    private static CertificateException rejection(String message, Throwable cause) {
        boolean expired = Throwables.getRootCause(cause) instanceof CertificateExpiredException;
        return new OpenSslCertificateException(
                message, cause, expired ? X509_V_ERR_CERT_HAS_EXPIRED : X509_V_ERR_CERT_UNTRUSTED);
    }

    private SslContextBuilder server(X509ExtendedTrustManager trust, ClientAuth clientAuth) {
        return SslContextBuilder.forServer(material.keyManager())
                .trustManager(trust)
                .clientAuth(clientAuth)
                .sessionTimeout(SESSION_SECONDS);
    }

    private void requireNode(X509Certificate certificate) throws CertificateException {
        if (!attributes(certificate.getSubjectX500Principal()).containsAll(nodeAttributes)) {
            throw new CertificateException(certificate.getSubjectX500Principal().getName()
                    + " is not a node certificate: its subject lacks ssl.node.subject " + nodeAttributes);
        }
    }

    private static List<Rdn> attributes(X500Principal subject) {
        try {
            return new LdapName(subject.getName()).getRdns();
        } catch (InvalidNameException e) {
            throw new IllegalStateException("X500Principal wrote an invalid name", e);
        }
    }

    /** The CAs of the trust store, or the JVM's without one. */
    List<X509Certificate> authorities() {
        return material.authorities();
    }

    List<CertificateDates.Problem> checkDates(SecurityConfig.Stores stores, Instant now) {
        return CertificateDates.check(stores, material, now);
    }

    /** Blocks on file I/O. */
    void reload() {
        try {
            if (material.reload()) {
                LOG.info(
                        "Reloaded the TLS certificates; this node's expires at {}",
                        material.chain().get(0).getNotAfter().toInstant());
            }
            reloadFailure = "";
        } catch (IOException e) {
            if (!reloadFailure.equals(e.getMessage())) {
                LOG.warn("Keeping the earlier TLS certificates: {}", e.getMessage());
            }
            reloadFailure = String.valueOf(e.getMessage());
        }
    }

    /** Reports the worst values of all of a node's stores. */
    static void read(Collection<NodeTls> all, Readings readings) {
        expiry(readings, "node", all.stream().flatMap(tls -> tls.material.chain().stream()));
        expiry(
                readings,
                "ca",
                all.stream().filter(tls -> tls.hasTrustStore).flatMap(tls -> tls.authorities().stream()));
        readings.gauge(
                "tls_reload_failing",
                "1 while a changed key store or trust store is invalid, and the earlier ones stay in use.",
                all.stream().allMatch(tls -> tls.reloadFailure.isEmpty()) ? 0 : 1);
    }

    private static void expiry(Readings readings, String kind, Stream<X509Certificate> certificates) {
        certificates
                .mapToDouble(
                        certificate -> certificate.getNotAfter().toInstant().getEpochSecond())
                .min()
                .ifPresent(seconds -> readings.gauge(
                        "tls_certificate_expiry_timestamp_seconds",
                        "When the first certificate of this node's chain, or of its trust store, expires.",
                        Map.of("certificate", kind),
                        seconds));
    }
}
