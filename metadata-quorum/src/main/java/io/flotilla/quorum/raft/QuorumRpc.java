package io.flotilla.quorum.raft;

import io.flotilla.quorum.liveness.ElectionBackoff;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys.Rpc;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.Nullable;

/**
 * Ratis's gRPC transport, with two fixes to how the leader propagates its commit index. Ratis instantiates it by class
 * name.
 *
 * <p><b>Prompt commits.</b> An idle Ratis 3.3.0 leader sends a new commit index only with the next heartbeat, up to
 * half an election timeout later. That delays brokers and clients that read metadata from a follower.
 *
 * <p><b>Only matched entries commit.</b> A follower commits up to the leader's commit index, but not past the last
 * entry that the request matched. For a request without a previous entry, Ratis computes that bound one too high, so a
 * heartbeat commits entry 0 unchecked. After colliding first elections, entry 0 may come from a failed leader. Once
 * committed it cannot be replaced, and that voter silently rejects all further entries.
 */
public final class QuorumRpc implements RpcType {
    private static final long NO_INDEX = -1;

    @Override
    public String name() {
        return QuorumRpc.class.getName();
    }

    @Override
    public RpcFactory newFactory(Parameters parameters) {
        return new GrpcFactory(parameters) {
            @Override
            public GrpcServices newRaftServerRpc(RaftServer server) {
                // A vote request must outlast the longest election timeout. The transport reads its deadline now, from
                // a setting that log appenders also read later, so raise it only while the transport is created.
                RaftProperties properties = server.getProperties();
                TimeDuration appendTimeout = Rpc.requestTimeout(properties);
                TimeDuration voteTimeout = Rpc.timeoutMax(properties).multiply(ElectionBackoff.FACTOR_MAX);
                Rpc.setRequestTimeout(properties, TimeDuration.max(appendTimeout, voteTimeout));
                try {
                    return super.newRaftServerRpc(OrderedAppends.wrap(DurableResponses.wrap(server)));
                } finally {
                    Rpc.setRequestTimeout(properties, appendTimeout);
                }
            }

            @Override
            public LogAppender newLogAppender(RaftServer.Division server, LeaderState state, FollowerInfo follower) {
                return new Appender(server, state, follower);
            }
        };
    }

    /** Replicates the log to one follower, on its own thread. */
    private static final class Appender extends GrpcLogAppender {
        private long commitIndexSent = NO_INDEX;

        Appender(RaftServer.Division server, LeaderState state, FollowerInfo follower) {
            super(server, state, follower);
        }

        @Override
        public @Nullable AppendEntriesRequestProto newAppendEntriesRequest(long callId, boolean heartbeat)
                throws RaftLogIOException {
            AppendEntriesRequestProto request = super.newAppendEntriesRequest(callId, heartbeat);
            if (request == null
                    && getRaftLog().getLastCommittedIndex() > commitIndexSent
                    && !hasPendingDataRequests()) {
                request = super.newAppendEntriesRequest(callId, true);
            }
            return request == null ? null : recordCommitIndex(bounded(request));
        }

        /**
         * Resumes at the index that the follower reports when it rejects a heartbeat. Stock Ratis rewinds below the
         * match index only if entries are rejected, and sends none while it is idle or its retry backoff exceeds the
         * heartbeat interval. A follower that lost acknowledged entries would then never catch up. Runs on gRPC
         * threads.
         */
        @Override
        protected long getNextIndexForInconsistency(long requestFirstIndex, long replyNextIndex) {
            return requestFirstIndex == NO_INDEX
                    ? replyNextIndex
                    : super.getNextIndexForInconsistency(requestFirstIndex, replyNextIndex);
        }

        private AppendEntriesRequestProto recordCommitIndex(AppendEntriesRequestProto request) {
            commitIndexSent = Math.max(commitIndexSent, request.getLeaderCommit());
            return request;
        }
    }

    /** Caps the request's commit index at the last entry that the request lets the follower match. */
    static AppendEntriesRequestProto bounded(AppendEntriesRequestProto request) {
        long lastMatched = request.getEntriesCount() + NO_INDEX;
        return request.hasPreviousLog() || request.getLeaderCommit() <= lastMatched
                ? request
                : request.toBuilder().setLeaderCommit(lastMatched).build();
    }
}
