package io.flotilla.client.internal.security;

import java.io.ByteArrayInputStream;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/**
 * A key store or trust store, as Kafka's {@code ssl.*} keys describe it. Messages name the key at fault.
 *
 * @param prefix {@code ssl.keystore} or {@code ssl.truststore}
 * @param location empty if there is none
 */
public record StoreFile(String prefix, String location, String type, Secret password, Secret keyPassword) {
    public static final String KEYSTORE = "ssl.keystore";
    public static final String TRUSTSTORE = "ssl.truststore";

    private static final int BYTES_MAX = 4 << 20;
    private static final Pattern PEM = Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----([^-]*)-");
    private static final Map<String, String> SIGNATURES =
            Map.of("RSA", "SHA256withRSA", "EC", "SHA256withECDSA", "EdDSA", "EdDSA");

    /** A private key and its certificate chain. */
    record KeyEntry(PrivateKey key, List<X509Certificate> chain) {}

    /** @param values returns the value of a configuration key */
    public static StoreFile of(String prefix, UnaryOperator<String> values) {
        return new StoreFile(
                prefix,
                values.apply(prefix + ".location"),
                values.apply(prefix + ".type").toUpperCase(Locale.ROOT),
                new Secret(values.apply(prefix + ".password")),
                new Secret(values.apply("ssl.key.password")));
    }

    public boolean isSet() {
        return !location.isEmpty();
    }

    byte[] read() throws IOException {
        if (!isSet()) {
            return new byte[0];
        }
        try (InputStream file = new FileInputStream(location)) {
            byte[] content = file.readNBytes(BYTES_MAX + 1);
            if (content.length > BYTES_MAX) {
                throw new IOException("it has more than " + BYTES_MAX + " bytes");
            }
            return content;
        } catch (IOException e) {
            throw invalid(e);
        }
    }

    KeyEntry key(byte[] content) throws IOException {
        try {
            KeyEntry entry = type.equals("PEM")
                    ? new KeyEntry(pemKey(content), pemCertificates(content))
                    : storedKey(open(content));
            checkMatch(entry);
            return entry;
        } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
            throw invalid(e);
        }
    }

    List<X509Certificate> certificates(byte[] content) throws IOException {
        try {
            if (type.equals("PEM")) {
                return pemCertificates(content);
            }
            KeyStore store = open(content);
            List<X509Certificate> found = new ArrayList<>();
            for (String alias : Collections.list(store.aliases())) {
                if (store.getCertificate(alias) instanceof X509Certificate certificate) {
                    found.add(certificate);
                }
            }
            if (found.isEmpty()) {
                throw new IOException("it has no trusted certificate; check " + prefix
                        + ".password, or add one with keytool -importcert");
            }
            return found;
        } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
            throw invalid(e);
        }
    }

    private IOException invalid(Exception cause) {
        return new IOException(prefix + ".location=" + location + " cannot be loaded: " + cause.getMessage(), cause);
    }

    private KeyStore open(byte[] content) throws GeneralSecurityException, IOException {
        if (PEM.matcher(new String(content, StandardCharsets.ISO_8859_1)).find()) {
            throw new IOException("it is a PEM file; set " + prefix + ".type=PEM");
        }
        KeyStore store = KeyStore.getInstance(type);
        store.load(
                new ByteArrayInputStream(content),
                password.value().isEmpty() ? null : password.value().toCharArray());
        return store;
    }

    private KeyEntry storedKey(KeyStore store) throws GeneralSecurityException, IOException {
        char[] secret =
                (keyPassword.value().isEmpty() ? password : keyPassword).value().toCharArray();
        for (String alias : Collections.list(store.aliases())) {
            if (store.getKey(alias, secret) instanceof PrivateKey key && store.getCertificateChain(alias) != null) {
                return new KeyEntry(
                        key,
                        Stream.of(store.getCertificateChain(alias))
                                .map(X509Certificate.class::cast)
                                .toList());
            }
        }
        throw new IOException("it has no private key with a certificate; check " + prefix + ".password");
    }

    private static List<byte[]> blocks(byte[] content, String label) {
        return PEM.matcher(new String(content, StandardCharsets.ISO_8859_1))
                .results()
                .filter(block -> block.group(1).equals(label))
                .map(block -> Base64.getMimeDecoder().decode(block.group(2)))
                .toList();
    }

    private List<X509Certificate> pemCertificates(byte[] content) throws GeneralSecurityException, IOException {
        List<X509Certificate> found = new ArrayList<>();
        for (byte[] block : blocks(content, "CERTIFICATE")) {
            found.add((X509Certificate)
                    CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(block)));
        }
        if (found.isEmpty()) {
            throw new IOException("it has no PEM certificate; append one, or change " + prefix + ".type");
        }
        return found;
    }

    private PrivateKey pemKey(byte[] content) throws GeneralSecurityException, IOException {
        List<byte[]> plain = blocks(content, "PRIVATE KEY");
        List<byte[]> encrypted = blocks(content, "ENCRYPTED PRIVATE KEY");
        if (plain.isEmpty() && encrypted.isEmpty()) {
            throw new IOException("it has no PKCS#8 private key; convert one with openssl pkcs8 -topk8");
        }
        PKCS8EncodedKeySpec encoded =
                plain.isEmpty() ? decrypt(encrypted.get(0)) : new PKCS8EncodedKeySpec(plain.get(0));
        String algorithm = pemCertificates(content).get(0).getPublicKey().getAlgorithm();
        return KeyFactory.getInstance(algorithm).generatePrivate(encoded);
    }

    private PKCS8EncodedKeySpec decrypt(byte[] block) throws IOException {
        var info = new EncryptedPrivateKeyInfo(block);
        String algorithm = info.getAlgName();
        try {
            Cipher cipher = Cipher.getInstance(algorithm);
            var secret = new PBEKeySpec(keyPassword.value().toCharArray());
            cipher.init(
                    Cipher.DECRYPT_MODE,
                    SecretKeyFactory.getInstance(algorithm).generateSecret(secret),
                    info.getAlgParameters());
            return info.getKeySpec(cipher);
        } catch (GeneralSecurityException e) {
            throw new IOException("its private key cannot be decrypted; check ssl.key.password", e);
        }
    }

    /** Checks that the key matches the certificate, so that a reload rejects a partly updated file. */
    private static void checkMatch(KeyEntry entry) throws GeneralSecurityException, IOException {
        String algorithm = SIGNATURES.get(entry.key().getAlgorithm());
        if (algorithm == null) {
            throw new IOException("its key is of type " + entry.key().getAlgorithm() + "; use RSA, EC or EdDSA");
        }
        Signature signature = Signature.getInstance(algorithm);
        signature.initSign(entry.key());
        byte[] signed = signature.sign();
        signature.initVerify(entry.chain().get(0).getPublicKey());
        if (!signature.verify(signed)) {
            throw new IOException("its private key does not belong to its first certificate");
        }
    }
}
