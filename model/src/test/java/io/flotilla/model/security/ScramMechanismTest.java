package io.flotilla.model.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.junit.jupiter.params.ParameterizedTest;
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
        }
    }
}
