package io.flotilla.broker.coordinator.manifest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.coordinator.manifest.core.ManifestCore;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.EpochStart;
import io.flotilla.proto.internal.v1.FindObjects;
import io.flotilla.proto.internal.v1.ManifestRequest;
import io.flotilla.proto.internal.v1.ManifestSummary;
import io.flotilla.proto.internal.v1.RemoteObject;
import io.flotilla.proto.internal.v1.TrimManifest;
import java.util.List;
import org.junit.jupiter.api.Test;

class ManifestCoordinatorTest {
    private final ManifestFixture shard = new ManifestFixture();

    @Test
    void aCommitMustContinueTheManifestAndCountsOnce() {
        RemoteObject first = shard.upload(5, 10);
        ManifestSummary once = shard.commit(first);

        assertThat(once.getStartOffset()).isEqualTo(5);
        assertThat(shard.commit(first)).isEqualTo(once);
        for (long base : new long[] {5, 9, 11}) {
            assertRefused(shard.upload(base, 20), ErrorCode.OFFSET_OUT_OF_RANGE);
        }
        assertThat(shard.commit(shard.upload(10, 20)).getSizeBytes()).isEqualTo(200);
    }

    @Test
    void aNewLeaderKeepsTheObjectsAndFencesTheOldOneAcrossAFailover() {
        shard.add(0, 10);
        shard.add(10, 20);
        RemoteObject late = shard.upload(20, 25);
        shard.open(3);
        shard.broker.elect(2).elect(1);

        assertRefused(late, ErrorCode.FENCED_LEADER_EPOCH);
        shard.add(20, 30);
        assertThat(shard.open(4).getEpochsList())
                .extracting(EpochStart::getStartOffset)
                .containsExactly(0L, 20L);
    }

    @Test
    void aTrimRemovesOnlyWholeObjectsAndNeverMovesBack() {
        shard.add(0, 10);
        shard.add(10, 20);

        assertThat(shard.trim(19).getSizeBytes()).isEqualTo(100);
        assertThat(shard.trim(5).getStartOffset()).isEqualTo(19);
        assertThat(shard.trim(30).getEndOffset()).isEqualTo(30);
        assertRefused(shard.upload(20, 40), ErrorCode.OFFSET_OUT_OF_RANGE);
    }

    @Test
    void objectsAreFoundByOffsetAndByTime() {
        long[] timestamps = {100, 300, 200, 300};
        for (int i = 0; i < timestamps.length; i++) {
            shard.commit(shard.upload(10L * i, 10L * i + 10).toBuilder()
                    .setMaxTimestampMs(timestamps[i])
                    .build());
        }

        assertThat(find(FindObjects.newBuilder().setOffset(19).setMaxObjects(2)))
                .containsExactly(10L, 20L);
        assertThat(find(FindObjects.newBuilder().setOffset(40))).isEmpty();
        assertThat(find(FindObjects.newBuilder().setTimestampMs(300).setMaxObjects(9)))
                .containsExactly(10L, 30L);
        assertThat(find(FindObjects.newBuilder().setMaxTimestamp(true))).containsExactly(10L);
    }

    @Test
    void aFullShardRefusesOnlyCommitsUntilObjectsAreDeleted() {
        for (long offset = 0; offset < ManifestFixture.OBJECTS_MAX; offset++) {
            shard.add(offset, offset + 1);
        }
        shard.open(2);
        RemoteObject next = shard.upload(ManifestFixture.OBJECTS_MAX, 9_000);
        assertRefused(next, ErrorCode.POLICY_VIOLATION);

        shard.trim(1_500);

        assertThat(shard.clean()).hasSize(501);
        assertThat(shard.commit(next).getObjects()).isEqualTo(501);
    }

    @Test
    void aShardThatIsHalfFullAsksOnlyManifestsOfManySmallObjectsForFullOnes() {
        int half = ManifestFixture.OBJECTS_MAX / 2;
        for (long offset = 0; offset <= half; offset++) {
            assertThat(shard.commit(shard.upload(offset, offset + 1)).getFullObjectsOnly())
                    .isEqualTo(offset == half);
        }

        shard.id = shard.id.toBuilder().setPartition(1).build();
        shard.open(1);
        assertThat(shard.commit(shard.upload(0, 1)).getFullObjectsOnly()).isFalse();
    }

    @Test
    void anObjectOfARetiredGenerationCannotBeCommitted() {
        RemoteObject late = shard.upload(0, 10);
        shard.setGenerations("0-b", List.of(ManifestFixture.FIRST), List.of());

        assertRefused(late, ErrorCode.OFFSET_OUT_OF_RANGE);
    }

    @Test
    void aLateCommitDoesNotReviveTheManifestOfADeletedTopic() {
        RemoteObject late = shard.upload(0, 10);
        shard.broker.change(new MetadataRecord.TopicRemoved(shard.partition.topic()));

        assertRefused(late, ErrorCode.COORDINATOR_NOT_AVAILABLE);
        assertThat(shard.usage().manifests()).isZero();
    }

    @Test
    void aLoadCompletesATrimOfWhichOnlyTheHeaderWasWritten() {
        var leader = new ManifestCore(Long.MAX_VALUE);
        leader.onMetadata(shard.broker.image());
        var request = ManifestRequest.newBuilder().setId(shard.id).setLeaderEpoch(1);
        leader.handle(request.setOpen(true).build());
        leader.handle(request.setCommit(shard.upload(0, 10)).build());
        leader.handle(
                request.setTrim(TrimManifest.newBuilder().setStartOffset(10)).build());

        var successor = new ManifestCore(Long.MAX_VALUE);
        leader.takeRecords().subList(0, 3).forEach(successor::replay);
        assertThat(successor.deletable(9)).isEmpty();
        successor.onLoaded();

        assertThat(successor.deletable(9)).hasSize(1).isEqualTo(leader.deletable(9));
    }

    private List<Long> find(FindObjects.Builder query) {
        return shard.await(shard.client.find(shard.id, query.build())).getObjectsList().stream()
                .map(RemoteObject::getBaseOffset)
                .toList();
    }

    private void assertRefused(RemoteObject object, ErrorCode code) {
        assertThatThrownBy(() -> shard.commit(object))
                .satisfies(e -> assertThat(StatusErrors.ofFailure(e).code()).isEqualTo(code));
    }
}
