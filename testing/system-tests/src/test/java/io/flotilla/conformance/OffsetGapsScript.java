package io.flotilla.conformance;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.serialization.StringSerializer;

/** Fetches across compacted and aborted batches, by a client that advances only over records, as kafka-go does. */
final class OffsetGapsScript extends KafkaScript {
    private static final String COMPACTED = "gaps-compacted";
    private static final String ABORTED = "gaps-aborted";
    private static final int MIB = 1 << 20;

    OffsetGapsScript() {
        super("offset-gaps");
    }

    @Override
    void run() throws Exception {
        var compaction =
                Map.of("cleanup.policy", "compact", "segment.bytes", "" + MIB, "min.cleanable.dirty.ratio", "0");
        admin.createTopics(List.of(
                        new NewTopic(COMPACTED, 1, (short) 1).configs(compaction), new NewTopic(ABORTED, 1, (short) 1)))
                .all()
                .get();
        compacted();
        aborted();
    }

    private void compacted() throws Exception {
        try (var producer = producer(Map.of())) {
            for (int i = 0; i < 20; i++) {
                producer.send(new ProducerRecord<>(COMPACTED, "key", "value")).get();
            }
            for (String key : List.of("fills the segment", "rolls it")) {
                producer.send(new ProducerRecord<>(COMPACTED, key, "x".repeat(600_000)))
                        .get();
            }
        }
        Await.until(
                "the key is compacted",
                TIMEOUT,
                () -> batches(fetch(COMPACTED, 0, MIB)).stream()
                        .noneMatch(batch -> batch.baseOffset() < 19 && !Iterables.isEmpty(batch)));
        read("one key written 20 times", COMPACTED, 22);
    }

    private void aborted() throws Exception {
        try (var aborted = producer(Map.of("transactional.id", "gaps-1"));
                var open = producer(Map.of("transactional.id", "gaps-2"))) {
            for (var producer : List.of(aborted, open)) {
                producer.initTransactions();
                producer.beginTransaction();
                producer.send(new ProducerRecord<>(ABORTED, "first")).get();
                producer.send(new ProducerRecord<>(ABORTED, "second")).get();
            }
            aborted.abortTransaction();
            read("two aborted batches before an open transaction", ABORTED, 2);
            open.commitTransaction();
            read("two aborted batches before a committed transaction", ABORTED, 6);
        }
    }

    private void read(String what, String topic, long end) {
        Await.until(
                "the last stable offset is " + end,
                TIMEOUT,
                () -> fetch(topic, 0, 1).lastStableOffset() == end);
        for (int maxBytes : List.of(MIB, 1)) {
            List<Long> committed = new ArrayList<>();
            int emptyBatches = 0;
            long position = 0;
            for (int fetches = 0; fetches < end && position < end; fetches++) {
                PartitionData partition = fetch(topic, position, maxBytes);
                for (RecordBatch batch : batches(partition)) {
                    batch.ensureValid();
                    if (Iterables.isEmpty(batch)) {
                        emptyBatches++;
                        continue;
                    }
                    position = batch.nextOffset();
                    if (!batch.isControlBatch()
                            && partition.abortedTransactions().stream()
                                    .noneMatch(aborted -> aborted.producerId() == batch.producerId())) {
                        batch.forEach(record -> committed.add(record.offset()));
                    }
                }
            }
            transcript.add(what + ", max bytes " + maxBytes + ": records " + committed + ", " + emptyBatches
                    + " empty batches, position " + position);
        }
    }

    private PartitionData fetch(String topic, long offset, int maxBytes) {
        FetchRequestData request = KafkaRequests.fetch(topic, Uuid.ZERO_UUID, offset)
                .setIsolationLevel(IsolationLevel.READ_COMMITTED.id())
                .setMaxBytes(maxBytes);
        try (var socket = new KafkaSocket(bootstrap)) {
            return socket.call(request, 10, FetchResponseData.class)
                    .responses()
                    .get(0)
                    .partitions()
                    .get(0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<RecordBatch> batches(PartitionData partition) {
        return Lists.newArrayList(FetchResponse.recordsOrFail(partition).batches());
    }

    private KafkaProducer<String, String> producer(Map<String, Object> overrides) {
        Map<String, Object> config = new HashMap<>(overrides);
        config.put("bootstrap.servers", bootstrap);
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }
}
