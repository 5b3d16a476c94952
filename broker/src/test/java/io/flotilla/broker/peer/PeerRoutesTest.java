package io.flotilla.broker.peer;

import static io.flotilla.broker.membership.metadata.Cluster.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.model.id.Endpoint;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class PeerRoutesTest {
    private static final Endpoint TARGET = node(2);

    private final SimulatedLoop loop = new SimulatedLoop();
    private final List<Endpoint> peers = new ArrayList<>(List.of(TARGET, node(3), node(4)));

    /** The first hops with which a probe succeeds. */
    private final Set<Endpoint> working = new HashSet<>(Set.of(node(4)));

    private final List<Endpoint> failedLinks = new ArrayList<>();
    private int probes;
    private final PeerRoutes routes = new PeerRoutes(
            () -> peers,
            (target, relay) -> {
                probes++;
                return CompletableFuture.completedFuture(working.contains(relay == null ? target : relay));
            },
            loop,
            failedLinks::add);

    @Test
    void callsTakeAWorkingRelayUntilTheLinkIsRepaired() {
        routes.suspect(TARGET);
        routes.suspect(TARGET);
        loop.pass(5_000);
        assertThat(routes.relayFor(TARGET)).contains(node(4));
        assertThat(failedLinks).containsExactly(TARGET);

        working.clear();
        working.add(node(3));
        loop.pass(2_000);
        assertThat(routes.relayFor(TARGET)).contains(node(3));

        working.add(TARGET);
        assertDirectWithoutProbes();
    }

    @Test
    void brokerThatResumesAfterTheFirstProbeIsNotRelayed() {
        working.add(node(3));
        routes.suspect(TARGET);
        loop.run();
        working.add(TARGET);

        assertDirectWithoutProbes();
        assertThat(failedLinks).isEmpty();
    }

    @Test
    void deadBrokerIsProbedUntilItIsFenced() {
        working.clear();
        routes.suspect(TARGET);
        loop.pass(5_000);
        peers.remove(TARGET);

        assertDirectWithoutProbes();
        assertThat(failedLinks).isEmpty();
    }

    private void assertDirectWithoutProbes() {
        loop.pass(500);
        assertThat(routes.relayFor(TARGET)).isEmpty();
        int before = probes;
        loop.pass(10_000);
        assertThat(probes).isEqualTo(before);
    }
}
