package io.flotilla.system.gateway;

import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE;
import static io.flotilla.system.gateway.QueueClient.WAIT_MS;
import static io.flotilla.system.gateway.QueueClient.describe;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.NewTopic;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.system.support.InProcessCluster;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A queue on three nodes in this process, whose leader stops. */
@Timeout(120)
class QueueFailoverTest {
    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(3);

    @Test
    void orderPerKeyHoldsThroughRetriesAndAFailover() {
        CLUSTER.createTopic(new NewTopic("ordered", 1, 3));
        CLUSTER.createOffsetsTopic();
        CLUSTER.awaitFullIsr();
        int leader = CLUSTER.leader("ordered", 0);
        try (var atLeader = new QueueClient(CLUSTER.address(leader), "ordered");
                var queue = new QueueClient(CLUSTER.address(leader % 3 + 1), "ordered")) {
            atLeader.configure("share.ordering=key", "share.retry.backoff.ms=0");
            queue.publish("a1", "a2", "b1", "b2", "c1", "c2");
            List<ReceivedRecord> first = queue.expect("a1#1", "b1#1", "c1#1");
            queue.acknowledge(ACKNOWLEDGE_TYPE_RELEASE, first.get(0));
            ReceivedRecord retried = queue.expect("a1#2").get(0);
            queue.acknowledge(ACKNOWLEDGE_TYPE_ACCEPT, first.get(1));
            queue.acknowledge(ACKNOWLEDGE_TYPE_RELEASE, first.get(2));

            CLUSTER.stop(leader);

            List<ReceivedRecord> second = queue.receive(queue.request().setWaitMs(WAIT_MS));
            assertThat(describe(second)).containsExactly("b2#1", "c1#2");
            queue.acknowledge(ACKNOWLEDGE_TYPE_RELEASE, retried);
            queue.acknowledge(ACKNOWLEDGE_TYPE_ACCEPT, queue.expect("a1#3"));
            queue.acknowledge(ACKNOWLEDGE_TYPE_REJECT, second.get(1));
            queue.expect("a2#1", "c2#1");
        }
    }
}
