package io.flotilla.system.support;

import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** The Kafka requests of one producer id and epoch, for partition 0 of a topic. */
public record TransactionalRequests(String id, long producerId, int epoch) {
    private static final Pattern ERROR_CODE = Pattern.compile("[eE]rrorCode=(-?\\d+)");

    private static final Set<Errors> RETRIED = Set.of(
            Errors.CONCURRENT_TRANSACTIONS,
            Errors.COORDINATOR_LOAD_IN_PROGRESS,
            Errors.COORDINATOR_NOT_AVAILABLE,
            Errors.NOT_COORDINATOR,
            Errors.NOT_ENOUGH_REPLICAS,
            Errors.NOT_LEADER_OR_FOLLOWER);

    /** A producer that has no producer id yet. */
    public static TransactionalRequests of(String id) {
        return new TransactionalRequests(id, -1, -1);
    }

    /** Sends a request to a cluster's only broker, and repeats it while a client would. */
    public static <R extends ApiMessage> R call(KafkaSocket socket, ApiMessage request, int version, Class<R> type) {
        var response = new AtomicReference<R>();
        Supplier<String> attempt = () -> {
            try {
                response.set(socket.call(request, version, type));
            } catch (IOException e) {
                throw new AssertionError("no response to " + request, e);
            }
            return Collections.disjoint(errors(response.get()), RETRIED) ? "" : response.toString();
        };
        if (!attempt.get().isEmpty()) { // Await costs more than most requests
            Await.untilNoneMissing(Duration.ofSeconds(60), attempt);
        }
        return response.get();
    }

    /** The errors at every level of a response, sorted. */
    public static List<Errors> errors(ApiMessage response) {
        return ERROR_CODE
                .matcher(response.toString())
                .results()
                .map(code -> Errors.forCode(Short.parseShort(code.group(1))))
                .filter(error -> error != Errors.NONE)
                .sorted()
                .toList();
    }

    public TransactionalRequests withEpoch(int other) {
        return new TransactionalRequests(id, producerId, other);
    }

    public FindCoordinatorRequestData findCoordinator() {
        return KafkaRequests.findCoordinator(id, 4).setKeyType((byte) 1);
    }

    public InitProducerIdRequestData init(int timeoutMs) {
        return new InitProducerIdRequestData()
                .setTransactionalId(id)
                .setTransactionTimeoutMs(timeoutMs)
                .setProducerId(producerId)
                .setProducerEpoch((short) epoch);
    }

    /** For versions 0 to 3. */
    public AddPartitionsToTxnRequestData addPartitions(String... topics) {
        var request = new AddPartitionsToTxnRequestData()
                .setV3AndBelowTransactionalId(id)
                .setV3AndBelowProducerId(producerId)
                .setV3AndBelowProducerEpoch((short) epoch);
        for (String topic : topics) {
            request.v3AndBelowTopics()
                    .add(new AddPartitionsToTxnTopic().setName(topic).setPartitions(List.of(0)));
        }
        return request;
    }

    public ProduceRequestData produce(String topic, Uuid topicId, int sequence, String value) {
        var record = new SimpleRecord(System.currentTimeMillis(), null, value.getBytes(StandardCharsets.UTF_8));
        var batch =
                MemoryRecords.withTransactionalRecords(Compression.NONE, producerId, (short) epoch, sequence, record);
        return KafkaRequests.produce(topic, topicId, batch).setTransactionalId(id);
    }

    public AddOffsetsToTxnRequestData addOffsets(String group) {
        return new AddOffsetsToTxnRequestData()
                .setTransactionalId(id)
                .setProducerId(producerId)
                .setProducerEpoch((short) epoch)
                .setGroupId(group);
    }

    public TxnOffsetCommitRequestData commitOffset(String group, String topic, long offset) {
        var partition = new TxnOffsetCommitRequestPartition().setCommittedOffset(offset);
        return new TxnOffsetCommitRequestData()
                .setTransactionalId(id)
                .setProducerId(producerId)
                .setProducerEpoch((short) epoch)
                .setGroupId(group)
                .setTopics(
                        List.of(new TxnOffsetCommitRequestTopic().setName(topic).setPartitions(List.of(partition))));
    }

    public EndTxnRequestData end(boolean commit) {
        return new EndTxnRequestData()
                .setTransactionalId(id)
                .setProducerId(producerId)
                .setProducerEpoch((short) epoch)
                .setCommitted(commit);
    }

    public DescribeTransactionsRequestData describe() {
        return new DescribeTransactionsRequestData().setTransactionalIds(List.of(id));
    }

    public static DescribeProducersRequestData describeProducers(String topic, int partition) {
        var request = new DescribeProducersRequestData();
        request.topics()
                .add(new DescribeProducersRequestData.TopicRequest()
                        .setName(topic)
                        .setPartitionIndexes(List.of(partition)));
        return request;
    }
}
