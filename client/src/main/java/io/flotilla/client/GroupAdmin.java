package io.flotilla.client;

import io.flotilla.client.internal.rpc.AdminCalls;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.DeleteGroupsRequest;
import io.flotilla.proto.v1.DescribeGroupsRequest;
import io.flotilla.proto.v1.DescribeGroupsResponse;
import io.flotilla.proto.v1.GroupDescription;
import io.flotilla.proto.v1.GroupsServiceGrpc;
import io.flotilla.proto.v1.ListGroupsRequest;
import io.flotilla.proto.v1.OffsetToReset;
import io.flotilla.proto.v1.ResetOffsetsRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Describes consumer groups and alters empty ones. Calls block the calling thread and go to any broker, which forwards
 * them to the coordinators. Owned and closed by an {@link Admin}. Thread-safe.
 *
 * <p>Every method throws {@link FlotillaException} if the whole request fails.
 */
public final class GroupAdmin {
    private static final int GROUPS_PER_CALL = 1_000;

    private final AdminCalls calls;

    GroupAdmin(AdminCalls calls) {
        this.calls = calls;
    }

    /**
     * Lists consumer groups.
     *
     * @param states the states to include; empty means all
     */
    public ConsumerGroupListings listConsumerGroups(Collection<ConsumerGroupState> states) {
        return GroupAdminMessages.listings(calls.call(
                GroupsServiceGrpc.getListGroupsMethod(),
                ListGroupsRequest.newBuilder()
                        .addAllStates(new TreeSet<>(states)
                                .stream().map(GroupAdminMessages::message).toList())
                        .build()));
    }

    /**
     * Describes groups, in request order. A description has an error if the group does not exist or its coordinator is
     * unavailable.
     */
    public List<ConsumerGroupDescription> describeConsumerGroups(Collection<String> groups) {
        return describe(groups, false);
    }

    /** Like {@link #describeConsumerGroups}, and also queries the partition leaders for lag. */
    public List<ConsumerGroupDescription> describeConsumerGroupsWithLag(Collection<String> groups) {
        return describe(groups, true);
    }

    private List<ConsumerGroupDescription> describe(Collection<String> groups, boolean withLag) {
        List<ConsumerGroupDescription> described = new ArrayList<>();
        for (List<String> chunk : chunks(groups)) {
            DescribeGroupsRequest request = DescribeGroupsRequest.newBuilder()
                    .addAllGroups(chunk)
                    .setWithLag(withLag)
                    .build();
            calls.call(GroupsServiceGrpc.getDescribeGroupsMethod(), request).getGroupsList().stream()
                    .map(GroupAdminMessages::description)
                    .forEach(described::add);
        }
        return described;
    }

    /**
     * Deletes empty groups and their committed offsets. Each succeeds or fails independently; a group with members
     * fails with NON_EMPTY_GROUP.
     */
    public List<OperationResult<String>> deleteConsumerGroups(Collection<String> groups) {
        List<OperationResult<String>> results = new ArrayList<>();
        for (List<String> chunk : chunks(groups)) {
            calls
                    .call(
                            GroupsServiceGrpc.getDeleteGroupsMethod(),
                            DeleteGroupsRequest.newBuilder().addAllGroups(chunk).build())
                    .getResultsList()
                    .stream()
                    .map(GroupAdminMessages::result)
                    .forEach(results::add);
        }
        return results;
    }

    /**
     * Returns a group's committed offsets; partitions without one are omitted. Retries during a coordinator failover,
     * for up to {@code default.api.timeout.ms}.
     *
     * @throws FlotillaException GROUP_ID_NOT_FOUND when there is no such group
     */
    public SortedMap<TopicPartition, CommittedOffset> listConsumerGroupOffsets(String group) {
        return GroupAdminMessages.description(describeOne(group)).offsets();
    }

    /**
     * Atomically sets an empty group's committed offsets for at most 10,000 partitions. Creates the group if it does
     * not exist.
     *
     * @throws FlotillaException NON_EMPTY_GROUP if the group has members
     */
    public List<OperationResult<TopicPartition>> alterConsumerGroupOffsets(
            String group, Map<TopicPartition, Long> offsets) {
        ResetOffsetsRequest.Builder request = ResetOffsetsRequest.newBuilder().setGroup(group);
        new TreeMap<>(offsets)
                .forEach((partition, offset) -> request.addOffsets(
                        GroupAdminMessages.offsetToReset(partition).setOffset(offset)));
        return reset(request);
    }

    /**
     * Atomically deletes an empty group's committed offsets for at most 10,000 partitions.
     *
     * @throws FlotillaException NON_EMPTY_GROUP if the group has members
     */
    public List<OperationResult<TopicPartition>> deleteConsumerGroupOffsets(
            String group, Collection<TopicPartition> partitions) {
        List<OffsetToReset> offsets = new TreeSet<>(partitions)
                .stream()
                        .map(partition ->
                                GroupAdminMessages.offsetToReset(partition).build())
                        .toList();
        return reset(ResetOffsetsRequest.newBuilder().setGroup(group).addAllOffsets(offsets));
    }

    private List<OperationResult<TopicPartition>> reset(ResetOffsetsRequest.Builder request) {
        return calls.call(GroupsServiceGrpc.getResetOffsetsMethod(), request.build()).getResultsList().stream()
                .map(GroupAdminMessages::result)
                .toList();
    }

    private static List<List<String>> chunks(Collection<String> groups) {
        List<String> all = List.copyOf(groups);
        List<List<String>> chunks = new ArrayList<>();
        for (int from = 0; from < all.size(); from += GROUPS_PER_CALL) {
            chunks.add(all.subList(from, Math.min(all.size(), from + GROUPS_PER_CALL)));
        }
        return chunks;
    }

    /** Describes one group. Retries while its coordinator is unavailable or loading; throws any other error. */
    private GroupDescription describeOne(String group) {
        DescribeGroupsResponse described = calls.call(
                GroupsServiceGrpc.getDescribeGroupsMethod(),
                DescribeGroupsRequest.newBuilder().addGroups(group).build(),
                Optional.empty(),
                response -> Optional.of(response.getGroups(0))
                        .filter(GroupDescription::hasError)
                        .map(failed -> Errors.ofMessage(failed.getError())));
        return described.getGroups(0);
    }
}
