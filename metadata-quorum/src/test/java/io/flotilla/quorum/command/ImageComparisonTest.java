package io.flotilla.quorum.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.Replay;
import io.flotilla.model.delta.Snapshot;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.AllocateProducerIdsRequest;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.v1.CreateTopicsResponse;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Voters compare their images every 1,000 revisions; one that differs reports it and keeps running. */
class ImageComparisonTest {
    private static final long INDEX = 1_000_000;

    private final TestCluster leader = TestCluster.of(3);
    private final List<String> mismatches = new ArrayList<>();

    @Test
    void onlyEveryThousandthRevisionIsCompared() {
        assertThat(ImageDigest.isDue(0)).isFalse();
        assertThat(ImageDigest.isDue(999)).isFalse();
        assertThat(ImageDigest.isDue(1000)).isTrue();
        assertThat(ImageDigest.isDue(1001)).isFalse();
        assertThat(ImageDigest.isDue(3000)).isTrue();
    }

    @Test
    void matchingImageReportsNothing() throws IOException {
        ControllerState voter = voterLike(leader);
        advanceToRevision1000(leader, voter);

        compare(voter);

        assertThat(mismatches).isEmpty();
    }

    @Test
    void divergedFollowerReportsAdviceAndKeepsRunning() throws IOException {
        ControllerState healthy = voterLike(leader);
        ControllerState wrong = voterLike(leader);
        // Simulates divergence: a different seed gives one voter a different replica placement.
        Command.Builder creation = TestCluster.create(leader.newTopic("orders").setPartitions(3));
        apply(leader, creation.setSeed(1));
        apply(healthy, creation);
        apply(wrong, creation.setSeed(2));
        advanceToRevision1000(leader, healthy, wrong);

        compare(healthy);
        assertThat(mismatches).isEmpty();

        compare(wrong);
        assertThat(mismatches).singleElement().satisfies(line -> {
            assertThat(line)
                    .contains("revision 1000 differs")
                    .contains("term " + TestCluster.TERM + " (log entry " + INDEX)
                    .contains("restart it")
                    .contains("add it as a new voter");
        });
        assertKeepsApplying(wrong);
    }

    @Test
    void everyFollowerReportsADivergedLeaderAndKeepsRunning() throws IOException {
        advanceToRevision1000(leader);
        Command.Builder wrong = ImageDigest.comparison(leader.image().withNextProducerId(7));
        ControllerState one = voterLike(leader);
        ControllerState other = voterLike(leader);

        apply(one, wrong);
        apply(other, wrong);

        assertThat(mismatches)
                .hasSize(2)
                .allSatisfy(line -> assertThat(line)
                        .contains("several followers and all log it, the leader of that term has diverged"));
        assertKeepsApplying(one);
        assertKeepsApplying(other);
    }

    @Test
    void twoVotersThatDifferBothKeepRunning() throws IOException {
        advanceToRevision1000(leader);
        MetadataImage image = leader.image().withNextProducerId(7);
        ControllerState leading = voterWith(image);
        ControllerState following = voterLike(leader);

        apply(leading, ImageDigest.comparison(image));
        assertThat(mismatches).isEmpty();
        apply(following, ImageDigest.comparison(image));

        assertThat(mismatches)
                .singleElement()
                .satisfies(line ->
                        assertThat(line).contains("cannot be identified: back up all metadata directories first"));
        assertKeepsApplying(leading);
        assertKeepsApplying(following);
    }

    @Test
    void wordingOfACachedErrorIsNotCompared() throws IOException {
        Command.Builder twice = TestCluster.create(leader.newTopic("orders"));
        twice.getCreateTopicsBuilder()
                .setRequestId(TestCluster.requestId(1))
                .addTopics(twice.getCreateTopics().getTopics(0));
        leader.accepted(twice);
        advanceToRevision1000(leader);
        // Another version words the error for the second topic differently.
        ControllerState reworded = voterWith(reworded(leader.image()));

        compare(reworded);

        assertThat(mismatches).isEmpty();
        assertThat(stored(reworded)).isNotEqualTo(stored(leader.state()));
    }

    @Test
    void voterThatNeverHadTheComparedRevisionReportsNothing() throws IOException {
        ControllerState early = voterLike(leader);
        advanceToRevision1000(leader);

        compare(early);

        Command.Builder comparison = ImageDigest.comparison(leader.image());
        leader.accepted(ids());
        ControllerState late = voterLike(leader);
        apply(late, comparison);

        assertThat(mismatches).isEmpty();
    }

    @Test
    void voterThatLoadedASnapshotOfTheComparedRevisionDetectsAMismatch() throws IOException {
        advanceToRevision1000(leader);
        ControllerState voter = voterLike(leader);
        MetadataImage other = leader.image().withNextProducerId(7);

        compare(voter);
        assertThat(mismatches).isEmpty();
        apply(voter, ImageDigest.comparison(other));
        assertThat(mismatches).hasSize(1);
    }

    @Test
    void anotherVersionsDigestIsNotComparedWithOurs() throws IOException {
        advanceToRevision1000(leader);
        ControllerState voter = voterLike(leader);
        Command.Builder other = ImageDigest.comparison(leader.image().withNextProducerId(7));
        other.getCompareImagesBuilder().setDigestVersion(ImageDigest.VERSION + 1);

        apply(voter, other);

        assertThat(mismatches).isEmpty();
    }

    @Test
    void comparisonFromAnotherTermIsIgnored() throws IOException {
        advanceToRevision1000(leader);
        ControllerState voter = voterLike(leader);
        Command.Builder deposed =
                ImageDigest.comparison(leader.image().withNextProducerId(7)).setTerm(TestCluster.TERM - 1);

        apply(voter, deposed);

        assertThat(mismatches).isEmpty();
    }

    private void compare(ControllerState voter) {
        apply(voter, ImageDigest.comparison(leader.image()));
    }

    private void assertKeepsApplying(ControllerState voter) {
        long revision = voter.image().revision();
        apply(voter, ids());
        assertThat(voter.image().revision()).isEqualTo(revision + 1);
    }

    private Command.Builder ids() {
        return Command.newBuilder()
                .setAllocateProducerIds(
                        AllocateProducerIdsRequest.newBuilder().setBrokerId(1).setBrokerEpoch(leader.epoch(1)));
    }

    private void advanceToRevision1000(TestCluster cluster, ControllerState... voters) {
        while (cluster.image().revision() < 1000) {
            Command.Builder command = ids();
            cluster.accepted(command);
            for (ControllerState voter : voters) {
                apply(voter, command);
            }
        }
        for (ControllerState voter : voters) {
            assertThat(voter.image().revision()).isEqualTo(1000);
        }
    }

    private static void apply(TestCluster cluster, Command.Builder command) {
        cluster.accepted(command);
    }

    private static void apply(ControllerState voter, Command.Builder command) {
        voter.apply(command.build().toByteArray(), TestCluster.TERM, INDEX);
    }

    /** Another voter, which got the state so far as a snapshot. */
    private ControllerState voterLike(TestCluster cluster) throws IOException {
        return voterWith(cluster.image());
    }

    private static byte[] stored(ControllerState voter) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        voter.capture().writeTo(out);
        return out.toByteArray();
    }

    private static MetadataImage reworded(MetadataImage image) throws IOException {
        MetadataImage[] copy = {MetadataImage.EMPTY};
        Snapshot.records(image, record -> copy[0] = Replay.one(copy[0], reworded(record)));
        return copy[0].withRevision(image.revision());
    }

    private static MetadataRecord reworded(MetadataRecord record) {
        if (!(record instanceof MetadataRecord.ResponseCached cached)) {
            return record;
        }
        CreateTopicsResponse.Builder response = parse(cached.response()).toBuilder();
        response.getResultsBuilder(1).getErrorBuilder().setMessage("another wording");
        return new MetadataRecord.ResponseCached(
                cached.requestId(), response.build().toByteArray());
    }

    private static CreateTopicsResponse parse(byte[] response) {
        return assertDoesNotThrow(() -> CreateTopicsResponse.parseFrom(response));
    }

    private ControllerState voterWith(MetadataImage image) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        new StateSnapshot(image, TestCluster.TERM, INDEX).writeTo(out);
        ControllerState voter = new ControllerState(new DeltaListener() {
            @Override
            public void applied(AppliedDelta applied) {
                // The tests read the state directly.
            }

            @Override
            public void loaded(MetadataImage image) {
                // As above.
            }

            @Override
            public void differs(String difference) {
                mismatches.add(difference);
            }
        });
        voter.load(new ByteArrayInputStream(out.toByteArray()));
        return voter;
    }
}
