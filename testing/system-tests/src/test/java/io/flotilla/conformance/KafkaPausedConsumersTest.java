package io.flotilla.conformance;

import static io.flotilla.conformance.KafkaLargeFetchTest.SMALL;
import static io.flotilla.conformance.KafkaLargeFetchTest.assertIntact;
import static io.flotilla.conformance.KafkaLargeFetchTest.fill;
import static io.flotilla.conformance.KafkaLargeFetchTest.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.FetchResponseData;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A Kafka consumer does not read its socket between polls, so the broker holds its next response meanwhile. */
class KafkaPausedConsumersTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    /** If no response grows, this budget is short from the 22nd on. */
    private static final int CONSUMERS = 21;

    /** Several stall timeouts, and several checks for them. */
    private static final Duration PAUSE = Duration.ofSeconds(1);

    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(
            1, Map.of("network.memory.max.bytes", String.valueOf(64 << 20), "connections.max.stall.ms", "100"));

    private final List<KafkaSocket> consumers = new ArrayList<>();

    @AfterEach
    void disconnect() throws IOException {
        for (KafkaSocket consumer : consumers) {
            consumer.close();
        }
    }

    @Test
    void grownResponsesGetNoPausedConsumerEvicted() throws IOException {
        fill(NODE, "backlog", 250, SMALL);
        for (int i = 0; i < CONSUMERS; i++) {
            KafkaSocket consumer = NODE.connect(1);
            consumers.add(consumer);
            consumer.send(request("backlog", 50 << 20), 12);
            Await.until("the response has begun", TIMEOUT, consumer::hasInput);
        }

        long pausedNanos = System.nanoTime();
        Await.until(
                "the pause ends", TIMEOUT, () -> evictions() > 0 || System.nanoTime() - pausedNanos > PAUSE.toNanos());

        assertThat(evictions()).isZero();
        for (KafkaSocket consumer : consumers) {
            assertIntact(consumer.receive(FetchResponseData.class));
        }
    }

    private static double evictions() {
        return Scrape.of(NODE.layout().http(1)).value("flotilla_connections_evicted_total");
    }
}
