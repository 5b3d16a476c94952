package io.flotilla.client;

import io.flotilla.client.internal.rpc.AdminCalls;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.DeleteShareGroupOffsetsRequest;
import io.flotilla.proto.v1.DeleteShareGroupRequest;
import io.flotilla.proto.v1.DescribeShareGroupRequest;
import io.flotilla.proto.v1.ListShareGroupsRequest;
import io.flotilla.proto.v1.RedriveRequest;
import io.flotilla.proto.v1.RedriveResponse;
import io.flotilla.proto.v1.ResetShareGroupOffsetsRequest;
import io.flotilla.proto.v1.ShareGroupsServiceGrpc;
import io.flotilla.proto.v1.ShareOffsetsResult;
import io.flotilla.proto.v1.SharePartitionDescription;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Administers share groups. Calls block the calling thread and go to any broker. Owned and closed by an {@link Admin}.
 * Thread-safe.
 *
 * <p>Every method throws {@link io.flotilla.model.error.FlotillaException} if the whole request fails, such as with
 * GROUP_ID_NOT_FOUND. Resets and deletions fail with NON_EMPTY_GROUP while Kafka's share consumers are running. Stop
 * other consumers too: their receipts become invalid, and their next request creates the group again.
 */
public final class ShareGroupAdmin {
    /** The most dead letters that one call of {@link #redrive} reads. */
    public static final int REDRIVE_RECORDS_MAX = 1_000;

    private final AdminCalls calls;

    ShareGroupAdmin(AdminCalls calls) {
        this.calls = calls;
    }

    /** Lists the groups that the caller may describe. */
    public ShareGroupListings listShareGroups() {
        var response = calls.call(
                ShareGroupsServiceGrpc.getListShareGroupsMethod(), ListShareGroupsRequest.getDefaultInstance());
        SortedMap<String, Integer> groups = new TreeMap<>();
        response.getGroupsList().forEach(group -> groups.put(group.getGroup(), group.getMembers()));
        return new ShareGroupListings(
                groups, response.getErrorsList().stream().map(Errors::ofMessage).toList());
    }

    /** Omits the topics that the caller may not describe. */
    public ShareGroupDescription describeShareGroup(String group) {
        var response = calls.call(
                ShareGroupsServiceGrpc.getDescribeShareGroupMethod(),
                DescribeShareGroupRequest.newBuilder().setGroup(group).build());
        SortedMap<TopicPartition, ShareGroupDescription.Partition> partitions = new TreeMap<>();
        response.getPartitionsList()
                .forEach(each ->
                        partitions.put(new TopicPartition(each.getTopic(), each.getPartition()), partition(each)));
        return new ShareGroupDescription(
                group,
                new ConsumerGroupDescription.Coordinator(
                        response.getCoordinatorId(), response.getCoordinatorEndpoint()),
                response.getMembersList().stream()
                        .map(member -> new ShareGroupDescription.Member(
                                member.getMemberId(),
                                member.getClientId(),
                                member.getHost(),
                                List.copyOf(member.getTopicsList())))
                        .toList(),
                partitions,
                List.copyOf(response.getWarningsList()),
                response.getFilter());
    }

    private static ShareGroupDescription.Partition partition(SharePartitionDescription message) {
        return new ShareGroupDescription.Partition(
                message.getStartOffset(),
                message.hasDepth() ? OptionalLong.of(message.getDepth()) : OptionalLong.empty(),
                message.hasOldestAgeMs() ? OptionalLong.of(message.getOldestAgeMs()) : OptionalLong.empty(),
                message.getLocked(),
                message.getWaiting(),
                message.getDeadLettering(),
                message.getRedelivered(),
                message.getDeadLettered(),
                message.getDropped(),
                message.getLost(),
                message.getPurged(),
                message.getSkipped(),
                message.getUnreadable());
    }

    /** Restarts at most 10,000 partitions at the offsets. Creates the group if it does not exist. */
    public List<OperationResult<TopicPartition>> alterShareGroupOffsets(
            String group, Map<TopicPartition, Long> offsets) {
        var sorted = new TreeMap<>(offsets);
        var request = ResetShareGroupOffsetsRequest.newBuilder().setGroup(group);
        sorted.forEach((partition, offset) -> request.addOffsetsBuilder()
                .setTopic(partition.topic())
                .setPartition(partition.partition())
                .setOffset(offset));
        return results(
                List.copyOf(sorted.keySet()),
                calls.call(ShareGroupsServiceGrpc.getResetShareGroupOffsetsMethod(), request.build())
                        .getResultsList());
    }

    /** Deletes the group's state of at most 10,000 topics. */
    public List<OperationResult<String>> deleteShareGroupOffsets(String group, Collection<String> topics) {
        var request = DeleteShareGroupOffsetsRequest.newBuilder()
                .setGroup(group)
                .addAllTopics(topics)
                .build();
        return results(
                request.getTopicsList(),
                calls.call(ShareGroupsServiceGrpc.getDeleteShareGroupOffsetsMethod(), request)
                        .getResultsList());
    }

    private static <T> List<OperationResult<T>> results(List<T> subjects, List<ShareOffsetsResult> results) {
        return IntStream.range(0, subjects.size())
                .mapToObj(i -> new OperationResult<>(
                        subjects.get(i),
                        Optional.of(results.get(i))
                                .filter(ShareOffsetsResult::hasError)
                                .map(result -> Errors.ofMessage(result.getError()))))
                .toList();
    }

    /** Deletes a group and its state, but not its configs. */
    public void deleteShareGroup(String group) {
        calls.call(
                ShareGroupsServiceGrpc.getDeleteShareGroupMethod(),
                DeleteShareGroupRequest.newBuilder().setGroup(group).build());
    }

    /**
     * Delivers the source records of some dead letters to this group again, with a delivery count of 0. Repeat it until
     * the next offset reaches the first result's end offset.
     *
     * @param offset the first dead letter; empty to continue after the highest one that the group has redriven
     * @param maxRecords 1 to {@link #REDRIVE_RECORDS_MAX}
     * @param dryRun only reports what would happen
     */
    public RedriveResult redrive(
            String group, TopicPartition deadLetters, OptionalLong offset, int maxRecords, boolean dryRun) {
        var request = RedriveRequest.newBuilder()
                .setGroup(group)
                .setTopic(deadLetters.topic())
                .setPartition(deadLetters.partition())
                .setMaxRecords(maxRecords)
                .setDryRun(dryRun);
        offset.ifPresent(request::setOffset);
        RedriveResponse response = calls.call(ShareGroupsServiceGrpc.getRedriveMethod(), request.build());
        return new RedriveResult(
                response.getFirstOffset(),
                response.getNextOffset(),
                response.getEndOffset(),
                response.getReopened(),
                response.getSkipped(),
                List.copyOf(response.getGoneOffsetsList()));
    }

    /** Delivers the failed records again that wait in a group without a dead-letter topic. */
    public RetryResult redriveFailed(String group, boolean dryRun) {
        var request = RedriveRequest.newBuilder().setGroup(group).setDryRun(dryRun);
        RedriveResponse response = calls.call(ShareGroupsServiceGrpc.getRedriveMethod(), request.build());
        return new RetryResult(response.getReopened(), response.getSkipped(), response.getUnreadable());
    }
}
