package io.flotilla.broker.request.api.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.sun.management.ThreadMXBean;
import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.MetadataRecord.PartitionSet;
import io.flotilla.model.delta.MetadataRecord.TopicRemoved;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.ClientListener;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.proto.v1.WatchRequest;
import io.flotilla.proto.v1.WatchResponse;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class WatchManagerTest {
    private final SimulatedLoop loop = new SimulatedLoop();
    private WatchManager manager = new WatchManager(loop, () -> 1, new MemoryBudget(1 << 20, 10_000, loop));

    @Test
    void watchesThatHaveEndedLeaveNoHeartbeatTimers() {
        manager.onChange(Cluster.change(Cluster.threeBrokers()));
        for (int i = 0; i < 100; i++) {
            watch().onCancel.run();
        }
        Sink sink = watch();
        loop.pass(30_000);

        assertThat(sink.responses).isBetween(2, 11);
    }

    @Test
    void historyOfLargeChangesIsShort() {
        var history = new WatchHistory(1_000);
        var partitions = Collections.nCopies(4_000, Cluster.led(1, 0, 0)).toArray(PartitionState[]::new);
        MetadataImage image = Cluster.threeBrokers();
        long first = image.revision();
        for (int i = 0; i < 5; i++) {
            history.add(Cluster.change(image, Cluster.orders(partitions)));
            history.add(Cluster.change(history.image(), new TopicRemoved(Cluster.ORDERS)));
            image = history.image();
        }

        assertThat(history.after(first)).isEmpty();
        assertThat(history.after(image.revision() - 2)).isPresent();
    }

    @Test
    void watchesOfManyTopicsAreLimitedByMemoryAndLeaveRoomForSmallOnes() {
        String[] topics = IntStream.range(0, 1_000).mapToObj(i -> "topic-" + i).toArray(String[]::new);
        Sink first = watch(topics);
        watch(topics);
        assertThatThrownBy(() -> watch(topics)).hasMessageContaining("name fewer topics");
        watch("orders");

        first.onCancel.run();
        watch(topics);
        assertThat(manager.count()).isEqualTo(3);
    }

    @Test
    void aChangedPartitionIsSentAloneOrWithATopicThatIsEncodedOnce() throws IOException {
        createOrders(2_000);
        Sink partial =
                watch(WatchRequest.newBuilder().setAcceptPartialTopics(true).build());
        List<Sink> whole = Stream.generate(() -> watch("orders")).limit(200).toList();
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();

        apply(new PartitionSet(Cluster.ORDERS, 7, Cluster.led(2, 1, 1)));

        assertThat((threads.getCurrentThreadAllocatedBytes() - before) / whole.size())
                .isLessThan(whole.get(0).last.size());
        assertThat(WatchResponse.parseFrom(whole.get(199).last)
                        .getTopics(0)
                        .getPartitions(7)
                        .getLeader())
                .isEqualTo(2);
        assertThat(partial.last.size()).isLessThan(100);
        assertThat(WatchResponse.parseFrom(partial.last)
                        .getPartialTopics(0)
                        .getPartitions(0)
                        .getIndex())
                .isEqualTo(7);

        apply(new PartitionSet(Cluster.ORDERS, 2_000, Cluster.led(1, 0, 0)));
        assertThat(WatchResponse.parseFrom(partial.last).getTopics(0).getPartitionsCount())
                .isEqualTo(2_001);
    }

    @Test
    void manyWatchersAreNotifiedInTurnsAndMissNoRevision() {
        createOrders(1);
        List<Sink> sinks = Stream.generate(() -> watch("orders")).limit(600).toList();

        manager.onChange(
                Cluster.change(manager.history.image(), new PartitionSet(Cluster.ORDERS, 0, Cluster.led(2, 1, 1))));
        assertThat(sinks).filteredOn(sink -> sink.responses == 2).hasSize(256);
        apply(new PartitionSet(Cluster.ORDERS, 0, Cluster.led(3, 2, 2)));

        assertThat(sinks).allMatch(sink -> sink.responses == 3);
    }

    @Test
    void historyNamesChangedAndDeletedPartitions() {
        createOrders(3);
        long created = manager.history.image().revision();
        apply(new PartitionSet(Cluster.ORDERS, 1, Cluster.led(2, 1, 1)));
        apply(new TopicRemoved(Cluster.ORDERS));

        assertThat(manager.history.changesSince(created, 4).topics())
                .extracting(PartitionChanges.OfTopic::partitions)
                .containsExactly(Set.of(1), Set.of(0, 1, 2));
        assertThat(manager.history.changesSince(created, 3).all()).isTrue();
        assertThat(manager.history.changesSince(1, 100).all()).isTrue();
    }

    @Test
    void aWatchBeyondTheLimitGetsAnErrorThatNamesIt() {
        manager = new WatchManager(loop, () -> 1, new MemoryBudget(320 << 20, 10_000, loop));
        IntStream.range(0, 20_480).forEach(i -> watch());

        assertThatThrownBy(this::watch).hasMessageContaining("limit of 20480 watches");
    }

    @Test
    void unexpectedExceptionEndsOnlyItsWatch() {
        createOrders(1);
        Sink healthy = watch("orders");
        List<ErrorCode> errors = new ArrayList<>();
        Sink failing = new Sink() {
            @Override
            public void fail(FlotillaError error) {
                errors.add(error.code());
            }
        };
        manager.watch(
                new Watcher(WatchRequest.getDefaultInstance(), failing, ClientListener.DEFAULT, topic -> {
                    throw new IllegalStateException("a bug");
                }),
                failing);
        loop.run();
        apply(new PartitionSet(Cluster.ORDERS, 0, Cluster.led(2, 1, 1)));

        assertThat(errors).containsExactly(ErrorCode.UNKNOWN_SERVER_ERROR);
        assertThat(manager.count()).isEqualTo(1);
        assertThat(healthy.responses).isEqualTo(2);
    }

    private void createOrders(int partitions) {
        manager = new WatchManager(loop, () -> 1, new MemoryBudget(64 << 20, 10_000, loop));
        manager.onChange(Cluster.change(Cluster.threeBrokers()));
        apply(Cluster.orders(
                Collections.nCopies(partitions, Cluster.led(1, 0, 0)).toArray(PartitionState[]::new)));
    }

    private void apply(MetadataRecord... records) {
        manager.onChange(Cluster.change(manager.history.image(), records));
        loop.run();
    }

    private Sink watch(String... topics) {
        return watch(WatchRequest.newBuilder().addAllTopics(List.of(topics)).build());
    }

    private Sink watch(WatchRequest request) {
        var sink = new Sink();
        manager.watch(new Watcher(request, sink, ClientListener.DEFAULT, topic -> true), sink);
        loop.run();
        return sink;
    }

    private static class Sink implements WatchSink {
        Runnable onCancel = () -> {};
        int responses;
        ByteString last = ByteString.EMPTY;

        @Override
        public void setHandlers(Runnable onReady, Runnable onCancel) {
            this.onCancel = onCancel;
        }

        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public void send(ByteString response) {
            last = response;
            responses++;
        }

        @Override
        public void fail(FlotillaError error) {
            throw error.exception();
        }
    }
}
