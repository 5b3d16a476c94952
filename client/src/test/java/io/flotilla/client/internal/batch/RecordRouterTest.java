package io.flotilla.client.internal.batch;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.Outcome;
import org.junit.jupiter.api.Test;

class RecordRouterTest {
    @Test
    void recordOfAKnownTopicIsSentWhileOthersWaitForUnknownTopics() throws InterruptedException {
        var story = new SenderStory();
        var before = story.offer("albums", 0);
        var known = story.offer("songs", 0);
        var after = story.offer("videos", 0);

        story.after(0).leaderEpoch(0);
        story.attempts().forEach(attempt -> story.acknowledge(attempt, 7));
        story.after(SenderStory.DELIVERY_TIMEOUT_MS);

        assertThat(known.offset()).isEqualTo(7);
        assertThat(before.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(after.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }
}
