package io.flotilla.server.security;

import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSelector;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jose.util.DefaultResourceRetriever;
import io.flotilla.client.internal.security.KeyMaterial;
import io.flotilla.model.time.Clock;
import io.flotilla.server.metrics.MetricGroup;
import io.flotilla.server.metrics.Readings;
import java.io.IOException;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.text.ParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches the token signing keys, and keeps them for as long as the JWKS endpoint is down. Thread-safe; blocks.
 *
 * <p>Nimbus's cache has one rate limit for all fetches, so tokens with unknown key ids can keep it from renewing, and
 * then valid tokens fail too.
 */
final class JwksCache implements JWKSource<SecurityContext>, MetricGroup {
    static final long REFRESH_NANOS = TimeUnit.MINUTES.toNanos(5);

    /** The minimum delay after a failed fetch, and between fetches for unknown key ids, which any client can send. */
    static final long BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final Logger LOG = LoggerFactory.getLogger(JwksCache.class);
    private static final int TIMEOUT_MS = 3_000;
    private static final int JWKS_BYTES_MAX = 1 << 20;

    private final URL url;
    private final Supplier<List<X509Certificate>> authorities;
    private final Clock clock;
    private final ReentrantLock fetching = new ReentrantLock();
    private volatile JWKSet keys = new JWKSet();
    private volatile boolean failing;

    // Guarded by the lock.
    private long nextRefreshNanos;
    private long nextLookupNanos;

    /** @param authorities the CAs to trust besides the JVM's */
    JwksCache(String url, Supplier<List<X509Certificate>> authorities, Clock clock) throws MalformedURLException {
        this.url = URI.create(url).toURL();
        this.authorities = authorities;
        this.clock = clock;
        this.nextRefreshNanos = clock.nanos();
        this.nextLookupNanos = nextRefreshNanos;
    }

    /** Returns an empty list only if this call fetched the JWKS and found no match. Throws on any other miss. */
    @Override
    public List<JWK> get(JWKSelector selector, @Nullable SecurityContext context) throws KeySourceException {
        List<JWK> cached = selector.select(keys);
        if (cached.isEmpty()) {
            fetching.lock();
        } else if (!fetching.tryLock()) {
            return cached; // another login is fetching; a hung endpoint must not block logins with cached keys
        }
        try {
            boolean fetched = false;
            if (clock.nanos() - nextRefreshNanos >= 0) {
                fetched = fetch();
            } else if (selector.select(keys).isEmpty() && clock.nanos() - nextLookupNanos >= 0) {
                fetched = fetch();
                nextLookupNanos = clock.nanos() + BACKOFF_NANOS;
            }
            List<JWK> found = selector.select(keys);
            if (found.isEmpty() && !fetched) {
                throw new KeySourceException("the key is not cached");
            }
            return found;
        } finally {
            fetching.unlock();
        }
    }

    private boolean fetch() {
        try {
            var retriever = new DefaultResourceRetriever(TIMEOUT_MS, TIMEOUT_MS, JWKS_BYTES_MAX, true, sockets());
            keys = JWKSet.parse(retriever.retrieveResource(url).getContent());
            failing = false;
        } catch (IOException | ParseException | GeneralSecurityException e) {
            LOG.warn("Failed to load the JWKS from {}; keeping {} keys: {}", url, keys.size(), e.toString());
            failing = true;
        }
        nextRefreshNanos = clock.nanos() + (failing ? BACKOFF_NANOS : REFRESH_NANOS);
        return !failing;
    }

    /** Built for each fetch, since the trust store is reloaded. */
    private SSLSocketFactory sockets() throws GeneralSecurityException {
        List<X509Certificate> trusted = new ArrayList<>(authorities.get());
        trusted.addAll(List.of(KeyMaterial.trusting(List.of()).getAcceptedIssuers()));
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, new TrustManager[] {KeyMaterial.trusting(trusted)}, null);
        return tls.getSocketFactory();
    }

    @Override
    public void read(Readings readings) {
        readings.gauge(
                "jwks_refresh_failing", "1 if the last fetch of the keys that sign tokens failed.", failing ? 1 : 0);
    }
}
