package io.flotilla.server.backup.topic;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.broker.coordinator.manifest.SavedManifests;
import io.flotilla.broker.remote.backup.SavedLogs;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.TransactionMarker;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.proto.internal.v1.SavedLog;
import io.flotilla.proto.internal.v1.StoredTransaction;
import io.flotilla.server.remote.ObjectStoreClient;
import io.flotilla.system.support.RemoteFixture;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A checkpoint can fall between a transaction's commit and its markers. */
class SavedPartitionTest {
    private static final ObjectKeys KEYS = new ObjectKeys("shop", "0-a");
    private static final ByteString TOPIC = ByteString.copyFromUtf8("0123456789abcdef");
    private static final long PRODUCER = 7;

    @TempDir
    Path bucket;

    private final ByteArrayOutputStream log = new ByteArrayOutputStream();
    private long end;

    @Test
    void decidedTransactionIsCommittedWithoutItsMarker() throws Exception {
        record("aborted");
        marker(1, false);
        record("decided");

        assertThat(committed(decided(2, 0))).containsExactly("decided");
        assertThat(committed(decided(2, 1)))
                .as("the decision is for another partition")
                .isEmpty();
        assertThat(committed(Map.of())).isEmpty();
    }

    @Test
    void decisionWhoseMarkerIsSavedDoesNotCommitTheNextTransaction() throws Exception {
        record("decided");
        marker(1, true);
        record("open");

        assertThat(committed(decided(1, 0))).containsExactly("decided");
    }

    private static Map<Long, StoredTransaction> decided(long number, int partition) {
        var transaction = StoredTransaction.newBuilder().setNumber(number);
        transaction.getProducerBuilder().setId(PRODUCER);
        transaction
                .getParticipantsBuilder()
                .addPartitionsBuilder()
                .setTopicId(TOPIC)
                .addPartitions(partition);
        return Map.of(PRODUCER, transaction.build());
    }

    private void record(String value) throws IOException {
        ByteBuffer batch = new RecordBatchBuilder(Codec.NONE, 100)
                .producer(PRODUCER, 0, 0)
                .add(1, null, value.getBytes(UTF_8))
                .build()
                .slice();
        BatchPatch.transactional(BatchView.at(batch, 0), true);
        append(batch);
    }

    private void marker(long number, boolean commit) throws IOException {
        append(new TransactionMarker(PRODUCER, 0, commit, 0, 0, number, end - 1).encode(1));
    }

    private void append(ByteBuffer batch) throws IOException {
        BatchPatch.assign(BatchView.at(batch, 0), end++, 0, 1);
        ByteString.copyFrom(batch).writeTo(log);
    }

    private List<String> committed(Map<Long, StoredTransaction> decided) throws Exception {
        var crc = new CRC32C();
        crc.update(log.toByteArray());
        var saved = SavedLog.newBuilder().setTopicId(TOPIC).setEndOffset(end);
        saved.addBatchesBuilder()
                .setNextOffset(end)
                .getRangeBuilder()
                .setName("pack")
                .setSizeBytes(log.size())
                .setCrc32C((int) crc.getValue());
        List<String> values = new ArrayList<>();
        try (ObjectStoreClient store = RemoteFixture.open(bucket, note -> {})) {
            store.put(KEYS.backup() + "pack", log.toByteArray()).join();
            var source = new SavedLogs(store, KEYS);
            SavedManifests none = SavedManifests.replay(source, List.of(), MetadataImage.EMPTY)
                    .join();
            new SavedPartition(source, saved.build(), none, decided).forEach(0, (batch, committed) -> {
                for (RecordReader record = RecordReader.of(batch); committed && record.next(); ) {
                    values.add(new String(record.valueBytes(), UTF_8));
                }
                return true;
            });
        }
        return values;
    }
}
