package io.flotilla.broker.request.rpc.replication;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.replication.FollowerStream;
import io.flotilla.broker.request.api.data.StreamLimits;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.internal.v1.OpenReplicaStream;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks the latest replica stream of each follower, sends heartbeats until closed, and probes a follower whose stream
 * breaks. Thread-safe.
 */
public final class ReplicaStreams implements AutoCloseable {
    private static final int CHECKS_PER_HEARTBEAT = 2;

    private final ReplicaAdmission admission;
    private final FailureProbe probe;
    private final ControlLoop loop;
    private final Clock clock;
    private final long heartbeatNanos;
    /** By follower. */
    private final Map<Integer, ReplicaStream> open = new ConcurrentHashMap<>();

    private volatile boolean closed;

    /** @param loop runs the heartbeat timer */
    public ReplicaStreams(
            ReplicaAdmission admission, FailureProbe probe, ControlLoop loop, Clock clock, StreamLimits settings) {
        this.admission = admission;
        this.probe = probe;
        this.loop = loop;
        this.clock = clock;
        this.heartbeatNanos = settings.heartbeatNanos();
        scheduleHeartbeats();
    }

    /** When the follower's last message arrived; Long.MIN_VALUE if it has no open stream. */
    public long heardAtNanos(int followerId) {
        ReplicaStream stream = open.get(followerId);
        return stream == null ? Long.MIN_VALUE : stream.heardAtNanos();
    }

    /** Throws FlotillaException when the follower may not open a stream. */
    FollowerStream admit(OpenReplicaStream request) {
        return admission.admit(request);
    }

    /** A follower may reconnect before its old stream is seen to fail, so the new stream replaces it. */
    void opened(ReplicaStream stream, FollowerStream follower) {
        ReplicaStream earlier = open.put(follower.brokerId(), stream);
        if (earlier != null && earlier != stream) {
            earlier.supersede();
        }
    }

    void closed(ReplicaStream stream, FollowerStream follower) {
        open.remove(follower.brokerId(), stream);
    }

    /** A broken stream does not prove that the follower is dead, so probe it. */
    void broken(FollowerStream follower, List<Partition> partitions) {
        if (closed || open.containsKey(follower.brokerId())) {
            return;
        }
        probe.probe(follower.brokerId(), follower.brokerEpoch(), () -> {
            if (!open.containsKey(follower.brokerId())) {
                partitions.forEach(partition -> partition.onReplicaLost(follower));
            }
        });
    }

    private void scheduleHeartbeats() {
        loop.after(heartbeatNanos / CHECKS_PER_HEARTBEAT, () -> {
            if (!closed) {
                long nowNanos = clock.nanos();
                open.values().forEach(stream -> stream.heartbeatAfter(heartbeatNanos, nowNanos));
                scheduleHeartbeats();
            }
        });
    }

    @Override
    public void close() {
        closed = true;
    }
}
