package io.flotilla.broker.request.rpc.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.broker.request.rpc.BatchesResponse;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.wire.RegionBytes;
import io.flotilla.proto.internal.v1.FetchReplicaResponse;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** With a window of 1,600 bytes, responses of up to 100 are small. */
class ReplicaWindowTest {
    private final List<Integer> queued = new ArrayList<>();
    private final ReplicaWindow window =
            new ReplicaWindow(response -> queued.add(response.batches().sizeBytes()));

    @BeforeEach
    void queueOneLargeResponseAndHoldTwo() {
        window.open(1_600);
        add(1, 601);
        add(2, 602);
        add(3, 603);
    }

    @Test
    void smallResponseOvertakesLargeOnes() {
        add(4, 10);
        window.onWritten(601);
        assertThat(queued).containsExactly(601, 10, 602);
    }

    @Test
    void largeResponsesLeaveCreditToSmallOnes() {
        window.onWritten(601);
        window.onWritten(602);
        assertThat(queued).containsExactly(601, 602);
        assertThat(window.hasCredit()).isTrue();
        window.onGranted(601);
        assertThat(queued).containsExactly(601, 602, 603);
    }

    @Test
    void smallResponsesDoNotStarveALargeOne() {
        for (int i = 0; i < 7; i++) {
            add(4, 100);
        }
        assertThat(queued).endsWith(100, 602);
        assertThat(window.hasSpareCredit()).isFalse();
    }

    @Test
    void responsesOfOnePartitionStayInOrder() {
        add(2, 0);
        assertThat(queued).containsExactly(601, 602, 0);
    }

    @Test
    void closedWindowHoldsNothing() {
        window.close();
        add(4, 604);
        assertThat(queued).containsExactly(601, 602, 603, 604);
    }

    private void add(int partition, int bytes) {
        window.add(
                new PartitionId(Cluster.ORDERS, partition),
                new BatchesResponse(
                        FetchReplicaResponse.getDefaultInstance(), RegionBytes.of(ByteBuffer.allocate(bytes))));
    }
}
