package io.flotilla.kafka.rpc;

import static io.flotilla.model.security.ScramMechanism.SCRAM_SHA_256;
import static io.flotilla.model.security.ScramMechanism.SCRAM_SHA_512;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.request.security.Authenticator;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.delta.MetadataRecord.ScramCredentialSet;
import io.flotilla.model.delta.Replay;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.security.ScramCredential;
import io.flotilla.model.security.ScramMechanism;
import io.flotilla.model.security.ScramUser;
import io.flotilla.model.time.SystemClock;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFirstMessage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A SCRAM exchange does not show whether its user exists. */
class ScramExchangeTest {
    private MetadataImage image = MetadataImage.EMPTY.withCluster("cluster", "history");
    private Authenticator broker = startBroker();

    @ParameterizedTest
    @ValueSource(strings = {"alice", "unknown", "not:valid"})
    void anUnknownUserFailsAtTheProofAsAWrongPasswordDoes(String user) throws Exception {
        store("alice", SCRAM_SHA_256, 4_096, new byte[24]);
        ScramExchange exchange = begin(user, SCRAM_SHA_256);
        String nonce = new ServerFirstMessage(exchange.challenge()).nonce();
        String proof = "c=biws,r=" + nonce + ",p=" + Base64.getEncoder().encodeToString(new byte[32]);

        assertThatThrownBy(() -> exchange.finish(proof.getBytes(UTF_8), "127.0.0.1"))
                .hasMessage(Authenticator.wrongPassword().getMessage());
    }

    @Test
    void anUnknownUserKeepsItsSaltOnEveryBrokerWhileOtherUsersChange() throws Exception {
        store("alice", SCRAM_SHA_256, 4_096, new byte[24]);
        byte[] salt = challenge("unknown", SCRAM_SHA_256).salt();

        store("alice", SCRAM_SHA_256, 4_096, "A".repeat(24).getBytes(UTF_8));
        store("bob", SCRAM_SHA_256, 4_096, new byte[24]);
        assertThat(challenge("unknown", SCRAM_SHA_256).salt()).isEqualTo(salt);
        broker = startBroker();
        assertThat(challenge("unknown", SCRAM_SHA_256).salt()).isEqualTo(salt);
    }

    @Test
    void saltsDifferByUserMechanismAndCluster() throws Exception {
        byte[] salt = challenge("unknown", SCRAM_SHA_256).salt();

        assertThat(challenge("other", SCRAM_SHA_256).salt()).isNotEqualTo(salt);
        assertThat(challenge("unknown", SCRAM_SHA_512).salt()).isNotEqualTo(salt);
        image = image.withCluster("cluster", "another history");
        assertThat(challenge("unknown", SCRAM_SHA_256).salt()).isNotEqualTo(salt);
    }

    @Test
    void unknownUsersHaveTheIterationsAndSaltFormatsOfStoredOnes() throws Exception {
        assertThat(shape("unknown", SCRAM_SHA_512)).isEqualTo("4096, 24 bytes");
        store("alice", SCRAM_SHA_512, 8_192, new byte[64]);
        store("made-by-kafka-configs", SCRAM_SHA_512, 16_384, "1a2b3c4d5e6f7g8h9i0jklmno".getBytes(UTF_8));

        List<String> shapes = new ArrayList<>();
        for (int user = 0; user < 30; user++) {
            shapes.add(shape("unknown-" + user, SCRAM_SHA_512));
        }
        assertThat(shapes).containsOnly("8192, 64 bytes", "16384, text");
    }

    @Test
    void aChallengeDoesNotRevealWhichMechanismsAUserHas() throws Exception {
        store("alice", SCRAM_SHA_512, 8_192, new byte[64]);

        assertThat(List.of(shape("alice", SCRAM_SHA_256), shape("unknown", SCRAM_SHA_256)))
                .containsOnly(shape("alice", SCRAM_SHA_512));
    }

    private Authenticator startBroker() {
        return new Authenticator(
                new Authenticator.Settings(true, List.of(SCRAM_SHA_256.saslName(), SCRAM_SHA_512.saslName())),
                () -> Optional.of(image),
                Authorizer.DISABLED,
                Optional.empty(),
                Runnable::run,
                new SystemClock());
    }

    private void store(String user, ScramMechanism mechanism, int iterations, byte[] salt) {
        ScramCredential credential = mechanism.credential(salt, new byte[mechanism.keyBytes()], iterations);
        image = Replay.one(image, new ScramCredentialSet(new ScramUser(user, mechanism), Optional.of(credential)));
    }

    private ScramExchange begin(String user, ScramMechanism mechanism) throws Exception {
        return new ScramExchange(broker, mechanism.saslName(), ("n,,n=" + user + ",r=nonce").getBytes(UTF_8));
    }

    private ServerFirstMessage challenge(String user, ScramMechanism mechanism) throws Exception {
        return new ServerFirstMessage(begin(user, mechanism).challenge());
    }

    private String shape(String user, ScramMechanism mechanism) throws Exception {
        ServerFirstMessage challenge = challenge(user, mechanism);
        boolean text = new String(challenge.salt(), UTF_8).matches("[0-9a-z]{20,26}");
        return challenge.iterations() + ", " + (text ? "text" : challenge.salt().length + " bytes");
    }
}
