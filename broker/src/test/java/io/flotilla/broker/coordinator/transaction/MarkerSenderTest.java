package io.flotilla.broker.coordinator.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.coordinator.transaction.core.EndedTransaction;
import io.flotilla.broker.coordinator.transaction.core.Participants;
import io.flotilla.broker.coordinator.transaction.core.ProducerIdAndEpoch;
import io.flotilla.broker.coordinator.transaction.core.Transaction;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.peer.GrpcChannels;
import io.flotilla.broker.peer.GrpcTransactionPeers;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class MarkerSenderTest implements ControlLoop {
    private final Queue<Runnable> timers = new ArrayDeque<>();
    private MetadataImage image = MetadataImage.EMPTY.withRevision(9);
    private boolean committed;

    @Test
    void missingTopicCountsAsDeletedOnlyOnceTheMetadataIsAsNewAsTheTransaction() {
        var partition = new PartitionId(new TopicId(new UUID(1, 1)), 0);
        var transaction =
                new Transaction(1, new ProducerIdAndEpoch(1, 0), 0, Participants.ofPartitions(List.of(partition)), 10);
        var groups = new CoordinatorLocator(InternalTopic.OFFSETS, () -> image, (broker, listener) -> "");
        var peers = new GrpcTransactionPeers(
                new GrpcChannels(endpoint -> {
                    throw new AssertionError("no broker leads the partition");
                }),
                () -> image);

        new MarkerSender(peers, () -> image, groups, this)
                .send(new EndedTransaction(transaction, true, 1), 0, () -> true, () -> committed = true);
        assertThat(committed).isFalse();

        image = image.withRevision(10);
        timers.remove().run();
        assertThat(committed).isTrue();
    }

    @Override
    public Timer after(long delayNanos, Runnable task) {
        timers.add(task);
        return Timer.NONE;
    }

    @Override
    public void execute(Runnable task) {
        task.run();
    }
}
