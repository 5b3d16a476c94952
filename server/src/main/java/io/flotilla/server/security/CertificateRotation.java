package io.flotilla.server.security;

import com.google.common.base.Throwables;
import io.flotilla.client.internal.security.KeyMaterial;
import io.flotilla.model.time.Clock;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.X509TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rejects a reloaded key store or trust store that would make peers reject this node. Checks are relative to the
 * current certificate: clients may trust another CA or use another host name. Called by one thread at a time.
 */
final class CertificateRotation {
    private static final Logger LOG = LoggerFactory.getLogger(CertificateRotation.class);

    /** The key exchange as the JDK names it for TLS 1.3. */
    private static final String AUTH_TYPE = "UNKNOWN";

    private final Set<String> advertisedHosts;
    private final boolean mutual;
    private final Clock clock;

    /** Empty until the first load. */
    private List<X509Certificate> chainInUse = List.of();

    /** Whether that chain was trusted when it was loaded; it may have expired since. */
    private boolean trusted;

    /** @param mutual whether nodes authenticate each other, against the trust store */
    CertificateRotation(Set<String> advertisedHosts, boolean mutual, Clock clock) {
        this.advertisedHosts = advertisedHosts;
        this.mutual = mutual;
        this.clock = clock;
    }

    /** Accepts the chain, or throws if peers would reject it. The first load only warns, as there is no fallback. */
    void accept(List<X509Certificate> chain, X509TrustManager trust) throws GeneralSecurityException {
        Optional<String> distrust = distrust(chain, trust);
        if (!mutual
                && distrust.isPresent()
                && distrust(chain, KeyMaterial.trusting(List.of())).isEmpty()) {
            distrust = Optional.empty(); // a public CA, which clients trust by default
        }
        List<String> defects = new ArrayList<>();
        boolean changed = !chain.equals(chainInUse);
        if (changed) {
            notYetValid(chain).ifPresent(defects::add);
            lostHost(chain.get(0)).ifPresent(defects::add);
        }
        if (mutual || (changed && trusted)) {
            distrust.ifPresent(defects::add);
        }
        if (!defects.isEmpty()) {
            if (!chainInUse.isEmpty()) {
                throw new CertificateException(defects.get(0));
            }
            LOG.warn("Peers will reject ssl.keystore.location: {}", defects.get(0));
        }
        chainInUse = chain;
        trusted = distrust.isEmpty();
    }

    private Optional<String> notYetValid(List<X509Certificate> chain) {
        return chain.stream()
                .map(certificate -> certificate.getNotBefore().toInstant())
                .filter(Instant.ofEpochMilli(clock.wallMs())::isBefore)
                .findFirst()
                .map(start -> "its certificate is not valid until " + start);
    }

    private Optional<String> lostHost(X509Certificate next) throws CertificateException {
        for (String host : advertisedHosts) {
            if (!chainInUse.isEmpty() && HostNames.covers(chainInUse.get(0), host) && !HostNames.covers(next, host)) {
                return Optional.of("its certificate does not name the advertised host " + host
                        + "; add it as a subject alternative name");
            }
        }
        return Optional.empty();
    }

    private Optional<String> distrust(List<X509Certificate> chain, X509TrustManager trust) {
        X509Certificate[] certificates = chain.toArray(X509Certificate[]::new);
        try {
            trust.checkServerTrusted(certificates, AUTH_TYPE);
            if (mutual) {
                trust.checkClientTrusted(certificates, AUTH_TYPE);
            }
            return Optional.empty();
        } catch (CertificateException e) {
            return Optional.of("ssl.truststore.location rejects its certificate from "
                    + certificates[certificates.length - 1].getIssuerX500Principal() + " ("
                    + Throwables.getRootCause(e).getMessage()
                    + "); add a new CA there first, and remove an old one last");
        }
    }
}
