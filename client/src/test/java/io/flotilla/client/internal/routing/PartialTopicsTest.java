package io.flotilla.client.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.internal.rpc.Views;
import io.flotilla.model.error.LeaderHint;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.v1.Topic;
import io.flotilla.proto.v1.WatchResponse;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PartialTopicsTest {
    private static final TopicId ORDERS = new TopicId(new UUID(1, 1));

    @Test
    void changedPartitionsAreMergedWithoutRevertingANewerHint() {
        ClusterView view = ClusterView.EMPTY
                .after(List.of(Views.update(WatchResponse.newBuilder()
                        .setSnapshot(true)
                        .addTopics(ledBy(1, 0, 1, 2).setName("orders"))
                        .build())))
                .withHint(ORDERS, 2, new LeaderHint(3, "broker3:9092", 3));
        MetadataUpdate partial = Views.update(
                WatchResponse.newBuilder().addPartialTopics(ledBy(2, 1, 2)).build());

        assertThat(partial.isKeepalive()).isFalse();
        assertThat(view.after(List.of(partial)).topic("orders").partitions())
                .extracting(PartitionView::leader)
                .containsExactly(1, 2, 3);
        assertThat(ClusterView.EMPTY.after(List.of(partial)).topics()).isEmpty();
    }

    private static Topic.Builder ledBy(int leaderAndEpoch, int... partitions) {
        Topic.Builder topic = Topic.newBuilder().setId(Ids.bytes(ORDERS));
        for (int index : partitions) {
            topic.addPartitionsBuilder()
                    .setIndex(index)
                    .setLeader(leaderAndEpoch)
                    .setLeaderEpoch(leaderAndEpoch);
        }
        return topic;
    }
}
