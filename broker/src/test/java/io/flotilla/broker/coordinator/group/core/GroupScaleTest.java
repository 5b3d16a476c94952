package io.flotilla.broker.coordinator.group.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.group.core.Decision.Accepted;
import io.flotilla.broker.coordinator.group.core.request.GroupState;
import io.flotilla.broker.coordinator.group.core.request.Heartbeat;
import io.flotilla.broker.coordinator.group.core.request.JoinParams;
import io.flotilla.broker.coordinator.group.core.request.ListedGroup;
import io.flotilla.broker.coordinator.group.core.request.MemberStreamId;
import io.flotilla.model.coordinator.CoordinatorRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The group coordinator with many commits, groups and members. */
@Tag("system")
class GroupScaleTest {
    private final GroupFixture group = GroupFixture.create();

    @Test
    void aMillionCommitsAreReplayed() {
        group.topics.create("big", 1_000);
        group.topicsChanged();
        List<CoordinatorRecord> records = new ArrayList<>();
        for (int partition = 0; partition < 1_000; partition++) {
            records.addAll(group.commits("", 0, GroupFixture.offset("big", partition, partition))
                    .records());
        }
        GroupCore core = new GroupCore(GroupSettings.defaults(), GroupFixture.assignors());
        for (int round = 0; round < 1_000; round++) {
            records.forEach(core::replay);
        }
        assertThat(core.snapshot()).hasSize(1_001); // with the partition counts
    }

    @Test
    void threeHundredGroupsOfTenMembersStayStable() {
        group.topics.create("wide", 20);
        group.topicsChanged();
        List<MemberStreamId> streams = new ArrayList<>();
        for (int groupId = 0; groupId < 300; groupId++) {
            for (int member = 0; member < 10; member++) {
                streams.add(join("group" + groupId, "member" + member, streams.size()));
            }
        }
        group.settle();
        for (int round = 0; round < 10; round++) {
            for (MemberStreamId stream : streams) {
                group.apply(
                        group.core().heartbeat(new Heartbeat(stream, Optional.empty(), Optional.empty()), group.now()));
            }
            group.after(3_000);
        }
        assertThat(((Accepted<List<ListedGroup>>)
                                group.core().list(Set.of(GroupState.STABLE)).result())
                        .value())
                .hasSize(300);
    }

    private MemberStreamId join(String groupId, String member, long connection) {
        JoinParams some = group.joinParams(member, 0, "wide");
        group.apply(group.core()
                .join(
                        new JoinParams(
                                groupId,
                                member,
                                0,
                                some.instanceId(),
                                some.rack(),
                                some.subscription(),
                                "",
                                0,
                                0,
                                List.of(),
                                new JoinParams.Peer(connection, "", "")),
                        group.now()));
        return new MemberStreamId(groupId, member, connection);
    }
}
