package io.flotilla.kafka.api.share;

import io.flotilla.broker.coordinator.group.core.request.TopicPartitions;
import io.flotilla.broker.coordinator.share.core.ShareHeartbeat;
import io.flotilla.broker.coordinator.share.core.ShareMember;
import io.flotilla.broker.coordinator.share.core.ShareMembers;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.kafka.api.handler.AuthorizedOperations;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.protocol.KafkaErrors;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.kafka.protocol.TopicIds;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.security.Resource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.jspecify.annotations.Nullable;

/** Handles ShareGroupHeartbeat and ShareGroupDescribe. */
public record ShareMembershipHandler(KafkaContext context, KafkaRequest request, CallContext caller) {
    /** The length of a UUID as text, and Kafka's limit. */
    private static final int MEMBER_ID_CHARS_MAX = 36;

    /** Kafka's default. Clients only display it. */
    private static final String ASSIGNOR = "simple";

    public CompletionStage<ShareGroupHeartbeatResponseData> heartbeat() {
        var body = request.body(ShareGroupHeartbeatRequestData.class);
        context.shares()
                .checkGroup(body.groupId(), caller)
                .or(() -> checkMemberId(body.memberId()))
                .or(() -> check(body))
                .ifPresent(error -> {
                    throw error.exception();
                });
        var heartbeat = new ShareHeartbeat(
                body.memberId(),
                body.memberEpoch(),
                body.rackId(),
                body.subscribedTopicNames(),
                caller.clientId(),
                caller.host());
        return context.shares().heartbeat(body.groupId(), heartbeat, caller).thenApply(result -> {
            var response = new ShareGroupHeartbeatResponseData()
                    .setMemberId(body.memberId())
                    .setMemberEpoch(result.epoch());
            if (result.epoch() != ShareHeartbeat.LEAVE) {
                response.setHeartbeatIntervalMs(
                        context.image().shareGroupConfig(body.groupId()).heartbeatIntervalMs());
            }
            return result.topics() == null ? response : response.setAssignment(assignment(result.topics()));
        });
    }

    static Optional<FlotillaError> checkMemberId(@Nullable String id) {
        int length = id == null ? 0 : id.length();
        return length == 0 || length > MEMBER_ID_CHARS_MAX
                ? invalid("the member id has " + length + " characters; 1 to " + MEMBER_ID_CHARS_MAX + " are allowed")
                : Optional.empty();
    }

    private static Optional<FlotillaError> check(ShareGroupHeartbeatRequestData body) {
        if (body.groupId().isBlank()) {
            return invalid("the group id is empty; set group.id");
        } else if (body.rackId() != null && body.rackId().isBlank()) {
            return invalid("the rack id is empty; omit it instead");
        } else if (body.memberEpoch() < ShareHeartbeat.LEAVE) {
            return invalid("the member epoch is " + body.memberEpoch() + "; use at least -1");
        }
        return body.memberEpoch() == 0
                        && (body.subscribedTopicNames() == null
                                || body.subscribedTopicNames().isEmpty())
                ? invalid("the subscription is empty; a member must name its topics when it joins")
                : Optional.empty();
    }

    static Optional<FlotillaError> invalid(String message) {
        return Optional.of(FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, message));
    }

    private static ShareGroupHeartbeatResponseData.Assignment assignment(List<TopicPartitions> topics) {
        return new ShareGroupHeartbeatResponseData.Assignment()
                .setTopicPartitions(topics.stream()
                        .map(topic -> new ShareGroupHeartbeatResponseData.TopicPartitions()
                                .setTopicId(TopicIds.toUuid(topic.id()))
                                .setPartitions(topic.partitions()))
                        .toList());
    }

    /** Each group succeeds or fails independently. */
    public CompletionStage<ShareGroupDescribeResponseData> describe() {
        var body = request.body(ShareGroupDescribeRequestData.class);
        return CompletableFutures.allAsList(body.groupIds().stream()
                        .distinct()
                        .map(group -> context.shares()
                                .describe(group, caller)
                                .handle((found, failure) -> failure == null
                                        ? described(group, found, body.includeAuthorizedOperations())
                                        : failed(group, KafkaErrors.of(failure))))
                        .toList())
                .thenApply(groups -> new ShareGroupDescribeResponseData().setGroups(groups));
    }

    private static DescribedGroup failed(String group, FlotillaError error) {
        return new DescribedGroup()
                .setGroupId(group)
                .setErrorCode(KafkaErrors.ofCoordinator(error).code())
                .setErrorMessage(KafkaErrors.message(error));
    }

    private DescribedGroup described(String group, ShareMembers.Description found, boolean withOperations) {
        return new DescribedGroup()
                .setGroupId(group)
                .setGroupState(found.members().isEmpty() ? "Empty" : "Stable")
                .setGroupEpoch(found.epoch())
                .setAssignmentEpoch(found.epoch())
                .setAssignorName(ASSIGNOR)
                .setMembers(found.members().stream()
                        .map(ShareMembershipHandler::member)
                        .toList())
                .setAuthorizedOperations(
                        withOperations
                                ? AuthorizedOperations.of(Resource.group(group), context, caller)
                                : AuthorizedOperations.OMITTED);
    }

    private static ShareGroupDescribeResponseData.Member member(ShareMember member) {
        var assignment = new ShareGroupDescribeResponseData.Assignment();
        for (TopicPartitions topic : member.assignment()) {
            assignment
                    .topicPartitions()
                    .add(new ShareGroupDescribeResponseData.TopicPartitions()
                            .setTopicId(TopicIds.toUuid(topic.id()))
                            .setTopicName(topic.topic())
                            .setPartitions(topic.partitions()));
        }
        return new ShareGroupDescribeResponseData.Member()
                .setMemberId(member.id())
                .setRackId(member.rack())
                .setMemberEpoch(member.epoch())
                .setClientId(member.clientId())
                .setClientHost("/" + member.host())
                .setSubscribedTopicNames(member.topics())
                .setAssignment(assignment);
    }
}
