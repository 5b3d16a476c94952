package io.flotilla.broker.coordinator.manifest;

import static io.flotilla.broker.coordinator.manifest.ManifestFixture.FIRST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.coordinator.manifest.core.ManifestCore;
import io.flotilla.broker.coordinator.manifest.core.PageTask;
import io.flotilla.broker.remote.backup.SavedLogs;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.proto.internal.v1.ManifestRequest;
import io.flotilla.proto.internal.v1.ObjectRange;
import io.flotilla.proto.internal.v1.RemoteObject;
import io.flotilla.proto.internal.v1.SavedBatches;
import io.flotilla.proto.internal.v1.SavedLog;
import io.flotilla.proto.internal.v1.TrimManifest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

/** A saved shard that ends with a filler. Its manifest starts at offset 15, inside a page of four objects. */
class SavedManifestsTest {
    private final ManifestFixture shard = new ManifestFixture();
    private final ObjectKeys keys = shard.keys(FIRST);
    private final ManifestCore core = new ManifestCore(Long.MAX_VALUE);
    private final List<RemoteObject> objects = new ArrayList<>();
    private final SavedLog.Builder log = SavedLog.newBuilder();
    private final SavedManifests saved;

    SavedManifestsTest() {
        core.onMetadata(shard.broker.atFeatureLevel(FeatureRange.MANIFEST_PAGES).image());
        send(ManifestRequest.newBuilder().setOpen(true));
        for (long base = 0; base < 60; base += 10) {
            objects.add(shard.upload(base, base + 10));
            send(ManifestRequest.newBuilder().setCommit(objects.get(objects.size() - 1)));
        }
        var write = (PageTask.Write) core.planPages(2, 4, 1, () -> 7).get(0);
        core.addPage(
                write, shard.pages.write(shard.id, FIRST, 7, write.objects()).join(), write.objects());
        send(ManifestRequest.newBuilder().setTrim(TrimManifest.newBuilder().setStartOffset(15)));

        var records = new RecordBatchBuilder(Codec.NONE, 1_024);
        core.takeRecords().forEach(record -> records.add(0, record.key(), record.value()));
        BatchView batch = BatchView.at(records.build(), 0);
        BatchPatch.assign(batch, 0, 1, 0);
        ByteBuffer filler = BatchRewrite.filler(batch, 99);
        BatchPatch.beginAt(BatchView.at(filler, 0), batch.nextOffset());
        save("records", batch.entry());
        save("filler", filler);
        saved = SavedManifests.replay(new SavedLogs(shard.store, keys), List.of(log.build()), shard.broker.image())
                .join();
    }

    @Test
    void theObjectsFromTheStartOffsetComeInPieces() {
        assertThat(saved.summary(shard.partition).getStartOffset()).isEqualTo(15);
        assertThat(saved.objectsFrom(shard.partition, 0).join()).isEqualTo(objects.subList(1, 4));
        assertThat(saved.objectsFrom(shard.partition, 40).join()).isEqualTo(objects.subList(4, 6));
        assertThat(saved.objectsFrom(shard.partition, 60).join()).isEmpty();
        assertThat(saved.objectsFrom(new PartitionId(shard.partition.topic(), 1), 0)
                        .join())
                .isEmpty();
    }

    @Test
    void aLostPageCanBeSkippedAndMakesNoObjectAnOrphan() {
        String orphan = shard.key(shard.upload(20, 30));
        List<ObjectKeys.Tiered> listed = shard.bucket.stream()
                .filter(key -> key.startsWith(keys.logs()))
                .map(key -> keys.parse(key).orElseThrow())
                .toList();
        assertThat(saved.unnamedObjects(listed).join()).containsExactly(orphan);

        shard.bucket.removeAll(shard.pageKeys());

        assertThat(saved.unnamedObjects(listed).join()).isEmpty();
        assertThatThrownBy(saved.objectsFrom(shard.partition, 15)::join).hasMessageContaining("is missing");
        assertThat(saved.offsetAfterPage(shard.partition, 15)).isEqualTo(40);
    }

    private void send(ManifestRequest.Builder request) {
        core.handle(request.setId(shard.id).setLeaderEpoch(1).build());
    }

    private void save(String name, ByteBuffer batches) {
        byte[] bytes = new byte[batches.remaining()];
        batches.get(bytes);
        var crc = new CRC32C();
        crc.update(bytes);
        shard.store.objects.put(keys.backup() + name, bytes);
        log.addBatches(SavedBatches.newBuilder()
                .setRange(ObjectRange.newBuilder()
                        .setName(name)
                        .setSizeBytes(bytes.length)
                        .setCrc32C((int) crc.getValue())));
    }
}
