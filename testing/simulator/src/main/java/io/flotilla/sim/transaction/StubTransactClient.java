package io.flotilla.sim.transaction;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.TransactRequest;
import io.flotilla.proto.v1.TransactTopic;
import io.flotilla.sim.client.TopicPlan;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Calls StreamService.Transact on any broker, and retries a request unchanged until it succeeds or gives up. */
final class StubTransactClient extends ApplicationProcess {
    private static final int TRIES_MAX = 10;

    StubTransactClient(Setup setup) {
        super(setup);
    }

    @Override
    void begin() {
        Attempt attempt = checker.begin(id.name, ProducerIdAndEpoch.NONE, id.sequence++, false);
        var request = TransactRequest.newBuilder()
                .setTransactionalId(id.name)
                .setSequence(attempt.sequence)
                .setTimeoutMs(id.timeoutMs);
        Map<String, TransactTopic.Builder> topics = new TreeMap<>();
        for (int i = random.nextInt(4); i >= 0; i--) {
            PartitionName target =
                    context.names().get(random.nextInt(context.names().size()));
            checker.logs
                    .image()
                    .topics()
                    .named(target.topic())
                    .ifPresent(topic -> topics.computeIfAbsent(
                                    topic.name(),
                                    name -> request.addTopicsBuilder().setTopic(name))
                            .addRecords(record(attempt, topic, target.partition())));
        }
        say("requests %s", attempt);
        checker.onStatus(attempt, Attempt.Status.COMMITTING);
        boolean[] unknown = {false};
        retry(
                calls.rpc(Optional.empty(), StreamServiceGrpc.getTransactMethod(), request.build()),
                1 + random.nextInt(TRIES_MAX),
                error -> {
                    unknown[0] |= error.outcome() == Outcome.UNKNOWN;
                    return error.code().mayPass();
                },
                response -> {
                    checker.count(response.getDuplicate() ? "duplicate Transact requests" : "committed by Transact");
                    onEnded(attempt, true);
                },
                error -> {
                    if (!unknown[0]) {
                        checker.onStatus(attempt, Attempt.Status.REJECTED);
                    }
                    within(500, this::begin);
                });
    }

    private PublishRecord.Builder record(Attempt attempt, TopicImage topic, int partition) {
        long value = checker.newValue(attempt, new PartitionId(topic.id(), partition));
        var record = PublishRecord.newBuilder()
                .setPartition(partition)
                .setValue(ByteString.copyFrom(Longs.toByteArray(value)));
        return TopicPlan.isCompacted(topic.name()) ? record.setKey(ByteString.copyFrom(key())) : record;
    }
}
