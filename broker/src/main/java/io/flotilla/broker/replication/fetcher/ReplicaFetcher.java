package io.flotilla.broker.replication.fetcher;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestSender;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Routes the requests of this broker's followers to their leaders, over one stream per leader. A stream opens on the
 * first request and closes when all its partitions have stopped. Thread-safe; close it before its transport.
 */
public final class ReplicaFetcher implements ReplicaRequestSender, AutoCloseable {
    private final FetcherContext context;
    /** By leader id. Each opens and closes its own stream, and removes itself once it is idle. */
    private final Map<Integer, LeaderStream> leaders = new ConcurrentHashMap<>();

    private volatile boolean closed;

    /**
     * The fetcher's dependencies.
     *
     * @param loop opens and closes the streams
     * @param partitions receive the responses
     */
    public record FetcherContext(
            FetcherSettings settings,
            ReplicaTransport transport,
            ReplicaPeers peers,
            FollowerLookup partitions,
            ControlLoop loop,
            Clock clock) {}

    public ReplicaFetcher(FetcherContext context) {
        this.context = context;
    }

    @Override
    public void enqueue(int leaderId, PartitionId partition, ReplicaRequest request) {
        while (!closed) {
            LeaderStream leader = request.type() instanceof ReplicaRequestType.Stop
                    ? leaders.get(leaderId)
                    : leaders.computeIfAbsent(leaderId, id -> new LeaderStream(id, context, () -> leaders.remove(id)));
            if (leader == null || leader.enqueue(partition, request)) {
                return;
            }
        }
    }

    int leaderCount() {
        return leaders.size();
    }

    @Override
    public void send() {
        for (LeaderStream leader : leaders.values()) {
            leader.send();
        }
    }

    /** The unfenced brokers that have not responded to this follower for the given time, ascending. */
    public List<Integer> unreachableBrokers(long timeoutNanos) {
        return leaders.entrySet().stream()
                .filter(leader -> leader.getValue().isUnreachable(timeoutNanos))
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }

    /** Closes all streams and drops later requests. */
    @Override
    public void close() {
        closed = true;
        leaders.values().forEach(LeaderStream::close);
    }
}
