package io.flotilla.sim.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.sim.client.StableTopics;
import io.flotilla.sim.run.QuietCluster;
import io.flotilla.sim.world.World;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("system")
class GroupMemberTest {
    @Test
    void lostSessionEndsPartitionOwnershipEvenWhileTheApplicationIsStalled() {
        var quiet = new QuietCluster();
        var checker = new GroupChecker(quiet.view, new StableTopics(quiet.view, quiet.operator), quiet.world.trace());
        var member = new GroupMember(quiet.clients(checker), checker, new MemberId("g", 200, 0));
        quiet.run(5, () -> {});
        member.stall(60 * World.SECOND);
        assertThat(quiet.trace).noneMatch(line -> line.contains("stops reading"));
        quiet.run(10, () -> {});
        assertThat(member.reads()).hasSize(1);
        assertThat(quiet.trace).anyMatch(line -> line.contains("stops reading"));
    }
}
