package io.flotilla.system.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.NewTopic;
import io.flotilla.client.TopicPartition;
import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The probe timeout fences a stopped process, and no acknowledged record is lost when it continues. */
@Tag("process")
@Tag("ci")
class SilentNodeTest {
    private static final String ACKS_ALL = "acks-all";
    private static final String ACKS_ONE = "acks-one";
    private static final int NODES = 3;
    private static final int RECORDS = 200;
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    /** With a long session, a slow machine widens the probe timeout, but does not fall back to the session. */
    private static final int SESSION_SECONDS = 60;

    /** One for each test: probes fence only one of three brokers per session, and a pause widens the probe timeout. */
    @RegisterExtension
    final TestCluster cluster = TestCluster.ofNodes(
            NODES, Map.of("broker.session.timeout.ms", SESSION_SECONDS + "000", "broker.probe.timeout.ms", "800"));

    @ParameterizedTest(name = "the active controller: {0}")
    @ValueSource(booleans = {true, false})
    void stoppedNodeIsFencedByTheProbeTimeoutAndLosesNoRecordEvenWithAcksOne(boolean isController) {
        cluster.createTopic(ACKS_ALL, NODES, NODES);
        cluster.awaitFullIsr();
        int controller = cluster.admin().describeQuorum().leaderId();
        int victim = isController ? controller : controller % NODES + 1;
        List<Integer> replicas = List.of(victim, victim % NODES + 1, (victim + 1) % NODES + 1);
        cluster.createTopic(new NewTopic(ACKS_ONE, 0, 0, Map.of("durability", "replicated"), Map.of(0, replicas)));
        try (AckedLoad acksAll = AckedLoad.on(cluster, ACKS_ALL).atMost(RECORDS);
                var acksOne = new LeaderAckLoad(cluster, ACKS_ONE, victim)) {
            acksAll.awaitMore(RECORDS);
            acksOne.send(RECORDS);
            acksOne.assertNoneLost();
            awaitShortTimeouts();

            acksAll.during(cluster.node(victim)::freeze);
            try {
                acksOne.send(RECORDS);
                awaitFenced(victim);
                acksAll.awaitMore(RECORDS);
            } finally {
                cluster.node(victim).thaw();
            }

            acksOne.send(RECORDS);
            acksOne.assertNoneLost();
            cluster.awaitFullIsr();
            assertThat(IntStream.range(0, NODES)
                            .mapToObj(number -> cluster.admin().explainPartition(new TopicPartition(ACKS_ALL, number)))
                            .flatMap(explanation -> explanation.decisions().stream()))
                    .anySatisfy(decision ->
                            assertThat(decision.cause()).contains("broker " + victim, "broker.probe.timeout.ms"));
            acksAll.verify().assertNoFailures().assertIntact();
        }
    }

    private void awaitShortTimeouts() {
        Await.until(
                "every voter has a short timeout",
                TIMEOUT,
                () -> IntStream.rangeClosed(1, NODES)
                        .allMatch(node ->
                                Scrape.of(cluster.http(node)).value("flotilla_broker_probe_timeout_seconds") < 3));
    }

    private void awaitFenced(int victim) {
        Await.until(
                "the node is fenced",
                TIMEOUT,
                () -> cluster.admin().describeCluster().brokers().stream()
                        .anyMatch(broker -> broker.id() == victim && broker.fenced()));
    }
}
