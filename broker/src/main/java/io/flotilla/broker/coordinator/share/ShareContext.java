package io.flotilla.broker.coordinator.share;

import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.ShareRequest;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The identity of one loaded share partition, and the way back to its loop. Loop thread only, unless noted. */
final class ShareContext {

    final SharePorts ports;
    final ControlLoop loop;
    final String group;
    final String topic;
    final PartitionId id;
    final int leaderEpoch;
    final Partition partition;

    private final Runnable advance;
    private boolean advanceQueued;
    private boolean closed;

    /** @param advance does whatever work is due */
    ShareContext(
            SharePorts ports,
            ControlLoop loop,
            String group,
            String topic,
            Partition partition,
            int leaderEpoch,
            Runnable advance) {
        this.ports = ports;
        this.loop = loop;
        this.group = group;
        this.topic = topic;
        this.id = partition.id();
        this.partition = partition;
        this.leaderEpoch = leaderEpoch;
        this.advance = advance;
    }

    EventTime now() {
        return new EventTime(
                ports.clock().nanos(), ports.clock().wallMs(), ports.clock().heldExpiryMs());
    }

    /** Null while the replica has yet to lead in this epoch, or is paused or offline. */
    @Nullable
    CommittedLog log() {
        CommittedLog log = partition.publisher().current();
        return log != null && log.leaderEpoch() == leaderEpoch ? log : null;
    }

    /** Advances the share partition after the tasks that are already queued, so that they share a write. */
    void wake() {
        if (!advanceQueued) {
            advanceQueued = true;
            loop.execute(() -> {
                advanceQueued = false;
                if (!closed) {
                    advance.run();
                }
            });
        }
    }

    /** Continues on the loop and then wakes the share partition, unless it was unloaded meanwhile. */
    <T> void then(CompletableFuture<T> future, Consumer<T> onResult, Consumer<FlotillaError> onFailure) {
        var unused = future.whenComplete((result, failure) -> loop.execute(() -> {
            if (!closed) {
                if (failure == null) {
                    onResult.accept(result);
                } else {
                    onFailure.accept(StatusErrors.ofFailure(failure));
                }
                wake();
            }
        }));
    }

    /** Any thread. */
    ShareRequest.Builder request() {
        return ShareRequest.newBuilder().setGroup(group);
    }

    void close() {
        closed = true;
    }

    boolean isClosed() {
        return closed;
    }

    @Override
    public String toString() {
        return topic + "-" + id.partition() + " of share group '" + group + "'";
    }
}
