package io.flotilla.broker.request.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.model.wire.RegionBytes;
import io.flotilla.proto.internal.v1.FetchReplicaResponse;
import io.flotilla.proto.internal.v1.ReplicaAnswer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class BatchesResponseTest {
    private static final int MANY = 10;

    @Test
    void largeResponsesAreNotMergedBeyondTheMessageLimit() {
        BatchesResponse large = BatchesResponse.of(FetchReplicaResponse.newBuilder()
                .addAnswers(ReplicaAnswer.newBuilder().setProducerSnapshot(ByteString.copyFrom(new byte[520_000])))
                .build());

        BatchesResponse merged = large.coalesce(new ArrayDeque<>(Collections.nCopies(50, large)), 1_024, false);

        assertThat(merged.fields().getSerializedSize()).isLessThan(ListenerOptions.MESSAGE_BYTES_MAX);
    }

    @Test
    void responsesWithoutBatchesAreMergedInOrder() {
        var waiting =
                new ArrayDeque<>(List.of(withoutBatches(2), withoutBatches(3), withBatches(4), withoutBatches(5)));
        assertThat(partitions(withoutBatches(1).coalesce(waiting, MANY, false))).containsExactly(1, 2, 3);
        assertThat(waiting).extracting(BatchesResponseTest::partitions).containsExactly(List.of(4), List.of(5));
    }

    @Test
    void batchesAreNotMergedForAnOlderFollowerThatCannotSplitThem() {
        var waiting = new ArrayDeque<>(List.of(withoutBatches(2)));
        BatchesResponse first = withBatches(1);
        assertThat(first.coalesce(waiting, MANY, false)).isSameAs(first);
        assertThat(waiting).hasSize(1);
    }

    @Test
    void batchesOfSeveralPartitionsAreMergedInOrder() throws IOException {
        var waiting = new ArrayDeque<>(List.of(withoutBatches(2), withBatches(3), withBatches(4)));
        BatchesResponse merged = withBatches(1).coalesce(waiting, MANY, true);

        var bytes = new ByteArrayOutputStream();
        merged.batches().writeTo(bytes, 0, new byte[16]);
        assertThat(partitions(merged)).containsExactly(1, 2, 3, 4);
        assertThat(bytes.toByteArray()).containsExactly(1, 3, 4);
    }

    @Test
    void responseThatFillsAMessageIsNotMerged() {
        var full = new BatchesResponse(withoutBatches(2).fields(), RegionBytes.of(ByteBuffer.allocate(1 << 20)));
        var waiting = new ArrayDeque<>(List.of(full));

        assertThat(partitions(withBatches(1).coalesce(waiting, MANY, true))).containsExactly(1);
        assertThat(waiting).containsExactly(full);
    }

    @Test
    void mergingStopsAtTheResponseLimit() {
        var waiting = new ArrayDeque<>(List.of(withoutBatches(2), withoutBatches(3), withoutBatches(4)));
        assertThat(partitions(withoutBatches(1).coalesce(waiting, 3, false))).containsExactly(1, 2, 3);
        assertThat(partitions(waiting.remove().coalesce(waiting, 3, false))).containsExactly(4);
    }

    private static BatchesResponse withoutBatches(int partition) {
        return BatchesResponse.of(FetchReplicaResponse.newBuilder()
                .addAnswers(ReplicaAnswer.newBuilder().setPartition(partition))
                .build());
    }

    private static BatchesResponse withBatches(int partition) {
        return new BatchesResponse(
                withoutBatches(partition).fields(), RegionBytes.of(ByteBuffer.wrap(new byte[] {(byte) partition})));
    }

    private static List<Integer> partitions(BatchesResponse response) {
        return ((FetchReplicaResponse) response.fields())
                .getAnswersList().stream().map(ReplicaAnswer::getPartition).toList();
    }
}
