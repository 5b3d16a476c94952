package io.flotilla.quorum.raft;

import io.flotilla.quorum.liveness.ElectionBackoff;
import io.flotilla.quorum.liveness.ElectionBackoff.State;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies {@link ElectionBackoff} to a Ratis division, the local member of the Raft group. Only the upper bound of the
 * election timeout changes: it limits how long a candidate waits for votes and a leader for its majority. The lower
 * bound stays fixed, because it sets the heartbeat interval.
 */
final class ElectionTimeouts implements DivisionProperties {
    private static final Logger LOG = LoggerFactory.getLogger(ElectionTimeouts.class);

    private final RaftServer.Division division;
    private final DivisionProperties configured;
    private final Method changeToCandidate;
    private @Nullable ElectionBackoff backoff;
    private volatile int factor = 1;

    private ElectionTimeouts(RaftServer.Division division) throws NoSuchMethodException {
        this.division = division;
        this.configured = division.properties();
        this.changeToCandidate = division.getClass().getDeclaredMethod("changeToCandidate", boolean.class);
        changeToCandidate.setAccessible(true);
    }

    /** Call before the division starts. Ratis has no API to change its timeouts, so this replaces a private field. */
    static ElectionTimeouts install(RaftServer.Division division) {
        try {
            ElectionTimeouts timeouts = new ElectionTimeouts(division);
            Field field = division.getClass().getDeclaredField("divisionProperties");
            field.setAccessible(true);
            field.set(division, timeouts);
            return timeouts;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("Unsupported Ratis version: cannot install the election backoff", e);
        }
    }

    /**
     * Ends a follower's election timeout now, if its lower bound has passed and no backoff applies. Ratis itself checks
     * only once per timeout, so it can take twice the upper bound, and its API starts no election with a pre-vote.
     */
    boolean expire(RaftPeerId leader) {
        synchronized (division) { // as Ratis's own timer does
            DivisionInfo info = division.getInfo();
            if (factor > 1 || !info.isAlive() || !info.isFollower() || !leader.equals(info.getLeaderId())) {
                return false;
            }
            var follower = info.getRoleInfoProto().getFollowerInfo();
            if (follower.getOutstandingOp() > 0
                    || follower.getLeaderInfo().getLastRpcElapsedTimeMs() < minRpcTimeoutMs()) {
                return false;
            }
            try {
                changeToCandidate.invoke(division, false);
                return true;
            } catch (ReflectiveOperationException e) {
                LOG.warn("Cannot start an election before the election timeout", e);
                return false;
            }
        }
    }

    /** Timer thread only. */
    void tick(long nowNanos) {
        DivisionInfo info = division.getInfo();
        if (backoff == null) {
            backoff =
                    new ElectionBackoff(configured.maxRpcTimeout().toLong(TimeUnit.NANOSECONDS), info.getCurrentTerm());
        }
        State state =
                info.isCandidate() ? State.CANDIDATE : info.getLeaderId() == null ? State.NO_LEADER : State.HAS_LEADER;
        int before = factor;
        factor = backoff.tick(info.getCurrentTerm(), state, nowNanos);
        if (factor != before) {
            // Until its first election ends, Ratis uses this setting instead of maxRpcTimeout().
            RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
                    division.getRaftServer().getProperties(), maxRpcTimeout());
            LOG.info(
                    "Election timeout is now {} to {} ms: {} in term {}",
                    minRpcTimeoutMs(),
                    maxRpcTimeoutMs(),
                    factor > before ? "no stable leader" : "the leader is stable",
                    info.getCurrentTerm());
        }
    }

    @Override
    public TimeDuration minRpcTimeout() {
        return configured.minRpcTimeout();
    }

    @Override
    public TimeDuration maxRpcTimeout() {
        long ms = Math.min((long) configured.maxRpcTimeoutMs() * factor, Integer.MAX_VALUE);
        return TimeDuration.valueOf(ms, TimeUnit.MILLISECONDS);
    }

    @Override
    public TimeDuration rpcSleepTime() {
        return configured.rpcSleepTime();
    }

    @Override
    public TimeDuration rpcSlownessTimeout() {
        return configured.rpcSlownessTimeout();
    }
}
