package io.flotilla.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Flotilla responds to each script of requests as Kafka 4.3 does. */
class KafkaConformanceTest {
    @RegisterExtension
    static final KafkaFixture NODE = KafkaFixture.ofNodes(1);

    @ParameterizedTest
    @MethodSource("io.flotilla.conformance.KafkaScript#all")
    void theTranscriptIsKafkas(KafkaScript script) throws Exception {
        assertThat(script.runAgainst(NODE.address(1))).containsExactlyElementsOf(script.expected());
        assertThat(NODE.log()).noneMatch(line -> line.startsWith("[ERROR]"));
    }
}
