package io.flotilla.client.internal.batch;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ProducerConfig;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.retry.Backoff;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BacklogBatchesTest {
    private static final Map<String, String> DEFAULTS = Map.of("bootstrap.servers", "localhost:1");

    @Test
    void batchesGrowWithTheBacklogUpToTheRequestSize() {
        assertThat(batchSizes(DEFAULTS, 20_000))
                .allMatch(bytes -> bytes <= 1 << 20)
                .anyMatch(bytes -> bytes > 1_000_000);
    }

    @Test
    void shortBacklogKeepsTheDefaultSize() {
        assertThat(batchSizes(DEFAULTS, 200)).isNotEmpty().allMatch(bytes -> bytes <= 16_384);
    }

    @Test
    void configuredBatchSizeIsNeverExceeded() {
        assertThat(batchSizes(Map.of("bootstrap.servers", "localhost:1", "batch.size", "16384"), 2_000))
                .isNotEmpty()
                .allMatch(bytes -> bytes <= 16_384);
    }

    /** At the lowest quota or link rate that still delivers the whole backlog in time. */
    @ParameterizedTest
    @CsvSource({"5, 30000, 120000", "5, 5000, 120000", "5, 30000, 1200000", "32, 30000, 120000"})
    void noBatchTimesOutBehindTheOthersInFlight(int inFlight, int requestMs, int deliveryMs) {
        List<Integer> sizes = batchSizes(
                Map.of(
                        "bootstrap.servers", "localhost:1",
                        "max.in.flight.requests.per.connection", String.valueOf(inFlight),
                        "request.timeout.ms", String.valueOf(requestMs),
                        "delivery.timeout.ms", String.valueOf(deliveryMs)),
                10_000);
        double bytesPerMs = sum(sizes) / deliveryMs;
        assertThat(sum(sizes.subList(sizes.size() - inFlight, sizes.size() - 1)) / bytesPerMs)
                .isLessThan(requestMs + 1_000);
    }

    private static double sum(List<Integer> sizes) {
        return sizes.stream().mapToInt(bytes -> bytes).sum();
    }

    private static List<Integer> batchSizes(Map<String, String> config, int records) {
        ProducerSettings settings = ProducerConfig.of(config).settings();
        ProducerSettings.Batching batching = settings.batching();
        var queue = new PartitionQueue(
                new PartitionQueue.Key("songs", new TopicId(new UUID(0, 1)), 0),
                settings,
                new Backoff(new Backoff.Limits(10, 10)),
                new BatchBuffers(batching));
        var content = new PendingRecord.Content(null, new byte[1_000], List.of());
        for (int i = 0; i < records; i++) {
            queue.add(
                    new PendingRecord(new PendingRecord.Target("songs", 0, 0), content, new SenderStory.Sent()),
                    batching.batchBytes(),
                    batching.backlogBatchBytes());
        }
        return queue.removeAll().stream()
                .map(batch -> batch.close().remaining())
                .toList();
    }
}
