package io.flotilla.gateway.consume;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.client.internal.group.GroupPartition;
import io.flotilla.client.internal.group.GroupTransport;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The coordinator of one member. The test decides on assignments and completes commits. */
final class FakeCoordinator implements GroupTransport, GroupTransport.JoinStream {
    final Map<Integer, Long> committed = new TreeMap<>();
    final ArrayDeque<Commit> commits = new ArrayDeque<>();
    List<Integer> owned = List.of();
    OptionalInt committedEpoch = OptionalInt.empty();
    boolean left;
    /** Whether an open transaction holds the offsets. */
    boolean unstable;

    boolean loading;
    /** How long the response to a heartbeat takes. */
    long heartbeatMs;

    final List<Integer> leasesMs = new ArrayList<>();
    Executor loop = Runnable::run;
    private final ControlLoop timers;
    private @Nullable JoinListener member;

    FakeCoordinator(ControlLoop timers) {
        this.timers = timers;
    }

    record Commit(Map<GroupPartition, Committed> offsets, ResponseListener<CommitErrors> listener) {}

    void assign(int... partitions) {
        assign(ConsumeFixture.TOPIC, partitions);
    }

    void assign(String topic, int... partitions) {
        TreeSet<GroupPartition> target = new TreeSet<>();
        for (int partition : partitions) {
            target.add(new GroupPartition(new PartitionName(topic, partition), Optional.of(ConsumeFixture.TOPIC_ID)));
        }
        toMember(listener -> listener.assigned(new Assignment(1, target, 3_000, 45_000, false)));
    }

    void fence() {
        FlotillaError error = FlotillaError.notApplied(ErrorCode.FENCED_MEMBER_EPOCH, "fenced");
        toMember(listener -> listener.rejected(error));
    }

    /** Ends the member's stream, and rejects its joins until {@link #loading} is cleared. */
    void reload() {
        loading = true;
        FlotillaError error = FlotillaError.notApplied(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, "loading");
        toMember(listener -> listener.rejected(error));
    }

    void completeCommit() {
        Commit commit = commits.remove();
        commit.offsets()
                .forEach((partition, offset) -> committed.put(partition.name().partition(), offset.offset()));
        loop.execute(() -> commit.listener().onResponse(new CommitErrors(Map.of())));
    }

    private void toMember(Consumer<JoinListener> event) {
        loop.execute(() -> event.accept(Objects.requireNonNull(member)));
    }

    @Override
    public void findCoordinator(Endpoint broker, String group, long timeoutMs, ResponseListener<Endpoint> listener) {
        loop.execute(() -> listener.onResponse(broker));
    }

    @Override
    public JoinStream join(Endpoint coordinator, JoinParams hello, JoinListener listener) {
        member = listener;
        if (loading) {
            reload();
        }
        return this;
    }

    @Override
    public void commit(
            Call call,
            Committer author,
            Map<GroupPartition, Committed> offsets,
            ResponseListener<CommitErrors> listener) {
        commits.add(new Commit(offsets, listener));
    }

    @Override
    public void fetchOffsets(
            Call call, Collection<GroupPartition> partitions, boolean renew, ResponseListener<Offsets> listener) {
        if (unstable) {
            loop.execute(() -> listener.failed(FlotillaError.notApplied(ErrorCode.UNSTABLE_OFFSET_COMMIT, "pending")));
            return;
        }
        Map<GroupPartition, Committed> found = new TreeMap<>();
        for (GroupPartition partition : partitions) {
            Long offset = committed.get(partition.name().partition());
            if (offset != null) {
                found.put(partition, new Committed(offset, committedEpoch, ""));
            }
        }
        loop.execute(() -> listener.onResponse(new Offsets(found, Map.of())));
    }

    @Override
    public void heartbeat(Heartbeat heartbeat) {
        heartbeat
                .owned()
                .ifPresent(all ->
                        owned = all.stream().map(one -> one.name().partition()).toList());
        heartbeat.lease().ifPresent(lease -> leasesMs.add(lease.durationMs()));
        if (heartbeatMs == 0) {
            toMember(listener -> listener.alive(1));
        } else {
            timers.after(TimeUnit.MILLISECONDS.toNanos(heartbeatMs), () -> toMember(listener -> listener.alive(1)));
        }
    }

    @Override
    public void leave() {
        left = true;
        toMember(listener -> listener.broken(FlotillaError.notApplied(ErrorCode.UNKNOWN_MEMBER_ID, "left")));
    }

    @Override
    public void close() {
        owned = List.of();
    }
}
