package io.flotilla.client.internal.batch;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.internal.batch.SenderStory.Attempt;
import io.flotilla.model.error.ErrorCode;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BatchEncodingTest {
    private final SenderStory story = new SenderStory(Map.of("compression.type", "lz4"), 1);

    @ParameterizedTest
    @ValueSource(ints = {0, 15})
    void onlyBatchesAfterTheUpgradeHaveKafkasEncoding(int level) throws InterruptedException {
        story.featureLevel(level);
        send();
        story.featureLevel(16);
        send();

        assertThat(story.streamBreaks().after(1_000).attempts())
                .map(attempt -> attempt.batch().isKafkaEncoded())
                .containsExactly(false, true);
    }

    @Test
    void batchIsRetriedUntilTheLeaderHasAppliedTheLevel() throws InterruptedException {
        assertThat(story.reject(send(), ErrorCode.UNSUPPORTED_VERSION)
                        .after(1_000)
                        .attempts())
                .hasSize(1);
    }

    @Test
    void partsKeepKafkasEncoding() throws InterruptedException {
        assertThat(story.reject(send(), ErrorCode.MESSAGE_TOO_LARGE).attempts())
                .map(attempt -> attempt.batch().isKafkaEncoded())
                .containsExactly(true, true);
    }

    private Attempt send() throws InterruptedException {
        var record = new PendingRecord.Content(null, new byte[1_000], List.of());
        story.offer(0, 0, record);
        story.offer(0, 0, record);
        return story.after(10).attempts().get(0);
    }
}
