package io.flotilla.sim.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.quorum.command.ControllerState;
import io.flotilla.quorum.feed.CommittedMetadata;
import io.flotilla.quorum.raft.LeadershipListener;
import io.flotilla.sim.net.Links;
import io.flotilla.sim.world.Delays;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.Trace;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class MetadataLogTest {
    private final World world = new World(1, new Trace(null));
    private final Links links = new Links(world.random("net"));
    private final MetadataLog log =
            new MetadataLog(world, links, List.of(0, 1, 2), LogFaults.none(), new CommittedMetadata());
    private final List<Voter> voters = new ArrayList<>();

    @BeforeEach
    void elect() {
        LeadershipListener ignored = new LeadershipListener() {
            @Override
            public void leaderReady(long term) {}

            @Override
            public void notLeader() {}
        };
        for (int node : log.voters()) {
            OsProcess process = new OsProcess(world, node, new Delays(world.random("node " + node)), () -> 0);
            voters.add(new Voter(log, process, new ControllerState(new CommittedMetadata()), ignored));
        }
        voters.forEach(Voter::start);
        run(3);
    }

    @Test
    void aLeaderWithAHungDiskIsReplacedOnce() {
        int hung = log.leader();
        log.hangDisk(hung, true);

        run(4);
        assertThat(log.leader()).isNotEqualTo(hung);
        run(60);
        assertThat(log.elections()).isEqualTo(2);
    }

    @Test
    void theLeaderStaysWhenAllDisksHang() {
        log.voters().forEach(node -> log.hangDisk(node, true));
        run(20);
        log.voters().forEach(node -> log.hangDisk(node, false));
        run(5);

        assertThat(log.elections()).isEqualTo(1);
    }

    @Test
    void aVoterThatDropsInboundConnectionsLeadsButCannotFollow() {
        Voter voter = voters.get(log.leader());
        log.voters().stream()
                .filter(peer -> peer != voter.node())
                .forEach(peer -> links.drop(peer, voter.node(), true));
        run(5);

        assertThat(voter.resign()).isTrue();
        run(5);
        assertThat(voter.isReady()).isFalse();

        links.heal();
        run(1);
        assertThat(voter.isReady()).isTrue();
    }

    private void run(int seconds) {
        long end = world.nowNanos() + seconds * World.SECOND;
        boolean more = true;
        while (more) {
            more = world.step(end);
        }
    }
}
