package io.flotilla.broker.replication.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.RemoteSettings.Scrub;
import io.flotilla.broker.remote.tiering.RemoteObjectFormat;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.model.image.RemoteGenerations;
import io.flotilla.model.image.TopicTiering;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.proto.internal.v1.RemoteChunk;
import io.flotilla.proto.internal.v1.RemoteFooter;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.pcollections.TreePMap;

/** Tiered objects that are lost or corrupt. A batch has one record, a segment four batches, and an object ten. */
class DamagedObjectsTest {
    private static final TopicTiering TIERED = new TopicTiering(1, TreePMap.empty());
    private static final String NO_LOCAL = "local.retention.bytes=1";
    private static final Scrub FAST = new Scrub(1 << 30, 1_000);

    private TieringFixture remote = new TieringFixture();
    private PartitionFixture leader = replica();

    @ParameterizedTest
    @ValueSource(strings = {"lost", "shorter", "longer", "swapped"})
    void anObjectIsUploadedAgainBeforeItsLocalCopyIsDeleted(String fault) {
        upload(55);
        Map<String, byte[]> uploaded = new TreeMap<>(remote.store.objects);
        byte[] bytes = uploaded.get(key(2));
        objects()
                .replaceAll(
                        object -> object.toBuilder().setCommittedAtCheckpoint(3).build());
        switch (fault) {
            case "lost" -> remote.store.objects.remove(key(2));
            case "shorter" -> remote.store.objects.put(key(2), Arrays.copyOf(bytes, bytes.length - 1));
            case "longer" -> remote.store.objects.put(key(2), Arrays.copyOf(bytes, bytes.length + 1));
            default -> remote.store.objects.put(key(2), uploaded.get(key(3)));
        }

        tier(NO_LOCAL);

        assertThat(remote.store.objects).containsAllEntriesOf(uploaded);
        assertThat(leader.log().logStart()).isEqualTo(52);
        assertThat(replaced()).isEqualTo(1);
        assertThat(damaged()).isZero();
    }

    @Test
    void localRetentionCostsOneRequestForEachObject() {
        upload(55);
        assertThat(remote.store.gets).isZero();

        for (int bytes = 50_000; bytes > 0; bytes -= 3_000) {
            tier("local.retention.bytes=" + bytes);
        }

        assertThat(leader.log().logStart()).isEqualTo(52);
        assertThat(remote.store.gets).isEqualTo(objects().size());
    }

    @Test
    void uploadedRecordsStayLocalWhileTheStoreIsDown() {
        upload(50);
        remote.storeDown = true;
        tier(NO_LOCAL);
        remote.intervals(60);
        assertThat(leader.log().logStart()).isZero();
        assertThat(remote.store.gets).isLessThan(20);
        assertThat(damaged()).isZero();
        assertThat(remote.manager.stats().get("orders").lagNanos()).isGreaterThan(55_000 * PartitionFixture.MS);

        remote.storeDown = false;
        remote.intervals(12);
        assertThat(leader.log().logStart()).isEqualTo(48);
    }

    @Test
    void aNewLeaderWithOtherSegmentsWritesTheSameBytes() {
        remote = new TieringFixture(4 << 20, Scrub.OFF);
        PartitionFixture next = replica();
        remote.configure(leader, TopicTiering.NONE, "segment.bytes=700000");
        remote.configure(next, TopicTiering.NONE, "segment.bytes=1300000");
        produce(leader, 50, 100_000);
        produce(next, 50, 100_000);
        tier();
        byte[] lost = remote.store.objects.remove(key(0));

        leader.follows(2, 8);
        leader = next.leadsWith(8, 0, 1, 1);
        tier(NO_LOCAL);

        assertThat(Arrays.equals(remote.store.objects.get(key(0)), lost)).isTrue();
        assertThat(leader.log().logStart()).isPositive();
    }

    /** Version 0.4.0 ended chunks with the uploader's segments, so its footers can have another length. */
    @ParameterizedTest
    @ValueSource(ints = {-3, -1, 1, 2, 3, 40, 131})
    void aReplacementHasTheFooterLengthThatTheManifestStates(int difference) {
        remote = new TieringFixture(4 << 20, Scrub.OFF);
        produce(leader, 50, 100_000);
        tier();
        RemoteObject object = objects().get(0).toBuilder()
                .setFooterBytes(objects().get(0).getFooterBytes() + difference)
                .build();
        objects().set(0, object);
        remote.store.objects.remove(key(0));

        tier(NO_LOCAL);

        byte[] bytes = remote.store.objects.get(key(0));
        assertThat(bytes).hasSize(object.getSizeBytes() + object.getFooterBytes());
        RemoteFooter footer =
                RemoteObjectFormat.decodeFooter(Arrays.copyOfRange(bytes, object.getSizeBytes(), bytes.length), "");
        assertThat(footer.getTopic()).isEqualTo("orders");
        assertThat(footer.getChunksList().stream()
                        .mapToInt(RemoteChunk::getSizeBytes)
                        .sum())
                .isEqualTo(object.getSizeBytes());
        assertThat(damaged()).isZero();
    }

    @Test
    void aReplicaWithOtherBatchesWritesNothingAndKeepsItsRecordsUntilTheObjectIsBack() {
        upload(50);
        byte[] lost = remote.store.objects.remove(key(1));
        int puts = remote.store.puts;
        leader.follows(2, 8);
        leader = replica();
        produce(leader, 50, 897);

        leader.leadsWith(8, 0, 1, 1);
        tier(NO_LOCAL);
        assertThat(remote.store.puts).isEqualTo(puts);
        assertThat(leader.log().logStart()).isEqualTo(8);
        assertThat(damaged()).isEqualTo(1);

        remote.store.objects.put(key(1), lost);
        remote.intervals(10);
        assertThat(damaged()).isZero();
        assertThat(leader.log().logStart()).isEqualTo(48);
    }

    @Test
    void anInheritedObjectIsReplacedOnlyOnceItsGenerationIsAdopted() {
        upload(50);
        remote.generations = new RemoteGenerations("1-b", List.of("0-a"), List.of());
        byte[] lost = remote.store.objects.remove(key(0));

        tier(NO_LOCAL);
        assertThat(remote.store.objects).doesNotContainKey(key(0));
        assertThat(leader.log().logStart()).isZero();
        assertThat(damaged()).isEqualTo(1);

        remote.generations = new RemoteGenerations("1-b", List.of(), List.of("0-a"));
        remote.intervals(10);
        assertThat(remote.store.objects.get(key(0))).isEqualTo(lost);
        assertThat(leader.log().logStart()).isEqualTo(48);
    }

    @Test
    void aDeposedLeaderDoesNotReportAnObjectThatItsSuccessorHasDeleted() {
        upload(50);
        remote.generations = new RemoteGenerations("1-b", List.of("0-a"), List.of());
        remote.store.objects.remove(key(0));
        tier(NO_LOCAL);

        objects().remove(0);
        remote.intervals(10);

        assertThat(damaged()).isZero();
    }

    @Test
    void theScrubReplacesAnObjectWhicheverByteIsWrong() {
        remote = new TieringFixture(300, FAST);
        produce(leader, 3, 10);
        tier();
        byte[] good = remote.store.objects.get(key(0));

        for (int position = 0; position < good.length; position++) {
            byte[] bad = good.clone();
            bad[position] ^= (byte) (1 << position % 8);
            remote.store.objects.put(key(0), bad);
            remote.intervals(4);
            assertThat(remote.store.objects.get(key(0))).as("byte " + position).isEqualTo(good);
        }
        assertThat(replaced()).isEqualTo(good.length);
    }

    @Test
    void aNewObjectIsScrubbedWithoutWaitingForTheNextPass() {
        remote = new TieringFixture(TieringFixture.OBJECT_BYTES, new Scrub(1 << 20, 86_400_000));
        upload(20);
        remote.intervals(5);
        produce(leader, 10, 898);
        remote.settle();
        remote.store.objects.remove(key(2));

        remote.intervals(3);
        assertThat(remote.store.objects).containsKey(key(2));

        int gets = remote.store.gets;
        remote.intervals(30);
        assertThat(remote.store.gets).isEqualTo(gets);
    }

    @Test
    void damagedHistoryIsReportedUntilItIsPutBackOrDeleted() {
        remote = new TieringFixture(TieringFixture.OBJECT_BYTES, FAST);
        upload(50);
        tier(NO_LOCAL);
        byte[] good = remote.store.objects.get(key(2)).clone();
        remote.store.objects.get(key(2))[500] ^= 1;
        remote.store.objects.remove(key(0));
        remote.intervals(20);
        assertThat(damaged()).isEqualTo(2);

        produce(leader, 10, 898);
        remote.store.objects.put(key(2), good);
        remote.intervals(30);
        assertThat(damaged()).isEqualTo(1);
        assertThat(leader.log().logStart()).isEqualTo(56);

        leader.deletesBelow(10, 1_000);
        remote.intervals(2);
        assertThat(damaged()).isZero();
        assertThat(replaced()).isZero();
    }

    @Test
    void aLostHistoryTakesBoundedMemoryAndIsReportedUntilItsLastObjectIsBack() {
        remote = new TieringFixture(TieringFixture.OBJECT_BYTES, new Scrub(1 << 30, 86_400_000));
        upload(400);
        tier(NO_LOCAL);
        remote.intervals(10);
        Map<String, byte[]> uploaded = new TreeMap<>(remote.store.objects);
        remote.store.objects.keySet().removeIf(key -> !key.equals(key(39)));
        leader.leadsWith(8, 0, 1, 1);
        remote.intervals(60);
        assertThat(damaged()).isEqualTo(16);

        uploaded.remove(key(20));
        remote.store.objects.putAll(uploaded);
        remote.intervals(120);
        assertThat(damaged()).isEqualTo(1);
    }

    @Test
    void theScrubKeepsItsRateAndCoversEveryObjectAlthoughNoLeaderFinishesAPass() {
        remote = new TieringFixture(100_000, new Scrub(100_000, 86_400_000));
        produce(leader, 20, 100_000);
        tier("local.retention.bytes=1000000");
        Set<String> read = new TreeSet<>();
        remote.store.refuses = key -> {
            read.add(key);
            return false;
        };
        long bytes = remote.store.bytesRead;

        for (int epoch = 8; epoch < 58; epoch++) {
            leader.leadsWith(epoch, 0, 1, 1);
            remote.intervals(4);
        }

        assertThat(read).isEqualTo(remote.store.objects.keySet()).hasSize(20);
        assertThat(remote.store.bytesRead - bytes).isLessThanOrEqualTo(201 * 100_000);
    }

    private long damaged() {
        return remote.manager.stats().get("orders").damagedObjects();
    }

    private long replaced() {
        return remote.manager.replacedObjects();
    }

    private void upload(int batches) {
        produce(leader, batches, 898);
        tier();
        assertThat(objects().get(1).getBaseOffset()).isEqualTo(10);
    }

    private void tier(String... configs) {
        remote.configure(leader, TIERED, configs);
        remote.intervals(3);
    }

    private List<RemoteObject> objects() {
        return remote.manifest(1).objects;
    }

    private String key(int index) {
        return ObjectKeys.of("cluster", leader.partition.id(), objects().get(index));
    }

    private PartitionFixture replica() {
        PartitionFixture replica = PartitionFixture.synced().leadsWith(7, 0, 1, 1);
        remote.configure(replica, TopicTiering.NONE);
        return replica;
    }

    private static void produce(PartitionFixture replica, int batches, int valueBytes) {
        for (int i = 0; i < batches; i++) {
            var batch = new RecordBatchBuilder(Codec.NONE, 0).add(replica.clock.wallMs(), null, new byte[valueBytes]);
            replica.produce(Acks.ALL, batch.build()).get();
        }
    }
}
