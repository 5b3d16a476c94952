package io.flotilla.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.ClusterLayout;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Flotilla responds to each script of requests as Kafka 4.4 does. */
@Tag("smoke")
class KafkaConformanceTest {
    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(
            1, Map.of("transaction.state.log.num.partitions", "3", "log.cleaner.backoff.ms", "200"));

    @ParameterizedTest
    @MethodSource("io.flotilla.conformance.KafkaScript#all")
    void transcriptMatchesKafka(KafkaScript script) throws Exception {
        assertThat(script.runAgainst(NODE.address(1))).containsExactlyElementsOf(script.expectedOfFlotilla());
        assertThat(NODE.log()).noneMatch(line -> line.startsWith("[ERROR]"));
    }

    @Test
    void transcriptBelowMinIsrMatchesKafka() throws Exception {
        var layout = new ClusterLayout(List.of(1), List.of(1), List.of(1, 2), false);
        try (InProcessCluster cluster = InProcessCluster.of(layout, Map.of("broker.rack", MinIsrScript.RACK))) {
            var script = new MinIsrScript(cluster.start().node(2)::shutDown);

            assertThat(script.runAgainst(cluster.address(1))).containsExactlyElementsOf(script.expectedOfFlotilla());
        }
    }
}
