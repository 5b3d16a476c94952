package io.flotilla.broker.coordinator.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.group.core.Decision;
import io.flotilla.broker.coordinator.group.core.GroupQuota;
import io.flotilla.broker.coordinator.group.core.GroupSettings;
import io.flotilla.broker.coordinator.group.core.assignor.UniformAssignor;
import io.flotilla.broker.coordinator.group.core.request.NamedTopic;
import io.flotilla.broker.coordinator.group.core.request.OffsetCommit;
import io.flotilla.broker.coordinator.group.core.request.OffsetResult;
import io.flotilla.broker.coordinator.runtime.RuntimeFixture;
import io.flotilla.broker.coordinator.share.core.ShareHeartbeat;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.InternalTopic;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A principal that fills the group coordinator leaves room for the others. */
class GroupOwnersTest {
    private static final String ALICE = "User:alice";
    private static final String BOB = "User:bob";
    private static final long ANY = Long.MAX_VALUE;

    private final RuntimeFixture broker = new RuntimeFixture(InternalTopic.OFFSETS);
    private GroupCoordinatorService coordinator;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void groupsAndOffsetsCountAgainstTheirOwnerAcrossAFailover(boolean offsets) {
        GroupQuota quota = offsets ? GroupQuota.of(ANY, ANY, 24 * 256) : GroupQuota.of(24, ANY, ANY);
        start(quota, FeatureRange.STATE_OWNERS);
        assertThat(fill(ALICE, this::commit)).isEqualTo(24);

        broker.elect(1);

        assertThat(fill(ALICE, this::commit)).isEqualTo(24);
        assertThat(fill(BOB, this::commit)).isEqualTo(4);
        broker.elect(2);
        assertThat(quota.groups().used()).isZero();
        assertThat(quota.offsetBytes().used()).isZero();
    }

    @Test
    void shareGroupsCountAgainstTheirOwnerAcrossAFailover() {
        start(GroupQuota.of(24, ANY, ANY), FeatureRange.STATE_OWNERS);
        assertThat(fill(ALICE, this::resetShare)).isEqualTo(24);

        broker.elect(1);

        assertThat(fill(ALICE, this::resetShare)).isEqualTo(24);
        assertThat(fill(BOB, this::resetShare)).isEqualTo(4);
    }

    @Test
    void membersCountAgainstTheOwnerOfTheirGroup() {
        start(GroupQuota.of(ANY, 20_000, ANY), FeatureRange.STATE_OWNERS);

        assertThat(fill(ALICE, this::joinShare)).isBetween(1L, 99L);
        assertThat(fill(BOB, this::joinShare)).isPositive();
    }

    @Test
    void olderGroupsGetAnOwnerWithTheirFirstCommitAtTheFeatureLevel() {
        start(GroupQuota.of(24, ANY, ANY), FeatureRange.STATE_OWNERS - 1);
        fill(ALICE, this::commit);
        assertThat(fill(BOB, this::commit)).isZero();

        broker.atFeatureLevel(FeatureRange.STATE_OWNERS);

        assertThat(fill(ALICE, this::commit)).isEqualTo(24);
        assertThat(fill(BOB, this::commit)).isEqualTo(4);
    }

    @Test
    void aDeletedGroupLosesItsOwner() {
        start(GroupQuota.of(24, ANY, ANY), FeatureRange.STATE_OWNERS);
        commit(ALICE, "reused");
        broker.<Decision.Nothing>call(reply -> coordinator.delete("reused", reply));
        commit(CallContext.ANONYMOUS, "reused");
        broker.elect(1);
        fill(ALICE, this::commit);

        assertThat(commit(BOB, "reused")).isTrue();
        assertThat(fill(BOB, this::commit)).as("besides the reused one").isEqualTo(3);
    }

    private void start(GroupQuota quota, int level) {
        coordinator = new GroupCoordinatorService(
                broker.ports(), GroupSettings::defaults, List.of(new UniformAssignor()), quota, null);
        broker.listen(coordinator).atFeatureLevel(level).elect(1);
    }

    /** How many of a hundred groups the principal can use. */
    private static long fill(String principal, BiPredicate<String, String> use) {
        return IntStream.range(0, 100)
                .filter(number -> use.test(principal, principal + number))
                .count();
    }

    private boolean commit(String principal, String group) {
        var offset = new OffsetCommit.Entry(
                new NamedTopic("orders", Optional.empty()), 0, OptionalLong.of(1), OptionalInt.empty(), "");
        return this.<List<OffsetResult>>call(
                        reply -> coordinator.commit(new OffsetCommit(group, "", 0, List.of(offset)), principal, reply))
                .filter(results -> results.get(0).error().isEmpty())
                .isPresent();
    }

    private boolean resetShare(String principal, String group) {
        var partition = new PartitionId(
                broker.image().topics().named("orders").orElseThrow().id(), 0);
        return this.<Boolean>call(reply -> coordinator.submitShare(
                        group, principal, (shares, now) -> shares.reset(group, Map.of(partition, 0L)), reply))
                .isPresent();
    }

    private boolean joinShare(String principal, String group) {
        var join = new ShareHeartbeat("member", 0, null, List.of("orders"), "test", "10.0.0.1");
        return this.<ShareHeartbeat.Result>call(reply -> coordinator.submitShare(
                        group,
                        principal,
                        (shares, now) -> shares.heartbeat(group, join, topic -> true, 45_000, now),
                        reply))
                .isPresent();
    }

    /** Empty if the quota rejects the request. */
    private <R> Optional<R> call(Consumer<ResultCallback<R>> request) {
        List<R> results = new ArrayList<>();
        request.accept(ResultCallback.of(
                results::add, error -> assertThat(error.code()).isEqualTo(ErrorCode.POLICY_VIOLATION)));
        broker.runLoop();
        return results.stream().findFirst();
    }
}
