package io.flotilla.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.InProcessCluster;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Flotilla responds to each script of requests as Kafka 4.3 does. */
class KafkaConformanceTest {
    @RegisterExtension
    static final InProcessCluster NODE =
            InProcessCluster.ofNodes(1, Map.of("transaction.state.log.num.partitions", "3"));

    @ParameterizedTest
    @MethodSource("io.flotilla.conformance.KafkaScript#all")
    void transcriptMatchesKafka(KafkaScript script) throws Exception {
        assertThat(script.runAgainst(NODE.address(1))).containsExactlyElementsOf(script.expected());
        assertThat(NODE.log()).noneMatch(line -> line.startsWith("[ERROR]"));
    }

    @Test
    void transcriptBelowMinIsrMatchesKafka() throws Exception {
        try (InProcessCluster cluster = InProcessCluster.ofBrokers(1, 2)) {
            var script = new MinIsrScript(cluster.start().node(2)::shutDown);

            assertThat(script.runAgainst(cluster.address(1))).containsExactlyElementsOf(script.expected());
        }
    }
}
