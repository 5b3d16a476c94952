package io.flotilla.model.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchIllegalArgumentException;

import java.util.List;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The same password and salt give the same SCRAM credential as in Kafka. */
class ScramMechanismTest {
    @ParameterizedTest
    @EnumSource(ScramMechanism.class)
    void derivedKeysMatchThoseOfKafkasScramFormatter(ScramMechanism mechanism) throws Exception {
        var kafka = new ScramFormatter(
                org.apache.kafka.common.security.scram.internals.ScramMechanism.forMechanismName(mechanism.saslName()));
        byte[] salt = {1, 2, 3};
        for (String password : List.of("pencil", "p\u00e4ss \uD83D\uDD11", "x".repeat(200))) {
            byte[] salted = kafka.saltedPassword(password, salt, 4_096);
            byte[] storedKey = kafka.storedKey(kafka.clientKey(salted));

            assertThat(mechanism.credential(salt, mechanism.saltedPassword(password, salt, 4_096), 4_096))
                    .isEqualTo(new ScramCredential(4_096, salt, storedKey, kafka.serverKey(salted)));
            assertThat(storedKey).hasSize(mechanism.keyBytes());
        }
    }

    @Test
    void credentialsOfDifferentPasswordsDiffer() {
        byte[] one = {1};
        byte[] two = {2};

        assertThat(new ScramCredential(4_096, one, one, one))
                .isNotEqualTo(new ScramCredential(4_096, one, two, one))
                .isNotEqualTo(new ScramCredential(4_096, one, one, two));
    }

    /** A user's principal, with {@code User:}, must fit into an ACL. */
    @ParameterizedTest
    @CsvSource({
        "1, 4096, 1, true",
        "250, 16384, 256, true",
        "0, 4096, 1, false",
        "251, 4096, 1, false",
        "1, 4095, 1, false",
        "1, 16385, 1, false",
        "1, 4096, 0, false",
        "1, 4096, 257, false"
    })
    void nameIterationsAndSaltHaveLimits(int nameChars, int iterations, int saltBytes, boolean valid) {
        var user =
                catchIllegalArgumentException(() -> new ScramUser("a".repeat(nameChars), ScramMechanism.SCRAM_SHA_256));
        var credential = catchIllegalArgumentException(
                () -> ScramMechanism.SCRAM_SHA_256.credential(new byte[saltBytes], new byte[32], iterations));

        assertThat(user == null && credential == null).isEqualTo(valid);
    }
}
