package io.flotilla.mirror.check;

import com.google.common.collect.Iterables;
import io.flotilla.mirror.compare.Findings;
import io.flotilla.mirror.source.SourceCluster;
import io.flotilla.mirror.source.Sources;
import io.flotilla.mirror.source.Task;
import io.flotilla.model.id.Endpoint;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.Records;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;

/**
 * Finds stored records from before Kafka 0.11, which no config shows once message.format.version has been raised. Kafka
 * does not support lowering it, so a partition's first batch has its oldest format. Blocks.
 */
record FormatCheck(Task task, SourceCluster source, Function<Endpoint, Sources.Connection> brokers, Findings findings) {
    private static final String RESOURCE = "record formats";
    private static final long TIME_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);
    private static final int PARTITIONS_PER_FETCH = 50;
    private static final int PARTITION_BYTES = 20 << 10;
    private static final int WAIT_MS = 500;

    /** The last version with topic names. */
    private static final short FETCH_VERSION = 12;

    /** @param starts the log start offsets of the partitions that have records */
    void run(Collection<TopicDescription> topics, Map<TopicPartition, Long> starts) {
        Map<Endpoint, Map<TopicPartition, Long>> byLeader = new LinkedHashMap<>();
        for (TopicDescription topic : topics) {
            for (var info : topic.partitions()) {
                var partition = new TopicPartition(topic.name(), info.partition());
                Long start = starts.get(partition);
                if (start != null) {
                    var leader =
                            new Endpoint(info.leader().host(), info.leader().port());
                    byLeader.computeIfAbsent(leader, any -> new LinkedHashMap<>())
                            .put(partition, start);
                }
            }
        }
        long endNanos = task.clock().nanos() + TIME_NANOS_MAX;
        byLeader.forEach((leader, pending) -> findings.check(RESOURCE, () -> read(leader, pending, endNanos)));
    }

    private void read(Endpoint leader, Map<TopicPartition, Long> pending, long endNanos) {
        Sources.Connection connection = brokers.apply(leader);
        try {
            while (!pending.isEmpty() && task.clock().nanos() - endNanos < 0) {
                fetch(connection, pending);
            }
        } finally {
            connection.close();
        }
        if (!pending.isEmpty()) {
            findings.note(
                    RESOURCE,
                    "not checked in time for " + pending.size() + " partitions: "
                            + Iterables.limit(pending.keySet(), 20),
                    "if they may have records from before Kafka 0.11, check them with narrower --topics");
        }
    }

    /** Removes the partitions that the response decides. Only the first is sure to get a batch of any size. */
    private void fetch(Sources.Connection connection, Map<TopicPartition, Long> pending) {
        Map<TopicPartition, FetchRequest.PartitionData> wanted = new LinkedHashMap<>();
        for (var start : Iterables.limit(pending.entrySet(), PARTITIONS_PER_FETCH)) {
            wanted.put(
                    start.getKey(),
                    new FetchRequest.PartitionData(
                            Uuid.ZERO_UUID, start.getValue(), -1, PARTITION_BYTES, Optional.empty()));
        }
        TopicPartition first = wanted.keySet().iterator().next();
        var call = connection.send(FetchRequest.Builder.forConsumer(FETCH_VERSION, WAIT_MS, 1, wanted));
        try {
            Sources.Response response = source.get(call);
            ((FetchResponse) response.body())
                    .responseData(Map.of(), response.version())
                    .forEach((partition, data) -> {
                        Long start = pending.get(partition);
                        if (start != null && (check(partition, start, data) || partition.equals(first))) {
                            pending.remove(partition);
                        }
                    });
        } finally {
            var unused = call.thenAccept(response -> response.memory().release());
        }
    }

    /** Returns false if the response has neither a batch nor an error. */
    private boolean check(TopicPartition partition, long start, PartitionData data) {
        Errors error = Errors.forCode(data.errorCode());
        ByteBuffer batch =
                ((MemoryRecords) FetchResponse.recordsOrFail(data)).buffer().slice();
        if (error == Errors.TOPIC_AUTHORIZATION_FAILED) { // before Kafka 2.3, nothing else shows it
            reportUnreadable(partition.topic(), findings);
        } else if (error != Errors.NONE) {
            findings.note("partition " + partition, "its record format was not checked: " + error, "repeat the check");
        } else if (batch.limit() <= Records.MAGIC_OFFSET) {
            return false;
        } else if (batch.get(Records.MAGIC_OFFSET) < RecordBatch.MAGIC_VALUE_V2) {
            findings.blocking(
                    "partition " + partition,
                    "offset " + start + " has message format v" + batch.get(Records.MAGIC_OFFSET)
                            + ", from before Kafka 0.11, and a mirror needs v2",
                    "wait until those records expire, or exclude the topic and copy it with MirrorMaker 2");
        }
        return true;
    }

    static void reportUnreadable(String topic, Findings findings) {
        findings.blocking("topic " + topic, "the mirror's user may not read it", "allow it READ in the source");
    }
}
