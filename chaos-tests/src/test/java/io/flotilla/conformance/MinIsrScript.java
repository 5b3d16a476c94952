package io.flotilla.conformance;

import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** The order of a producer's errors below min ISR. Unlike other scripts it needs brokers 1 and 2, and stops 2. */
public final class MinIsrScript extends KafkaScript {
    private static final String TOPIC = "min-isr";

    private final Runnable stopFollower;

    public MinIsrScript(Runnable stopFollower) {
        super("min-isr");
        this.stopFollower = stopFollower;
    }

    @Override
    void run() throws Exception {
        Await.until(
                "both brokers are registered",
                TIMEOUT,
                () -> admin.describeCluster()
                                .nodes()
                                .toCompletionStage()
                                .toCompletableFuture()
                                .join()
                                .size()
                        == 2);
        admin.createTopics(List.of(
                        new NewTopic(TOPIC, Map.of(0, List.of(1, 2))).configs(Map.of("min.insync.replicas", "2"))))
                .all()
                .get();
        Await.until("the first batch is stored", TIMEOUT, () -> error(idempotent(1, 0)) == Errors.NONE);
        produce("a gap with a full ISR", idempotent(1, 2));

        stopFollower.run();
        MemoryRecords plain = KafkaRequests.records(CompressionType.NONE, 1);
        Await.until("the ISR has shrunk", TIMEOUT, () -> error(plain) == Errors.NOT_ENOUGH_REPLICAS);
        produce("the next sequence below min ISR", idempotent(1, 1));
        produce("the sequence after it", idempotent(1, 2));
        produce("a new epoch above sequence 0", idempotent(2, 3));
        produce("an old epoch", idempotent(0, 1));
        // A retry of the stored batch is left out: Flotilla checks for duplicates first, and Kafka checks the ISR.
    }

    private static MemoryRecords idempotent(int epoch, int sequence) {
        return MemoryRecords.withIdempotentRecords(
                Compression.NONE, 8_001, (short) epoch, sequence, new SimpleRecord(1_000, null, new byte[1]));
    }

    private void produce(String what, MemoryRecords records) {
        transcript.add(what + ": " + error(records));
    }

    private Errors error(MemoryRecords records) {
        try (var socket = new KafkaSocket(bootstrap)) {
            PartitionProduceResponse result = socket.call(
                            KafkaRequests.produce(TOPIC, -1, records), 11, ProduceResponseData.class)
                    .responses()
                    .iterator()
                    .next()
                    .partitionResponses()
                    .get(0);
            return Errors.forCode(result.errorCode());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
