package io.flotilla.broker.membership.metadata;

import static io.flotilla.broker.membership.metadata.Cluster.ORDERS;
import static io.flotilla.broker.membership.metadata.Cluster.broker;
import static io.flotilla.broker.membership.metadata.Cluster.change;
import static io.flotilla.broker.membership.metadata.Cluster.led;
import static io.flotilla.broker.membership.metadata.Cluster.node;
import static io.flotilla.broker.membership.metadata.Cluster.orders;
import static io.flotilla.broker.membership.metadata.Cluster.threeBrokers;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.membership.metadata.FeedMessage.DeltaPart;
import io.flotilla.broker.membership.metadata.FeedMessage.Progress;
import io.flotilla.broker.membership.metadata.FeedMessage.SnapshotPart;
import io.flotilla.broker.membership.metadata.MetadataFeed.ResumePoint;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataListener;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.MetadataRecord.BrokerSet;
import io.flotilla.model.delta.MetadataRecord.ClusterIdSet;
import io.flotilla.model.delta.MetadataRecord.PartitionSet;
import io.flotilla.model.delta.Snapshot;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.retry.Backoff;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MetadataFollowerTest {
    private static final long SILENCE_MS = 2_000;
    private static final FlotillaError BROKEN = FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "UNAVAILABLE");

    private final SimulatedLoop loop = new SimulatedLoop();
    private final ScriptedFeed feed = new ScriptedFeed();
    private final List<MetadataChange> changes = new ArrayList<>();
    private final List<Endpoint> controllers = new ArrayList<>();
    private final List<FeedOutage> outages = new ArrayList<>();
    private final List<FlotillaError> refusals = new ArrayList<>();
    private final AppliedMetadata applied = new AppliedMetadata(loop, List.of(changes::add));
    private long controllerRevision;
    private final KnownVoters voters = new KnownVoters(List.of(node(1), node(2), node(3)), null);
    private MetadataFollower follower = newFollower(voters);

    private MetadataFollower newFollower(KnownVoters known) {
        return new MetadataFollower(
                loop,
                feed,
                new FollowerSettings(known, Backoff.FAST, SILENCE_MS * 1_000_000),
                applied,
                new FollowerEvents() {
                    @Override
                    public long controllerRevision() {
                        return controllerRevision;
                    }

                    @Override
                    public void onActiveController(Endpoint controller) {
                        controllers.add(controller);
                    }

                    @Override
                    public void onOutage(FeedOutage outage) {
                        outages.add(outage);
                    }

                    @Override
                    public void onRefused(FlotillaError reason) {
                        refusals.add(reason);
                    }
                });
    }

    @Test
    void snapshotIsAppliedOnlyWhenItsLastPartArrives() {
        follow();
        List<MetadataRecord> records = records(threeBrokers());

        feed.latest().sends(new SnapshotPart("h1", 3, records.subList(0, 2), false));
        loop.run();
        assertThat(applied.image()).isEqualTo(MetadataImage.EMPTY);

        feed.latest().sends(new SnapshotPart("h1", 3, records.subList(2, records.size()), true));
        loop.run();
        assertThat(applied.image()).usingRecursiveComparison().isEqualTo(threeBrokers());
        assertThat(changes).hasSize(1);
        assertThat(feed.latest().processed).isEqualTo(2);
    }

    @Test
    void aRevisionInPartsIsAppliedAsOne() {
        followFrom(threeBrokers());
        MetadataRecord[] topic = orders(led(1, 0, 0), led(2, 0, 0));

        feed.latest().sends(new DeltaPart(3, 4, List.of(topic[0], topic[1]), false));
        loop.run();
        assertThat(applied.image().revision()).isEqualTo(3);

        feed.latest().sends(new DeltaPart(3, 4, List.of(topic[2]), true));
        loop.run();
        assertThat(applied.image().revision()).isEqualTo(4);
        assertThat(changes).last().satisfies(last -> {
            assertThat(last.before().revision()).isEqualTo(3);
            assertThat(last.delta().orElseThrow().records()).containsExactly(topic);
        });
    }

    @Test
    void afterABrokenStreamTheNextNodeResumesWhereTheFirstOneEnded() {
        followFrom(threeBrokers());
        feed.latest().sends(new DeltaPart(3, 4, List.of(orders(led(1, 0, 0))), true));
        loop.run();

        feed.latest().breaks(BROKEN);
        loop.pass(20);

        assertThat(feed.latest().node).isEqualTo(node(2));
        assertThat(feed.latest().from).isEqualTo(new ResumePoint("h1", 4));
        feed.latest().sends(new DeltaPart(4, 5, List.of(new PartitionSet(ORDERS, 0, led(2, 1, 1))), true));
        loop.run();
        assertThat(applied.image().revision()).isEqualTo(5);
    }

    @Test
    void partialRevisionIsDiscardedWithItsStream() {
        followFrom(threeBrokers());
        MetadataRecord[] topic = orders(led(1, 0, 0), led(2, 0, 0));
        feed.latest().sends(new DeltaPart(3, 4, List.of(topic[0], topic[1]), false));
        feed.latest().breaks(BROKEN);
        loop.pass(20);

        feed.latest().sends(new DeltaPart(3, 4, List.of(topic), true));
        loop.run();

        assertThat(applied.image().topics().named("orders").orElseThrow().partitions())
                .hasSize(2);
    }

    @Test
    void snapshotReplacesMissedRevisions() {
        followFrom(threeBrokers());
        feed.latest().breaks(BROKEN);
        loop.pass(20);
        MetadataImage later =
                change(threeBrokers(), orders(led(1, 0, 0))).after().withRevision(900);

        feed.latest().sends(snapshot(later));
        loop.run();

        assertThat(applied.image()).usingRecursiveComparison().isEqualTo(later);
        assertThat(changes).last().satisfies(last -> assertThat(last.delta()).isEmpty());
    }

    @Test
    void laggingNodeTimesOutAndTheNextIsTried() {
        followFrom(threeBrokers().withRevision(40));
        feed.latest().breaks(BROKEN);
        loop.pass(20);
        assertThat(feed.latest().node).isEqualTo(node(2));

        loop.pass(SILENCE_MS + 50);

        assertThat(feed.opened.get(feed.opened.size() - 2).closed).isTrue();
        assertThat(feed.latest().node).isEqualTo(node(3));
        assertThat(feed.latest().from).isEqualTo(new ResumePoint("h1", 40));
        assertThat(applied.image().revision()).isEqualTo(40);
    }

    @Test
    void silentVoterIsLeftBeforeItCanBeFenced() {
        followFrom(threeBrokers().withFeatureLevel(FeatureRange.FREQUENT_PROGRESS));
        for (int i = 0; i < 10; i++) {
            feed.latest().sends(new Progress(3, 2, "node2:9093", Map.of()));
            loop.pass(500);
        }
        assertThat(feed.opened).hasSize(1);

        loop.pass(350);
        assertThat(feed.latest().node).isEqualTo(node(2));
    }

    @ParameterizedTest
    @CsvSource({"true, 1, false", "true, 2, true", "false, 1, true"})
    void onlyASoleVoterInThisProcessGetsTheWholeTimeout(boolean local, int voterCount, boolean left) {
        follower = newFollower(new KnownVoters(List.of(node(1)), local ? node(1) : null));
        followFrom(threeBrokers().withFeatureLevel(FeatureRange.FREQUENT_PROGRESS));
        Map<Integer, Optional<Endpoint>> named = new TreeMap<>();
        for (int id = 1; id <= voterCount; id++) {
            named.put(id, Optional.of(node(id)));
        }

        feed.latest().sends(new Progress(3, 1, "node1:9093", named));
        loop.pass(SILENCE_MS);

        assertThat(feed.opened.get(0).closed).isEqualTo(left);
    }

    @Test
    void voterOfAnOlderReleaseGetsTheWholeTimeout() {
        followFrom(threeBrokers().withFeatureLevel(FeatureRange.FREQUENT_PROGRESS - 1));
        feed.latest().sends(new Progress(3, 2, "node2:9093", Map.of()));
        loop.pass(SILENCE_MS);

        assertThat(feed.opened).hasSize(1);
    }

    @Test
    void olderSnapshotIsNotApplied() {
        followFrom(threeBrokers().withRevision(40));

        feed.latest().sends(snapshot(threeBrokers().withRevision(39)));
        loop.pass(20);

        assertThat(applied.image().revision()).isEqualTo(40);
        assertThat(feed.latest().node).isEqualTo(node(2));
    }

    @Test
    void anotherHistoryIsAppliedOnlyIfItComesFromARecovery() {
        followFrom(threeBrokers());
        MetadataImage empty = Cluster.image(9, new ClusterIdSet("c1", "h2")).withFeatureLevel(1);

        feed.latest().sends(snapshot(empty));
        loop.pass(20);
        assertThat(applied.image().historyId()).isEqualTo("h1");

        feed.latest().sends(snapshot(empty.withRevision(MetadataImage.REVISIONS_PER_RECOVERY + 9)));
        loop.pass(20);
        assertThat(applied.image().historyId()).isEqualTo("h2");
    }

    @Test
    void revisionGapClosesTheStreamAndResumesFromTheAppliedRevision() {
        followFrom(threeBrokers());

        feed.latest().sends(new DeltaPart(4, 5, List.of(new BrokerSet(broker(4, 5))), true));
        loop.pass(20);

        assertThat(applied.image().revision()).isEqualTo(3);
        assertThat(feed.opened.get(0).closed).isTrue();
        assertThat(feed.latest().from).isEqualTo(new ResumePoint("h1", 3));
    }

    @Test
    void lateMessagesOfAClosedStreamAreIgnored() {
        followFrom(threeBrokers());
        ScriptedFeed.Opened first = feed.latest();
        first.breaks(BROKEN);
        loop.pass(20);

        first.sends(new DeltaPart(3, 4, List.of(new BrokerSet(broker(4, 4))), true));
        first.breaks(BROKEN);
        loop.pass(50);

        assertThat(applied.image().revision()).isEqualTo(3);
        assertThat(feed.opened).hasSize(2);
    }

    @Test
    void failedConnectionIsRetriedAtTheNextNodeWithin200Ms() {
        follow();

        for (int attempt = 0; attempt < 6; attempt++) {
            feed.latest().breaks(BROKEN);
            loop.pass(200);
        }

        assertThat(feed.opened)
                .extracting(opened -> opened.node.host())
                .startsWith("node1", "node2", "node3", "node1", "node2", "node3", "node1");
    }

    @Test
    void outageIsReportedAfterTenSecondsAndThenEveryMinute() {
        followFrom(threeBrokers());

        loseFeedFor(9_900);
        assertThat(outages).isEmpty();
        loseFeedFor(200);
        assertThat(outages).extracting(FeedOutage::seconds).containsExactly(10L);
        loseFeedFor(121_000);
        assertThat(outages).extracting(FeedOutage::seconds).containsExactly(10L, 70L, 130L);
        assertThat(outages).last().satisfies(outage -> {
            assertThat(outage.reasons()).containsOnlyKeys(node(1), node(2), node(3));
            assertThat(outage)
                    .asString()
                    .contains("for 130 s", "revision 3", "node2:9093", "UNAVAILABLE", "controller.quorum.bootstrap");
        });
    }

    @Test
    void outageEndsWithTheFirstMessageFromAnyNode() {
        followFrom(threeBrokers());
        loseFeedFor(15_000);

        feed.latest().sends(new Progress(3, 2, "node2:9093", Map.of()));
        for (int i = 0; i < 100; i++) {
            loop.pass(1_000);
            feed.latest().sends(new Progress(3, 2, "node2:9093", Map.of()));
            loop.run();
        }

        assertThat(outages).hasSize(1);
    }

    @Test
    void stoppedFollowerReportsNoOutage() {
        followFrom(threeBrokers());
        loseFeedFor(1_000);

        follower.stop();
        loop.pass(100_000);

        assertThat(outages).isEmpty();
    }

    /** Breaks every stream that is opened during this time. */
    private void loseFeedFor(long ms) {
        for (long passed = 0; passed < ms; passed += 100) {
            feed.latest().breaks(BROKEN);
            loop.pass(100);
        }
    }

    @Test
    void followerSwitchesFromALeaderlessVoterOnlyOnceTheControllerIsAheadOfIt() {
        followFrom(threeBrokers());
        controllerRevision = 3;
        leaderlessProgress(10);
        assertThat(feed.opened).hasSize(1);

        controllerRevision = 4;
        leaderlessProgress(1);
        assertThat(feed.opened).hasSize(1);

        leaderlessProgress(1);
        assertThat(feed.opened).hasSize(2);
    }

    private void leaderlessProgress(int messages) {
        for (int i = 0; i < messages; i++) {
            feed.latest().sends(new Progress(3, -1, "", Map.of()));
            loop.run();
            loop.pass(500);
        }
    }

    @Test
    void progressKeepsAnIdleStreamAliveAndNamesTheController() {
        followFrom(threeBrokers());

        for (int i = 0; i < 5; i++) {
            loop.pass(SILENCE_MS - 500);
            feed.latest().sends(new Progress(3, 2, "node2:9093", Map.of()));
            loop.run();
        }

        assertThat(feed.opened).hasSize(1);
        assertThat(controllers).containsOnly(node(2));
        assertThat(applied.controllerId()).isEqualTo(2);
    }

    @Test
    void retiredBootstrapServersAreTriedOnlyAfterEveryVoterAndMayBelongToAnotherCluster() {
        followFrom(threeBrokers());
        nameVoters(Map.of(1, Optional.of(node(1)), 4, Optional.of(node(4))));

        for (FlotillaError error :
                List.of(BROKEN, BROKEN, FlotillaError.notApplied(ErrorCode.INCONSISTENT_CLUSTER_ID, "c2"))) {
            feed.latest().breaks(error);
            loop.pass(500);
        }

        assertThat(feed.opened).extracting(stream -> stream.node).containsExactly(node(1), node(4), node(2), node(3));
        assertThat(voters.candidates()).containsExactly(node(1), node(4));
        assertThat(refusals).isEmpty();
    }

    @Test
    void bootstrapServersStayCandidatesUntilEveryVoterHasBeenLocated() {
        followFrom(threeBrokers());
        Map<Integer, Optional<Endpoint>> partial = Map.of(1, Optional.of(node(1)), 2, Optional.empty());

        nameVoters(partial);
        assertThat(voters.candidates()).containsExactly(node(1), node(2), node(3));

        nameVoters(Map.of(1, Optional.of(node(1)), 2, Optional.of(node(2))));
        nameVoters(partial);
        assertThat(voters.candidates()).containsExactly(node(1), node(2));
    }

    @Test
    void bootstrapServersStayCandidatesIfTheVoterAdvertisesAnotherAddress() {
        followFrom(threeBrokers());

        nameVoters(Map.of(1, Optional.of(node(9))));

        assertThat(voters.candidates()).contains(node(1), node(9));
    }

    private void nameVoters(Map<Integer, Optional<Endpoint>> named) {
        feed.latest().sends(new Progress(3, 1, "node1:9093", named));
        loop.run();
    }

    @Test
    void storedVoterOfAnotherClusterGivesWayToTheBootstrapServers() {
        follow();
        voters.load(Map.of(9, Optional.of(node(9))));

        for (FlotillaError error : List.of(BROKEN, FlotillaError.notApplied(ErrorCode.INCONSISTENT_CLUSTER_ID, "c2"))) {
            feed.latest().breaks(error);
            loop.pass(500);
        }

        assertThat(refusals).isEmpty();
        assertThat(feed.opened).extracting(stream -> stream.node).containsExactly(node(1), node(9), node(1));
    }

    @Test
    void clusterIdMismatchIsNotRetried() {
        follow();

        feed.latest().breaks(FlotillaError.notApplied(ErrorCode.INCONSISTENT_CLUSTER_ID, "cluster c2, not c1"));
        loop.pass(10_000);

        assertThat(refusals).extracting(FlotillaError::code).containsExactly(ErrorCode.INCONSISTENT_CLUSTER_ID);
        assertThat(feed.opened).hasSize(1);
    }

    @Test
    void waitForARevisionCompletesWithTheFirstImageThatIncludesIt() {
        followFrom(threeBrokers());
        CompletableFuture<MetadataImage> four = applied.reached(4);
        CompletableFuture<MetadataImage> given = applied.reached(4);
        loop.run();
        given.cancel(false);
        assertThat(applied.reached(3)).isCompletedWithValue(applied.image());
        assertThat(four).isNotDone();

        feed.latest().sends(snapshot(threeBrokers().withRevision(7)));
        loop.run();

        assertThat(four.join().revision()).isEqualTo(7);
        assertThat(changes).hasSize(2);
    }

    @Test
    void onlyTheFirstListenerRunsBeforeTheImageIsPublished() {
        List<Long> seen = new ArrayList<>();
        AppliedMetadata[] metadata = new AppliedMetadata[1];
        MetadataListener listener = change -> seen.add(metadata[0].image().revision());
        metadata[0] = new AppliedMetadata(loop, List.of(listener, listener));

        metadata[0].apply(change(threeBrokers(), new BrokerSet(broker(4, 4))));

        assertThat(seen).containsExactly(0L, 4L);
    }

    @Test
    void revisionIsReachedOnlyAfterEveryListenerHasSeenIt() {
        List<String> events = new ArrayList<>();
        applied.addListeners(
                change -> {
                    var unused = applied.reached(3).thenRun(() -> events.add("reached"));
                },
                change -> events.add("last listener"));

        followFrom(threeBrokers());

        assertThat(events).containsExactly("last listener", "reached");
    }

    @Test
    void stoppedFollowerClosesItsStreamAndAppliesNothing() {
        followFrom(threeBrokers());

        follower.stop();
        loop.run();
        feed.latest().sends(new DeltaPart(3, 4, List.of(), true));
        loop.pass(10_000);

        assertThat(feed.latest().closed).isTrue();
        assertThat(feed.opened).hasSize(1);
        assertThat(applied.image().revision()).isEqualTo(3);
    }

    private void follow() {
        follower.start();
        loop.run();
        assertThat(feed.latest().node).isEqualTo(node(1));
    }

    private void followFrom(MetadataImage image) {
        follow();
        feed.latest().sends(snapshot(image));
        loop.run();
    }

    private static SnapshotPart snapshot(MetadataImage image) {
        return new SnapshotPart(image.historyId(), image.revision(), records(image), true);
    }

    private static List<MetadataRecord> records(MetadataImage image) {
        List<MetadataRecord> records = new ArrayList<>();
        Snapshot.records(image, records::add);
        return records;
    }
}
