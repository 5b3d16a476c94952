package io.flotilla.client.internal.fetch;

import io.flotilla.client.internal.routing.BrokerNode;
import io.flotilla.client.internal.routing.ClusterView;
import io.flotilla.client.internal.routing.Location;
import io.flotilla.client.internal.routing.PartitionView;
import java.util.concurrent.TimeUnit;

/**
 * The follower to which a partition's leader has redirected the consumer (KIP-392). After that follower fails, fetches
 * omit the rack for a while, so that the leader serves them instead of redirecting them again. Owned by the client's
 * loop.
 */
final class ReadReplica {
    private static final int NONE = -1;
    private static final long REJECTED_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** Long, because the leader cannot tell that this client does not reach the follower. */
    private static final long UNREACHABLE_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(30);

    private int brokerId = NONE;
    private int leaderEpoch;
    /** A backoff that starts with the next fetch; 0 if there is none. */
    private long backoffNanos;

    private long leaderOnlyUntilNanos = Long.MIN_VALUE;

    void onRedirect(int followerId, int epoch) {
        brokerId = followerId;
        leaderEpoch = epoch;
    }

    void onRejected() {
        brokerId = NONE;
        backoffNanos = REJECTED_BACKOFF_NANOS;
    }

    void onUnreachable() {
        brokerId = NONE;
        backoffNanos = UNREACHABLE_BACKOFF_NANOS;
    }

    /** The broker to fetch from. Forgets a follower that has left the ISR, or that an earlier leader chose. */
    BrokerNode select(ClusterView view, Location where) {
        if (brokerId == NONE) {
            return where.leader();
        }
        PartitionView partition = view.partition(where.topic(), where.partition());
        BrokerNode follower = view.broker(brokerId);
        if (where.leaderEpoch() != leaderEpoch) {
            brokerId = NONE;
        } else if (partition == null || follower == null || !partition.isr().contains(brokerId)) {
            onRejected();
        } else {
            return follower;
        }
        return where.leader();
    }

    /** Whether the fetch that is being sent may name the consumer's rack. */
    boolean maySendRack(long now) {
        if (backoffNanos > 0) {
            leaderOnlyUntilNanos = now + backoffNanos;
            backoffNanos = 0;
        }
        return now >= leaderOnlyUntilNanos;
    }
}
