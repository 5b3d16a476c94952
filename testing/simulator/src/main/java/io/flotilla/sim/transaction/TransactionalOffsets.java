package io.flotilla.sim.transaction;

import io.flotilla.broker.coordinator.group.core.request.ConsumerHeartbeat;
import io.flotilla.broker.coordinator.group.core.request.NamedTopic;
import io.flotilla.broker.coordinator.group.core.request.OffsetCommit;
import io.flotilla.broker.coordinator.transaction.core.TransactionSerde;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.transaction.Enlistment;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.CommitOffsetResult;
import io.flotilla.proto.v1.CommitOffsetsRequest;
import io.flotilla.proto.v1.FetchOffsetsRequest;
import io.flotilla.proto.v1.FindCoordinatorsRequest;
import io.flotilla.proto.v1.GroupsServiceGrpc;
import io.flotilla.proto.v1.OffsetToCommit;
import io.flotilla.proto.v1.TopicRef;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.rpc.BrokerCalls;
import io.flotilla.sim.rpc.BrokerCalls.Call;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Random;
import java.util.function.LongConsumer;

/**
 * One client's commits to the group that is named after its transactional id. It sometimes joins the group but never
 * sends a heartbeat, so it goes on to commit as a member that has expired. A commit's metadata names the member.
 */
final class TransactionalOffsets {
    private final TransactionChecker checker;
    private final BrokerCalls calls;
    private final String group;
    private final String client;

    private final String topic;

    private String member = "";
    private int memberEpoch;
    private int joins;

    TransactionalOffsets(
            ClientContext context, TransactionChecker checker, BrokerCalls calls, String group, String client) {
        this.checker = checker;
        this.calls = calls;
        this.group = group;
        this.client = client;
        this.topic = context.names().get(0).topic();
    }

    private Optional<PartitionId> coordinator() {
        return checker.logs.partitionOf(InternalTopics.CONSUMER_OFFSETS, group);
    }

    boolean isAvailable() {
        return coordinator().isPresent()
                && checker.logs.image().topics().named(topic).isPresent();
    }

    /** Sends at most one request, which the transaction does not wait for. */
    void maybeFetchOrJoin(Random random) {
        if (coordinator().isEmpty()) { // the lookup creates __consumer_offsets
            var request = FindCoordinatorsRequest.newBuilder().addGroups(group).build();
            calls.rpc(Optional.empty(), GroupsServiceGrpc.getFindCoordinatorsMethod(), request)
                    .send(found -> {}, error -> {});
        } else if (member.isEmpty() && random.nextInt(20) == 0) {
            join(client + "-" + joins++);
        } else if (random.nextBoolean()) {
            LongConsumer check = checker.beforeOffsetFetch(group);
            var request = FetchOffsetsRequest.newBuilder().setGroup(group).build();
            calls.rpc(coordinator(), GroupsServiceGrpc.getFetchOffsetsMethod(), request)
                    .send(
                            response -> response.getOffsetsList().forEach(offset -> check.accept(offset.getOffset())),
                            error -> {});
        }
    }

    private void join(String memberId) {
        var heartbeat = new ConsumerHeartbeat(
                group,
                memberId,
                ConsumerHeartbeat.JOIN,
                new ConsumerHeartbeat.Options(Optional.empty(), Optional.empty(), "", 5_000, "", ""),
                Optional.of(List.of("no-such-topic")),
                Optional.empty(),
                Optional.of(List.of()));
        calls.api(coordinator(), broker -> broker.groupApi().kafka().poll(heartbeat, TransactionalClient.CALLER))
                .send(
                        assignment -> {
                            member = memberId;
                            memberEpoch = assignment.memberEpoch();
                        },
                        error -> {});
    }

    /** Through GroupsService.CommitOffsets. */
    Call<?> commit(Attempt attempt) {
        var request = CommitOffsetsRequest.newBuilder()
                .setGroup(group)
                .setMemberId(member)
                .setMemberEpoch(memberEpoch)
                .setTransaction(TransactionSerde.message(attempt.id, attempt.producer))
                .addOffsets(OffsetToCommit.newBuilder()
                        .setTopic(TopicRef.newBuilder().setName(topic))
                        .setOffset(attempt.serial)
                        .setMetadata(member));
        return tracked(
                attempt,
                calls.rpc(coordinator(), GroupsServiceGrpc.getCommitOffsetsMethod(), request.build())
                        .map(response -> Optional.of(response.getResults(0))
                                .filter(CommitOffsetResult::hasError)
                                .map(result -> Errors.ofMessage(result.getError()))));
    }

    /** As Kafka's TxnOffsetCommit. */
    Call<?> commitAsKafka(Attempt attempt, boolean verifyOnly) {
        var entry = new OffsetCommit.Entry(
                new NamedTopic(topic, Optional.empty()),
                0,
                OptionalLong.of(attempt.serial),
                OptionalInt.empty(),
                member);
        var commit = OffsetCommit.ofKafka(
                group, member, Optional.empty(), member.isEmpty() ? -1 : memberEpoch, List.of(entry));
        var enlistment = new Enlistment(attempt.id, attempt.producer, Participants.ofGroup(group), verifyOnly);
        return tracked(
                attempt,
                calls.api(
                                coordinator(),
                                broker -> broker.groupApi().commit(commit, enlistment, TransactionalClient.CALLER))
                        .map(results -> results.get(0).error()));
    }

    private Call<Attempt> tracked(Attempt attempt, Call<Optional<FlotillaError>> commit) {
        return (onResult, onFailure) -> commit.send(
                result -> result.ifPresentOrElse(onFailure, () -> {
                    checker.onAcknowledged(attempt, Participants.ofGroup(group));
                    onResult.accept(attempt);
                }),
                error -> {
                    if (error.code() == ErrorCode.UNKNOWN_MEMBER_ID
                            || error.code() == ErrorCode.ILLEGAL_GENERATION
                            || error.code() == ErrorCode.GROUP_ID_NOT_FOUND) {
                        checker.count("offsets of expired members");
                        member = "";
                        memberEpoch = 0;
                    }
                    onFailure.accept(error);
                });
    }
}
