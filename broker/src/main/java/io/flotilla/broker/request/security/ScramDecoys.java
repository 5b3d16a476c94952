package io.flotilla.broker.request.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.HashCode;
import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.security.ScramCredential;
import io.flotilla.model.security.ScramMechanism;
import io.flotilla.model.security.ScramUser;
import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Invents credentials for unknown users, so that neither a SCRAM challenge nor the time that a password check takes
 * shows whether a user exists. Immutable.
 *
 * <p>Each unknown name imitates the mechanisms, iterations and salt format of a stored user. Its salt is an HMAC under
 * the history id, which is random, the same on every broker, and sent only to authenticated clients. A key derived from
 * a stored credential would let anyone test guesses of that password offline.
 */
final class ScramDecoys {
    /** Kafka's Java tools use a random number of this size, in base 36, as the salt. */
    private static final int TEXT_SALT_BITS = 130;

    /** What {@code flotilla users} stores by default. */
    private static final Map<ScramMechanism, Shape> DEFAULT =
            Map.of(ScramMechanism.SCRAM_SHA_256, new Shape(ScramCredential.ITERATIONS_MIN, 24));

    private final String historyId;
    private final Map<ScramUser, ScramCredential> credentials;
    private final HashFunction hmac;
    private final Map<String, Map<ScramMechanism, Shape>> users = new HashMap<>();

    /** One element per user. Sorted, so that adding a user changes the shape of few decoys, and usually of none. */
    private final List<Map<ScramMechanism, Shape>> population;

    /** What a challenge shows of a credential; {@code saltBytes} is 0 for a salt in base 36. */
    private record Shape(int iterations, int saltBytes) {
        static Shape of(ScramCredential credential) {
            boolean text = new String(credential.salt(), ISO_8859_1).matches("[0-9a-z]{20,26}");
            return new Shape(credential.iterations(), text ? 0 : credential.salt().length);
        }
    }

    ScramDecoys(MetadataImage image) {
        this.historyId = image.historyId();
        this.credentials = image.security().credentials();
        this.hmac = Hashing.hmacSha256(("scram-decoy:" + historyId).getBytes(UTF_8));
        credentials.forEach(
                (user, credential) -> users.computeIfAbsent(user.name(), name -> new EnumMap<>(ScramMechanism.class))
                        .put(user.mechanism(), Shape.of(credential)));
        this.population = users.isEmpty()
                ? List.of(DEFAULT)
                : users.values().stream()
                        .sorted(Comparator.comparing(Object::toString))
                        .toList();
    }

    @SuppressWarnings("ReferenceEquality") // images share what did not change
    boolean isCurrent(MetadataImage image) {
        return credentials == image.security().credentials() && historyId.equals(image.historyId());
    }

    /** The mechanisms for which a user has, or appears to have, a credential. Never empty. */
    Set<ScramMechanism> mechanisms(String user) {
        return shapes(user).keySet();
    }

    /** A credential that no password matches, since its keys are all zeros. */
    ScramCredential credential(String user, ScramMechanism mechanism) {
        Map<ScramMechanism, Shape> shapes = shapes(user);
        Shape shape = shapes.getOrDefault(mechanism, shapes.values().iterator().next());
        byte[] key = new byte[mechanism.keyBytes()];
        return new ScramCredential(shape.iterations(), salt(user, mechanism, shape.saltBytes()), key, key);
    }

    private Map<ScramMechanism, Shape> shapes(String user) {
        long fraction = Integer.toUnsignedLong(hash("shape", user).asInt());
        return users.getOrDefault(user, population.get((int) ((fraction * population.size()) >>> Integer.SIZE)));
    }

    private byte[] salt(String user, ScramMechanism mechanism, int saltBytes) {
        if (saltBytes == 0) {
            byte[] random = hash(mechanism.saslName(), user).asBytes();
            return new BigInteger(1, random)
                    .shiftRight(random.length * Byte.SIZE - TEXT_SALT_BITS)
                    .toString(Character.MAX_RADIX)
                    .getBytes(ISO_8859_1);
        }
        var salt = new ByteArrayOutputStream();
        while (salt.size() < saltBytes) {
            salt.writeBytes(hash(mechanism.saslName() + "/" + salt.size(), user).asBytes());
        }
        return Arrays.copyOf(salt.toByteArray(), saltBytes);
    }

    private HashCode hash(String purpose, String user) {
        return hmac.hashString(purpose + ":" + user, UTF_8);
    }
}
