package io.flotilla.model.security;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/** The SCRAM variants of RFC 5802 and 7677, on the JDK's primitives. */
public enum ScramMechanism {
    SCRAM_SHA_256("SHA-256", "HmacSHA256", 32),
    SCRAM_SHA_512("SHA-512", "HmacSHA512", 64);

    private final String digest;
    private final String hmac;
    private final int keyBytes;

    ScramMechanism(String digest, String hmac, int keyBytes) {
        this.digest = digest;
        this.hmac = hmac;
        this.keyBytes = keyBytes;
    }

    /** Throws IllegalArgumentException for an unknown name. */
    public static ScramMechanism named(String saslName) {
        return Stream.of(values())
                .filter(mechanism -> mechanism.saslName().equals(saslName))
                .findFirst()
                .orElseThrow(
                        () -> new IllegalArgumentException("the mechanism must be SCRAM-SHA-256 or SCRAM-SHA-512"));
    }

    public String saslName() {
        return "SCRAM-" + digest;
    }

    public int keyBytes() {
        return keyBytes;
    }

    /** Runs PBKDF2, which is deliberately slow (milliseconds). As in Kafka, the password is not normalized. */
    public byte[] saltedPassword(String password, byte[] salt, int iterations) {
        try {
            return SecretKeyFactory.getInstance("PBKDF2With" + hmac)
                    .generateSecret(new PBEKeySpec(password.toCharArray(), salt, iterations, keyBytes * Byte.SIZE))
                    .getEncoded();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM has no PBKDF2 with " + hmac, e);
        }
    }

    /** Derives what the cluster stores; throws IllegalArgumentException for an invalid argument. */
    public ScramCredential credential(byte[] salt, byte[] saltedPassword, int iterations) {
        if (saltedPassword.length != keyBytes) {
            throw new IllegalArgumentException("the salted password has " + saltedPassword.length + " bytes; "
                    + saslName() + " needs " + keyBytes);
        }
        try {
            Mac mac = Mac.getInstance(hmac);
            mac.init(new SecretKeySpec(saltedPassword, hmac));
            byte[] clientKey = mac.doFinal("Client Key".getBytes(StandardCharsets.US_ASCII));
            byte[] serverKey = mac.doFinal("Server Key".getBytes(StandardCharsets.US_ASCII));
            return new ScramCredential(
                    iterations, salt, MessageDigest.getInstance(digest).digest(clientKey), serverKey);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM has no " + hmac, e);
        }
    }
}
