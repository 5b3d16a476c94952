package io.flotilla.conformance;

import com.google.common.util.concurrent.Futures;
import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Fetches from a follower, which produce error takes precedence below min ISR, and the leader epochs that ListOffsets
 * returns after a failover. Unlike other scripts, it needs brokers 1 and 2, and stops broker 2.
 */
public final class MinIsrScript extends KafkaScript {
    static final String RACK = "zone";

    private static final String TOPIC = "min-isr";
    private static final String FAILOVER = "min-isr-failover";

    private final Runnable stopSecondBroker;

    public MinIsrScript(Runnable stopSecondBroker) {
        super("min-isr");
        this.stopSecondBroker = stopSecondBroker;
    }

    @Override
    void run() throws Exception {
        Await.until("both brokers are registered", TIMEOUT, () -> brokers().size() == 2);
        admin.createTopics(List.of(
                        new NewTopic(TOPIC, Map.of(0, List.of(1, 2))).configs(Map.of("min.insync.replicas", "2")),
                        new NewTopic(FAILOVER, Map.of(0, List.of(2, 1))).configs(Map.of("min.insync.replicas", "1"))))
                .all()
                .get();
        MemoryRecords plain = KafkaRequests.records(CompressionType.NONE, 1);
        String second = brokers().get(2);
        Await.until("broker 2 stores a batch", TIMEOUT, () -> error(second, FAILOVER, plain) == Errors.NONE);
        Await.until("broker 1 stores a batch", TIMEOUT, () -> error(bootstrap, TOPIC, idempotent(1, 0)) == Errors.NONE);
        produce("a gap with a full ISR", idempotent(1, 2));
        Await.until(
                "the follower serves the batch", TIMEOUT, () -> fetch(second, 0).highWatermark() == 1);
        for (long offset : List.of(1L, 2L, 1_000L)) {
            PartitionData fetched = fetch(second, offset);
            transcript.add("a fetch from the follower at offset " + offset + ": " + Errors.forCode(fetched.errorCode())
                    + ", high watermark " + fetched.highWatermark() + ", preferred replica "
                    + fetched.preferredReadReplica());
        }

        stopSecondBroker.run();
        Await.until("the ISR has shrunk", TIMEOUT, () -> error(bootstrap, TOPIC, plain) == Errors.NOT_ENOUGH_REPLICAS);
        produce("the next sequence below min ISR", idempotent(1, 1));
        produce("the sequence after it", idempotent(1, 2));
        produce("a new epoch above sequence 0", idempotent(2, 3));
        produce("an old epoch", idempotent(0, 1));
        // A retry of the stored batch is left out: Flotilla checks for duplicates first, and Kafka checks the ISR.

        Await.until("broker 1 has taken over", TIMEOUT, () -> error(bootstrap, FAILOVER, plain) == Errors.NONE);
        listOffsets("by timestamp", 0);
        listOffsets("earliest", -2);
        listOffsets("latest", -1);
    }

    /** The brokers' addresses by id. */
    private Map<Integer, String> brokers() {
        return Futures.getUnchecked(admin.describeCluster().nodes()).stream()
                .collect(Collectors.toMap(Node::id, node -> node.host() + ":" + node.port()));
    }

    private static MemoryRecords idempotent(int epoch, int sequence) {
        return MemoryRecords.withIdempotentRecords(
                Compression.NONE, 8_001, (short) epoch, sequence, new SimpleRecord(1_000, null, new byte[1]));
    }

    private void produce(String what, MemoryRecords records) {
        transcript.add(what + ": " + error(bootstrap, TOPIC, records));
    }

    private void listOffsets(String what, long timestamp) throws IOException {
        try (var socket = new KafkaSocket(bootstrap)) {
            ListOffsetsPartitionResponse found = socket.call(
                            KafkaRequests.listOffsets(FAILOVER, timestamp), 7, ListOffsetsResponseData.class)
                    .topics()
                    .get(0)
                    .partitions()
                    .get(0);
            transcript.add("ListOffsets after a failover, " + what + ": " + Errors.forCode(found.errorCode())
                    + " offset " + found.offset() + " of the " + (found.leaderEpoch() == 0 ? "first" : "current")
                    + " epoch");
        }
    }

    private static PartitionData fetch(String broker, long offset) {
        try (var socket = new KafkaSocket(broker)) {
            var request = KafkaRequests.fetch(TOPIC, Uuid.ZERO_UUID, offset).setRackId(RACK);
            return socket.call(request, 11, FetchResponseData.class)
                    .responses()
                    .get(0)
                    .partitions()
                    .get(0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Errors error(String broker, String topic, MemoryRecords records) {
        try (var socket = new KafkaSocket(broker)) {
            PartitionProduceResponse result = socket.call(
                            KafkaRequests.produce(topic, -1, records), 11, ProduceResponseData.class)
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
