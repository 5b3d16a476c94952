package io.flotilla.model.image;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.ClientListener;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.IncarnationId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Which of a broker's endpoints another broker gives to the clients of one of its listeners. */
class BrokerRegistrationTest {
    private static final Endpoint DEFAULT = new Endpoint("b", 1);
    private static final Endpoint OTHER = new Endpoint("b", 2);

    private final BrokerRegistration named = broker(Map.of("CLIENT", DEFAULT, "IN", DEFAULT, "OUT", OTHER));
    private final BrokerRegistration released = broker(Map.of("CLIENT", DEFAULT, "RAFT", OTHER));

    @Test
    void theListenerOfTheSameNameWinsOverTheDefault() {
        assertThat(named.clientEndpoint(new ClientListener("OUT", true, true))).contains(OTHER);
    }

    @Test
    void aBrokerWithoutNamesServesOnlyTheDefaultListener() {
        assertThat(released.clientEndpoint(new ClientListener("IN", true, false)))
                .contains(DEFAULT);
        assertThat(released.clientEndpoint(new ClientListener("OUT", false, false)))
                .isEmpty();
    }

    @Test
    void differingNamesMatchOnlyForABrokerWithOneListener() {
        assertThat(named.clientEndpoint(new ClientListener("NEW", true, true))).contains(DEFAULT);
        assertThat(named.clientEndpoint(new ClientListener("NEW", true, false))).isEmpty();
    }

    private static BrokerRegistration broker(Map<String, Endpoint> listeners) {
        return new BrokerRegistration(
                1,
                new IncarnationId(new UUID(0, 1)),
                1,
                Optional.empty(),
                listeners,
                FeatureRange.CURRENT,
                List.of(),
                List.of(),
                false,
                false,
                false);
    }
}
