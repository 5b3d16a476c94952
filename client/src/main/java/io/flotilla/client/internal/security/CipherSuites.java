package io.flotilla.client.internal.security;

import com.google.common.base.Splitter;
import io.flotilla.model.text.Suggestion;
import java.security.GeneralSecurityException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;

/**
 * The value of {@code ssl.cipher.suites}. A list needs the JDK's TLS, because BoringSSL always enables every suite of
 * TLS 1.3.
 */
public final class CipherSuites {
    public static final String KEY = "ssl.cipher.suites";

    private CipherSuites() {}

    /** The names in order of preference; empty for the defaults. */
    public static List<String> parse(String value) {
        return Splitter.on(',').trimResults().omitEmptyStrings().splitToList(value);
    }

    /** Why the value cannot be used. As in Kafka, it may include suites that the JVM knows but has disabled. */
    public static Optional<String> defect(String value) {
        List<String> names = parse(value);
        if (names.isEmpty()) {
            return Optional.empty();
        }
        SSLEngine engine = newEngine();
        List<String> supported = List.of(engine.getSupportedCipherSuites());
        for (String name : names) {
            if (!name.matches("[\\w-]+")) { // not quoted, because a stray backslash may have appended a password
                return Optional.of("must be names such as " + supported.get(0) + ", separated by commas");
            }
            try {
                engine.setEnabledCipherSuites(new String[] {name});
            } catch (IllegalArgumentException e) {
                return Optional.of(name + " is not a cipher suite of this JVM; "
                        + Suggestion.nearest(name, supported)
                                .map(near -> "did you mean " + near + "?")
                                .orElse("use names such as " + supported.get(0)));
            }
        }
        return Collections.disjoint(names, supported)
                ? Optional.of("this JVM has disabled all of these suites; add one such as " + supported.get(0))
                : Optional.empty();
    }

    private static SSLEngine newEngine() {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[0], null);
            return context.createSSLEngine();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM has no TLS", e);
        }
    }
}
