package io.flotilla.broker.coordinator.group.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.TopicId;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class RecentTopicsTest {
    private static final TopicId FIRST = new TopicId(new UUID(1, 1));
    private static final TopicId SECOND = new TopicId(new UUID(2, 2));
    private static final TopicId THIRD = new TopicId(new UUID(3, 3));

    @Test
    void aCreationRemovesOnlyTheTopicsThatAreOlderThanTenMinutes() {
        RecentTopics recent =
                RecentTopics.NONE.plus(FIRST, 5, 0).plus(SECOND, 6, 1).plus(THIRD, 7, 600_001);

        assertThat(recent.createdAfter(FIRST, 0, 0)).isFalse();
        assertThat(recent.createdAfter(SECOND, 5, 600_001)).isTrue();
        assertThat(recent.createdAfter(SECOND, 6, 600_001)).isFalse();
    }
}
