package io.flotilla.quorum.raft;

import io.flotilla.quorum.liveness.ElectionBackoff;
import io.flotilla.quorum.liveness.ElectionBackoff.State;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.time.Duration;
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
 * Adapts the election timeout of a Ratis division, the local member of the Raft group. The upper bound limits how long
 * a candidate waits for votes and a leader for its majority; {@link ElectionBackoff} multiplies it. The lower bound is
 * also how long a follower rejects pre-votes. While a leader is known, both are {@link #extend extended}, except for
 * the leader's lower bound, which sets the heartbeat interval.
 */
final class ElectionTimeouts implements DivisionProperties {
    private static final Logger LOG = LoggerFactory.getLogger(ElectionTimeouts.class);

    private final RaftServer.Division division;
    private final DivisionProperties configured;
    private final Method changeToCandidate;
    private @Nullable ElectionBackoff backoff;
    private volatile int factor = 1;
    private volatile int extensionMs;

    /**
     * The extension in the lower bound that this thread has just read. Ratis reads the upper bound next, and its timer
     * thread would die if that had meanwhile fallen below the lower one.
     */
    private static final ThreadLocal<Integer> LAST_READ_EXTENSION_MS = ThreadLocal.withInitial(() -> 0);

    private ElectionTimeouts(RaftServer.Division division) throws NoSuchMethodException {
        this.division = division;
        this.configured = division.properties();
        this.changeToCandidate = division.getClass().getDeclaredMethod("changeToCandidate", boolean.class);
        changeToCandidate.setAccessible(true);
    }

    /** Call before the division starts. Ratis has no API to change its timeouts, so this sets private fields. */
    static ElectionTimeouts install(RaftServer.Division division) {
        try {
            ElectionTimeouts timeouts = new ElectionTimeouts(division);
            timeouts.setField("divisionProperties", timeouts);
            // A leader that lost its majority starts no election for this long. Keep it short: if the others lack its
            // last entry, none of them can win. Ratis has one setting for this and for the JVM pause limit.
            timeouts.setField("leaderStepDownWaitTime", timeouts.configured.maxRpcTimeout());
            return timeouts;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("Unsupported Ratis version: cannot install the election backoff", e);
        }
    }

    private void setField(String name, Object value) throws ReflectiveOperationException {
        Field field = division.getClass().getDeclaredField(name);
        field.setAccessible(true);
        field.set(division, value);
    }

    /** See {@link MetadataRaft#extendElectionTimeout}. */
    void extend(Duration extension) {
        extensionMs = Math.toIntExact(extension.toMillis());
    }

    private int currentExtensionMs() {
        DivisionInfo info = division.getInfo();
        return info.getLeaderId() == null || info.isCandidate() ? 0 : extensionMs;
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
        int extension = division.getInfo().isFollower() ? currentExtensionMs() : 0;
        LAST_READ_EXTENSION_MS.set(extension);
        return TimeDuration.valueOf((long) configured.minRpcTimeoutMs() + extension, TimeUnit.MILLISECONDS);
    }

    @Override
    public TimeDuration maxRpcTimeout() {
        int extension = Math.max(currentExtensionMs(), LAST_READ_EXTENSION_MS.get());
        LAST_READ_EXTENSION_MS.set(0);
        long ms = Math.min((long) configured.maxRpcTimeoutMs() * factor + extension, Integer.MAX_VALUE);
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
