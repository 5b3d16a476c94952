package io.flotilla.server.security;

import io.flotilla.client.internal.security.KeyMaterial;
import io.flotilla.server.config.SecurityConfig;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Finds the certificates of a key store and its trust store that are outside their dates, or soon will be. */
public final class CertificateDates {
    /** As the alert FlotillaCertificateExpiring. */
    private static final Duration NOTICE = Duration.ofDays(30);

    public enum Kind {
        /** A certificate between the node's own and its root is expired or not yet valid. */
        INVALID,
        /** A certificate between the node's own and its root expires within 30 days. */
        EXPIRING,
        /**
         * Any other certificate in the stores is invalid or expires within 30 days. The node does not need it, but it
         * may be the CA of some clients' certificates.
         */
        OTHER
    }

    public record Problem(Kind kind, String message) {}

    private CertificateDates() {}

    /** Reads the files. Throws IOException if a node could not load them. */
    public static List<Problem> check(SecurityConfig.Stores stores, Instant now) throws IOException {
        return check(stores, new KeyMaterial(stores.keyStore(), stores.trustStore(), (chain, trust) -> {}), now);
    }

    static List<Problem> check(SecurityConfig.Stores stores, KeyMaterial material, Instant now) {
        List<X509Certificate> chain = material.chain();
        List<X509Certificate> authorities = material.authorities();
        Set<X509Certificate> path = path(chain, authorities, now);
        Set<X509Certificate> all = new LinkedHashSet<>(path);
        all.addAll(chain);
        if (stores.trustStore().isSet()) {
            all.addAll(authorities);
        }
        List<Problem> problems = new ArrayList<>();
        for (X509Certificate certificate : all) {
            String store = chain.contains(certificate)
                    ? "ssl.keystore.location=" + stores.keyStore().location()
                    : stores.trustStore().isSet()
                            ? "ssl.truststore.location=" + stores.trustStore().location()
                            : "the JVM's trust store";
            Kind kind = isValid(certificate, now) ? Kind.EXPIRING : Kind.INVALID;
            defect(certificate, now)
                    .map(defect -> new Problem(
                            path.contains(certificate) ? kind : Kind.OTHER,
                            (chain.indexOf(certificate) == 0 ? "the certificate " : "the CA certificate ")
                                    + ErrorMessages.excerpt(certificate
                                            .getSubjectX500Principal()
                                            .getName())
                                    + " in " + store + " " + defect))
                    .ifPresent(problems::add);
        }
        return problems;
    }

    /**
     * From the node's certificate to its root. Of several issuers it takes the best, as peers do: a renewed or
     * cross-signed CA has more than one certificate. The JDK ignores the dates of a trusted CA, but OpenSSL does not.
     */
    private static Set<X509Certificate> path(
            List<X509Certificate> chain, List<X509Certificate> authorities, Instant now) {
        Set<X509Certificate> path = new LinkedHashSet<>();
        Optional<X509Certificate> next = chain.stream().findFirst();
        while (next.isPresent() && path.add(next.get()) && !isIssuer(next.get(), next.get())) {
            X509Certificate issued = next.get();
            next = Stream.concat(authorities.stream(), chain.stream())
                    .filter(candidate -> isIssuer(candidate, issued))
                    .max(Comparator.comparing((X509Certificate candidate) -> isValid(candidate, now))
                            .thenComparing(candidate -> candidate.getNotAfter().toInstant()));
        }
        return path;
    }

    private static boolean isIssuer(X509Certificate issuer, X509Certificate issued) {
        if (!issuer.getSubjectX500Principal().equals(issued.getIssuerX500Principal())) {
            return false;
        }
        try {
            issued.verify(issuer.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false; // another CA of the same name
        }
    }

    private static boolean isValid(X509Certificate certificate, Instant now) {
        return !now.isBefore(certificate.getNotBefore().toInstant())
                && !now.isAfter(certificate.getNotAfter().toInstant());
    }

    private static Optional<String> defect(X509Certificate certificate, Instant now) {
        Instant start = certificate.getNotBefore().toInstant();
        Instant end = certificate.getNotAfter().toInstant();
        if (!isValid(certificate, now)) {
            return Optional.of(now.isAfter(end) ? "expired at " + end : "is not valid until " + start);
        }
        long days = Duration.between(now, end).toDays();
        return days < NOTICE.toDays()
                ? Optional.of("expires in " + (days < 2 ? "less than 2" : days) + " days, at " + end)
                : Optional.empty();
    }
}
