package io.flotilla.system.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.NewTopic;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.system.support.InProcessCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** How Receive divides its requests among the leaders of a topic. */
@Tag("slow")
class QueueFairnessTest {
    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofBrokers(1, 2);

    @Test
    void backlogAtOneLeaderDoesNotStarveTheOther() {
        CLUSTER.createTopic(new NewTopic("backlog", 2, 1));
        CLUSTER.createOffsetsTopic();
        assertThat(CLUSTER.leader("backlog", 0)).isNotEqualTo(CLUSTER.leader("backlog", 1));
        try (var queue = new QueueClient(CLUSTER.address(1), "backlog")) {
            queue.publish(IntStream.range(0, 100)
                    .mapToObj(i -> QueueClient.record("job").setPartition(i % 2)));

            List<Integer> partitions = new ArrayList<>();
            for (int i = 0; i < 30; i++) {
                List<ReceivedRecord> one =
                        queue.receive(queue.request().setMaxRecords(1).setWaitMs(QueueClient.WAIT_MS));
                queue.acknowledge(AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT, one);
                partitions.add(one.get(0).getRecord().getPartition());
            }

            // The first requests can skip a share partition that is still loading.
            assertThat(partitions.subList(10, 30)).contains(0, 1);
        }
    }
}
