package io.flotilla.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.CommitOffsetResult;
import io.flotilla.proto.v1.DeleteGroupsRequest;
import io.flotilla.proto.v1.DeleteGroupsResponse;
import io.flotilla.proto.v1.DescribeGroupsRequest;
import io.flotilla.proto.v1.DescribeGroupsResponse;
import io.flotilla.proto.v1.GroupDescription;
import io.flotilla.proto.v1.GroupPartitions;
import io.flotilla.proto.v1.GroupResult;
import io.flotilla.proto.v1.GroupState;
import io.flotilla.proto.v1.GroupsServiceGrpc;
import io.flotilla.proto.v1.ListGroupsRequest;
import io.flotilla.proto.v1.ListGroupsResponse;
import io.flotilla.proto.v1.ListedGroup;
import io.flotilla.proto.v1.MemberDescription;
import io.flotilla.proto.v1.OffsetToReset;
import io.flotilla.proto.v1.ResetOffsetsRequest;
import io.flotilla.proto.v1.ResetOffsetsResponse;
import io.flotilla.proto.v1.Subscription;
import io.flotilla.proto.v1.TopicRef;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The requests that GroupAdmin sends, and how it converts the responses. */
class GroupAdminTest {
    private static final TopicRef SONGS = TopicRef.newBuilder().setName("songs").build();
    private static final TopicPartition FIRST = new TopicPartition("songs", 0);
    private static final TopicPartition SECOND = new TopicPartition("songs", 1);
    private static final FlotillaError NOT_FOUND =
            FlotillaError.notApplied(ErrorCode.GROUP_ID_NOT_FOUND, "there is no group 'absent'");

    private final Groups broker = new Groups();
    private Server server;
    private Admin admin;
    private GroupAdmin groups;

    @BeforeEach
    void start() throws IOException {
        server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .addService(broker)
                .build()
                .start();
        admin = new Admin(Map.of("bootstrap.servers", "127.0.0.1:" + server.getPort()));
        groups = admin.groups();
    }

    @AfterEach
    void stop() {
        admin.close();
        server.shutdownNow();
    }

    /** Serves the group "billing", with one member; "absent" does not exist, and any other group is empty. */
    private static final class Groups extends GroupsServiceGrpc.GroupsServiceImplBase {
        private final BlockingQueue<Object> requests = new LinkedBlockingQueue<>();
        private final BlockingQueue<ErrorCode> describeErrors = new LinkedBlockingQueue<>();

        private final BlockingQueue<RuntimeException> failures = new LinkedBlockingQueue<>();

        private <A> void respond(Object request, A response, StreamObserver<A> reply) {
            requests.add(request);
            if (!failures.isEmpty()) {
                reply.onError(failures.remove());
                return;
            }
            reply.onNext(response);
            reply.onCompleted();
        }

        @Override
        public void listGroups(ListGroupsRequest request, StreamObserver<ListGroupsResponse> reply) {
            ListGroupsResponse all = ListGroupsResponse.newBuilder()
                    .addGroups(ListedGroup.newBuilder().setGroup("shipping").setStateValue(99))
                    .addGroups(ListedGroup.newBuilder().setGroup("billing").setState(GroupState.GROUP_STATE_STABLE))
                    .addErrors(Errors.toMessage(NOT_FOUND))
                    .build();
            respond(request, all, reply);
        }

        @Override
        public void describeGroups(DescribeGroupsRequest request, StreamObserver<DescribeGroupsResponse> reply) {
            DescribeGroupsResponse.Builder all = DescribeGroupsResponse.newBuilder();
            request.getGroupsList().forEach(group -> all.addGroups(described(group, request.getWithLag())));
            ErrorCode error = describeErrors.poll();
            if (error != null) {
                all.getGroupsBuilder(0).setError(Errors.toMessage(FlotillaError.notApplied(error, "failover")));
            }
            respond(request, all.build(), reply);
        }

        private static GroupDescription described(String group, boolean withLag) {
            GroupDescription.Builder described = GroupDescription.newBuilder().setGroup(group);
            if (group.equals("absent")) {
                return described.setError(Errors.toMessage(NOT_FOUND)).build();
            } else if (!group.equals("billing")) {
                return described.setState(GroupState.GROUP_STATE_EMPTY).build();
            }
            var offset = io.flotilla.proto.v1.CommittedOffset.newBuilder()
                    .setTopic(SONGS)
                    .setPartition(1)
                    .setOffset(7)
                    .setLeaderEpoch(3)
                    .setMetadata("by hand")
                    .setCommitTimeMs(1_000);
            if (withLag) {
                offset.getLagBuilder().setLogEndOffset(10).setRecords(3).setAgeMs(2_500);
            }
            return described
                    .setState(GroupState.GROUP_STATE_RECONCILING)
                    .setGroupEpoch(5)
                    .setAssignmentEpoch(4)
                    .setAssignor("uniform")
                    .setCoordinatorId(2)
                    .setCoordinatorEndpoint("host:9092")
                    .addMembers(MemberDescription.newBuilder()
                            .setMemberId("m1")
                            .setInstanceId("till-1")
                            .setClientId("till")
                            .setHost("10.0.0.1")
                            .setMemberEpoch(4)
                            .setSubscription(Subscription.newBuilder().setRegex("so.*"))
                            .addAssigned(GroupPartitions.newBuilder()
                                    .setTopic(SONGS)
                                    .addPartitions(1)
                                    .addPartitions(0))
                            .setConnected(true))
                    .addOffsets(offset)
                    .build();
        }

        @Override
        public void deleteGroups(DeleteGroupsRequest request, StreamObserver<DeleteGroupsResponse> reply) {
            DeleteGroupsResponse.Builder all = DeleteGroupsResponse.newBuilder();
            request.getGroupsList().forEach(group -> {
                GroupResult.Builder result = all.addResultsBuilder().setGroup(group);
                if (group.equals("absent")) {
                    result.setError(Errors.toMessage(NOT_FOUND));
                }
            });
            respond(request, all.build(), reply);
        }

        @Override
        public void resetOffsets(ResetOffsetsRequest request, StreamObserver<ResetOffsetsResponse> reply) {
            if (request.getGroup().equals("billing")) {
                reply.onError(StatusErrors.toStatus(
                        FlotillaError.notApplied(ErrorCode.NON_EMPTY_GROUP, "group 'billing' has members")));
                return;
            }
            ResetOffsetsResponse.Builder all = ResetOffsetsResponse.newBuilder();
            request.getOffsetsList()
                    .forEach(offset -> all.addResults(CommitOffsetResult.newBuilder()
                            .setTopic(offset.getTopic())
                            .setPartition(offset.getPartition())));
            respond(request, all.build(), reply);
        }
    }

    @Test
    void groupsAreListedSortedWithCoordinatorErrors() {
        ConsumerGroupListings listed =
                groups.listConsumerGroups(List.of(ConsumerGroupState.STABLE, ConsumerGroupState.EMPTY));
        assertThat(listed.groups())
                .containsExactly(
                        new ConsumerGroupListing("billing", ConsumerGroupState.STABLE),
                        new ConsumerGroupListing("shipping", ConsumerGroupState.UNKNOWN));
        assertThat(listed.errors()).containsExactly(NOT_FOUND);
        assertThat(((ListGroupsRequest) broker.requests.remove()).getStatesList())
                .containsExactlyInAnyOrder(GroupState.GROUP_STATE_EMPTY, GroupState.GROUP_STATE_STABLE);
    }

    @Test
    void aGroupIsDescribedWithItsMembersAndOffsets() {
        ConsumerGroupDescription billing =
                groups.describeConsumerGroups(List.of("billing")).get(0).orThrow();
        assertThat(billing.state()).isEqualTo(ConsumerGroupState.RECONCILING);
        assertThat(billing.coordinator()).isEqualTo(new ConsumerGroupDescription.Coordinator(2, "host:9092"));
        assertThat(billing.members()).singleElement().satisfies(member -> {
            assertThat(member.instanceId()).contains("till-1");
            assertThat(member.rack()).isEmpty();
            assertThat(member.pattern()).contains("so.*");
            assertThat(member.assigned()).containsExactly(FIRST, SECOND);
        });
        assertThat(billing.offsets())
                .containsExactly(Map.entry(
                        SECOND, new CommittedOffset(7, OptionalInt.of(3), "by hand", 1_000, Optional.empty())));
        assertThat(groups.listConsumerGroupOffsets("billing")).isEqualTo(billing.offsets());
    }

    @Test
    void lagIsIncludedOnRequest() {
        assertThat(groups.describeConsumerGroupsWithLag(List.of("billing"))
                        .get(0)
                        .offsets()
                        .get(SECOND)
                        .lag())
                .contains(new PartitionLag(10, 3, 2_500));
    }

    @Test
    void unknownGroupDoesNotFailOtherDescriptions() {
        List<ConsumerGroupDescription> described = groups.describeConsumerGroups(List.of("absent", "billing"));
        assertThat(described).extracting(ConsumerGroupDescription::group).containsExactly("absent", "billing");
        assertThat(described.get(0).error()).contains(NOT_FOUND);
        assertThat(described.get(1).error()).isEmpty();
        assertThatThrownBy(() -> groups.listConsumerGroupOffsets("absent"))
                .isInstanceOf(FlotillaException.class)
                .hasMessageContaining("GROUP_ID_NOT_FOUND");
    }

    @Test
    void listingOffsetsRetriesThroughACoordinatorFailover() {
        broker.describeErrors.addAll(
                List.of(ErrorCode.COORDINATOR_NOT_AVAILABLE, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS));

        assertThat(groups.listConsumerGroupOffsets("billing")).containsOnlyKeys(SECOND);
    }

    @Test
    void manyGroupsAreSplitAcrossRequests() {
        List<String> names =
                IntStream.range(0, 2_001).mapToObj(Integer::toString).toList();
        assertThat(groups.describeConsumerGroups(names))
                .extracting(ConsumerGroupDescription::group)
                .isEqualTo(names);
        assertThat(groups.deleteConsumerGroups(names))
                .allMatch(OperationResult::succeeded)
                .extracting(OperationResult::subject)
                .isEqualTo(names);
        assertThat(broker.requests).hasSize(6);
    }

    @Test
    void eachDeletionSucceedsOrFailsIndependently() {
        List<OperationResult<String>> deleted = groups.deleteConsumerGroups(List.of("old", "absent"));
        assertThat(deleted.get(0).succeeded()).isTrue();
        assertThat(deleted.get(1).error()).contains(NOT_FOUND);
    }

    @Test
    void rejectionAfterALostResponseIsUnknown() {
        broker.failures.addAll(List.of(Status.UNAVAILABLE.asRuntimeException(), StatusErrors.toStatus(NOT_FOUND)));

        assertThatThrownBy(() -> groups.deleteConsumerGroups(List.of("old")))
                .hasMessageContaining("GROUP_ID_NOT_FOUND (UNKNOWN)");
    }

    @Test
    void rejectionOfOneGroupAfterALostResponseIsUnknown() {
        broker.failures.add(Status.UNAVAILABLE.asRuntimeException());

        assertThat(groups.deleteConsumerGroups(List.of("old", "absent")))
                .extracting(OperationResult::error)
                .containsExactly(
                        Optional.empty(), Optional.of(FlotillaError.unknown(NOT_FOUND.code(), NOT_FOUND.message())));
    }

    @Test
    void timeoutAfterALostResponseIsUnknown() {
        FlotillaError overloaded =
                FlotillaError.notApplied(ErrorCode.OVERLOADED, "busy").withRetryAfterMs(3_600_000);
        broker.failures.addAll(List.of(Status.UNAVAILABLE.asRuntimeException(), StatusErrors.toStatus(overloaded)));

        assertThatThrownBy(() -> groups.deleteConsumerGroups(List.of("old")))
                .hasMessageContainingAll("OVERLOADED (UNKNOWN)", "default.api.timeout.ms");
    }

    @Test
    void rejectionAfterARejectionIsNotApplied() {
        broker.failures.add(StatusErrors.toStatus(FlotillaError.notApplied(ErrorCode.NOT_COORDINATOR, "moved")));

        assertThat(groups.deleteConsumerGroups(List.of("absent")).get(0).error())
                .contains(NOT_FOUND);
    }

    @Test
    void offsetsAreAlteredAndDeleted() {
        assertThat(groups.alterConsumerGroupOffsets("old", Map.of(SECOND, 0L, FIRST, 5L)))
                .containsExactly(
                        new OperationResult<>(FIRST, Optional.empty()),
                        new OperationResult<>(SECOND, Optional.empty()));
        assertThat(((ResetOffsetsRequest) broker.requests.remove()).getOffsetsList())
                .allMatch(OffsetToReset::hasOffset)
                .extracting(OffsetToReset::getOffset)
                .containsExactly(5L, 0L);

        groups.deleteConsumerGroupOffsets("old", List.of(SECOND));
        assertThat(((ResetOffsetsRequest) broker.requests.remove()).getOffsetsList())
                .singleElement()
                .satisfies(place -> {
                    assertThat(place.hasOffset())
                            .as("an absent offset deletes it")
                            .isFalse();
                    assertThat(place.getPartition()).isOne();
                });
        assertThatThrownBy(() -> groups.alterConsumerGroupOffsets("billing", Map.of(FIRST, 5L)))
                .hasMessageContaining("NON_EMPTY_GROUP");
    }
}
