package io.flotilla.sim.queue;

import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.ShareRun;
import io.flotilla.proto.internal.v1.ShareState;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.NodeView;
import io.flotilla.sim.node.ClockHistory;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Once every broker has applied a group's pause, no new request gets a record, and a lock that is released or expires
 * uses up no attempt. Times are wall-clock ms.
 */
final class PauseHolds implements QueuePredicate {
    static final String KEY = "share.paused";

    private static final long NEVER = Long.MAX_VALUE;

    private final List<GroupPlan> groups;
    private final ClockHistory clocks;
    private final Consumer<String> count;

    /** By group, since when the controller and all brokers have had it as paused. Absent unless they do. */
    private final Map<String, Long> appliedMs = new HashMap<>();

    /** By group, since when none of them has had it as paused. Absent before its first pause. */
    private final Map<String, Long> resumedMs = new HashMap<>();

    private List<Long> revisions = List.of();

    PauseHolds(List<GroupPlan> groups, ClockHistory clocks, Consumer<String> count) {
        this.groups = groups;
        this.clocks = clocks;
        this.count = count;
    }

    static boolean isPaused(Map<String, String> configs) {
        return "true".equals(configs.get(KEY));
    }

    /** Whether a broker has had the group as paused at any time since the delivery was requested. */
    boolean mayHaveAffected(Delivery delivery) {
        return resumedMs.getOrDefault(delivery.record.queue.group.name(), 0L) >= delivery.request.sentMs();
    }

    @Override
    public void afterEvent(ClusterView view, EventChanges changed) {
        List<MetadataImage> images = Stream.concat(
                        Stream.of(view.controller().image()),
                        view.nodes().stream().map(NodeView::applied))
                .filter(image -> image.revision() > 0)
                .toList();
        List<Long> before = revisions;
        revisions = images.stream().map(MetadataImage::revision).toList();
        if (!revisions.equals(before)) {
            groups.forEach(group -> observe(group.name(), images));
        }
    }

    private void observe(String group, List<MetadataImage> images) {
        long paused = images.stream()
                .filter(image -> isPaused(image.groupOverrides(group)))
                .count();
        if (paused == 0) {
            resumedMs.replace(group, NEVER, clocks.nowMs());
        } else {
            resumedMs.put(group, NEVER);
        }
        if (paused == 0 || paused < images.size()) {
            appliedMs.remove(group);
        } else if (appliedMs.putIfAbsent(group, clocks.nowMs()) == null) {
            count.accept("pauses");
        }
    }

    @Override
    public void delivered(Delivery delivery) {
        long sinceMs = appliedMs.getOrDefault(delivery.record.queue.group.name(), NEVER);
        check(
                delivery.request.sentMs() <= sinceMs,
                "%s was requested %d ms after every broker had applied the pause",
                delivery,
                delivery.request.sentMs() - sinceMs);
    }

    @Override
    public void stored(SharePartitionHistory queue, SharePartitionHistory.Change change) {
        long sinceMs = appliedMs.getOrDefault(queue.group.name(), NEVER);
        if (sinceMs != NEVER) {
            queue.unfinished()
                    .forEach((offset, run) -> queue.record(offset).deliveries.stream()
                            .filter(held -> hasEndedAfter(sinceMs, held, run))
                            .forEach(held -> checkUncounted(held, run)));
        }
    }

    private boolean hasEndedAfter(long sinceMs, Delivery held, ShareRun run) {
        return Math.abs(run.getLockId()) == held.lockId
                && run.getState() != ShareState.SHARE_STATE_LOCKED
                && !held.request.session()
                && !held.rejected
                && held.releasedMs > sinceMs
                && held.expiryMs() - sinceMs > clocks.errorMsSince(held.request.sentMs());
    }

    private void checkUncounted(Delivery held, ShareRun run) {
        check(
                run.getDeliveries() < held.count && run.getState() != ShareState.SHARE_STATE_DEAD_LETTERING,
                "%s ended during a pause, and left the record as %s after %d deliveries",
                held,
                run.getState(),
                run.getDeliveries());
        count.accept("locks checked after they ended in a pause");
    }
}
