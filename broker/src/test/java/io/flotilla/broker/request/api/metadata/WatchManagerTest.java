package io.flotilla.broker.request.api.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.model.delta.MetadataRecord.TopicRemoved;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.ClientListener;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.proto.v1.WatchRequest;
import io.flotilla.proto.v1.WatchResponse;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class WatchManagerTest {
    private final SimulatedLoop loop = new SimulatedLoop();
    private final WatchManager manager = new WatchManager(loop, () -> 1, 1 << 20);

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

    private Sink watch(String... topics) {
        var request = WatchRequest.newBuilder().addAllTopics(List.of(topics)).build();
        var sink = new Sink();
        manager.watch(new Watcher(request, sink, ClientListener.DEFAULT, topic -> true), sink);
        loop.run();
        return sink;
    }

    private static final class Sink implements WatchSink {
        Runnable onCancel = () -> {};
        int responses;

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
        public void send(WatchResponse response) {
            responses++;
        }

        @Override
        public void fail(FlotillaError error) {
            throw error.exception();
        }
    }
}
