package io.flotilla.broker.fetcher;

import io.flotilla.broker.metadata.ControlLoop;
import io.flotilla.broker.partition.replication.ReplicaRequest;
import io.flotilla.broker.partition.replication.ReplicaRequestSender;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The way from this broker's following partitions to their leaders: one stream to each leader, opened when a partition
 * first asks and kept while any has asked without a stop. Safe for any thread; closed by the wiring before its
 * transport.
 */
public final class ReplicaFetcher implements ReplicaRequestSender, AutoCloseable {
    private final FetcherContext context;
    /** By leader; a link stays for the life of the process, its stream comes and goes. */
    private final Map<Integer, LeaderStream> leaders = new ConcurrentHashMap<>();

    private volatile boolean closed;

    /**
     * What a fetcher is made of.
     *
     * @param loop owns the streams' comings and goings
     * @param partitions who gets the answers
     */
    public record FetcherContext(
            FetcherSettings settings,
            ReplicaTransport transport,
            ReplicaPeers peers,
            FollowerPorts partitions,
            ControlLoop loop,
            Clock clock) {}

    public ReplicaFetcher(FetcherContext context) {
        this.context = context;
    }

    @Override
    public void enqueue(int leaderId, PartitionId partition, ReplicaRequest request) {
        if (!closed) {
            leaders.computeIfAbsent(leaderId, id -> new LeaderStream(id, context))
                    .enqueue(partition, request);
        }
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

    /** Gives up all streams; what is asked from now on is dropped. */
    @Override
    public void close() {
        closed = true;
        leaders.values().forEach(LeaderStream::close);
    }
}
