package io.flotilla.model.image;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.TopicId;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class DeadLetterGroupTest {
    private static final TopicImage PLAIN = TopicImage.empty("jobs.dlq", new TopicId(new UUID(1, 1)));

    @Test
    void deadLettersOfAQueueHaveNoDeliveryLimit() {
        TopicImage retained = PLAIN.withConfig("retention.share.groups", Optional.of("jobs.dlq"));
        assertThat(deliveriesMax(retained)).isEqualTo(Integer.MAX_VALUE);
    }

    @Test
    void groupThatOnlyHasTheNameKeepsItsLimit() {
        assertThat(deliveriesMax(PLAIN)).isEqualTo(2);
    }

    private static int deliveriesMax(TopicImage topic) {
        return MetadataImage.EMPTY
                .withTopics(TopicsImage.EMPTY.with(topic))
                .withGroupConfigs("jobs.dlq", Map.of("share.delivery.count.limit", "2"))
                .shareGroupConfig("jobs.dlq")
                .deliveriesMax();
    }
}
