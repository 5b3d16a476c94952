package io.flotilla.sim.client;

import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.v1.Acks;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.proto.v1.ProduceRequest;
import io.flotilla.proto.v1.RecordBatches;
import io.flotilla.proto.v1.TopicRef;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.LeaderAck;
import io.flotilla.sim.rpc.StubClient;

/**
 * Writes to one partition with acks=1, without idempotence or retries. Like Kafka's clients, and unlike the Java
 * producer, it stays with a broker until that returns an error, so its requests reach a leader that was replaced.
 */
public final class LeaderAckProducer {
    private static final int TIMEOUT_MS = 5_000;
    private static final int PAUSE_MS_MAX = 500;

    private final ClientContext context;
    private final ClusterView cluster;
    private final PartitionName name;
    private final StubClient client;

    /** An index into the bootstrap servers, modulo their number. */
    private int broker;

    private long nextValue;

    /** @param host its network host id, distinct from every node's */
    public LeaderAckProducer(ClientContext context, ClusterView cluster, PartitionName name, int host) {
        this.context = context;
        this.cluster = cluster;
        this.name = name;
        this.client = new StubClient(context.wire(), context.bootstrap(), host, "acks=1 writer" + host);
        this.nextValue = host * SimulatedProducer.VALUES_MAX;
        client.within(PAUSE_MS_MAX, this::write);
    }

    public void kill() {
        client.kill();
    }

    private void write() {
        cluster.controller()
                .image()
                .topics()
                .named(name.topic())
                .ifPresent(topic -> send(new PartitionId(topic.id(), name.partition()), broker, nextValue++));
        client.within(PAUSE_MS_MAX, this::write);
    }

    private void send(PartitionId partition, int target, long value) {
        long sentAtNanos = cluster.nowNanos();
        var call = client.call(
                target,
                LogServiceGrpc.getProduceMethod(),
                "leader-acks",
                response -> {
                    if (response.hasError()) {
                        leave(target);
                    } else {
                        var ack =
                                new LeaderAck(value, response.getBaseOffset(), response.getLeaderEpoch(), sentAtNanos);
                        context.checks().observer().ackedByLeader(partition, ack);
                    }
                },
                error -> error.ifPresent(cause -> leave(target)));
        call.send(request(partition, value));
        call.halfClose();
    }

    private void leave(int failed) {
        broker = Math.max(broker, failed + 1);
    }

    private ProduceRequest request(PartitionId partition, long value) {
        var batch = new RecordBatchBuilder(Codec.NONE, 64);
        byte[] key = TopicPlan.isCompacted(name.topic()) ? Ints.toByteArray(0) : null;
        batch.add(client.process().clock().wallMs(), key, Longs.toByteArray(value));
        try {
            return ProduceRequest.newBuilder()
                    .setTopic(TopicRef.newBuilder().setId(Ids.bytes(partition.topic())))
                    .setPartition(partition.partition())
                    .setAcks(Acks.ACKS_LEADER)
                    .setTimeoutMs(TIMEOUT_MS)
                    .addBatches(RecordBatches.parseFrom(batch.build()).getBatches(0))
                    .build();
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException(e);
        }
    }
}
