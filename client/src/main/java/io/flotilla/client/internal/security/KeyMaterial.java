package io.flotilla.client.internal.security;

import com.google.common.base.Throwables;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/** The current contents of a key store and a trust store. Handshakes after a reload use the new ones. Thread-safe. */
public final class KeyMaterial {
    private final StoreFile keyStore;
    private final StoreFile trustStore;
    private final OwnCheck ownCheck;
    private volatile Loaded current;

    /** The contents before the last reload, kept for handshakes that began before it. */
    private volatile Loaded previous;

    /** An additional check of a peer's certificate. */
    public interface PeerCheck {
        void check(X509Certificate certificate) throws CertificateException;
    }

    /** A check of the key store's own chain against the CAs loaded with it. */
    public interface OwnCheck {
        void check(List<X509Certificate> chain, X509TrustManager trust) throws GeneralSecurityException;
    }

    private record Loaded(
            int generation, List<ByteBuffer> files, Optional<StoreFile.KeyEntry> key, X509ExtendedTrustManager trust) {}

    /**
     * Loads both files. Without a trust store, it trusts the JVM's CAs.
     *
     * @param ownCheck runs as the last step of each load; the stores are used only if it passes
     */
    public KeyMaterial(StoreFile keyStore, StoreFile trustStore, OwnCheck ownCheck) throws IOException {
        this.keyStore = keyStore;
        this.trustStore = trustStore;
        this.ownCheck = ownCheck;
        this.current = load(0, read());
        this.previous = current;
    }

    /** Returns whether a file has changed. After a failure, the earlier contents stay in use. */
    public synchronized boolean reload() throws IOException {
        List<ByteBuffer> files = read();
        if (files.equals(current.files())) {
            return false;
        }
        Loaded next = load(current.generation() + 1, files);
        previous = current;
        current = next;
        return true;
    }

    private List<ByteBuffer> read() throws IOException {
        return List.of(ByteBuffer.wrap(keyStore.read()), ByteBuffer.wrap(trustStore.read()));
    }

    @SuppressWarnings("ByteBufferBackingArray") // each wraps a whole array
    private Loaded load(int generation, List<ByteBuffer> files) throws IOException {
        Optional<StoreFile.KeyEntry> key =
                keyStore.isSet() ? Optional.of(keyStore.key(files.get(0).array())) : Optional.empty();
        try {
            X509ExtendedTrustManager trust = trusting(
                    trustStore.isSet() ? trustStore.certificates(files.get(1).array()) : List.of());
            if (key.isPresent()) {
                ownCheck.check(key.get().chain(), trust);
            }
            return new Loaded(generation, files, key, trust);
        } catch (GeneralSecurityException e) {
            throw new IOException(
                    "ssl.keystore.location=" + keyStore.location() + " cannot be used: " + e.getMessage(), e);
        }
    }

    /** Trusts these CAs, or the JVM's if there are none. */
    public static X509ExtendedTrustManager trusting(List<X509Certificate> authorities) throws GeneralSecurityException {
        KeyStore anchors = KeyStore.getInstance("PKCS12");
        try {
            anchors.load(null, null);
        } catch (IOException e) {
            throw new KeyStoreException(e);
        }
        for (X509Certificate certificate : authorities) {
            anchors.setCertificateEntry("ca-" + anchors.size(), certificate);
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(authorities.isEmpty() ? null : anchors);
        return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    }

    /** Empty without a key store. */
    public List<X509Certificate> chain() {
        return current.key().map(StoreFile.KeyEntry::chain).orElse(List.of());
    }

    public List<X509Certificate> authorities() {
        return List.of(current.trust().getAcceptedIssuers());
    }

    public X509ExtendedKeyManager keyManager() {
        return new Keys();
    }

    /**
     * @param check an additional check of a peer's certificate, once its chain is trusted
     * @param rejection creates the exception for a rejected peer from a message and a cause
     */
    public X509ExtendedTrustManager trustManager(
            boolean verifiesHostNames, PeerCheck check, BiFunction<String, Throwable, CertificateException> rejection) {
        return new Trust(verifiesHostNames, check, rejection);
    }

    /** Uses the reload generation as the key alias, so that a handshake gets a matching key and chain. */
    private final class Keys extends X509ExtendedKeyManager {
        private @Nullable String alias(String... keyTypes) {
            Loaded now = current;
            return now.key()
                    .filter(entry -> Stream.of(keyTypes)
                            .anyMatch(type -> type.startsWith(entry.key().getAlgorithm())))
                    .map(entry -> Integer.toString(now.generation()))
                    .orElse(null);
        }

        private Optional<StoreFile.KeyEntry> entry(String alias) {
            Loaded now = current;
            return (alias.equals(Integer.toString(now.generation())) ? now : previous).key();
        }

        @Override
        public @Nullable String chooseEngineClientAlias(String[] keyTypes, Principal[] issuers, SSLEngine engine) {
            return alias(keyTypes);
        }

        @Override
        public @Nullable String chooseEngineServerAlias(String keyType, Principal[] issuers, SSLEngine engine) {
            return alias(keyType);
        }

        @Override
        public @Nullable String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
            return alias(keyTypes);
        }

        @Override
        public @Nullable String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
            return alias(keyType);
        }

        @Override
        public String[] getClientAliases(String keyType, Principal[] issuers) {
            return Stream.ofNullable(alias(keyType)).toArray(String[]::new);
        }

        @Override
        public String[] getServerAliases(String keyType, Principal[] issuers) {
            return getClientAliases(keyType, issuers);
        }

        @Override
        public X509Certificate @Nullable [] getCertificateChain(String alias) {
            return entry(alias)
                    .map(entry -> entry.chain().toArray(X509Certificate[]::new))
                    .orElse(null);
        }

        @Override
        public @Nullable PrivateKey getPrivateKey(String alias) {
            return entry(alias).map(StoreFile.KeyEntry::key).orElse(null);
        }
    }

    private final class Trust extends X509ExtendedTrustManager {
        private final boolean verifiesHostNames;
        private final PeerCheck check;
        private final BiFunction<String, Throwable, CertificateException> rejection;

        Trust(
                boolean verifiesHostNames,
                PeerCheck check,
                BiFunction<String, Throwable, CertificateException> rejection) {
            this.rejection = rejection;
            this.verifiesHostNames = verifiesHostNames;
            this.check = check;
        }

        private void verify(X509Certificate[] chain, PeerCheck trusted) throws CertificateException {
            try {
                trusted.check(chain[0]);
                check.check(chain[0]);
            } catch (CertificateException e) {
                Throwable cause = Throwables.getRootCause(e);
                String reason = cause instanceof CertificateExpiredException
                        ? "it has expired (" + cause.getMessage() + ")"
                        : String.valueOf(cause.getMessage()).contains("unable to find valid certification path")
                                ? "its issuer " + chain[chain.length - 1].getIssuerX500Principal()
                                        + " is not in ssl.truststore.location"
                                : cause.getMessage();
                throw rejection.apply(
                        "the certificate of " + chain[0].getSubjectX500Principal() + " was rejected: " + reason, e);
            }
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
                throws CertificateException {
            verify(chain, leaf -> current.trust().checkClientTrusted(chain, type, engine));
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
                throws CertificateException {
            verify(chain, leaf -> current.trust().checkServerTrusted(chain, type, verifiesHostNames ? engine : null));
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
                throws CertificateException {
            throw noEngine();
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
                throws CertificateException {
            throw noEngine();
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
            throw noEngine();
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
            throw noEngine();
        }

        private CertificateException noEngine() {
            return new CertificateException("only connections with an SSLEngine are verified");
        }

        /**
         * Returns none: BoringSSL would still advertise the old CAs after a reload, and clients would not send
         * certificates from new CAs.
         */
        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
