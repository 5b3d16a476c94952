package io.flotilla.client.internal.batch;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.internal.batch.SenderStory.Attempt;
import org.junit.jupiter.api.Test;

class BatchBuffersTest {
    private final SenderStory story = new SenderStory(1_000);

    @Test
    void arrayOfAnAcknowledgedBatchIsReused() throws InterruptedException {
        Attempt first = sendOne();
        story.acknowledge(first, 0);

        assertThat(array(sendOne())).isSameAs(array(first));
    }

    @Test
    void arrayIsNotReusedWhileTheTransportMayReadAnEarlierAttempt() throws InterruptedException {
        Attempt first = sendOne();
        story.streamBreaks();
        story.acknowledge(story.attempts().get(0), 0);

        assertThat(array(sendOne())).isNotSameAs(array(first));
    }

    private Attempt sendOne() throws InterruptedException {
        story.send(1);
        return story.attempts().get(0);
    }

    private static byte[] array(Attempt attempt) {
        return attempt.command().entries().get(0).array();
    }
}
