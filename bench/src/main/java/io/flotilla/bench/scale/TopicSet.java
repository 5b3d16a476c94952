package io.flotilla.bench.scale;

import com.google.common.collect.Lists;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** Topics that are written, read and truncated together, and their acknowledged records. Used by one thread. */
final class TopicSet {
    /** Kafka's controller writes at most 10,000 records for a request. */
    private static final int REQUEST_TOPICS = 50;

    private static final int REQUEST_PARTITIONS = 5_000;
    private static final int VALUE_BYTES = 100;
    private static final int FETCH_BYTES = 1 << 20;
    private static final int TIMESTAMP_STEP_MS = 10;

    private final Admin admin;
    private final Router router;
    private final Deadline deadline;
    private final List<NewTopic> topics;
    private final List<TopicPartition> partitions = new ArrayList<>();

    /** In offset order. A retried append can leave a duplicate between them. */
    private final Map<TopicPartition, List<Acknowledged>> acknowledged = new HashMap<>();

    /** Of the last append. In the past, so that a short retention applies at once. */
    private long timestampMs = new SystemClock().wallMs() - Duration.ofDays(1).toMillis();

    private record Acknowledged(long offset, long timestampMs) {}

    TopicSet(Admin admin, Router router, Deadline deadline, List<NewTopic> topics) {
        this.admin = admin;
        this.router = router;
        this.deadline = deadline;
        this.topics = topics;
        for (NewTopic topic : topics) {
            int count = topic.numPartitions() > 0
                    ? topic.numPartitions()
                    : topic.replicasAssignments().size();
            IntStream.range(0, count).forEach(index -> partitions.add(new TopicPartition(topic.name(), index)));
        }
    }

    List<TopicPartition> partitions() {
        return partitions;
    }

    /** Returns once every partition is served. */
    void create() throws IOException {
        for (List<NewTopic> chunk : Lists.partition(topics, REQUEST_TOPICS)) {
            deadline.await(admin.createTopics(chunk).all(), "CreateTopics");
        }
        awaitServed();
    }

    void setRetentionMs(String value) throws IOException {
        var change = new AlterConfigOp(new ConfigEntry("retention.ms", value), AlterConfigOp.OpType.SET);
        Map<ConfigResource, Collection<AlterConfigOp>> changes = new HashMap<>();
        topics.forEach(
                topic -> changes.put(new ConfigResource(ConfigResource.Type.TOPIC, topic.name()), List.of(change)));
        deadline.await(admin.incrementalAlterConfigs(changes).all(), "IncrementalAlterConfigs");
    }

    void delete() throws IOException {
        deadline.await(
                admin.deleteTopics(topics.stream().map(NewTopic::name).toList()).all(), "DeleteTopics");
    }

    /** Appends a record to each partition with acks=all. With {@code segment.ms=1}, each starts a segment. */
    void append() throws IOException {
        timestampMs += TIMESTAMP_STEP_MS;
        Router.Encoder encoder = led -> {
            var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(deadline.remainingMs());
            led.forEach((topic, all) -> request.topicData()
                    .add(new TopicProduceData()
                            .setName(topic)
                            .setPartitionData(all.stream().map(this::batch).toList())));
            return request;
        };
        Router.Decoder decoder = response -> ((ProduceResponseData) response)
                .responses().stream()
                        .flatMap(topic -> topic.partitionResponses().stream()
                                .map(each -> new Router.Reply(
                                        topic.name(),
                                        each.index(),
                                        each.errorCode(),
                                        partition -> acknowledge(partition, each.baseOffset()))));
        router.callLeaders(partitions, REQUEST_PARTITIONS, encoder, decoder);
    }

    private PartitionProduceData batch(TopicPartition partition) {
        var record = new SimpleRecord(timestampMs, value(partition, timestampMs));
        return new PartitionProduceData()
                .setIndex(partition.partition())
                .setRecords(MemoryRecords.withRecords(Compression.NONE, record));
    }

    private static byte[] value(TopicPartition partition, long timestampMs) {
        return Arrays.copyOf((partition + "@" + timestampMs).getBytes(StandardCharsets.UTF_8), VALUE_BYTES);
    }

    private boolean acknowledge(TopicPartition partition, long offset) {
        if (offset < endOffset(partition)) {
            throw new IllegalStateException(partition + " acknowledged offset " + offset + " twice");
        }
        return acknowledged(partition).add(new Acknowledged(offset, timestampMs));
    }

    private List<Acknowledged> acknowledged(TopicPartition partition) {
        return acknowledged.computeIfAbsent(partition, key -> new ArrayList<>(2));
    }

    private long endOffset(TopicPartition partition) {
        List<Acknowledged> records = acknowledged(partition);
        return records.isEmpty() ? 0 : records.get(records.size() - 1).offset() + 1;
    }

    /** Waits until each high watermark is past the acknowledged records. */
    void awaitServed() throws IOException {
        awaitOffsets(ListOffsetsRequest.LATEST_TIMESTAMP);
    }

    /** Waits until each log start offset is past the acknowledged records. */
    void awaitEmpty() throws IOException {
        awaitOffsets(ListOffsetsRequest.EARLIEST_TIMESTAMP);
    }

    private void awaitOffsets(long timestamp) throws IOException {
        Function<TopicPartition, ListOffsetsPartition> entry = partition -> new ListOffsetsPartition()
                .setPartitionIndex(partition.partition())
                .setTimestamp(timestamp);
        Router.Encoder encoder = led -> {
            var request = new ListOffsetsRequestData().setReplicaId(ListOffsetsRequest.CONSUMER_REPLICA_ID);
            led.forEach((topic, all) -> request.topics()
                    .add(new ListOffsetsTopic()
                            .setName(topic)
                            .setPartitions(all.stream().map(entry).toList())));
            return request;
        };
        Router.Decoder decoder = response -> ((ListOffsetsResponseData) response)
                .topics().stream()
                        .flatMap(topic -> topic.partitions().stream()
                                .map(each -> new Router.Reply(
                                        topic.name(),
                                        each.partitionIndex(),
                                        each.errorCode(),
                                        partition -> each.offset() >= endOffset(partition))));
        router.callLeaders(partitions, Router.POLL_PARTITIONS, encoder, decoder);
    }

    /** Deletes all acknowledged records. */
    void deleteRecords() throws IOException {
        Function<TopicPartition, DeleteRecordsPartition> entry = partition -> new DeleteRecordsPartition()
                .setPartitionIndex(partition.partition())
                .setOffset(endOffset(partition));
        Router.Encoder encoder = led -> {
            var request = new DeleteRecordsRequestData().setTimeoutMs(deadline.remainingMs());
            led.forEach((topic, all) -> request.topics()
                    .add(new DeleteRecordsTopic()
                            .setName(topic)
                            .setPartitions(all.stream().map(entry).toList())));
            return request;
        };
        Router.Decoder decoder = response -> ((DeleteRecordsResponseData) response)
                .topics().stream()
                        .flatMap(topic -> topic.partitions().stream()
                                .map(each -> new Router.Reply(
                                        topic.name(),
                                        each.partitionIndex(),
                                        each.errorCode(),
                                        partition -> each.lowWatermark() == endOffset(partition))));
        router.callLeaders(partitions, REQUEST_PARTITIONS, encoder, decoder);
    }

    /** Reads every acknowledged record, and compares its offset and value. */
    void verify() throws IOException {
        Map<TopicPartition, Queue<Acknowledged>> queues = new HashMap<>();
        Function<TopicPartition, Queue<Acknowledged>> unread =
                partition -> queues.computeIfAbsent(partition, key -> new ArrayDeque<>(acknowledged(key)));
        var verified = new AtomicInteger();
        Function<TopicPartition, FetchPartition> entry = partition -> new FetchPartition()
                .setPartition(partition.partition())
                .setFetchOffset(unread.apply(partition).element().offset())
                .setPartitionMaxBytes(FETCH_BYTES);
        Router.Encoder encoder = led -> {
            var request = new FetchRequestData().setMinBytes(1).setMaxWaitMs(500);
            led.forEach((topic, all) -> request.topics()
                    .add(new FetchTopic()
                            .setTopic(topic)
                            .setPartitions(all.stream().map(entry).toList())));
            return request;
        };
        Router.Decoder decoder = response -> ((FetchResponseData) response)
                .responses().stream()
                        .flatMap(topic -> topic.partitions().stream()
                                .map(each -> new Router.Reply(
                                        topic.topic(), each.partitionIndex(), each.errorCode(), partition -> {
                                            verified.addAndGet(consume(partition, each, unread.apply(partition)));
                                            return true;
                                        })));
        List<TopicPartition> pending = new ArrayList<>(partitions);
        while (!pending.isEmpty()) {
            router.callLeaders(pending, Router.POLL_PARTITIONS, encoder, decoder);
            pending.removeIf(partition -> unread.apply(partition).isEmpty());
            // A full response omits some partitions, so only a pass without any record waits.
            if (verified.getAndSet(0) == 0) {
                deadline.backOff(pending.size() + " partitions do not return their records");
            }
        }
    }

    /** Removes the fetched records from {@code unread}, and returns their number. */
    private static int consume(
            TopicPartition partition, FetchResponseData.PartitionData fetched, Queue<Acknowledged> unread) {
        int before = unread.size();
        for (var record : FetchResponse.recordsOrFail(fetched).records()) {
            if (!unread.isEmpty() && record.offset() >= unread.element().offset()) {
                Acknowledged expected = unread.remove();
                if (record.offset() != expected.offset()
                        || !ByteBuffer.wrap(value(partition, expected.timestampMs()))
                                .equals(record.value())) {
                    throw new IllegalStateException(partition + " lost the record at offset " + expected.offset());
                }
            }
        }
        return before - unread.size();
    }
}
