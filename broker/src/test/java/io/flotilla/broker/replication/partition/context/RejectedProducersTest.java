package io.flotilla.broker.replication.partition.context;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.broker.replication.partition.TestBatches;
import io.flotilla.model.id.PartitionId;
import org.junit.jupiter.api.Test;

class RejectedProducersTest {
    private final RejectedProducers.Shared shared = new RejectedProducers.Shared();

    @Test
    void partitionsShareOneLimitButNotTheirRejections() {
        var batch = TestBatches.idempotent(5, 0, 1);
        RejectedProducers first = of(0);
        RejectedProducers retrying = of(1);
        first.add(batch);
        assertThat(first.contains(5)).isTrue();
        assertThat(retrying.contains(5)).isFalse();

        for (int partition = 2; partition < 2 + RejectedProducers.Shared.ENTRIES_MAX; partition++) {
            retrying.add(batch);
            of(partition).add(batch);
        }

        assertThat(first.contains(5)).isFalse();
        assertThat(retrying.contains(5)).isTrue();
    }

    private RejectedProducers of(int partition) {
        return new RejectedProducers(new PartitionId(Cluster.ORDERS, partition), shared);
    }
}
