package io.flotilla.kafka.api.group;

import com.google.common.base.Ascii;
import com.google.protobuf.ByteString;
import io.flotilla.broker.coordinator.group.core.classic.ClassicJoin;
import io.flotilla.broker.coordinator.group.core.classic.ClassicMember;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse;
import io.flotilla.broker.coordinator.group.core.classic.ClassicSync;
import io.flotilla.broker.coordinator.group.core.classic.Generation;
import io.flotilla.broker.coordinator.group.core.classic.MemberIdentity;
import io.flotilla.broker.coordinator.group.core.request.Assignment;
import io.flotilla.broker.coordinator.group.core.request.ConsumerHeartbeat;
import io.flotilla.broker.coordinator.group.core.request.NamedPartitions;
import io.flotilla.broker.coordinator.group.core.request.NamedTopic;
import io.flotilla.broker.request.api.group.KafkaGroupApi;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.protocol.KafkaErrors;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.kafka.protocol.TopicIds;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData.JoinGroupResponseMember;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupResponseData.MemberResponse;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Handles one request of a group member, in the classic protocol or that of KIP-848. */
public record MembershipHandler(KafkaContext context, KafkaRequest request, CallContext caller) {
    private static final short MEMBER_ID_REQUIRED_VERSION = 4;
    private static final short NULL_PROTOCOL_VERSION = 7;
    private static final short SKIP_ASSIGNMENT_VERSION = 9;
    private static final short BATCHED_LEAVE_VERSION = 3;

    /** A member id starts with the client's id, and must still fit a 16-bit length. */
    private static final int MEMBER_ID_PREFIX_CHARS_MAX = 1_024;

    /** Errors that a healthy group produces routinely, which are not logged. */
    private static final Set<ErrorCode> ROUTINE =
            EnumSet.of(ErrorCode.UNKNOWN_MEMBER_ID, ErrorCode.ILLEGAL_GENERATION, ErrorCode.REBALANCE_IN_PROGRESS);

    public CompletionStage<? extends ApiMessage> handle() {
        return switch (request.api()) {
            case JOIN_GROUP -> join(request.body(JoinGroupRequestData.class));
            case SYNC_GROUP -> sync(request.body(SyncGroupRequestData.class));
            case HEARTBEAT -> heartbeat(request.body(HeartbeatRequestData.class));
            case LEAVE_GROUP -> leave(request.body(LeaveGroupRequestData.class));
            case CONSUMER_GROUP_HEARTBEAT -> poll(request.body(ConsumerGroupHeartbeatRequestData.class));
            default -> throw request.noHandler();
        };
    }

    private KafkaGroupApi api() {
        return context.groups().kafka();
    }

    private CompletionStage<JoinGroupResponseData> join(JoinGroupRequestData body) {
        var member = new ClassicMember(
                body.memberId(),
                Optional.ofNullable(body.groupInstanceId()),
                new ClassicMember.Client(caller.clientId(), caller.host()),
                body.sessionTimeoutMs(),
                body.rebalanceTimeoutMs() < 0 ? body.sessionTimeoutMs() : body.rebalanceTimeoutMs(),
                body.protocols().stream()
                        .map(protocol ->
                                new ClassicMember.Protocol(protocol.name(), ByteString.copyFrom(protocol.metadata())))
                        .toList(),
                ByteString.EMPTY);
        var join = new ClassicJoin(
                body.protocolType(),
                member,
                Ascii.truncate(member.instanceId().orElse(caller.clientId()), MEMBER_ID_PREFIX_CHARS_MAX, "") + "-"
                        + UUID.randomUUID(),
                request.version() >= MEMBER_ID_REQUIRED_VERSION,
                request.version() >= SKIP_ASSIGNMENT_VERSION);
        return explained(body.groupId(), api().join(body.groupId(), join, caller))
                .thenApply(this::joined);
    }

    private JoinGroupResponseData joined(ClassicResponse response) {
        if (response instanceof ClassicResponse.MemberIdRequired required) {
            return new JoinGroupResponseData()
                    .setErrorCode(Errors.MEMBER_ID_REQUIRED.code())
                    .setProtocolName(request.version() >= NULL_PROTOCOL_VERSION ? null : "")
                    .setMemberId(required.memberId());
        }
        var joined = (ClassicResponse.Joined) response;
        Generation generation = joined.generation();
        return new JoinGroupResponseData()
                .setMemberId(joined.memberId())
                .setGenerationId(generation.id())
                .setProtocolType(generation.protocolType())
                .setProtocolName(generation.protocol())
                .setLeader(generation.leader())
                .setSkipAssignment(joined.skipAssignment())
                .setMembers(generation.members().stream()
                        .map(member -> new JoinGroupResponseMember()
                                .setMemberId(member.id())
                                .setGroupInstanceId(member.instanceId().orElse(null))
                                .setMetadata(
                                        member.metadata(generation.protocol()).toByteArray()))
                        .toList());
    }

    private CompletionStage<SyncGroupResponseData> sync(SyncGroupRequestData body) {
        Map<String, ByteString> assignments = new TreeMap<>();
        body.assignments().forEach(each -> assignments.put(each.memberId(), ByteString.copyFrom(each.assignment())));
        var sync = new ClassicSync(
                identity(body.memberId(), body.groupInstanceId()),
                body.generationId(),
                Optional.ofNullable(body.protocolType()),
                Optional.ofNullable(body.protocolName()),
                assignments);
        return explained(body.groupId(), api().sync(body.groupId(), sync, caller))
                .thenApply(ClassicResponse.Synced.class::cast)
                .thenApply(synced -> new SyncGroupResponseData()
                        .setProtocolType(synced.protocolType())
                        .setProtocolName(synced.protocol())
                        .setAssignment(synced.assignment().toByteArray()));
    }

    /** The classic responses have no error message, so the broker logs it. */
    private <T> CompletionStage<T> explained(String group, CompletableFuture<T> response) {
        return response.whenComplete((result, failure) -> {
            FlotillaError error = failure == null ? null : KafkaErrors.of(failure);
            if (error != null && !error.code().retriable() && !ROUTINE.contains(error.code())) {
                warnRejected(group, error);
            }
        });
    }

    private void warnRejected(String group, FlotillaError error) {
        context.warn("Rejected a member at " + caller.host() + " of group '" + group + "': " + error.message());
    }

    private CompletionStage<HeartbeatResponseData> heartbeat(HeartbeatRequestData body) {
        return api().heartbeat(
                        body.groupId(), identity(body.memberId(), body.groupInstanceId()), body.generationId(), caller)
                .thenApply(accepted -> new HeartbeatResponseData());
    }

    private CompletionStage<LeaveGroupResponseData> leave(LeaveGroupRequestData body) {
        boolean batched = request.version() >= BATCHED_LEAVE_VERSION;
        List<MemberIdentity> members = batched
                ? body.members().stream()
                        .map(member -> identity(member.memberId(), member.groupInstanceId()))
                        .toList()
                : List.of(identity(body.memberId(), null));
        return api().leave(body.groupId(), members, caller).thenApply(errors -> {
            var response = new LeaveGroupResponseData();
            for (int i = 0; i < errors.size(); i++) {
                short code = errors.get(i)
                        .map(KafkaErrors::ofMembership)
                        .orElse(Errors.NONE)
                        .code();
                if (!batched) {
                    return response.setErrorCode(code);
                }
                response.members()
                        .add(new MemberResponse()
                                .setMemberId(members.get(i).memberId())
                                .setGroupInstanceId(members.get(i).instanceId().orElse(null))
                                .setErrorCode(code));
            }
            return response;
        });
    }

    private static MemberIdentity identity(String memberId, @Nullable String instanceId) {
        return new MemberIdentity(memberId, Optional.ofNullable(instanceId));
    }

    private CompletionStage<ConsumerGroupHeartbeatResponseData> poll(ConsumerGroupHeartbeatRequestData body) {
        if (body.memberEpoch() < ConsumerHeartbeat.LEAVE_TEMPORARILY) {
            throw invalid("the member epoch is " + body.memberEpoch() + "; use at least -2");
        } else if (body.groupId().isEmpty()) {
            throw invalid("the group id is empty; set group.id");
        }
        // In version 0 the coordinator generates a new member's id.
        String memberId = body.memberId().isEmpty() && request.version() == 0
                ? Uuid.randomUuid().toString()
                : body.memberId();
        var heartbeat = new ConsumerHeartbeat(
                body.groupId(),
                memberId,
                body.memberEpoch(),
                new ConsumerHeartbeat.Options(
                        Optional.ofNullable(body.instanceId()),
                        Optional.ofNullable(body.rackId()).filter(rack -> !rack.isEmpty()),
                        Objects.requireNonNullElse(body.serverAssignor(), ""),
                        Math.max(0, body.rebalanceTimeoutMs()),
                        caller.clientId(),
                        caller.host()),
                Optional.ofNullable(body.subscribedTopicNames()),
                Optional.ofNullable(body.subscribedTopicRegex()),
                Optional.ofNullable(body.topicPartitions())
                        .map(owned -> owned.stream()
                                .map(topic -> new NamedPartitions(
                                        new NamedTopic("", Optional.of(TopicIds.of(topic.topicId()))),
                                        topic.partitions()))
                                .toList()));
        return api().poll(heartbeat, caller)
                .handle((assignment, failure) -> failure == null
                        ? polled(memberId, assignment, isFull(body))
                        : rejected(body.groupId(), failure));
    }

    private static FlotillaException invalid(String message) {
        return FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, message).exception();
    }

    /** A member sends all fields after an error, and then expects its assignment. */
    private static boolean isFull(ConsumerGroupHeartbeatRequestData body) {
        return body.rebalanceTimeoutMs() != -1
                && body.topicPartitions() != null
                && (body.subscribedTopicNames() != null || body.subscribedTopicRegex() != null);
    }

    /** librdkafka retries INCONSISTENT_GROUP_PROTOCOL silently. It reports INVALID_REQUEST, but not the message. */
    private ConsumerGroupHeartbeatResponseData rejected(String group, Throwable failure) {
        FlotillaError error = KafkaErrors.of(failure);
        if (error.code() != ErrorCode.INCONSISTENT_GROUP_PROTOCOL) {
            throw error.exception();
        }
        warnRejected(group, error);
        return new ConsumerGroupHeartbeatResponseData()
                .setErrorCode(Errors.INVALID_REQUEST.code())
                .setErrorMessage(KafkaErrors.message(error));
    }

    private static ConsumerGroupHeartbeatResponseData polled(String memberId, Assignment assignment, boolean full) {
        var response = new ConsumerGroupHeartbeatResponseData()
                .setMemberId(memberId)
                .setMemberEpoch(assignment.memberEpoch())
                .setHeartbeatIntervalMs(assignment.heartbeatIntervalMs());
        return assignment.memberEpoch() < 0 || (assignment.isConfirmed() && !full)
                ? response
                : response.setAssignment(new ConsumerGroupHeartbeatResponseData.Assignment()
                        .setTopicPartitions(assignment.topics().stream()
                                .map(topic -> new ConsumerGroupHeartbeatResponseData.TopicPartitions()
                                        .setTopicId(TopicIds.toUuid(topic.id()))
                                        .setPartitions(topic.partitions()))
                                .toList()));
    }
}
