package io.flotilla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.conformance.KafkaScript;
import io.flotilla.conformance.MinIsrScript;
import io.flotilla.system.support.ApacheKafka;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks the recorded transcripts against a real Kafka broker. -Dflotilla.kafka.record=true records them again. */
@Tag("process")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class KafkaTranscriptTest {
    @TempDir
    static Path folder;

    private static KafkaBroker kafka;

    @BeforeAll
    static void startKafka() throws Exception {
        ApacheKafka.assumeDownloaded();
        kafka = new KafkaBroker(folder);
        try (Admin admin =
                Admin.create(Map.of("bootstrap.servers", kafka.address(), "default.api.timeout.ms", 180_000))) {
            admin.describeCluster().nodes().get();
        }
    }

    @AfterAll
    static void stopKafka() {
        if (kafka != null) {
            kafka.close();
        }
    }

    @ParameterizedTest
    @MethodSource("io.flotilla.conformance.KafkaScript#all")
    void recordedTranscriptMatchesKafka(KafkaScript script) throws Exception {
        check(script);
    }

    /** Last, because the other scripts would see the stopped broker. */
    @Test
    @Order(Integer.MAX_VALUE)
    void recordedTranscriptBelowMinIsrMatchesKafka(@TempDir Path secondFolder) throws Exception {
        try (KafkaBroker follower = kafka.startSecond(secondFolder)) {
            check(new MinIsrScript(follower::shutDown));
        }
    }

    private static void check(KafkaScript script) throws Exception {
        List<String> transcript = script.runAgainst(kafka.address());
        if (Boolean.getBoolean("flotilla.kafka.record")) {
            Files.write(script.recording(), transcript);
        }

        assertThat(transcript).containsExactlyElementsOf(script.expected());
    }
}
