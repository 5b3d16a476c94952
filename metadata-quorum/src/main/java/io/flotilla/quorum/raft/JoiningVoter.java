package io.flotilla.quorum.raft;

import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.ProtoUtils;

/**
 * Keeps a new voter's election timer off until the voter has the entry that adds it.
 *
 * <p>Ratis starts the timer at the first request that is not marked as initializing, which can be a heartbeat that
 * overtakes that entry. If the timer then expires, the node finds that it is not in the configuration, and shuts down.
 */
final class JoiningVoter {
    private JoiningVoter() {}

    /** The request, marked as initializing if it would start the timer too early. */
    static AppendEntriesRequestProto deferElections(RaftServer server, AppendEntriesRequestProto request)
            throws IOException {
        RaftServer.Division division = server.getDivision(
                ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId()));
        boolean early = division.getInfo().getLifeCycleState() == LifeCycle.State.STARTING
                && division.getRaftConf().getPeer(division.getId()) == null
                && !adds(request, division);
        return early ? request.toBuilder().setInitializing(true).build() : request;
    }

    /** The node cannot wait for a later request: if the leader fails first, the next one may need its vote. */
    private static boolean adds(AppendEntriesRequestProto request, RaftServer.Division division) {
        if (request.getEntriesList().stream()
                .flatMap(entry -> entry.getConfigurationEntry().getPeersList().stream())
                .noneMatch(peer -> peer.getId().equals(division.getId().toByteString()))) {
            return false;
        }
        return request.getEntries(0).getIndex() <= division.getRaftLog().getNextIndex();
    }
}
