package io.flotilla.model.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.flotilla.model.security.QuotaKey.Type;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Quotas have the entities and the values that Kafka accepts. An entity without a name is the default. */
class QuotaKeyTest {
    @ParameterizedTest
    @CsvSource({
        "user=alice, PRODUCER_BYTE_RATE, false",
        "user client-id=app, CONSUMER_BYTE_RATE, false",
        "client-id, MAX_CONNECTIONS, false",
        "user=<default>, PRODUCER_BYTE_RATE, true",
        "client-id=<default>, PRODUCER_BYTE_RATE, true",
        "user=alice, REQUEST_PERCENTAGE, true",
        "ip=192.0.2.1, CONNECTION_CREATION_RATE, true",
        "ip, CONNECTION_CREATION_RATE, true"
    })
    void anEntityIsListedAsItWasSet(String entity, Type type, boolean needsLevel17) {
        QuotaKey key = QuotaEntities.key(entity(entity), type);

        assertThat(QuotaEntities.entity(key)).isEqualTo(entity(entity));
        assertThat(key.isExtended()).isEqualTo(needsLevel17);
    }

    @ParameterizedTest
    @CsvSource({
        "user=alice group=a, PRODUCER_BYTE_RATE, entity type",
        "user= client-id=app, PRODUCER_BYTE_RATE, 0 characters",
        "user=alice ip=192.0.2.1, CONNECTION_CREATION_RATE, or else an IP address",
        "ip=example.com, CONNECTION_CREATION_RATE, not a valid IP address",
        "ip=192.0.2.1, PRODUCER_BYTE_RATE, quota of users and clients",
        "user=alice, CONNECTION_CREATION_RATE, quota of IP addresses"
    })
    void anInvalidEntityIsRejected(String entity, Type type, String why) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> QuotaEntities.key(entity(entity), type))
                .withMessageContaining(why);
    }

    @ParameterizedTest
    @CsvSource({"a\tb, '', ''", "'', a\tb, ''", "'', '', a\tb"})
    void aNameWithAControlCharacterIsRejected(String user, String clientId, String ip) {
        assertThatIllegalArgumentException()
                .isThrownBy(new QuotaKey(user, clientId, ip, Type.MAX_CONNECTIONS)::validated)
                .withMessageContaining("control character");
    }

    @ParameterizedTest
    @CsvSource({
        "REQUEST_PERCENTAGE, 0.5, 0.5",
        "REQUEST_PERCENTAGE, 0,",
        "REQUEST_PERCENTAGE, NaN,",
        "PRODUCER_BYTE_RATE, 1, 1",
        "PRODUCER_BYTE_RATE, 1.0000001, 1",
        "PRODUCER_BYTE_RATE, 9223372036854775807, 9223372036854775807",
        "PRODUCER_BYTE_RATE, 0,",
        "PRODUCER_BYTE_RATE, 1.5,",
        "CONNECTION_CREATION_RATE, 2147483647, 2147483647",
        "CONNECTION_CREATION_RATE, 2147483648,"
    })
    void aValueIsPositiveAndWholeUnlessItsTypeIsFractional(Type type, double value, String stored) {
        if (stored == null) {
            assertThatIllegalArgumentException().isThrownBy(() -> type.validated(value));
        } else {
            assertThat(type.validated(value)).hasToString(stored);
        }
    }

    private static Map<String, String> entity(String text) {
        Map<String, String> entity = new HashMap<>();
        for (String part : text.split(" ", -1)) {
            String[] typeAndName = part.split("=", 2);
            entity.put(typeAndName[0], typeAndName.length == 1 ? null : typeAndName[1]);
        }
        return entity;
    }
}
