package io.flotilla.gateway.consume;

import io.flotilla.client.internal.group.GroupPartition;
import io.flotilla.gateway.consume.Delivery.Range;
import io.flotilla.gateway.stream.AbstractSession;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.CommitOffsetResult;
import io.flotilla.proto.v1.CommitOffsetsRequest;
import io.flotilla.proto.v1.CommitOffsetsResponse;
import io.flotilla.proto.v1.ExpectedOffset;
import io.flotilla.proto.v1.OffsetToCommit;
import io.flotilla.proto.v1.TopicRef;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The offset commits of a transactional Consume stream. Its client commits records, through the tokens issued here. The
 * stream itself commits only offsets that skip no record: a reset, or markers and aborted batches at the end of a
 * partition. Both kinds are conditional, so neither can pass a record that is not committed. Confined to the loop.
 */
record TransactionalOffsets(AbstractSession<?> session, String group, String memberId) {
    /** The token for a delivery that has records. Call it before any of them is acknowledged. */
    String issueToken(long deliveryId, List<Range> ranges) {
        Map<PartitionPosition, Long> firstOffsets = new LinkedHashMap<>();
        ranges.stream()
                .filter(range -> range.end > range.start)
                .forEach(range -> firstOffsets.putIfAbsent(range.partition, range.start));
        CommitOffsetsRequest.Builder commit = newCommit();
        firstOffsets.forEach((partition, first) -> {
            commit.addOffsets(conditional(partition, first));
            partition.tokenOffset = partition.offset;
        });
        return new AckToken(deliveryId, commit.build()).encode();
    }

    /** Commits the partitions' positions, unless the records before them are not committed. Reports other errors. */
    void commitPositions(
            Map<GroupPartition, PartitionPosition> partitions, Consumer<Map<GroupPartition, FlotillaError>> onDone) {
        CommitOffsetsRequest.Builder commit = newCommit();
        partitions.values().forEach(partition -> commit.addOffsets(conditional(partition, partition.offset)));
        CommitOffsetsRequest request = commit.build();
        var unused = session.retrier()
                .call(
                        "the group coordinator",
                        () -> session.context
                                .transports()
                                .commitOffsets(request, session.caller)
                                .thenApply(TransactionalOffsets::requireStable))
                .whenComplete((response, failure) -> session.execute(() -> {
                    Map<GroupPartition, FlotillaError> errors = new TreeMap<>();
                    int index = 0;
                    for (Map.Entry<GroupPartition, PartitionPosition> entry : partitions.entrySet()) {
                        OffsetToCommit sent = request.getOffsets(index);
                        if (failure != null) {
                            errors.put(entry.getKey(), StatusErrors.ofFailure(failure));
                        } else if (response.getResults(index).hasError()) {
                            errors.put(
                                    entry.getKey(),
                                    Errors.ofMessage(response.getResults(index).getError()));
                        } else if (entry.getValue().tokenOffset
                                == sent.getExpected().getMin()) {
                            entry.getValue().tokenOffset = sent.getOffset(); // no token was issued meanwhile
                        }
                        index++;
                    }
                    errors.values().removeIf(error -> error.code() == ErrorCode.OFFSET_MISMATCH);
                    onDone.accept(errors);
                }));
    }

    /** Throws a retriable error while the client's last transaction has not reached the group. */
    private static CommitOffsetsResponse requireStable(CommitOffsetsResponse response) {
        for (CommitOffsetResult result : response.getResultsList()) {
            if (result.getError().getCode() == ErrorCode.UNSTABLE_OFFSET_COMMIT.number()) {
                throw Errors.ofMessage(result.getError()).exception();
            }
        }
        return response;
    }

    private CommitOffsetsRequest.Builder newCommit() {
        return CommitOffsetsRequest.newBuilder().setGroup(group).setMemberId(memberId);
    }

    /** Commits the position, if the committed offset is between the previous token's end and the next record. */
    private static OffsetToCommit.Builder conditional(PartitionPosition partition, long nextRecord) {
        OffsetToCommit.Builder offset = OffsetToCommit.newBuilder()
                .setTopic(TopicRef.newBuilder().setId(Ids.bytes(partition.topic)))
                .setPartition(partition.name.partition())
                .setOffset(partition.offset)
                .setExpected(ExpectedOffset.newBuilder()
                        .setMin(partition.tokenOffset)
                        .setMax(Math.max(partition.tokenOffset, nextRecord)));
        return partition.epoch < 0 ? offset : offset.setLeaderEpoch(partition.epoch);
    }
}
