package io.flotilla.broker.coordinator.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.routing.InFlightCalls;
import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.coordinator.transaction.core.EndedTransaction;
import io.flotilla.broker.coordinator.transaction.core.Transaction;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.membership.clock.CapturedLog;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import io.flotilla.proto.internal.v1.WriteMarkersRequest;
import io.flotilla.proto.internal.v1.WriteMarkersResponse;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class MarkerSenderTest implements ControlLoop {
    private static final PartitionId PARTITION = new PartitionId(new TopicId(new UUID(1, 1)), 0);

    private final Queue<Runnable> timers = new ArrayDeque<>();
    private MetadataImage image = MetadataImage.EMPTY.withRevision(9);
    private boolean committed;

    private final InFlightCalls calls = new InFlightCalls(() -> image);
    private final Map<Integer, CompletableFuture<WriteMarkersResponse>> sent = new TreeMap<>();

    @Test
    void markerForASilentLeaderIsResentAsSoonAsItIsReplaced() {
        elect(1);
        commit();

        elect(2);
        sent.get(2).complete(WriteMarkersResponse.getDefaultInstance());

        assertThat(committed).isTrue();
    }

    @Test
    void electionEndsTheBackoff() {
        elect(PartitionState.NO_LEADER);
        commit();

        elect(2);
        assertThat(sent).containsOnlyKeys(2);

        sent.clear();
        timers.remove().run();
        assertThat(sent).isEmpty();
    }

    @Test
    void missingTopicCountsAsDeletedOnlyOnceTheMetadataIsAsNewAsTheTransaction() {
        commit();
        assertThat(committed).isFalse();

        image = image.withRevision(10);
        timers.remove().run();

        assertThat(committed).isTrue();
        assertThat(sent).isEmpty();
    }

    @Test
    void exceptionAfterAResponseIsLogged() {
        elect(1);
        commitWithFailingCallback();

        assertThat(CapturedLog.during(
                        MarkerSender.class, () -> sent.get(1).complete(WriteMarkersResponse.getDefaultInstance())))
                .singleElement()
                .asString()
                .contains("[ERROR]", "producer 1");
    }

    @Test
    void exceptionInARetryIsLogged() {
        commitWithFailingCallback();
        image = image.withRevision(10);

        assertThat(CapturedLog.during(MarkerSender.class, timers.remove()))
                .singleElement()
                .asString()
                .contains("[ERROR]", "producer 1");
    }

    private void elect(int leader) {
        MetadataImage before = image;
        var state = new PartitionState(List.of(), List.of(), List.of(), leader, 0, 0, -1, PartitionPlan.NONE);
        image = before.withTopics(before.topics()
                .with(TopicImage.empty("orders", PARTITION.topic()).withPartition(0, state)));
        calls.onChange(new MetadataChange(before, image, Optional.empty()));
    }

    private void commitWithFailingCallback() {
        commit(() -> {
            throw new IllegalStateException("thrown by the test");
        });
    }

    private void commit() {
        commit(() -> committed = true);
    }

    private void commit(Runnable onCommitted) {
        var transaction =
                new Transaction(1, new ProducerIdAndEpoch(1, 0), 0, Participants.ofPartitions(List.of(PARTITION)), 10);
        var router = new Router<WriteMarkersRequest, WriteMarkersResponse>(
                new CoordinatorLocator(InternalTopic.OFFSETS, () -> image, (broker, listener) -> ""),
                CompletableFuture::new,
                calls,
                (broker, request, timeoutMs) -> sent.computeIfAbsent(broker, absent -> new CompletableFuture<>()));
        new MarkerSender(router, this).send(new EndedTransaction(transaction, true, 1), 0, () -> true, onCommitted);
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
