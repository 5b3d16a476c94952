package io.flotilla.model.image;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.TopicId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ExpiryHoldTest {
    private static final MetadataImage HELD = new ExpiryHold(Map.of()).addTo(MetadataImage.EMPTY.withFeatureLevel(15));

    @Test
    void userTopicIsNeitherExpiredNorCompactedButKeepsItsLocalRetention() {
        TopicImage held = ExpiryHold.applyTo(topic("orders"), HELD);

        assertThat(held.settings().log().retentionMs()).hasValue(-1);
        assertThat(held.settings().log().retentionBytes()).hasValue(-1);
        assertThat(held.settings().log().compaction().lagMsMin()).hasValue(Long.MAX_VALUE);
        assertThat(held.configs()).containsEntry("local.retention.ms", "10");
    }

    @Test
    void topicIsHeldWhileItIsBeingRestored() {
        var restore = TopicRestore.begun("0-a/1", new TopicId(new UUID(2, 2)));
        TopicImage complete = topic("orders").withRestore(restore.completed(List.of()));

        LogSettings held = ExpiryHold.applyTo(topic("orders").withRestore(restore), MetadataImage.EMPTY)
                .settings()
                .log();

        assertThat(held.retentionMs()).hasValue(-1);
        assertThat(held.compaction().lagMsMin()).hasValue(Long.MAX_VALUE);
        assertThat(ExpiryHold.applyTo(complete, MetadataImage.EMPTY)).isEqualTo(complete);
    }

    @Test
    void internalTopicIsStillCompacted() {
        TopicImage offsets = topic("__consumer_offsets");

        assertThat(ExpiryHold.applyTo(offsets, HELD)).isEqualTo(offsets);
    }

    @Test
    void secondRestoreKeepsTheDefaultsOfTheFirst() {
        assertThat(ExpiryHold.of(new ExpiryHold(Map.of("retention.ms", "1")).addTo(HELD)))
                .hasValue(new ExpiryHold(Map.of()));
    }

    private static TopicImage topic(String name) {
        return TopicImage.empty(name, new TopicId(new UUID(1, 1)))
                .withConfig("retention.ms", Optional.of("20"))
                .withConfig("local.retention.ms", Optional.of("10"));
    }
}
