package io.flotilla.kafka.api.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.time.SystemClock;
import io.flotilla.proto.v1.TopicRef;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProducePipelineTest {
    private final MemoryBudget budget = new MemoryBudget(1 << 20, 10_000, new SystemClock());
    private final List<String> evictions = new ArrayList<>();

    @Test
    void failedBatchIsChargedUntilItsRetry() {
        ProducePipeline pipeline = connect();
        ProducePipeline.Batch first = add(pipeline, 0, 0);
        ProducePipeline.Batch second = add(pipeline, 0, 1);
        first.complete(true);
        assertThat(second.followsRetriableFailure()).isTrue();
        second.complete(true);
        assertThat(budget.usedBytes()).isPositive();

        ProducePipeline.Batch retry = add(pipeline, 0, 0);
        assertThat(retry.followsRetriableFailure()).isFalse();
        retry.complete(false);
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void failedBatchesOfAllConnectionsShareTheBudget() {
        failBatches(connect());
        assertThat(evictions).isEmpty();

        for (int i = 0; i < 10; i++) {
            failBatches(connect());
        }
        assertThat(evictions).isNotEmpty();
    }

    private ProducePipeline connect() {
        return new ProducePipeline(budget.connect(evictions::add).openAccount());
    }

    private static void failBatches(ProducePipeline pipeline) {
        for (int partition = 0; partition < 10_000; partition++) {
            add(pipeline, partition, 0).complete(true);
        }
    }

    private static ProducePipeline.Batch add(ProducePipeline pipeline, int partition, int sequence) {
        ByteBuffer entry = ByteBuffer.allocate(2 + BatchLayout.MIN_BODY_BYTES)
                .put(0, BatchLayout.ENTRY_TAG)
                .put(1, (byte) BatchLayout.MIN_BODY_BYTES)
                .put(2 + BatchLayout.BASE_SEQUENCE, (byte) sequence);
        return pipeline.add(TopicRef.getDefaultInstance(), partition, BatchView.at(entry, 0));
    }
}
