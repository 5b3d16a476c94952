package io.flotilla.broker.remote.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.RemoteGenerations;
import io.flotilla.sim.disk.SimulatedDisk;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StoreAgreementTest {
    private static final ObjectKeys KEYS = new ObjectKeys("c1", "0-a");
    private static final int POLL_MS = 200;
    private static final int INTERVAL_MS = 2_000;
    private static final long WAIT_MS = TimeUnit.NANOSECONDS.toMillis(StoreAgreement.WAIT_NANOS);

    private final SimulatedLoop loop = new SimulatedLoop();
    private final MemoryStore old = new MemoryStore();
    private final MemoryStore copy = new MemoryStore();
    private final Map<Integer, StoreAgreement> running = new TreeMap<>();
    private final Map<Integer, Long> disks = new TreeMap<>();
    private MetadataImage image = Cluster.threeBrokers();
    private int uploads;

    @BeforeEach
    void startThreeBrokers() {
        change(new MetadataRecord.FeatureLevelSet(FeatureRange.STORE_AGREEMENT));
        change(new MetadataRecord.RemoteGenerationsSet(new RemoteGenerations("0-a", List.of(), List.of())));
        List.of(1, 2, 3).forEach(id -> start(id, old));
        pass(1_000);
        running.keySet().forEach(id -> assertThat(upload(id)).isCompleted());
        pass(2 * INTERVAL_MS);
    }

    @Test
    void restartDelaysWritesForThreePollsAndFailsNone() {
        start(1, old);
        List<CompletableFuture<?>> writes = List.of(upload(1), upload(2), upload(3));
        assertThat(writes).noneMatch(CompletableFuture::isDone);
        assertThat(running.get(1).isEstablished()).isFalse();

        pass(3 * POLL_MS);

        assertThat(writes).allSatisfy(write -> assertThat(write).isCompleted());
    }

    @Test
    void deadBrokerDelaysNothing() {
        running.remove(1);
        assertThat(upload(2)).isCompleted();
        stop(1);
        assertThat(upload(2)).isCompleted();
    }

    @Test
    void brokerThatDiesWhileJoiningDelaysWritesUntilItIsFenced() {
        start(1, old);
        running.remove(1);
        CompletableFuture<?> write = upload(2);
        pass(3_000);
        stop(1);
        pass(3 * POLL_MS);

        assertThat(write).isCompleted();
    }

    @Test
    void brokersWithDifferentStoresNeitherUploadNorDelete() {
        copyObjects();
        start(1, copy);
        CompletableFuture<?> early = upload(2);
        pass(WAIT_MS + 1_000);

        assertThatThrownBy(early::join).hasMessageContainingAll("broker 2 uploads and deletes nothing", "brokers [1]");
        assertThatThrownBy(upload(1)::join).hasMessageContainingAll("brokers [2, 3]", "remote.storage.uri");
        assertThat(running.get(3).guardedStore().delete(KEYS.logs() + 0)).isCompletedExceptionally();
        assertThat(old.objects).containsKey(KEYS.logs() + 0);
        assertThat(running.get(3).guardedStore().list(KEYS.logs(), "").join()).hasSize(3);
    }

    @Test
    void continuousCopyDoesNotPassForTheSameStore() {
        copyObjects();
        start(1, copy);
        for (int i = 0; i < 10; i++) {
            pass(POLL_MS);
            copyObjects();
            assertThat(running.values()).noneMatch(StoreAgreement::permitsWrites);
        }
    }

    @Test
    void fencedBrokerThatReturnsWithAnotherStoreStopsWrites() {
        copyObjects();
        start(1, copy);
        fence(1, true);
        pass(1_000);
        assertThat(upload(2)).isCompleted();

        copyObjects();
        fence(1, false);
        pass(1_000);

        assertThat(running.values()).noneMatch(StoreAgreement::permitsWrites);
    }

    @Test
    void outdatedCopyIsRefusedUntilItIsCompleted() {
        copyObjects();
        assertThat(upload(3)).isCompleted();
        pass(INTERVAL_MS + POLL_MS);
        List.of(1, 2, 3).forEach(id -> start(id, copy));
        pass(WAIT_MS + 1_000);
        assertThatThrownBy(upload(3)::join).hasMessageContaining("lacks objects that this broker has uploaded");
        assertThatThrownBy(upload(1)::join).hasMessageContaining("brokers [3]");

        copyObjects();
        pass(1_000);

        running.keySet().forEach(id -> assertThat(upload(id)).isCompleted());
    }

    @Test
    void storeThatIsReplacedUnderARunningBrokerIsRefusedUntilTheLossIsAccepted() {
        stop(2);
        stop(3);
        pass(1_000);
        old.objects.clear();
        pass(TimeUnit.NANOSECONDS.toMillis(StoreAgreement.RECHECK_NANOS) + WAIT_MS + 1_000);
        String message =
                upload(1).handle((done, failure) -> failure.getMessage()).join();

        old.add(message.replaceFirst(".*create memory://(\\S+) with any content", "$1"));
        pass(1_000);

        assertThat(upload(1)).isCompleted();
    }

    @Test
    void uploadBeforeAShutdownRaisesTheVersionAtOnce() {
        assertThat(upload(1)).isCompleted();
        pass(POLL_MS);
        long before = disks.get(1);
        assertThat(upload(1)).isCompleted();
        change(new MetadataRecord.BrokerSet(
                image.brokers().broker(1).orElseThrow().withShuttingDown(true)));
        pass(POLL_MS);

        assertThat(disks.get(1)).isEqualTo(before + 1);
    }

    @Test
    void failedAndDelayedRequestsLeaveOneKeyPerBrokerAndNoFalseAlarm() {
        old.delays = key -> key.contains("/agreement/");
        assertThat(upload(1)).isCompleted();
        pass(2 * INTERVAL_MS);
        old.delays = key -> false;
        old.losesResponse = key -> key.contains("/agreement/");
        pass(INTERVAL_MS);
        old.losesResponse = key -> false;
        pass(INTERVAL_MS);
        old.objects.putAll(old.delayed);

        start(1, old);
        pass(1_000);

        assertThat(upload(1)).isCompleted();
        assertThat(disks.get(1)).isGreaterThan(1);
        assertThat(old.list(KEYS.agreement(), "").join()).hasSize(3);
    }

    @Test
    void idleClusterWritesNothing() {
        int puts = old.puts;
        pass(300_000);

        assertThat(old.puts).isEqualTo(puts);
    }

    @Test
    void earlierFeatureLevelNeedsNoAgreement() {
        change(new MetadataRecord.FeatureLevelSet(FeatureRange.STORE_AGREEMENT - 1));
        start(1, copy);
        pass(1_000);

        assertThat(copy.objects).isEmpty();
        assertThat(upload(1)).isCompleted();
    }

    @Test
    void stopFailsTheWritesThatWait() {
        start(1, copy);
        CompletableFuture<?> write = upload(2);
        running.get(2).stop();

        assertThatThrownBy(write::join).hasMessageContaining("shutting down");
    }

    private void start(int id, MemoryStore store) {
        long epoch = image.revision() + 1;
        change(new MetadataRecord.BrokerSet(Cluster.broker(id, epoch)));
        var settings = new RemoteSettings(1, INTERVAL_MS, 1, 1, 0, 0, RemoteSettings.Scrub.OFF);
        var remote = new RemotePorts(store, settings, loop, loop, () -> new SimulatedDisk("cache"));
        var versions = new StoreAgreement.Versions() {
            @Override
            public long get(String generation) {
                return disks.getOrDefault(id, 0L);
            }

            @Override
            public void advance(String generation, long version) {
                disks.merge(id, version, Math::max);
            }
        };
        running.put(
                id,
                new StoreAgreement(new StoreAgreement.Ports(
                        id,
                        Cluster.run(epoch),
                        remote,
                        () -> image,
                        versions,
                        loop,
                        UUID::randomUUID,
                        broker -> CompletableFuture.completedFuture(false))));
    }

    private void stop(int id) {
        running.remove(id);
        fence(id, true);
    }

    private void fence(int id, boolean fenced) {
        change(new MetadataRecord.BrokerSet(
                image.brokers().broker(id).orElseThrow().withFenced(fenced)));
    }

    private void change(MetadataRecord record) {
        image = Cluster.change(image, record).after();
    }

    private CompletableFuture<?> upload(int id) {
        return running.get(id).guardedStore().put(KEYS.logs() + uploads++, new byte[1]);
    }

    private void copyObjects() {
        copy.objects.putAll(old.objects);
    }

    private void pass(long ms) {
        for (long left = ms; left > 0; left -= POLL_MS) {
            for (StoreAgreement agreement : running.values()) {
                var unused = agreement.poll(Optional.of(KEYS));
            }
            loop.pass(POLL_MS);
        }
    }
}
