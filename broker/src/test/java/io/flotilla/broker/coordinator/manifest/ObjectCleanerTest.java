package io.flotilla.broker.coordinator.manifest;

import static io.flotilla.broker.coordinator.manifest.ManifestFixture.FIRST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.coordinator.manifest.core.ManifestCore;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.RemoteGenerations;
import io.flotilla.model.image.TopicTiering;
import io.flotilla.proto.internal.v1.RemoteObject;
import io.flotilla.proto.internal.v1.RemoteStorageOperation;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ObjectCleanerTest {
    private final ManifestFixture shard = new ManifestFixture();

    @Test
    void aRemovedObjectOutlivesTheCheckpointsThatMayNameIt() {
        String old = shard.add(0, 10);
        String live = shard.add(10, 20);
        shard.retain(1, 5);
        shard.retain(1, 2); // delayed
        shard.trim(10);
        shard.retain(5, 9);
        shard.broker.elect(1);
        assertThat(shard.clean()).containsExactly(old, live);

        shard.retain(6, 9);

        assertThat(shard.clean()).containsExactly(live);
        assertThat(shard.cleaner.sweptObjects()).isZero();
    }

    @Test
    void aPinKeepsOnlyTheObjectsThatItsCheckpointMayName() {
        shard.broker.atFeatureLevel(FeatureRange.CHECKPOINT_PINS);
        shard.retain(1, 4);
        shard.add(0, 10);
        String older = shard.add(10, 20);
        shard.trim(10);
        shard.retain(1, 5);
        String sameRound = shard.add(20, 30);
        shard.retain(1, 6);
        shard.add(30, 40);
        shard.trim(40);
        shard.retain(9, 9, 5L);
        shard.broker.elect(1);
        assertThat(shard.clean()).containsExactly(older, sameRound);

        shard.retain(9, 9);

        assertThat(shard.clean()).isEmpty();
    }

    @Test
    void aDelayedRequestRemovesNoPin() {
        String key = shard.add(0, 10);
        shard.retain(1, 5);
        shard.trim(10);
        shard.retain(7, 9, 5L);

        shard.retain(7, 8);
        shard.retain(0, 10); // from a new leader, which has not listed the pins yet

        assertThat(shard.clean()).containsExactly(key);
    }

    @Test
    void anyPinMayNameAnObjectThatWasCommittedBeforeTheUpgrade() {
        shard.retain(1, 6);
        String key = shard.add(0, 10);
        shard.broker.atFeatureLevel(FeatureRange.CHECKPOINT_PINS);
        shard.trim(10);
        shard.retain(9, 9, 5L);

        assertThat(shard.clean()).containsExactly(key);
    }

    @Test
    void manyPinnedObjectsDelayNoOther() {
        shard.broker.atFeatureLevel(FeatureRange.CHECKPOINT_PINS);
        shard.retain(1, 5);
        for (long offset = 0; offset < 600; offset++) {
            shard.add(offset, offset + 1);
        }
        shard.retain(1, 6);
        String later = shard.add(600, 601);
        shard.trim(601);
        shard.retain(9, 9, 5L);

        assertThat(shard.clean()).hasSize(600).doesNotContain(later);
    }

    @Test
    void theFirstCheckpointOfARestoredClusterEndsTheOriginalsPins() {
        shard.add(0, 10);
        shard.retain(1, 5);
        shard.trim(10);
        shard.retain(7, 9, 5L);
        shard.setGenerations("1-b", List.of(FIRST), List.of());

        shard.retain(10, 10);

        assertThat(shard.clean()).as("the original's object").hasSize(1);
        assertThat(shard.usage().removedObjects()).isZero();
    }

    @Test
    void anAdoptedGenerationLosesObjectsOfEveryKindAndItsMarkerLast() {
        String folder = shard.keys(FIRST).folder();
        List.of("pins/1-a", "heartbeat", "zone/1").forEach(name -> shard.store.add(folder + name));
        shard.setGenerations("1-b", List.of(), List.of(FIRST));
        shard.store.objects.put(folder + "heartbeat", new byte[] {'0'});
        shard.undeletable.add(folder + "zone/1");

        assertThatThrownBy(shard::clean).hasMessageContaining("zone/1");
        assertThat(shard.bucket).contains(shard.keys(FIRST).marker());
        assertThat(shard.proposals).isEmpty();

        shard.undeletable.clear();
        shard.clean();
        assertThat(shard.bucket).noneMatch(key -> key.startsWith(folder));
    }

    @Test
    void aTopicThatWasDeletedDuringAFailoverLeavesNothingOnceItsCheckpointsExpire() {
        String key = shard.add(0, 10);
        shard.retain(1, 1);
        shard.broker
                .elect(2)
                .change(new MetadataRecord.TopicRemoved(shard.partition.topic()))
                .elect(1);
        assertThat(shard.clean()).containsExactly(key);

        shard.retain(2, 2);
        shard.upload(10, 20); // a late PUT

        assertThat(shard.clean()).isEmpty();
        assertThat(shard.usage()).isEqualTo(new ManifestCore.Usage(0, 0, 0));
    }

    @Test
    void tieringATopicAgainDeletesItsOldObjectsButNotAnUploadOfTheSameOffsets() {
        shard.add(0, 10);
        shard.broker.change(new MetadataRecord.TopicTieringSet(shard.partition.topic(), TopicTiering.NONE));
        shard.enableTiering();
        RemoteObject again = shard.upload(0, 10);
        shard.await(shard.cleaner.sweep());

        assertThat(shard.clean()).containsExactly(shard.key(again));
    }

    @Test
    void anUploadIsAnOrphanOnlyOnceItCannotBeCommitted() {
        String lost = shard.key(shard.upload(0, 10));
        assertThat(shard.clean()).containsExactly(lost);

        String retried = shard.add(0, 10);
        String pending = shard.key(shard.upload(10, 20));
        assertThat(shard.clean()).containsExactly(retried, pending);

        shard.open(2);
        assertThat(shard.clean()).containsExactly(retried);
    }

    @Test
    void aDeposedCoordinatorDeletesNothing() {
        String key = shard.key(shard.upload(0, 10));
        shard.open(2);
        shard.broker.log.holdConfirmations();
        CompletableFuture<?> sweep = shard.cleaner.sweep();
        shard.broker.runLoop();

        shard.broker.log.failConfirmations(FlotillaError.notApplied(ErrorCode.NOT_LEADER_OR_FOLLOWER, "deposed"));
        shard.await(sweep);

        assertThat(shard.bucket).contains(key);
    }

    @Test
    void anUndeletableObjectBlocksNoOtherAndUnknownFilesStay() {
        String locked = shard.add(0, 10);
        shard.add(10, 20);
        String lockedOrphan = shard.key(shard.upload(20, 30));
        for (int i = 0; i < 2_100; i++) {
            shard.upload(30, 40);
        }
        String unknown = shard.keys(FIRST).logs() + "notes.txt";
        shard.store.add(unknown);
        shard.trim(40);
        shard.undeletable.addAll(List.of(locked, lockedOrphan));

        assertThatThrownBy(() -> shard.await(shard.cleaner.deleteRemoved())).hasMessageContaining(locked);
        assertThatThrownBy(() -> shard.await(shard.cleaner.sweep())).hasMessageContaining(lockedOrphan);
        assertThat(shard.bucket).containsOnly(shard.keys(FIRST).marker(), locked, lockedOrphan, unknown);
        assertThat(shard.usage().removedObjects()).isEqualTo(1);
    }

    @Test
    void anEarlierGenerationIsUntouchedUntilItIsAdoptedAndNoAdoptedCheckpointIsLeft() {
        shard.add(0, 10);
        String live = shard.add(10, 20);
        shard.upload(20, 30);
        String checkpoint = shard.keys("1-b").checkpoints() + "1";
        shard.store.add(checkpoint);
        shard.store.add(shard.keys("1-b").backup() + "pack");
        shard.setGenerations("2-c", List.of(FIRST, "1-b"), List.of());
        List<String> before = List.copyOf(shard.bucket);
        shard.trim(10);
        shard.clean();
        shard.setGenerations("2-c", List.of(), List.of(FIRST, "1-b"));
        shard.clean();
        assertThat(shard.bucket).containsExactlyElementsOf(before);

        shard.bucket.remove(checkpoint);
        shard.clean();

        assertThat(shard.bucket)
                .containsOnly(
                        live, shard.keys(FIRST).marker(), shard.keys("2-c").marker());
        assertThat(shard.proposals)
                .extracting(RemoteStorageOperation::getForget)
                .containsExactly("1-b");
    }

    @Test
    void anAdoptedGenerationStaysUntilTheLastHeartbeatThatNamesItExpires() {
        shard.await(shard.heartbeats.poll());
        String needed = shard.key(shard.upload(0, 10));
        shard.open(2);
        shard.setGenerations("1-b", List.of(FIRST), List.of()); // another restore of the same checkpoint
        shard.await(shard.heartbeats.poll());
        shard.broker.advanceMs(60_000);
        shard.await(shard.heartbeats.poll());
        shard.setGenerations("2-c", List.of(), List.of(FIRST));
        shard.broker.advanceMs(299_000);
        shard.await(shard.heartbeats.poll());

        assertThatThrownBy(shard::clean).hasMessageContaining(shard.keys("1-b").heartbeat());
        assertThat(shard.bucket).contains(needed);
        assertThat(shard.heartbeats.requireUnused(List.of("0-d"))).isCompleted();

        shard.broker.advanceMs(1_000);
        shard.clean();
        assertThat(shard.bucket)
                .noneMatch(key -> key.startsWith(shard.keys(FIRST).folder()));
    }

    @Test
    void neitherACorruptHeartbeatNorAnotherStoreShowsThatAGenerationIsUnused() {
        shard.setGenerations("1-b", List.of(FIRST), List.of());
        shard.store.add(shard.keys(FIRST).heartbeat());
        assertThatThrownBy(shard.heartbeats.requireUnused(List.of(FIRST))::join).hasMessageContaining("is corrupt");

        shard.bucket.clear();
        assertThatThrownBy(shard.heartbeats.requireUnused(List.of(FIRST))::join)
                .hasMessageContaining("remote.storage.uri");
    }

    @Test
    void aBrokerThatCannotReadTheMarkerNeitherDeletesNorForgets() {
        shard.broker.change(
                new MetadataRecord.RemoteGenerationsSet(new RemoteGenerations("0-b", List.of(), List.of())));
        shard.add(0, 10);
        shard.upload(0, 10);
        shard.trim(10);

        assertThatThrownBy(() -> shard.await(shard.generation.poll()))
                .hasMessageContainingAll(shard.keys("0-b").marker(), "remote.storage.uri");
        assertThat(shard.clean()).hasSize(2);
        assertThat(shard.usage().removedObjects()).isEqualTo(1);
    }

    @Test
    void aRepeatedProposalOfAGenerationLeavesOneMarker() {
        shard.broker.change(new MetadataRecord.RemoteGenerationsSet(
                shard.broker.image().remote().retired()));
        shard.await(shard.generation.poll());
        shard.await(shard.generation.poll());

        assertThat(shard.generation.get()).isEmpty();
        assertThat(shard.bucket)
                .containsOnly(
                        shard.keys(FIRST).marker(),
                        shard.keys(shard.proposals.get(1).getBegin()).marker());
    }
}
