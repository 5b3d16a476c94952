package io.flotilla.broker.remote.backup;

import static io.flotilla.proto.internal.v1.CheckpointPhase.CHECKPOINT_PHASE_MARK_RECORDS;
import static io.flotilla.proto.internal.v1.CheckpointPhase.CHECKPOINT_PHASE_MARK_STATE;
import static io.flotilla.proto.internal.v1.CheckpointPhase.CHECKPOINT_PHASE_PARK;
import static io.flotilla.proto.internal.v1.CheckpointPhase.CHECKPOINT_PHASE_PREPARE;
import static io.flotilla.proto.internal.v1.CheckpointPhase.CHECKPOINT_PHASE_UPLOAD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.membership.clock.CapturedLog;
import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.broker.remote.store.MemoryStore;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.remote.store.RemotePorts;
import io.flotilla.broker.remote.store.RemoteSettings;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.RemoteGenerations;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.internal.v1.CheckpointPhase;
import io.flotilla.proto.internal.v1.CheckpointStepRequest;
import io.flotilla.proto.internal.v1.CheckpointStepResponse;
import io.flotilla.proto.internal.v1.RetainedCheckpoints;
import io.flotilla.proto.internal.v1.SavedSettings;
import io.flotilla.proto.internal.v1.ScrubPosition;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Runs the leader's side against scripted brokers, which save no logs. */
class CheckpointSchedulerTest implements Clock {
    private static final long MINUTE = 60_000;
    private static final long RETENTION_MS = 150_000;
    private static final TopicId REMOTE = new TopicId(new UUID(2, 2));
    private static final ObjectKeys KEYS = new ObjectKeys("c1", "1-a");

    private final SimulatedLoop loop = new SimulatedLoop();
    private final MemoryStore store = new MemoryStore();
    private final Checkpoints checkpoints = new Checkpoints(store, KEYS);
    private final List<CheckpointStepRequest> requests = new ArrayList<>();
    private final Map<CheckpointPhase, Runnable> onceDuring = new EnumMap<>(CheckpointPhase.class);
    private MetadataImage image = Cluster.threeBrokers()
            .withFeatureLevel(FeatureRange.REMOTE_STORAGE)
            .withRemote(new RemoteGenerations("1-a", List.of("0-inherited"), List.of("0-adopted")));
    private CompletableFuture<?> leadership = CompletableFuture.completedFuture(true);
    private Runnable onControllerQuery = () -> {};
    private CheckpointHandler second;
    private boolean marksTimeOut;
    private boolean expiryPaused;
    private boolean metadataDamaged;
    private int marked;
    private int stale;
    private String used = "";

    CheckpointSchedulerTest() {
        change(Cluster.topic(InternalTopics.REMOTE, REMOTE, Cluster.led(1, 0, 0)));
        change(Cluster.orders(Cluster.led(2, 0, 0)));
    }

    @Test
    void takesACheckpointPerIntervalAndSavesUnchangedMetadataOnce() {
        MetadataImage replicated = image;
        image = image.withBrokerConfigs(
                image.brokerConfigs().with(BrokerConfigsImage.STATIC_LOCAL, "a", Optional.of("b")));
        start(MINUTE);
        loop.pass(2 * MINUTE);

        assertThat(listed()).extracting(CheckpointKey::timeMs).containsExactly(0L, MINUTE, 2 * MINUTE);
        assertThat(objects(KEYS.backup())).hasSize(1);
        MetadataImage restored = metadata(listed().get(2));
        assertThat(restored.brokerConfigs().byBroker()).containsOnlyKeys(BrokerConfigsImage.MARKS);
        assertThat(restored.brokerConfigs().restoredGeneration()).isEqualTo(1);
        assertThat(restored.withBrokerConfigs(BrokerConfigsImage.EMPTY)).isEqualTo(replicated);
    }

    @Test
    void savesTheTopicsThatExistOnceTheStateIsMarked() {
        onceDuring.put(CHECKPOINT_PHASE_PARK, () -> change(new MetadataRecord.TopicRemoved(Cluster.ORDERS)));
        onceDuring.put(CHECKPOINT_PHASE_MARK_STATE, () -> create("early"));
        onceDuring.put(CHECKPOINT_PHASE_MARK_RECORDS, () -> create("late"));

        assertThat(start(MINUTE).failed()).isZero();
        assertThat(metadata(listed().get(0)).topics().byName()).containsOnlyKeys(InternalTopics.REMOTE, "early");
    }

    @Test
    void electionOutsideTheMarksAndIsrChangeWithinThemAbandonNothing() {
        onceDuring.put(CHECKPOINT_PHASE_PREPARE, () -> elect(Cluster.ORDERS, 3, 1));
        onceDuring.put(
                CHECKPOINT_PHASE_MARK_RECORDS,
                () -> change(new MetadataRecord.PartitionSet(
                        Cluster.ORDERS, 0, Cluster.withoutLogOf(2, 9, Cluster.led(3, 1, 1)))));
        onceDuring.put(CHECKPOINT_PHASE_UPLOAD, () -> elect(Cluster.ORDERS, 1, 2));

        assertThat(start(MINUTE).taken()).isEqualTo(1);
    }

    @Test
    void electionDuringTheMarksAbandonsTheRound() {
        onceDuring.put(CHECKPOINT_PHASE_PARK, () -> elect(Cluster.ORDERS, 3, 1));
        assertRetriedAfter("orders-0 has a new leader");
    }

    @Test
    void internalTopicThatIsCreatedDuringTheMarksAbandonsTheRound() {
        onceDuring.put(CHECKPOINT_PHASE_MARK_STATE, () -> create(InternalTopics.KV));
        assertRetriedAfter(InternalTopics.KV + " was created");
    }

    @Test
    void registryThatIsCreatedWhileTheRecordsAreMarkedAbandonsTheRound() {
        image = image.withFeatureLevel(FeatureRange.SCHEMAS);
        onceDuring.put(CHECKPOINT_PHASE_MARK_RECORDS, () -> create(InternalTopics.SCHEMAS));
        assertRetriedAfter(InternalTopics.SCHEMAS + " was created");
    }

    @Test
    void brokerMarksTheRegistryInThePhaseAfterTheRecords() {
        image = image.withFeatureLevel(FeatureRange.SCHEMAS);
        create(InternalTopics.SCHEMAS);
        create(InternalTopics.KV);
        List<String> found = new ArrayList<>();
        CheckpointPorts ports = ports(2, MINUTE);
        Function<PartitionId, Optional<Partition>> partitions = id -> {
            found.add(image.topics().withId(id.topic()).orElseThrow().name());
            return Optional.empty();
        };
        var handler = new CheckpointHandler(
                ports,
                loop,
                new LogSaver(ports.remote(), partitions, this, UUID::randomUUID),
                new NoTransactions(),
                null);
        var request = CheckpointStepRequest.newBuilder()
                .setGeneration(KEYS.generation())
                .setRevision(image.revision());
        Function<CheckpointPhase, List<String>> step = phase -> {
            found.clear();
            var unused = handler.handle(request.setPhase(phase).build());
            loop.run();
            return found;
        };
        assertThat(step.apply(CHECKPOINT_PHASE_PREPARE)).contains(InternalTopics.SCHEMAS);
        assertThat(step.apply(CHECKPOINT_PHASE_PARK)).contains(InternalTopics.SCHEMAS);

        assertThat(step.apply(CHECKPOINT_PHASE_MARK_STATE)).containsExactly(InternalTopics.KV);
        assertThat(step.apply(CHECKPOINT_PHASE_MARK_RECORDS)).containsExactly("orders");
        assertThat(step.apply(CheckpointPhase.CHECKPOINT_PHASE_RESUME)).containsExactly(InternalTopics.SCHEMAS);
    }

    private static final class NoTransactions implements CheckpointHandler.Transactions {
        @Override
        public CompletableFuture<?> parkCommits(long nanos) {
            return CompletableFuture.completedFuture(true);
        }

        @Override
        public boolean resumeCommits() {
            return true;
        }
    }

    @Test
    void brokerThatOnlyTheControllerKnowsToBeBackAbandonsTheRound() {
        change(new MetadataRecord.BrokerSet(Cluster.broker(3, 3).withFenced(true)));
        onControllerQuery = () -> change(new MetadataRecord.BrokerSet(Cluster.broker(3, 3)));
        assertRetriedAfter("a broker has joined");
    }

    @Test
    void lastCompleteCheckpointStaysForSevenRetentionPeriods() {
        start(MINUTE);
        loop.pass(MINUTE);
        elect(Cluster.ORDERS, PartitionState.NO_LEADER, 1);
        stale = 1;
        loop.pass(7 * RETENTION_MS);
        assertThat(listed())
                .allSatisfy(this::metadata)
                .filteredOn(key -> !key.isPartial())
                .extracting(CheckpointKey::timeMs)
                .containsExactly(MINUTE);

        loop.pass(MINUTE);

        assertThat(listed()).hasSize(3).allMatch(CheckpointKey::isPartial);
    }

    @Test
    void offlineInternalPartitionIsNamedAndNothingIsParkedOrExpired() {
        create(InternalTopics.KV);
        start(MINUTE);
        elect(image.topics().named(InternalTopics.KV).orElseThrow().id(), PartitionState.NO_LEADER, 1);

        assertThat(CapturedLog.during(CheckpointScheduler.class, () -> loop.pass(10 * MINUTE)))
                .anyMatch(line -> line.startsWith("[WARN]") && line.contains(InternalTopics.KV + "-0 is offline"));
        assertThat(parks()).isEqualTo(1);
        assertThat(listed()).hasSize(1).allSatisfy(this::metadata);
    }

    @Test
    void roundsThatTimeOutParkForAFifthOfTheTime() {
        marksTimeOut = true;
        start(10);
        loop.pass(MINUTE - 1);

        assertThat(parks() * CheckpointHandler.PARK_MS).isEqualTo(MINUTE / 5);
    }

    @Test
    void expiryWaitsForATrustedClockAndDeletesWhatNoCheckpointNames() {
        expiryPaused = true;
        start(MINUTE);
        create("second");
        loop.pass(5 * MINUTE);
        assertThat(listed()).hasSize(6).allSatisfy(this::metadata);

        expiryPaused = false;
        loop.pass(MINUTE + 2_000);

        assertThat(listed()).hasSize(3).allSatisfy(this::metadata);
        assertThat(objects(KEYS.checkpoints())).hasSize(3);
        assertThat(objects(KEYS.backup())).hasSize(1);
        assertThat(lastRetained().getOldest()).isEqualTo(listed().get(0).number());
    }

    @Test
    void latePutOfADeposedLeaderOrOfAnExpiredCheckpointIsNotListed() {
        start(MINUTE);
        store.delayed.putAll(store.objects);
        store.delays = key -> key.startsWith(KEYS.checkpoints());
        loop.pass(MINUTE);
        store.delays = key -> false;
        elect(REMOTE, 1, 1);
        loop.pass(1_000);

        store.objects.putAll(store.delayed);
        assertThat(objects(KEYS.checkpoints())).hasSize(3);
        assertThat(listed()).extracting(CheckpointKey::number).containsExactly(1L, (1L << 32) + 3);

        loop.pass(2 * MINUTE);
        store.objects.putAll(store.delayed);
        assertThat(listed().get(0).number()).isEqualTo((1L << 32) + 3);
    }

    @Test
    void leaderThatCannotConfirmItsEpochDeletesNothing() {
        start(MINUTE);
        Set<String> first = Set.copyOf(store.objects.keySet());
        leadership = CompletableFuture.failedFuture(CheckpointRound.failure("deposed"));
        create("second");
        loop.pass(5 * MINUTE);

        assertThat(store.objects.keySet()).containsAll(first);
        assertThat(lastRetained().getOldest()).isEqualTo(1);
    }

    @Test
    void withBackupsOffTheNewestCheckpointExpiresToo() {
        start(MINUTE).stop();
        Map<String, byte[]> late = Map.copyOf(store.objects);
        elect(REMOTE, 1, 1);
        start(0);
        loop.pass(RETENTION_MS);
        assertThat(listed()).hasSize(1).allSatisfy(this::metadata);

        loop.pass(3_000);

        assertThat(store.objects.values()).containsExactly(new byte[0]);
        assertThat(lastRetained().getOldest()).isGreaterThan(lastRetained().getNewest());
        store.objects.putAll(late);
        assertThat(listed()).isEmpty();
    }

    @Test
    void clusterThatNeverHadBackupsWritesNothing() {
        start(0);
        loop.pass(MINUTE);

        assertThat(store.objects).isEmpty();
        assertThat(requests).as("one before the expiry, and one after it").hasSize(2);
    }

    @Test
    void adoptedCheckpointsAreDeletedOnceThisGenerationHasItsOwn() {
        String adopted = new CheckpointKey(1, 0, 0, 1).in(new ObjectKeys("c1", "0-adopted"));
        String inherited = new CheckpointKey(1, 0, 0, 1).in(new ObjectKeys("c1", "0-inherited"));
        store.objects.putAll(Map.of(adopted, new byte[1], inherited, new byte[1]));
        marksTimeOut = true;
        start(MINUTE);
        loop.pass(5 * MINUTE);
        assertThat(store.objects).containsKey(adopted);

        marksTimeOut = false;
        loop.pass(MINUTE);

        assertThat(store.objects).containsKey(inherited).doesNotContainKey(adopted);
    }

    @Test
    void adoptedCheckpointsStayWhileTheClockIsNotTrusted() {
        String adopted = new CheckpointKey(1, 0, 0, 1).in(new ObjectKeys("c1", "0-adopted"));
        store.objects.put(adopted, new byte[1]);
        expiryPaused = true;
        start(MINUTE);
        loop.pass(6 * MINUTE);
        assertThat(store.objects).containsKey(adopted);

        expiryPaused = false;
        loop.pass(2 * MINUTE);

        assertThat(store.objects).doesNotContainKey(adopted);
    }

    @Test
    void adoptedCheckpointsStayWhileTheirGenerationIsInUse() {
        String adopted = new CheckpointKey(1, 0, 0, 1).in(new ObjectKeys("c1", "0-adopted"));
        store.objects.put(adopted, new byte[1]);
        used = "0-adopted";
        start(MINUTE);
        loop.pass(6 * MINUTE);
        create("second");
        loop.pass(6 * MINUTE);
        assertThat(store.objects).containsKey(adopted);
        assertThat(objects(KEYS.backup())).as("this generation is still swept").hasSize(1);

        used = "";
        loop.pass(MINUTE);

        assertThat(store.objects).doesNotContainKey(adopted);
    }

    @Test
    void adoptedCheckpointsStayWhileTheirClusterTakesMore() {
        var original = new ObjectKeys("c1", "0-adopted");
        start(MINUTE);
        for (int number = 1; number <= 10; number++) {
            store.objects.put(new CheckpointKey(number, wallMs(), number - 1, 1).in(original), new byte[1]);
            loop.pass(MINUTE);
        }
        assertThat(objects(original.checkpoints())).hasSize(10);

        loop.pass(5 * MINUTE);

        assertThat(objects(original.checkpoints())).isEmpty();
    }

    @Test
    void leaderWithBackupsOffExpiresNothingWhileAnotherBrokerHasThemOn() {
        start(MINUTE).stop();
        elect(REMOTE, 1, 1);
        second = new CheckpointHandler(ports(2, MINUTE), loop, null, null, null);
        start(0);

        var log = CapturedLog.during(CheckpointScheduler.class, () -> loop.pass(2 * RETENTION_MS));

        assertThat(listed()).hasSize(1).allSatisfy(this::metadata);
        assertThat(log).anyMatch(line -> line.startsWith("[WARN]") && line.contains("backup.interval.ms=60000"));
    }

    @Test
    void metadataThatABrokerFindsDamagedIsWrittenAgain() {
        start(MINUTE);
        store.objects.get(objects(KEYS.backup()).get(0).key())[0]++;
        metadataDamaged = true;
        loop.pass(MINUTE);

        assertThat(metadata(listed().get(1)).revision()).isEqualTo(image.revision());
    }

    @Test
    void brokerThatIsDownKeepsItsScrubPosition() {
        start(MINUTE);
        change(new MetadataRecord.BrokerSet(Cluster.broker(3, 3).withFenced(true)));
        loop.pass(MINUTE);

        assertThat(checkpoints.read(listed().get(1)).join().getScrubsList())
                .extracting(ScrubPosition::getLastRound)
                .containsExactly(2L, 2L, 1L);
    }

    @Test
    void checkpointHasVersionTwoOnlyFromTheLevelOfItsIndexes() {
        start(MINUTE);
        image = image.withFeatureLevel(FeatureRange.INCREMENTAL_CHECKPOINTS);
        loop.pass(MINUTE);

        assertThat(listed())
                .allSatisfy(this::metadata)
                .extracting(
                        key -> ByteBuffer.wrap(store.objects.get(key.in(KEYS))).getInt(Integer.BYTES))
                .containsExactly(1, 2);
    }

    @Test
    void everyDamagedByteIsReportedWithItsObject() {
        start(MINUTE);
        CheckpointKey key = listed().get(0);

        store.objects.forEach((name, bytes) -> {
            for (int i = 0; i < bytes.length; i++) {
                bytes[i] ^= 1;
                assertThatThrownBy(() -> metadata(key)).hasMessageContaining(store.uri(name));
                bytes[i] ^= 1;
            }
        });
    }

    @Test
    void corruptCheckpointDoesNotStopTheNextLeader() {
        start(MINUTE);
        store.objects.put(listed().get(0).in(KEYS), new byte[3]);
        elect(REMOTE, 1, 1);
        loop.pass(MINUTE);

        assertThat(metadata(listed().get(1)).revision()).isEqualTo(image.revision());
    }

    @Test
    void pinnedCheckpointOutlivesItsSuccessorsUntilItIsUnpinned() {
        image = image.withFeatureLevel(FeatureRange.CHECKPOINT_PINS);
        start(MINUTE);
        CheckpointKey first = listed().get(0);
        var pins = new Pins(store, KEYS);
        pins.pin(first, "audit").join();
        create("second");
        loop.pass(10 * MINUTE);

        assertThat(checkpoints.listWithPinned().join())
                .hasSize(4)
                .startsWith(first)
                .allSatisfy(this::metadata);
        assertThat(lastRetained().getPinnedList()).containsExactly(first.number());

        pins.pin(first, "second").join();
        pins.unpin(first.number(), "audit").join();
        loop.pass(2 * MINUTE);
        metadata(first);

        pins.unpin(first.number(), "second").join();
        loop.pass(2 * MINUTE);
        assertThat(objects(KEYS.backup())).hasSize(1);
        assertThat(lastRetained().getPinnedList()).isEmpty();
        assertThatThrownBy(() -> pins.pin(first, "late").join()).hasMessageContaining("has just expired");
        assertThat(pins.list().join()).isEmpty();
    }

    @Test
    void damagedPinnedCheckpointKeepsOnlyTheObjectsUpToItsRound() {
        image = image.withFeatureLevel(FeatureRange.CHECKPOINT_PINS);
        start(MINUTE);
        new Pins(store, KEYS).pin(listed().get(0), "audit").join();
        store.objects.put(listed().get(0).in(KEYS), new byte[3]);
        for (String topic : List.of("second", "third", "fourth")) {
            create(topic);
            loop.pass(5 * MINUTE);
        }

        assertThat(objects(KEYS.backup()))
                .as("the metadata of the pinned and of the retained ones")
                .hasSize(2);
    }

    @Test
    void pinOfAnAdoptedGenerationKeepsItUnlessItIsOfThisRestore() {
        var original = new ObjectKeys("c1", "0-adopted");
        var key = new CheckpointKey(1, 0, 0, 1);
        store.objects.put(key.in(original), new byte[1]);
        var pins = new Pins(store, original);
        pins.pin(key, Pins.ownerOfRestore(0)).join();
        pins.pin(key, "audit").join();
        start(MINUTE);
        loop.pass(10 * MINUTE);
        assertThat(store.objects).containsKey(key.in(original));

        pins.unpin(1, "audit").join();
        loop.pass(MINUTE);
        assertThat(store.objects).doesNotContainKey(key.in(original));
    }

    @Test
    void dynamicRetentionAppliesFromTheNextRound() {
        start(MINUTE);
        image = image.withBrokerConfigs(image.brokerConfigs()
                .with(BrokerConfigsImage.ALL, "backup.retention.ms", Optional.of(Long.toString(5 * MINUTE))));
        loop.pass(10 * MINUTE);

        assertThat(listed()).hasSize(6);
    }

    @Test
    void listsMoreCheckpointsThanFitInAPage() {
        start(100);
        loop.pass(110_000);

        assertThat(listed()).hasSize(1_101);
    }

    private void assertRetriedAfter(String reason) {
        assertThat(CapturedLog.during(CheckpointScheduler.class, () -> start(MINUTE)))
                .singleElement()
                .asString()
                .contains(reason);
        assertThat(listed()).isEmpty();
        loop.pass(100);
        assertThat(listed()).hasSize(1);
    }

    private CheckpointScheduler start(long intervalMs) {
        var scheduler = new CheckpointScheduler(ports(1, intervalMs));
        scheduler.start();
        loop.pass(0);
        return scheduler;
    }

    private CheckpointPorts ports(int broker, long intervalMs) {
        var settings =
                new RemoteSettings(1 << 20, 1_000, 1_000, 1 << 20, intervalMs, RETENTION_MS, RemoteSettings.Scrub.OFF);
        return new CheckpointPorts(
                broker,
                new RemotePorts(store, settings, loop, loop, () -> null),
                this,
                () -> image,
                revision -> CompletableFuture.completedFuture(image),
                () -> {
                    onControllerQuery.run();
                    return CompletableFuture.completedFuture(image.revision());
                },
                () -> Optional.of(KEYS),
                () -> leadership,
                generations -> generations.contains(used)
                        ? CompletableFuture.failedFuture(CheckpointRound.failure("in use"))
                        : CompletableFuture.completedFuture(true),
                this::respond,
                SavedSettings.getDefaultInstance());
    }

    /** Broker 1 reports all partitions. */
    private CompletableFuture<CheckpointStepResponse> respond(
            int broker, CheckpointStepRequest request, long timeoutMs) {
        var response = CheckpointStepResponse.newBuilder().setDone(true).setMetadataDamaged(metadataDamaged);
        response.getScrubBuilder()
                .setBrokerId(broker)
                .setLastRound(request.getRetained().getNewest());
        if (broker == 1) {
            requests.add(request);
            if (request.getPhase() == CHECKPOINT_PHASE_MARK_RECORDS) {
                marked = image.topics().count();
            }
            Optional.ofNullable(onceDuring.remove(request.getPhase())).ifPresent(Runnable::run);
            response.setPartitions(marked).setStalePartitions(stale);
        } else if (broker == 2 && second != null) {
            return second.handle(request);
        } else if (marksTimeOut && request.getPhase() == CHECKPOINT_PHASE_MARK_STATE) {
            var silent = new CompletableFuture<CheckpointStepResponse>();
            loop.after(timeoutMs * 1_000_000, () -> silent.completeExceptionally(CheckpointRound.failure("timed out")));
            return silent;
        }
        return CompletableFuture.completedFuture(
                response.setRevision(image.revision()).build());
    }

    private void change(MetadataRecord... records) {
        image = Cluster.change(image, records).after();
    }

    private void create(String topic) {
        change(Cluster.topic(topic, new TopicId(new UUID(3, image.revision())), Cluster.led(2, 0, 0)));
    }

    private void elect(TopicId topic, int leader, int epoch) {
        change(new MetadataRecord.PartitionSet(topic, 0, Cluster.led(leader, epoch, epoch)));
    }

    private List<CheckpointKey> listed() {
        return checkpoints.list().join();
    }

    private MetadataImage metadata(CheckpointKey key) {
        return checkpoints.read(key).thenCompose(checkpoints::readMetadata).join();
    }

    private List<ObjectStore.Entry> objects(String folder) {
        return store.list(folder, "").join();
    }

    private long parks() {
        return requests.stream()
                .filter(request -> request.getPhase() == CHECKPOINT_PHASE_PARK)
                .count();
    }

    private RetainedCheckpoints lastRetained() {
        return requests.get(requests.size() - 1).getRetained();
    }

    @Override
    public long nanos() {
        return loop.nanos();
    }

    @Override
    public long wallMs() {
        return loop.wallMs();
    }

    @Override
    public long expiryMs() {
        return expiryPaused ? 0 : wallMs();
    }
}
