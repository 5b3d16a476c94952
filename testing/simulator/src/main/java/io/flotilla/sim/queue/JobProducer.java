package io.flotilla.sim.queue;

import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.invariant.PublishedOnce;
import io.flotilla.sim.rpc.BrokerCalls;
import io.flotilla.sim.world.Delays;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import java.util.Arrays;
import java.util.Optional;
import java.util.Random;

/** Publishes records with a few keys, some with a delay or a timestamp in the future. It does not retry. */
final class JobProducer {
    static final String DELAY_HEADER = "flotilla.delay.ms";

    private static final int KEYS = 8;

    /** Fills the queue several times in a run. */
    private static final int JOB_BYTES = 64;

    private final ClientContext context;
    private final QueueChecker checker;
    private final Random random;
    private final OsProcess process;
    final BrokerCalls calls;
    private long nextValue = PublishedOnce.FIRST_VALUE;

    JobProducer(ClientContext context, QueueChecker checker, int host) {
        this.checker = checker;
        this.context = context;
        this.random = context.world().random("jobs");
        this.process =
                new OsProcess(context.world(), host, new Delays(context.world().random("delays of jobs")), () -> 0);
        this.calls = new BrokerCalls(context.wire(), context.bootstrap(), process, random, any -> Optional.empty());

        process.at(0, this::publish);
    }

    private void publish() {
        PartitionName target =
                context.names().get(random.nextInt(context.names().size()));
        boolean toQueue = TopicPlan.isOfQueue(target.topic());
        boolean busy = toQueue || checker.orders.isPresent();
        var request = PublishRequest.newBuilder().setTopic(target.topic()).setTimeoutMs(3_000);
        for (int i = random.nextInt(6); i >= 0; i--) {
            request.addRecordsBuilder()
                    .setPartition(target.partition())
                    .setKey(ByteString.copyFrom(Ints.toByteArray(random.nextInt(KEYS))))
                    .setValue(ByteString.copyFrom(
                            Arrays.copyOf(Longs.toByteArray(nextValue++), toQueue ? JOB_BYTES : Long.BYTES)))
                    .setTimestampMs(process.clock().wallMs() + (random.nextInt(5) == 0 ? random.nextInt(10_000) : 0));
            checker.orders.ifPresent(
                    orders -> orders.fill(request.getRecordsBuilder(request.getRecordsCount() - 1), random));
            if (busy && random.nextInt(4) == 0) {
                request.getRecordsBuilder(request.getRecordsCount() - 1)
                        .addHeadersBuilder()
                        .setKey(DELAY_HEADER)
                        .setValue(ByteString.copyFromUtf8(Integer.toString(random.nextInt(20_000))));
            }
        }
        calls.rpc(Optional.empty(), StreamServiceGrpc.getPublishMethod(), request.build())
                .send(toQueue ? checker.jobs.onPublishing(request.build()) : response -> {}, error -> {
                    if (error.code() == ErrorCode.POLICY_VIOLATION) {
                        checker.count("publishes to a full queue");
                    }
                });
        process.at(random.nextLong(busy ? 400 * World.MS : 2 * World.SECOND), this::publish);
    }

    void kill() {
        process.end();
        context.wire().ended(process);
    }
}
