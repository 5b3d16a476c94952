package io.flotilla.client.internal.batch;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.internal.batch.SenderStory.Attempt;
import io.flotilla.model.record.BatchView;
import java.util.List;
import org.junit.jupiter.api.Test;

class BackloggedBrokerTest {
    private static final int IDLE_PARTITION = BrokerLinks.BACKLOG_BATCHES;

    private final SenderStory story = new SenderStory(1_024, BrokerLinks.BACKLOG_BATCHES + 1);

    @Test
    void recordsCollectInOneBatchUntilTheirPartitionsEarlierBatchIsAcknowledged() throws InterruptedException {
        List<Attempt> backlog = oneBatchEach(BrokerLinks.BACKLOG_BATCHES + 1);

        story.send(0, 1);
        story.send(0, 1);
        assertThat(story.attempts()).isEmpty();

        assertThat(story.acknowledge(backlog.get(0), 0).attempts())
                .extracting(BackloggedBrokerTest::records)
                .containsExactly(2);
    }

    @Test
    void aPartitionWithNothingInFlightDoesNotWaitForOthers() throws InterruptedException {
        oneBatchEach(BrokerLinks.BACKLOG_BATCHES);

        story.send(IDLE_PARTITION, 1);

        assertThat(story.attempts()).hasSize(1);
    }

    @Test
    void withoutABacklogSmallBatchesArePipelined() throws InterruptedException {
        oneBatchEach(BrokerLinks.BACKLOG_BATCHES - 1);

        story.send(0, 1);

        assertThat(story.attempts()).hasSize(1);
    }

    private List<Attempt> oneBatchEach(int partitions) throws InterruptedException {
        for (int partition = 0; partition < partitions; partition++) {
            story.send(partition, 1);
        }
        return story.attempts();
    }

    private static int records(Attempt attempt) {
        var entry = attempt.command().entries().get(0);
        return BatchView.at(entry, entry.position()).recordCount();
    }
}
