package io.flotilla.system.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Kv;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testsupport.Await;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class KvReplacedBrokersTest {
    @Test
    void aClientOutlivesEveryBrokerThatItKnewAtItsStart() {
        try (InProcessCluster cluster = InProcessCluster.ofBrokers(2, 3).start(List.of(1, 2));
                Kv kv = new Kv(Map.of("bootstrap.servers", cluster.address(2), "default.api.timeout.ms", "30000"))) {
            kv.put("/n", "1");

            cluster.startInOrder(3);
            cluster.awaitReady(2);
            cluster.admin().alterPartitionReassignments(Map.of(new TopicPartition(InternalTopics.KV, 0), List.of(3)));
            Await.until(
                    "the store has moved",
                    () -> cluster.partition(InternalTopics.KV, 0).replicas().equals(List.of(3)));
            cluster.stop(2);

            assertThat(kv.add("/n", 1)).isEqualTo(2);
        }
    }
}
