package io.flotilla.system.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ClusterDescription;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Network faults make live brokers look dead. Leaders may move, but no acknowledged record is lost and a majority is
 * never fenced.
 */
@Tag("process")
class FalseSuspicionTest {
    private static final int NODES = 3;
    private static final int PARTITIONS = 3;
    private static final int RECORDS = 1_500;
    private static final int RESETS = 4;
    private static final long RESET_EVERY_NANOS = 2_000_000_000L;
    private static final long PAUSE_NANOS = 1_000_000_000L;
    private static final long SAMPLE_EVERY_NANOS = 50_000_000L;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Clock CLOCK = new SystemClock();

    /** The configured session timeout disables the probe timeout, which {@link SilentNodeTest} covers. */
    @RegisterExtension
    static final TestCluster CLUSTER =
            TestCluster.ofNodesBehindProxies(NODES).with(Map.of("broker.session.timeout.ms", "3000"));

    @AfterEach
    void healTheNetwork() {
        IntStream.rangeClosed(1, NODES).forEach(node -> CLUSTER.proxy(node).accept());
    }

    @Test
    void repeatedHeartbeatStreamResetsFenceNoBroker() {
        assertNoLossDuring("reset", () -> {
            List<Integer> fenced = new ArrayList<>();
            for (int reset = 0; reset < RESETS; reset++) {
                CLUSTER.proxy(CLUSTER.admin().describeQuorum().leaderId()).reset();
                fenced.addAll(sampleFencedBrokers(RESET_EVERY_NANOS));
            }
            // The controller's probes still reach every broker and confirm that it is alive.
            assertThat(fenced).containsOnly(0);
        });
    }

    @Test
    void refusedProbesFenceOnlyAMinorityOfBrokers() {
        assertNoLossDuring("refused", () -> {
            int controller = CLUSTER.admin().describeQuorum().leaderId();
            List<Integer> fenced = new ArrayList<>();
            IntStream.rangeClosed(1, NODES)
                    .filter(node -> node != controller)
                    .forEach(node -> CLUSTER.proxy(node).refuse());
            Await.until("a live broker is fenced by mistake", TIMEOUT, () -> {
                CLUSTER.proxy(controller).reset();
                fenced.addAll(sampleFencedBrokers(RESET_EVERY_NANOS));
                return fenced.contains(1);
            });
            assertThat(fenced).allMatch(atOnce -> atOnce <= (NODES - 1) / 2, "a minority");
            healTheNetwork();
        });
    }

    /** Simulates long GC pauses and overloaded machines. */
    @Test
    void pausesShorterThanTheSessionTimeoutMoveNoLeader() {
        assertNoLossDuring("paused", () -> {
            List<Integer> epochs = epochs("paused");
            for (int pause = 0; pause < 2 * NODES; pause++) {
                NodeProcess node = CLUSTER.node(pause % NODES + 1);
                node.freeze();
                LockSupport.parkNanos(PAUSE_NANOS);
                node.thaw();
                assertThat(sampleFencedBrokers(PAUSE_NANOS)).containsOnly(0);
            }
            assertThat(epochs("paused")).isEqualTo(epochs);
        });
    }

    private static List<Integer> epochs(String topic) {
        return IntStream.range(0, PARTITIONS)
                .map(number -> CLUSTER.awaitLeader(topic, number).leaderEpoch())
                .boxed()
                .toList();
    }

    /** Samples the number of fenced brokers for this long. */
    private static List<Integer> sampleFencedBrokers(long nanos) {
        List<Integer> samples = new ArrayList<>();
        long beganNanos = CLOCK.nanos();
        while (CLOCK.nanos() - beganNanos < nanos) {
            try {
                samples.add((int) CLUSTER.admin().describeCluster().brokers().stream()
                        .filter(ClusterDescription.BrokerDescription::fenced)
                        .count());
            } catch (FlotillaException e) {
                // The request reached a broker that has lost its controller connection; skip this sample.
            }
            LockSupport.parkNanos(SAMPLE_EVERY_NANOS);
        }
        return samples;
    }

    /** Injects the fault under load, and checks that every acknowledged record is stored on all replicas. */
    private static void assertNoLossDuring(String topic, Runnable fault) {
        CLUSTER.createTopic(topic, PARTITIONS, NODES);
        CLUSTER.awaitFullIsr();
        try (AckedLoad load = AckedLoad.on(CLUSTER, topic)) {
            load.awaitMore(RECORDS);
            fault.run();
            load.awaitMore(RECORDS);
            CLUSTER.awaitFullIsr();
            load.verify().assertNoFailures().assertIntact();
        }
        assertThat(CLUSTER.awaitEqualReplicas(topic)).hasSize(PARTITIONS * NODES);
    }
}
