package io.flotilla.broker.coordinator.group;

import io.flotilla.broker.coordinator.group.core.Decision;
import io.flotilla.broker.coordinator.group.core.request.Assignment;
import io.flotilla.broker.coordinator.group.core.request.Heartbeat;
import io.flotilla.broker.coordinator.group.core.request.JoinParams;
import io.flotilla.broker.coordinator.group.core.request.MemberStreamId;
import io.flotilla.broker.coordinator.runtime.CoordinatorShard;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Handles the requests that arrive on a {@link MemberStream}. A request other than a join is dropped while the shard is
 * loading, because unloading has already closed its stream. Loop thread only.
 */
final class MemberRequests {
    private static final Logger LOG = LoggerFactory.getLogger(MemberRequests.class);

    private MemberRequests() {}

    /**
     * A reconnecting member gets its assignment without a write, so leadership must be confirmed: an isolated
     * coordinator would return partitions that another member owns by now.
     */
    static void join(CoordinatorShard<GroupStateMachine> shard, JoinParams join, long owner, MemberStream stream) {
        var id = new MemberStreamId(join.group(), join.memberId(), join.peer().connection());
        shard.ifLoaded(
                groups -> shard.submit(
                        loaded -> {
                            loaded.streams.add(id.connection(), stream);
                            return loaded.as(owner).run((core, now) -> core.join(join, now));
                        },
                        callback(shard, groups, id, stream, assignment -> {
                            logJoin(join, assignment);
                            groups.streams.onJoined(id.connection(), assignment);
                        })),
                error -> rejectUnloaded(shard, error, stream));
    }

    /** A member that is told of a load keeps its partitions for another session, so no successor may be serving. */
    private static void rejectUnloaded(CoordinatorShard<?> shard, FlotillaError error, MemberStream stream) {
        if (error.code() == ErrorCode.COORDINATOR_LOAD_IN_PROGRESS) {
            shard.afterConfirmation(ResultCallback.of(none -> {}, stream::end)).onFailure(error);
        } else {
            stream.end(error);
        }
    }

    private static void logJoin(JoinParams join, Assignment assignment) {
        LOG.atLevel(join.memberEpoch() == 0 ? Level.INFO : Level.DEBUG)
                .log(
                        "Member {} of group '{}' at {} joined or reconnected with epoch {}",
                        join.memberId(),
                        join.group(),
                        join.peer().host(),
                        assignment.memberEpoch());
    }

    static void heartbeat(CoordinatorShard<GroupStateMachine> shard, Heartbeat heartbeat, MemberStream stream) {
        shard.ifLoaded(groups -> {
            // Heartbeats write nothing, so an isolated coordinator would accept them while a new one evicts the member.
            shard.ifIsolated(error -> {
                if (groups.streams.remove(heartbeat.stream().connection())) {
                    stream.end(error);
                }
            });
            ResultCallback<Integer> respond =
                    callback(shard, groups, heartbeat.stream(), stream, stream::onHeartbeatAccepted);
            // A successor waits only for the leases that began before it did (R15).
            shard.submitUnchecked(
                    loaded -> loaded.run((core, now) -> core.heartbeat(heartbeat, now)),
                    heartbeat.lease().isPresent() ? shard.afterConfirmation(respond) : respond);
        });
    }

    static void leave(
            CoordinatorShard<GroupStateMachine> shard,
            MemberStreamId id,
            boolean releaseInstanceId,
            MemberStream stream) {
        shard.ifLoaded(groups -> shard.submitUnchecked(
                loaded -> loaded.run((core, now) -> core.leave(id, releaseInstanceId, now)), new ResultCallback<>() {
                    @Override
                    public void onResult(Decision.Nothing nothing) {
                        LOG.info("Member {} is leaving group '{}'", id.memberId(), id.group());
                        groups.streams.remove(id.connection());
                        stream.onLeft();
                    }

                    @Override
                    public void onFailure(FlotillaError error) {
                        groups.streams.remove(id.connection());
                        stream.end(error);
                    }
                }));
    }

    static void disconnected(CoordinatorShard<GroupStateMachine> shard, MemberStreamId id) {
        shard.ifLoaded(groups -> {
            if (groups.onDisconnected(id)) {
                shard.onDeadlineChanged();
            }
        });
    }

    /** A callback that disconnects the member if its request fails. */
    private static <R> ResultCallback<R> callback(
            CoordinatorShard<GroupStateMachine> shard,
            GroupStateMachine groups,
            MemberStreamId id,
            MemberStream stream,
            Consumer<R> onResult) {
        return new ResultCallback<>() {
            @Override
            public void onResult(R response) {
                onResult.accept(response);
            }

            @Override
            public void onFailure(FlotillaError error) {
                if (groups.onDisconnected(id)) {
                    shard.onDeadlineChanged();
                }
                stream.end(error);
            }
        };
    }
}
