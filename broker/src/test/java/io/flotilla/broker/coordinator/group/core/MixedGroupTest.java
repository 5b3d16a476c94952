package io.flotilla.broker.coordinator.group.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.broker.coordinator.group.core.classic.ClassicJoin;
import io.flotilla.broker.coordinator.group.core.classic.ClassicMember;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse.Joined;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse.Synced;
import io.flotilla.broker.coordinator.group.core.classic.ClassicSync;
import io.flotilla.broker.coordinator.group.core.classic.ConsumerProtocol;
import io.flotilla.broker.coordinator.group.core.classic.MemberIdentity;
import io.flotilla.broker.coordinator.group.core.request.Assignment;
import io.flotilla.broker.coordinator.group.core.request.GroupDescription;
import io.flotilla.broker.coordinator.group.core.request.GroupState;
import io.flotilla.broker.coordinator.group.core.request.TopicPartitions;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Classic members and native ones share the two partitions of bills. Members named pod-* are static. */
class MixedGroupTest {
    private static final int SESSION_MS = 10_000;
    private static final int REBALANCE_MS = 30_000;
    private static final List<Integer> NONE = List.of();
    private static final List<Integer> BOTH = List.of(0, 1);

    private final GroupFixture group = GroupFixture.create();
    private final Map<String, Integer> generations = new TreeMap<>();
    private long requests = 1_000;

    @Test
    void anEagerMemberKeepsItsPartitionsUntilItRejoins() {
        classicGroup("a", NONE, assignment(BOTH));
        long stream = group.joins("n", "bills");
        group.settle();

        assertThat(heartbeat("a")).contains(ErrorCode.REBALANCE_IN_PROGRESS);
        group.commitsAsKafka("a", 1, GroupFixture.offset("bills", 1, 7));
        assertThat(group.committed("bills", 1)).isEqualTo(7);
        assertThat(group.assigned(stream)).isEmpty();

        assertThat(rejoin("a", NONE)).containsExactly(0);
        assertThat(group.assigned(stream)).isEqualTo("bills[1]");
        assertThat(heartbeat("a")).isEmpty();
        assertThat(GroupFixture.rejection(group.commitsAsKafka("a", 1, GroupFixture.offset("bills", 1, 6)))
                        .code())
                .isEqualTo(ErrorCode.ILLEGAL_GENERATION);
    }

    @Test
    void aCooperativeMemberReleasesAPartitionWithItsSecondJoinEvenAcrossAFailover() {
        classicGroup("a", NONE, assignment(BOTH));
        int epoch = group.epoch(group.joins("n", "bills"));
        group.settle();
        assertThat(rejoin("a", BOTH)).containsExactly(0);

        long stream = group.failOver().joinsWith(group.joinParams("n", epoch, "bills"));

        assertThat(group.assigned(stream)).isEmpty();
        assertThat(heartbeat("a")).contains(ErrorCode.REBALANCE_IN_PROGRESS);
        assertThat(rejoin("a", List.of(0))).containsExactly(0);
        assertThat(group.assigned(stream)).isEqualTo("bills[1]");
    }

    @Test
    void partitionBeingRevokedDuringTheUpgradeIsNotReassignedEarly() {
        classicGroup("a", BOTH, assignment(List.of(0)));
        long stream = group.joins("n", "bills");

        assertThat(group.settle().assigned(stream)).isEmpty();
        rejoin("a", List.of(0));
        assertThat(group.assigned(stream)).isEqualTo("bills[1]");
    }

    @Test
    void aNewClassicMemberIsAskedToRejoinOnceItsPartitionIsFree() {
        long stream = group.joins("n", "bills");
        group.settle().reports("n", stream);
        assertThat(accepted(join("", "a", NONE))).isEqualTo(new ClassicResponse.MemberIdRequired("a"));
        assertThat(rejoin("a", NONE)).isEmpty();
        group.settle();
        assertThat(heartbeat("a")).isEmpty();

        group.reports("n", stream);

        assertThat(heartbeat("a")).contains(ErrorCode.REBALANCE_IN_PROGRESS);
        assertThat(rejoin("a", NONE)).hasSize(1);
    }

    @Test
    void aMemberThatHeartbeatsButDoesNotRejoinIsRemovedAndCannotReturnWithItsPartitions() {
        classicGroup("a", NONE, assignment(BOTH));
        long stream = group.joins("n", "bills");
        group.settle();
        for (int ms = 0; ms < REBALANCE_MS; ms += 5_000) {
            assertThat(heartbeat("a")).contains(ErrorCode.REBALANCE_IN_PROGRESS);
            group.heartbeats("n", stream).after(5_000);
        }

        assertThat(group.assigned(stream)).isEqualTo("bills[0, 1]");
        assertThat(GroupFixture.rejection(join("a", "", BOTH)).code()).isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
    }

    @Test
    void aSilentClassicMemberExpires() {
        classicGroup("a", NONE, assignment(BOTH));
        long stream = group.joins("n", "bills");

        group.after(SESSION_MS - 1).heartbeats("n", stream);
        assertThat(group.assigned(stream)).isEmpty();
        assertThat(group.after(1).assigned(stream)).isEqualTo("bills[0, 1]");
    }

    @Test
    void aStaticMemberKeepsItsPartitionsWhenItRestartsWithTheOtherProtocol() {
        classicGroup("pod-old", NONE, assignment(BOTH));

        long stream = group.joinsWith(GroupFixture.asInstance(group.joinParams("n", 0, "bills"), "pod"));
        assertThat(group.settle().assigned(stream)).isEqualTo("bills[0, 1]");
        assertThat(heartbeat("pod-old")).contains(ErrorCode.FENCED_INSTANCE_ID);
        assertThat(GroupFixture.rejection(join("", "pod-back", NONE)).code())
                .isEqualTo(ErrorCode.UNRELEASED_INSTANCE_ID);

        group.leaves("n", stream, false);
        join("", "pod-back", NONE);
        group.failOver();
        assertThat(sync("pod-back", Map.of())).isEqualTo(BOTH);
    }

    @Test
    void anUpgradeWaitsUntilTheClassicGroupIsStable() {
        join("", "a", NONE);
        join("a", "", NONE);

        assertThat(rejectedUpgrade().code()).isEqualTo(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
    }

    @Test
    void assignmentWithUserDataPreventsTheUpgrade() {
        ByteString plain = assignment(BOTH);
        classicGroup("a", NONE, plain.substring(0, plain.size() - Integer.BYTES).concat(hex("00000001ff")));

        assertThat(rejectedUpgrade().message()).contains("cannot take over from its assignor 'range'");
    }

    @Test
    void partitionAssignedToTwoMembersPreventsTheUpgrade() {
        classicGroup("pod-a", NONE, assignment(BOTH));
        join("", "b", NONE);
        join("b", "", NONE);
        join("pod-a", "", NONE);
        sync("pod-a", Map.of("pod-a", assignment(BOTH), "b", assignment(BOTH)));

        assertThat(rejectedUpgrade().code()).isEqualTo(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
    }

    @Test
    void protocolsDoNotMixWhileOlderBrokersMayLoadTheGroup() {
        group.topics.atFeatureLevel(FeatureRange.KAFKA_PARITY - 1);
        group.topicsChanged();
        classicGroup("a", NONE, assignment(BOTH));
        assertThat(rejectedUpgrade().message()).contains("needs feature level 8");

        group.after(SESSION_MS).joins("n", "bills");

        assertThat(GroupFixture.rejection(join("", "b", NONE)).message()).contains("needs feature level 8");
    }

    @Test
    void classicMemberKeepsItsPartitionsIfAFailoverInterruptsTheUpgradeAtAnyRecord() {
        GroupQuota quota = GroupQuota.unlimited();
        classicGroup("a", NONE, assignment(BOTH));
        int before = group.log.size();
        group.joins("n", "bills");
        List<CoordinatorRecord> all = List.copyOf(group.log);

        for (int size = before; size <= all.size(); size++) {
            group.log.clear();
            group.log.addAll(all.subList(0, size));
            group.failOver().failOverTo(quota);

            assertThat(sync("a", Map.of())).as("after %d records", size).isEqualTo(BOTH);
            assertThat(heartbeat("a")).as("after %d records", size).isEmpty();
            group.after(SESSION_MS);
            assertThat(group.state()).isEqualTo(GroupState.EMPTY);
            assertThat(quota.memberBytes().used()).isZero();
        }
    }

    @Test
    void truncatedSubscriptionIsNotParsed() {
        ByteString whole = subscription(BOTH);

        assertThat(ConsumerProtocol.subscription(whole).orElseThrow().owned()).isEqualTo(Map.of("bills", BOTH));
        assertThat(ConsumerProtocol.subscription(whole.substring(0, whole.size() - 1)))
                .isEmpty();
        assertThat(ConsumerProtocol.subscription(hex("0001000000007fffffff"))).isEmpty();
        assertThat(ConsumerProtocol.subscription(ByteString.EMPTY)).isEmpty();
    }

    @Test
    void memberThatTheLeaderGaveNoAssignmentDoesNotPreventTheUpgrade() {
        assertThat(ConsumerProtocol.plainPartitions(ByteString.EMPTY).orElseThrow())
                .isEmpty();
    }

    @Test
    void classicGroupIsDescribedFromItsMembersSubscriptionsAndAssignments() {
        group.commits("", 0, GroupFixture.offset("orders", 0, 5), GroupFixture.offset("bills", 0, 5));
        classicGroup("a", NONE, assignment(BOTH));

        GroupDescription.Member member = group.described().members().getFirst();
        assertThat(member.subscription()).isEqualTo(GroupFixture.names("bills"));
        assertThat(member.assigned()).containsExactly(new TopicPartitions("bills", group.topics.id("bills"), BOTH));
        var named = List.of(GroupFixture.partitions("orders", 0), GroupFixture.partitions("bills", 0));
        assertThat(GroupFixture.codes(group.core().deleteOffsets(GroupFixture.GROUP, named)))
                .containsExactly("", "GROUP_SUBSCRIBED_TO_TOPIC");
    }

    @Test
    void upgradeRaisesTheEpochAboveTheGenerationAndKeepsTheInstanceIdInUse() {
        classicGroup("pod-a", NONE, assignment(BOTH));
        join("pod-a", "", NONE);
        sync("pod-a", Map.of("pod-a", assignment(BOTH)));

        long stream = group.joins("n", "orders");

        assertThat(group.epoch(stream)).isGreaterThan(generations.get("pod-a"));
        assertThat(group.described().members())
                .extracting(GroupDescription.Member::connected)
                .containsOnly(true);
        assertThat(heartbeat("pod-a")).as("its partitions do not change").isEmpty();
    }

    @Test
    void anAdminClientRemovesAStaticMemberByItsInstanceId() {
        classicGroup("pod-a", NONE, assignment(BOTH));
        long stream = group.joins("n", "bills");
        var named = List.of(identity("pod-old"), identity("x"), new MemberIdentity("", Optional.of("pod")));

        var errors =
                GroupFixture.accepted(group.apply(group.core().leaveClassic(GroupFixture.GROUP, named, group.now())));

        assertThat(errors).map(GroupFixture::code).containsExactly("FENCED_INSTANCE_ID", "UNKNOWN_MEMBER_ID", "");
        assertThat(group.settle().assigned(stream)).isEqualTo("bills[0, 1]");
    }

    @Test
    void classicRequestsNeedTheGenerationOfAClassicMember() {
        classicGroup("a", NONE, assignment(BOTH));
        generations.put("n", group.epoch(group.joins("n", "bills")));
        generations.put("a", 0);
        var stale = new ClassicSync(identity("a"), 0, Optional.empty(), Optional.empty(), Map.of());

        assertThat(heartbeat("n")).contains(ErrorCode.UNKNOWN_MEMBER_ID);
        assertThat(heartbeat("a")).contains(ErrorCode.ILLEGAL_GENERATION);
        assertThat(GroupFixture.code(group.core().syncClassic(GroupFixture.GROUP, stale, ++requests, group.now())))
                .isEqualTo("ILLEGAL_GENERATION");
    }

    @ParameterizedTest
    @CsvSource({
        "0000, '', 0,",
        "0000, ffffffff 00000001 0001 74 00000001 00000004, 0,",
        "0001, 00000002 abcd, 0,",
        "0001, 00000002 abcd 00000001 0001 74 00000001 00000004, 1,",
        "0002, ffffffff 00000000 00000009, 0,",
        "0003, ffffffff 00000000, 0,",
        "0003, ffffffff 00000000 00000009 ffff, 0,",
        "0003, ffffffff 00000000 00000009 0002 6575, 0, eu"
    })
    void subscriptionHasTheFieldsOfItsVersionUnlessTheyAreOmitted(String version, String rest, int owned, String rack) {
        var parsed = ConsumerProtocol.subscription(hex(version + "00000001000174" + rest.replace(" ", "")))
                .orElseThrow();

        assertThat(parsed.topics()).containsExactly("t");
        assertThat(parsed.owned()).isEqualTo(owned == 0 ? Map.of() : Map.of("t", List.of(4)));
        assertThat(parsed.rack()).isEqualTo(Optional.ofNullable(rack));
    }

    @Test
    void protocolsMixFromTheirFeatureLevelWithinTheQuota() {
        group.topics.atFeatureLevel(FeatureRange.KAFKA_PARITY);
        classicGroup("a", NONE, assignment(BOTH));
        group.topicsChanged().joins("n", "bills");
        assertThat(GroupFixture.code(join("b", "", NONE))).isEmpty();

        group.failOverTo(GroupQuota.of(1, 4 * GroupUsage.MEMBER_BYTES, 0));
        assertThat(GroupFixture.code(join("c", "", NONE))).isEqualTo("POLICY_VIOLATION");
    }

    @Test
    void aMemberThatNeedNotRevokeAfterAllOutlivesTheRebalanceTimeout() {
        classicGroup("a", NONE, assignment(BOTH));
        long stream = group.joins("n", "bills");
        group.settle();
        assertThat(heartbeat("a")).contains(ErrorCode.REBALANCE_IN_PROGRESS);
        group.leaves("n", stream, false).settle();

        for (int ms = 0; ms <= REBALANCE_MS; ms += 5_000) {
            assertThat(heartbeat("a")).isEmpty();
            group.after(5_000);
        }
    }

    @Test
    void aClassicMemberIsConnectedAgainAfterItsFirstHeartbeatToANewCoordinator() {
        classicGroup("a", NONE, assignment(BOTH));
        group.joins("n", "orders");
        group.failOver();

        heartbeat("a");

        assertThat(group.described().members())
                .extracting(GroupDescription.Member::connected)
                .containsExactly(true, false);
    }

    private void classicGroup(String id, List<Integer> owned, ByteString assignment) {
        if (accepted(join("", id, owned)) instanceof ClassicResponse.MemberIdRequired) {
            join(id, "", owned);
        }
        sync(id, Map.of(id, assignment));
    }

    private FlotillaError rejectedUpgrade() {
        Decision<Assignment> decision = group.core().join(group.joinParams("n", 0, "bills"), group.now());
        assertThat(decision.records()).isEmpty();
        return GroupFixture.rejection(decision);
    }

    private List<Integer> rejoin(String id, List<Integer> owned) {
        assertThat(((Joined) accepted(join(id, "", owned))).generation().leader())
                .isEmpty();
        return sync(id, Map.of());
    }

    private Decision<Optional<ClassicResponse>> join(String id, String newId, List<Integer> owned) {
        var member = new ClassicMember(
                id,
                identity(id + newId).instanceId(),
                new ClassicMember.Client("client", "host"),
                SESSION_MS,
                REBALANCE_MS,
                List.of(new ClassicMember.Protocol("range", subscription(owned))),
                ByteString.EMPTY);
        var join = new ClassicJoin(ConsumerProtocol.TYPE, member, newId, true, true);
        var decision = group.apply(group.core().joinClassic(GroupFixture.GROUP, join, ++requests, group.now()));
        if (decision.result() instanceof Decision.Accepted<Optional<ClassicResponse>> accepted
                && accepted.value().orElse(null) instanceof Joined joined) {
            generations.put(joined.memberId(), joined.generation().id());
        }
        return decision;
    }

    private List<Integer> sync(String id, Map<String, ByteString> assignments) {
        var sync = new ClassicSync(identity(id), generations.get(id), Optional.empty(), Optional.empty(), assignments);
        var synced = (Synced)
                accepted(group.apply(group.core().syncClassic(GroupFixture.GROUP, sync, ++requests, group.now())));
        return ConsumerProtocol.partitions(synced.assignment()).orElseThrow().getOrDefault("bills", NONE);
    }

    private Optional<ErrorCode> heartbeat(String id) {
        return group.core()
                                .heartbeatClassic(GroupFixture.GROUP, identity(id), generations.get(id), group.now())
                                .result()
                        instanceof Decision.Rejected<?> rejected
                ? Optional.of(rejected.error().code())
                : Optional.empty();
    }

    private static ClassicResponse accepted(Decision<Optional<ClassicResponse>> decision) {
        return ((Decision.Accepted<Optional<ClassicResponse>>) decision.result())
                .value()
                .orElseThrow();
    }

    private static MemberIdentity identity(String id) {
        return new MemberIdentity(id, Optional.of("pod").filter(id::startsWith));
    }

    private static ByteString assignment(List<Integer> partitions) {
        return ConsumerProtocol.assignment(Map.of("bills", partitions));
    }

    /** Version 1, without user data. Owned partitions have the same encoding as in an assignment. */
    private static ByteString subscription(List<Integer> owned) {
        ByteString partitions = assignment(owned);
        return hex("0001" + "00000001" + "0005")
                .concat(ByteString.copyFrom("bills", StandardCharsets.UTF_8))
                .concat(hex("ffffffff"))
                .concat(partitions.substring(Short.BYTES, partitions.size() - Integer.BYTES));
    }

    private static ByteString hex(String digits) {
        return ByteString.copyFrom(HexFormat.of().parseHex(digits));
    }
}
