package io.flotilla.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Flotilla responds to a script of requests as Kafka 4.3 does. */
@Tag("process")
class KafkaConformanceTest {
    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(1, Map.of("offsets.topic.num.partitions", "1"));

    @Test
    void theTranscriptIsKafkas() throws Exception {
        assertThat(KafkaScript.run(CLUSTER.client(1))).containsExactlyElementsOf(KafkaScript.expected());
        assertThat(CLUSTER.node(1).output())
                .contains("[segment.index.bytes] of 'tuned'")
                .doesNotContain("ERROR");
    }
}
