package io.flotilla.broker.coordinator.share;

import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.verification.FinishedOffsetMessages;
import io.flotilla.broker.storage.FinishedOffsets;
import io.flotilla.broker.storage.ShareRetention;
import io.flotilla.broker.storage.ShareRetention.Progress;
import io.flotilla.proto.internal.v1.FinishedShareOffsets;
import io.flotilla.proto.internal.v1.ReadFinishedOffsets;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks coordinators what the groups in {@code retention.share.groups} have finished, for each local replica that has
 * records to remove. Thread-safe; its state is confined to the loop.
 */
public final class RetentionPoller {
    public static final long INTERVAL_MS = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(RetentionPoller.class);
    private static final int IN_FLIGHT_MAX = 32;
    private static final int PAGE_HEAP_BYTES = 256;

    /** The pause between the polls of a replica that is not short of space. */
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Each page prolongs the pause, which bounds the coordinator's work for a large backlog. */
    private static final long PAGE_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final Function<ShareRequest.Builder, CompletableFuture<ShareResponse>> coordinator;
    private final ControlLoop loop;
    private final long pagesTotal;

    /** The replicas whose poll is queued, running or pausing. */
    private final Set<Partition> polled = new HashSet<>();

    private final Queue<Poll> queued = new ArrayDeque<>();
    private int inFlight;

    /** @param heapBytes for bitmaps; shared equally by the replicas that need them */
    public RetentionPoller(
            Function<ShareRequest.Builder, CompletableFuture<ShareResponse>> coordinator,
            ControlLoop loop,
            long heapBytes) {
        this.coordinator = coordinator;
        this.loop = loop;
        this.pagesTotal = heapBytes / PAGE_HEAP_BYTES;
    }

    /** Call every {@link #INTERVAL_MS} with the local replicas that may have groups. May read the disk. */
    public void poll(Collection<Partition> replicas) {
        List<Partition> due = new ArrayList<>();
        for (Partition replica : replicas) {
            ShareRetention retention = replica.log().shareRetention();
            if (retention.groups().isEmpty()) {
                continue;
            }
            if (replica.exceedsRetention()
                    || needsPages(replica)
                    || replica.log().compaction().isEnabled()) {
                due.add(replica);
            } else if (retention.finished().end() > 0) { // it would go stale, and hold memory
                replica.onFinished(FinishedOffsets.NONE, List.of());
            }
        }
        if (!due.isEmpty()) {
            due.sort(Comparator.comparing(Partition::id));
            loop.execute(() -> enqueue(due));
        }
    }

    private static boolean needsPages(Partition replica) {
        ShareRetention retention = replica.log().shareRetention();
        return retention.excessBytes() > 0 || retention.discountsRemote();
    }

    private void enqueue(List<Partition> due) {
        long sharing = due.stream().filter(RetentionPoller::needsPages).count();
        int pagesMax = (int) Math.min(FinishedOffsetMessages.PAGES_MAX, pagesTotal / Math.max(1, sharing));
        for (Partition replica : due) {
            if (polled.add(replica)) {
                queued.add(new Poll(replica, needsPages(replica) ? pagesMax : 0));
            }
        }
        startQueued();
    }

    private void startQueued() {
        while (inFlight < IN_FLIGHT_MAX && !queued.isEmpty()) {
            inFlight++;
            Poll poll = queued.remove();
            loop.execute(() -> poll.askNextGroup(FinishedOffsets.ALL));
        }
    }

    private final class Poll {
        private final Partition replica;
        private final int pagesMax;
        private final long logStart;
        private final List<String> groups;
        private final List<Progress> progress = new ArrayList<>();
        private long pauseNanos;

        Poll(Partition replica, int pagesMax) {
            this.replica = replica;
            this.pagesMax = pagesMax;
            this.logStart = replica.deletedEnd();
            this.groups = replica.log().shareRetention().groups();
            this.pauseNanos = needsPages(replica) ? 0 : PAUSE_NANOS;
        }

        void askNextGroup(FinishedOffsets finished) {
            if (progress.size() == groups.size()) {
                complete(finished);
                return;
            }
            String group = groups.get(progress.size());
            var read = ReadFinishedOffsets.newBuilder()
                    .setFrom(ShareGroups.position(replica.id(), logStart))
                    .setMaxPages(pagesMax);
            var unused = coordinator
                    .apply(ShareRequest.newBuilder().setGroup(group).setReadFinished(read))
                    .whenComplete((response, failure) -> loop.execute(() -> {
                        if (failure == null) {
                            askNextGroup(finished.intersect(onResponse(group, response.getFinished()), pagesMax));
                        } else {
                            LOG.debug("Retention of {} waits for share group '{}'", replica.id(), group, failure);
                            complete(FinishedOffsets.NONE);
                        }
                    }));
        }

        private FinishedOffsets onResponse(String group, FinishedShareOffsets response) {
            progress.add(new Progress(group, response.getScannedEpoch(), response.getLeaderEpoch()));
            pauseNanos += response.getPagesCount() * PAGE_PAUSE_NANOS;
            return FinishedOffsetMessages.decode(response);
        }

        private void complete(FinishedOffsets finished) {
            // A log that starts lower after a truncation has records that the coordinators were not asked about.
            replica.onFinished(replica.deletedEnd() < logStart ? FinishedOffsets.NONE : finished, progress);
            loop.after(pauseNanos, () -> polled.remove(replica));
            inFlight--;
            startQueued();
        }
    }
}
