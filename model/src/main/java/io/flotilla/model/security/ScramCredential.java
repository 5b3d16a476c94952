package io.flotilla.model.security;

import java.security.MessageDigest;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The salted keys that verify one password. Immutable; its string form omits them. */
public final class ScramCredential {
    public static final int ITERATIONS_MIN = 4_096;
    public static final int ITERATIONS_MAX = 16_384;
    private static final int SALT_BYTES_MAX = 256;

    private final int iterations;
    private final byte[] salt;
    private final byte[] storedKey;
    private final byte[] serverKey;

    /** Throws IllegalArgumentException for an invalid iteration count or salt. */
    public ScramCredential(int iterations, byte[] salt, byte[] storedKey, byte[] serverKey) {
        checkIterations(iterations);
        if (salt.length < 1 || salt.length > SALT_BYTES_MAX) {
            throw new IllegalArgumentException("the salt has " + salt.length + " bytes; use 1 to " + SALT_BYTES_MAX);
        }
        this.iterations = iterations;
        this.salt = salt.clone();
        this.storedKey = storedKey.clone();
        this.serverKey = serverKey.clone();
    }

    public static void checkIterations(int iterations) {
        if (iterations < ITERATIONS_MIN || iterations > ITERATIONS_MAX) {
            throw new IllegalArgumentException(
                    "the iteration count is " + iterations + "; use " + ITERATIONS_MIN + " to " + ITERATIONS_MAX);
        }
    }

    public int iterations() {
        return iterations;
    }

    public byte[] salt() {
        return salt.clone();
    }

    public byte[] storedKey() {
        return storedKey.clone();
    }

    public byte[] serverKey() {
        return serverKey.clone();
    }

    /** Compares the keys in constant time. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ScramCredential that
                && iterations == that.iterations
                && Arrays.equals(salt, that.salt)
                && MessageDigest.isEqual(storedKey, that.storedKey)
                && MessageDigest.isEqual(serverKey, that.serverKey);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(salt);
    }

    @Override
    public String toString() {
        return "iterations=" + iterations;
    }
}
