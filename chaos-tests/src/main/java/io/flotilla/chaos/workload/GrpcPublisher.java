package io.flotilla.chaos.workload;

import com.google.protobuf.ByteString;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import io.flotilla.client.TopicPartition;
import io.flotilla.proto.v1.CreateProducerTokenRequest;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Publishes to one partition with a producer token, and resends a failed request through the next broker. Owned by one
 * thread.
 */
final class GrpcPublisher implements Runnable {
    private static final int BURST_MAX = 4;
    private static final int PAUSE_MS_MAX = 400;
    private static final int DEADLINE_MS = 3_000;
    private static final int RETRY_MS = 200;
    private static final int ATTEMPTS_MAX = 100;

    private final Load load;
    private final GrpcBrokers brokers;
    private final TopicPartition partition;
    private final SplittableRandom random;
    private int broker;

    GrpcPublisher(Load load, GrpcBrokers brokers, TopicPartition partition, SplittableRandom random) {
        this.load = load;
        this.brokers = brokers;
        this.partition = partition;
        this.random = random;
    }

    @Override
    public void run() {
        while (!load.isEnding()) {
            int process = load.newProcess(Workload.PUBLISH);
            CreateProducerTokenRequest request = CreateProducerTokenRequest.newBuilder()
                    .setTopic(load.topic())
                    .build();
            retry(process, () -> stub().createProducerToken(request))
                    .ifPresent(response -> runProcess(process, response.getProducerToken()));
            load.pause(RETRY_MS);
        }
    }

    private void runProcess(int process, String token) {
        OpType last = OpType.OK;
        for (long sequence = 0; last == OpType.OK && !load.isEnding(); sequence++) {
            // Switch brokers periodically, or all publishers would end up on the brokers that have not failed yet.
            if (sequence % 50 == 0) {
                broker = random.nextInt();
            }
            List<Mop.Send> sends =
                    load.beginSend(process, Collections.nCopies(1 + random.nextInt(BURST_MAX), partition));
            PublishRequest.Builder request = PublishRequest.newBuilder()
                    .setTopic(load.topic())
                    .setProducerToken(token)
                    .setSequence(sequence);
            sends.forEach(send -> request.addRecordsBuilder()
                    .setPartition(partition.partition())
                    .setKey(ByteString.copyFrom(Payload.key(send.value())))
                    .setValue(ByteString.copyFrom(Payload.encode(partition, send.value()))));
            last = load.endSend(
                    process,
                    Workload.PUBLISH,
                    retry(process, () -> publish(request.build(), sends)).orElse(sends));
            load.pause(random.nextInt(PAUSE_MS_MAX));
        }
    }

    private List<Mop.Send> publish(PublishRequest request, List<Mop.Send> sends) {
        PublishResponse response = stub().publish(request);
        if (response.hasError()) {
            throw Status.UNAVAILABLE
                    .withDescription(response.getError().getMessage())
                    .asRuntimeException();
        }
        return IntStream.range(0, sends.size())
                .mapToObj(i -> Mop.Send.acked(
                        partition.toString(),
                        sends.get(i).value(),
                        response.getResults(i).getOffset()))
                .toList();
    }

    private <T> Optional<T> retry(int process, Supplier<T> call) {
        for (int attempt = 1; ; attempt++) {
            try {
                return Optional.of(call.get());
            } catch (StatusRuntimeException e) {
                broker++;
                if (!GrpcBrokers.isRetriable(e) || attempt == ATTEMPTS_MAX || (load.isEnding() && attempt > 3)) {
                    load.recordError(process, e.toString());
                    return Optional.empty();
                }
                load.recordHandledError(process, e.toString());
                load.pause(RETRY_MS);
            }
        }
    }

    private StreamServiceGrpc.StreamServiceBlockingStub stub() {
        return StreamServiceGrpc.newBlockingStub(brokers.channel(broker))
                .withDeadlineAfter(DEADLINE_MS, TimeUnit.MILLISECONDS);
    }
}
