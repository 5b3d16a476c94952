package io.flotilla.system.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.CommitOffsetResult;
import io.flotilla.proto.v1.CommitOffsetsRequest;
import io.flotilla.proto.v1.EndTransactionRequest;
import io.flotilla.proto.v1.FindCoordinatorsRequest;
import io.flotilla.proto.v1.GroupsServiceGrpc;
import io.flotilla.proto.v1.InitTransactionsRequest;
import io.flotilla.proto.v1.ProduceResponse;
import io.flotilla.proto.v1.TopicRef;
import io.flotilla.proto.v1.TransactionServiceGrpc;
import io.flotilla.proto.v1.TransactionalProducer;
import io.flotilla.system.support.StubClient;
import io.flotilla.testkit.internal.Await;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;

/** A transaction on the low-level API, which stays open until the test ends it. Closing it aborts it. */
final class OpenTransaction implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final TransactionServiceGrpc.TransactionServiceBlockingStub coordinator;
    private final StubClient client;
    private TransactionalProducer producer = TransactionalProducer.getDefaultInstance();
    private boolean ended;

    OpenTransaction(StubClient client, String id) {
        this.client = client;
        coordinator = TransactionServiceGrpc.newBlockingStub(client.channel());
        var init = InitTransactionsRequest.newBuilder()
                .setTransactionalId(id)
                .setTimeoutMs(300_000)
                .build();
        retry(() -> producer = coordinator.initTransactions(init).getProducer());
    }

    /**
     * Adds the same offset for the first partitions of a topic. Until it ends, the group's members must wait for it.
     */
    void commitOffsets(String group, String topic, int partitions, long offset) {
        var commit = CommitOffsetsRequest.newBuilder().setGroup(group).setTransaction(producer);
        for (int partition = 0; partition < partitions; partition++) {
            commit.addOffsetsBuilder()
                    .setTopic(TopicRef.newBuilder().setName(topic))
                    .setPartition(partition)
                    .setOffset(offset);
        }
        retry(() -> {
            var found = GroupsServiceGrpc.newBlockingStub(client.channel())
                    .findCoordinators(FindCoordinatorsRequest.newBuilder()
                            .addGroups(group)
                            .build());
            try (var groups = new StubClient(found.getCoordinators(0).getEndpoint())) {
                assertThat(GroupsServiceGrpc.newBlockingStub(groups.channel())
                                .commitOffsets(commit.build())
                                .getResultsList())
                        .noneMatch(CommitOffsetResult::hasError);
            }
        });
    }

    /** Appends the transaction's only record to partition 0, and returns its offset. */
    long append(String leader, String topic, String value) {
        long nowMs = System.currentTimeMillis();
        var batch = StubClient.batch(List.of(value))
                .setAttributes(BatchLayout.TRANSACTIONAL)
                .setProducerId(producer.getProducerId())
                .setProducerEpoch(producer.getProducerEpoch())
                .setBaseSequence(0)
                .setBaseTimestampMs(nowMs)
                .setMaxTimestampMs(nowMs);
        try (var ofLeader = new StubClient(leader)) {
            ProduceResponse response = ofLeader.produce(
                    StubClient.request(topic, batch).setTransactionalId(producer.getTransactionalId()));
            assertThat(response.hasError()).as(response.toString()).isFalse();
            return response.getBaseOffset();
        }
    }

    void end(boolean commit) {
        ended = true;
        var request = EndTransactionRequest.newBuilder()
                .setProducer(producer)
                .setCommit(commit)
                .build();
        retry(() -> coordinator.endTransaction(request));
    }

    private static void retry(Runnable call) {
        Await.untilNoneMissing(TIMEOUT, () -> {
            try {
                call.run();
                return "";
            } catch (StatusRuntimeException e) {
                assertThat(StatusErrors.ofFailure(e).code().retriable())
                        .as(e.toString())
                        .isTrue();
                return e.toString();
            }
        });
    }

    @Override
    public void close() {
        if (!ended) {
            end(false);
        }
    }
}
