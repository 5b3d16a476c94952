package io.flotilla.kafka.api.group;

import com.google.common.base.CaseFormat;
import io.flotilla.broker.coordinator.group.core.classic.ClassicState;
import io.flotilla.broker.coordinator.group.core.classic.Generation;
import io.flotilla.broker.coordinator.group.core.request.ClassicView;
import io.flotilla.broker.coordinator.group.core.request.GroupDescription;
import io.flotilla.broker.coordinator.group.core.request.ListedGroup;
import io.flotilla.broker.coordinator.group.core.request.TopicPartitions;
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
import io.flotilla.proto.v1.DeleteShareGroupRequest;
import io.flotilla.proto.v1.GroupResult;
import io.flotilla.proto.v1.ListedShareGroup;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;

/**
 * Lists, describes and deletes the groups that this broker coordinates. Groups of native members have the type
 * "consumer", as those of KIP-848 do.
 */
public record GroupAdminHandler(KafkaContext context, KafkaRequest request, CallContext caller) {
    private static final short NOT_FOUND_VERSION = 6;
    private static final byte CLASSIC_MEMBER = 0;
    private static final byte CONSUMER_MEMBER = 1;

    public CompletionStage<? extends ApiMessage> handle() {
        return switch (request.api()) {
            case LIST_GROUPS -> list(request.body(ListGroupsRequestData.class));
            case DESCRIBE_GROUPS -> describeClassic(request.body(DescribeGroupsRequestData.class));
            case CONSUMER_GROUP_DESCRIBE -> describeConsumer(request.body(ConsumerGroupDescribeRequestData.class));
            case DELETE_GROUPS -> delete(request.body(DeleteGroupsRequestData.class));
            default -> throw request.noHandler();
        };
    }

    private CompletionStage<ListGroupsResponseData> list(ListGroupsRequestData body) {
        return context.groups()
                .listLocalGroups(caller)
                .thenCombine(context.shareAdmin().listLocal(caller), (listing, shares) -> {
                    var response = new ListGroupsResponseData();
                    if (!listing.errors().isEmpty() || shares.getErrorsCount() > 0) {
                        return response.setErrorCode(Errors.COORDINATOR_LOAD_IN_PROGRESS.code());
                    }
                    Predicate<String> states = filter(body.statesFilter());
                    Predicate<String> types = filter(body.typesFilter());
                    return response.setGroups(Stream.concat(
                                    listing.groups().stream().map(GroupAdminHandler::listed),
                                    shares.getGroupsList().stream().map(GroupAdminHandler::listed))
                            .filter(group -> states.test(group.groupState()) && types.test(group.groupType()))
                            .toList());
                });
    }

    private static Predicate<String> filter(List<String> wanted) {
        Set<String> accepted = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        accepted.addAll(wanted);
        return value -> accepted.isEmpty() || accepted.contains(value);
    }

    private static ListGroupsResponseData.ListedGroup listed(ListedGroup group) {
        var listed = new ListGroupsResponseData.ListedGroup().setGroupId(group.group());
        return group.classic()
                .map(classic -> listed.setGroupType("classic")
                        .setProtocolType(classic.generation().protocolType())
                        .setGroupState(name(classic.state())))
                .orElseGet(() -> listed.setGroupType("consumer")
                        .setProtocolType(ConsumerProtocol.PROTOCOL_TYPE)
                        .setGroupState(name(group.state())));
    }

    private static ListGroupsResponseData.ListedGroup listed(ListedShareGroup group) {
        return new ListGroupsResponseData.ListedGroup()
                .setGroupId(group.getGroup())
                .setGroupType("share")
                .setProtocolType("share")
                .setGroupState(group.getMembers() == 0 ? "Empty" : "Stable");
    }

    private static String name(Enum<?> state) {
        return CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.UPPER_CAMEL, state.name());
    }

    /** Each group succeeds or fails independently. */
    private <R> CompletableFuture<List<R>> describe(
            List<String> groups,
            BiFunction<String, GroupDescription, R> succeeded,
            BiFunction<String, FlotillaError, R> failed) {
        return CompletableFutures.allAsList(groups.stream()
                .distinct()
                .map(group -> context.groups()
                        .describeLocalGroup(group, caller)
                        .handle((result, failure) -> failure == null
                                ? succeeded.apply(group, result)
                                : failed.apply(group, KafkaErrors.of(failure))))
                .toList());
    }

    private CompletionStage<DescribeGroupsResponseData> describeClassic(DescribeGroupsRequestData body) {
        return describe(
                        body.groups(),
                        (group, found) -> found.classic()
                                .map(GroupAdminHandler::classic)
                                .orElseGet(() -> asClassic(found))
                                .setGroupId(group)
                                .setAuthorizedOperations(operations(group, body.includeAuthorizedOperations())),
                        this::classicFailure)
                .thenApply(groups -> new DescribeGroupsResponseData().setGroups(groups));
    }

    private int operations(String group, boolean requested) {
        return requested
                ? AuthorizedOperations.of(Resource.group(group), context, caller)
                : AuthorizedOperations.OMITTED;
    }

    private DescribedGroup classicFailure(String group, FlotillaError error) {
        var described = new DescribedGroup().setGroupId(group);
        if (error.code() == ErrorCode.GROUP_ID_NOT_FOUND) {
            described.setGroupState("Dead");
            if (request.version() < NOT_FOUND_VERSION) {
                return described;
            }
        }
        return described
                .setErrorCode(KafkaErrors.ofCoordinator(error).code())
                .setErrorMessage(request.version() < NOT_FOUND_VERSION ? null : KafkaErrors.message(error));
    }

    /** As in Kafka, only a stable group shows its protocol and assignments. */
    private static DescribedGroup classic(ClassicView view) {
        Generation generation = view.generation();
        boolean stable = view.state() == ClassicState.STABLE;
        return new DescribedGroup()
                .setGroupState(name(view.state()))
                .setProtocolType(generation.protocolType())
                .setProtocolData(stable ? generation.protocol() : "")
                .setMembers(generation.members().stream()
                        .map(member -> new DescribedGroupMember()
                                .setMemberId(member.id())
                                .setGroupInstanceId(member.instanceId().orElse(null))
                                .setClientId(member.client().id())
                                .setClientHost("/" + member.client().host())
                                .setMemberMetadata(
                                        stable
                                                ? member.metadata(generation.protocol())
                                                        .toByteArray()
                                                : new byte[0])
                                .setMemberAssignment(
                                        stable ? member.assignment().toByteArray() : new byte[0]))
                        .toList());
    }

    /** Describes a consumer-protocol group as a classic one, for tools that do not use ConsumerGroupDescribe. */
    private static DescribedGroup asClassic(GroupDescription group) {
        ClassicState state = switch (group.state()) {
            case EMPTY -> ClassicState.EMPTY;
            case ASSIGNING -> ClassicState.PREPARING_REBALANCE;
            case RECONCILING -> ClassicState.COMPLETING_REBALANCE;
            case STABLE -> ClassicState.STABLE;
        };
        return new DescribedGroup()
                .setGroupState(name(state))
                .setProtocolType(ConsumerProtocol.PROTOCOL_TYPE)
                .setProtocolData(group.assignor())
                .setMembers(group.members().stream()
                        .map(GroupAdminHandler::asClassic)
                        .toList());
    }

    private static DescribedGroupMember asClassic(GroupDescription.Member member) {
        var subscription = new ConsumerPartitionAssignor.Subscription(
                List.copyOf(member.subscription().topics()));
        var assignment = new ConsumerPartitionAssignor.Assignment(member.assigned().stream()
                .flatMap(topic -> topic.partitions().stream().map(index -> new TopicPartition(topic.topic(), index)))
                .toList());
        return new DescribedGroupMember()
                .setMemberId(member.memberId())
                .setGroupInstanceId(member.instanceId().orElse(null))
                .setClientId(member.clientId())
                .setClientHost("/" + member.host())
                .setMemberMetadata(Utils.toArray(ConsumerProtocol.serializeSubscription(subscription, (short) 0)))
                .setMemberAssignment(Utils.toArray(ConsumerProtocol.serializeAssignment(assignment, (short) 0)));
    }

    private CompletionStage<ConsumerGroupDescribeResponseData> describeConsumer(ConsumerGroupDescribeRequestData body) {
        return describe(
                        body.groupIds(),
                        (group, found) -> consumer(found)
                                .setAuthorizedOperations(operations(group, body.includeAuthorizedOperations())),
                        GroupAdminHandler::consumerFailure)
                .thenApply(groups -> new ConsumerGroupDescribeResponseData().setGroups(groups));
    }

    private static ConsumerGroupDescribeResponseData.DescribedGroup consumerFailure(String group, FlotillaError error) {
        boolean unnamed = group.isEmpty() && error.code() == ErrorCode.GROUP_ID_NOT_FOUND;
        return new ConsumerGroupDescribeResponseData.DescribedGroup()
                .setGroupId(group)
                .setErrorCode((unnamed ? Errors.INVALID_GROUP_ID : KafkaErrors.ofCoordinator(error)).code())
                .setErrorMessage(KafkaErrors.message(error));
    }

    private static ConsumerGroupDescribeResponseData.DescribedGroup consumer(GroupDescription group) {
        if (group.classic().isPresent()) { // the client then sends DescribeGroups
            return consumerFailure(
                    group.group(), FlotillaError.notApplied(ErrorCode.GROUP_ID_NOT_FOUND, "it is a classic group"));
        }
        return new ConsumerGroupDescribeResponseData.DescribedGroup()
                .setGroupId(group.group())
                .setGroupState(name(group.state()))
                .setGroupEpoch(group.epoch())
                .setAssignmentEpoch(group.assignmentEpoch())
                .setAssignorName(group.assignor())
                .setMembers(group.members().stream()
                        .map(member -> new ConsumerGroupDescribeResponseData.Member()
                                .setMemberId(member.memberId())
                                .setMemberType(member.classic() ? CLASSIC_MEMBER : CONSUMER_MEMBER)
                                .setInstanceId(member.instanceId().orElse(null))
                                .setRackId(member.rack().orElse(null))
                                .setMemberEpoch(member.memberEpoch())
                                .setClientId(member.clientId())
                                .setClientHost("/" + member.host())
                                .setSubscribedTopicNames(
                                        List.copyOf(member.subscription().topics()))
                                .setSubscribedTopicRegex(
                                        member.subscription().regex().orElse(""))
                                .setAssignment(assignment(member.assigned()))
                                .setTargetAssignment(assignment(member.target())))
                        .toList());
    }

    private static ConsumerGroupDescribeResponseData.Assignment assignment(List<TopicPartitions> topics) {
        return new ConsumerGroupDescribeResponseData.Assignment()
                .setTopicPartitions(topics.stream()
                        .map(topic -> new ConsumerGroupDescribeResponseData.TopicPartitions()
                                .setTopicId(TopicIds.toUuid(topic.id()))
                                .setTopicName(topic.topic())
                                .setPartitions(topic.partitions()))
                        .toList());
    }

    private CompletableFuture<GroupResult> delete(String group) {
        GroupResult.Builder result = GroupResult.newBuilder().setGroup(group);
        return context.shareAdmin()
                .mayDeleteLocal(group, caller)
                .thenCompose(isShare -> isShare
                        ? context.shareAdmin()
                                .delete(
                                        DeleteShareGroupRequest.newBuilder()
                                                .setGroup(group)
                                                .build(),
                                        caller)
                                .thenApply(deleted -> result.build())
                        : context.groups().deleteLocalGroup(group, caller))
                .exceptionally(
                        failure -> result.setError(io.flotilla.model.wire.Errors.toMessage(KafkaErrors.of(failure)))
                                .build());
    }

    private CompletionStage<DeleteGroupsResponseData> delete(DeleteGroupsRequestData body) {
        List<CompletableFuture<GroupResult>> deletions =
                body.groupsNames().stream().distinct().map(this::delete).toList();
        return CompletableFutures.allAsList(deletions).thenApply(results -> {
            var response = new DeleteGroupsResponseData();
            for (GroupResult result : results) {
                Errors error =
                        result.hasError() ? KafkaErrors.ofCoordinator(KafkaErrors.of(result.getError())) : Errors.NONE;
                response.results()
                        .add(new DeletableGroupResult()
                                .setGroupId(result.getGroup())
                                .setErrorCode(error.code())
                                .setErrorMessage(
                                        KafkaErrors.ofEntry(result.getError()).message()));
            }
            return response;
        });
    }
}
