package io.flotilla.client.internal.batch;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.internal.batch.ProduceTransport.Identity;
import io.flotilla.client.internal.batch.SenderStory.Attempt;
import io.flotilla.client.internal.batch.SenderStory.Sent;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.record.BatchView;
import java.util.List;
import org.junit.jupiter.api.Test;

class TransactionalSenderTest {
    private Identity producer = new Identity(70, 0);
    private FlotillaError discardReason;

    private final Sender.Transaction transaction = new Sender.Transaction() {
        @Override
        public String id() {
            return "payments";
        }

        @Override
        public Identity producer() {
            return producer;
        }

        @Override
        public boolean isFlushing() {
            return false;
        }

        @Override
        public FlotillaError discardReason() {
            return discardReason;
        }
    };

    private final SenderStory story = new SenderStory(1, 2, transaction);

    @Test
    void partsOfASplitBatchKeepItsTransactionAndSequences() throws InterruptedException {
        var batching = new SenderStory(1_000, 1, transaction);
        batching.send(2);
        List<Attempt> parts = batching.reject(batching.attempts().get(0), ErrorCode.MESSAGE_TOO_LARGE)
                .attempts();

        assertThat(parts).map(Attempt::sequence).containsExactly(0, 1);
        assertThat(parts).map(Attempt::batch).allMatch(part -> part.isTransactional() && part.crcMatches());
    }

    @Test
    void eachEpochStartsAtSequenceZero() throws InterruptedException {
        story.send(2);
        List<Attempt> first = story.attempts();
        first.forEach(attempt -> story.acknowledge(attempt, attempt.sequence()));
        producer = new Identity(70, 1);
        story.send(1);
        Attempt next = story.attempts().get(0);
        BatchView batch = BatchView.at(
                next.command().entries().get(0), next.command().entries().get(0).position());

        assertThat(first).extracting(Attempt::sequence).containsExactly(0, 1);
        assertThat(next.sequence()).isZero();
        assertThat(batch.producerEpoch()).isEqualTo(1);
        assertThat(batch.isTransactional()).isTrue();
        assertThat(batch.crcMatches()).isTrue();
        assertThat(next.command().transactionalId()).isEqualTo("payments");
    }

    @Test
    void sequenceErrorFailsTheBatchInsteadOfTakingANewProducerId() throws InterruptedException {
        Sent sent = story.send(1).get(0);
        story.reject(story.attempts().get(0), ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER)
                .after(100);

        assertThat(sent.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(story.attempts()).isEmpty();
    }

    @Test
    void batchBehindARetriedOneIsRetriedDespiteItsSequenceError() throws InterruptedException {
        story.send(2);
        List<Attempt> first = story.attempts();
        story.reject(first.get(0), ErrorCode.NOT_ENOUGH_REPLICAS)
                .reject(first.get(1), ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER)
                .after(100);

        assertThat(story.attempts()).extracting(Attempt::sequence).containsExactly(0, 1);
    }

    @Test
    void abortFailsBatchesInFlightAndQueuedAndIgnoresLateResponses() throws InterruptedException {
        List<Sent> sent = story.send(6);
        List<Attempt> inFlight = story.attempts();
        discardReason = FlotillaError.notApplied(ErrorCode.TRANSACTION_ABORTABLE, "aborted");
        story.after(10).acknowledge(inFlight.get(0), 0);

        assertThat(sent.get(0).outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(sent.get(5).outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(story.attempts()).isEmpty();
    }
}
