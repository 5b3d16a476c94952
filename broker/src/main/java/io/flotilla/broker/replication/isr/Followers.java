package io.flotilla.broker.replication.isr;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The progress of a partition's followers, and the subset that the high watermark waits for. */
final class Followers {
    private final int leader;
    private final Map<Integer, FollowerProgress> byBroker = new TreeMap<>();
    /** The followers in the maximal ISR. */
    private List<FollowerProgress> maximal = List.of();

    Followers(int leader) {
        this.leader = leader;
    }

    /** Applies the replica list from the metadata. A new log revision resets a replica's progress (R8). */
    void updateReplicas(List<ReplicaView> replicas, long nowNanos) {
        Map<Integer, FollowerProgress> known = new TreeMap<>(byBroker);
        byBroker.clear();
        for (ReplicaView replica : replicas) {
            if (replica.brokerId() != leader) {
                FollowerProgress progress = known.get(replica.brokerId());
                boolean same = progress != null && progress.logRevision() == replica.logRevision();
                byBroker.put(
                        replica.brokerId(),
                        same ? progress : new FollowerProgress(replica.brokerId(), replica.logRevision(), nowNanos));
            }
        }
    }

    void updateMaximalIsr(List<Integer> maximalIsr) {
        List<FollowerProgress> members = new ArrayList<>(maximalIsr.size());
        for (int brokerId : maximalIsr) {
            if (brokerId != leader) {
                members.add(get(brokerId));
            }
        }
        maximal = members;
    }

    /** The smallest offset reported in this epoch by the maximal ISR, leader included; -1 if one has not reported. */
    long minOffsetInMaximalIsr(long ownReported) {
        long minOffset = ownReported;
        for (FollowerProgress follower : maximal) {
            minOffset = Math.min(minOffset, follower.reportedOffset());
        }
        return minOffset;
    }

    /** The smallest offset that a replica reported in this epoch; {@code logEnd} when none did. */
    long slowestReported(long logEnd) {
        long slowest = logEnd;
        for (FollowerProgress follower : byBroker.values()) {
            if (follower.reportedOffset() != FollowerProgress.UNKNOWN) {
                slowest = Math.min(slowest, follower.reportedOffset());
            }
        }
        return slowest;
    }

    boolean needsTicks(CommittedPartition committed, long logEnd, boolean idle) {
        for (FollowerProgress follower : byBroker.values()) {
            if (follower.needsTicks(committed, logEnd, idle)) {
                return true;
            }
        }
        return false;
    }

    void onRoundStarted(long nowNanos) {
        maximal.forEach(follower -> follower.onRoundStarted(nowNanos));
    }

    boolean isAnyAwaited() {
        for (FollowerProgress follower : maximal) {
            if (follower.isAwaited()) {
                return true;
            }
        }
        return false;
    }

    boolean maximalIsrSawRound(long round) {
        for (FollowerProgress follower : maximal) {
            if (follower.seenRound() < round) {
                return false;
            }
        }
        return true;
    }

    Collection<FollowerProgress> all() {
        return byBroker.values();
    }

    Stream<FollowerProgress> members(CommittedPartition committed) {
        return all().stream().filter(follower -> committed.isr().contains(follower.brokerId()));
    }

    @Nullable
    FollowerProgress find(int brokerId) {
        return byBroker.get(brokerId);
    }

    FollowerProgress get(int brokerId) {
        FollowerProgress progress = byBroker.get(brokerId);
        if (progress == null) {
            throw new IllegalStateException("broker " + brokerId + " is in the ISR but is not a replica");
        }
        return progress;
    }
}
