package io.flotilla.client.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.internal.routing.MetadataUpdate.Point;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.retry.Backoff;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class MetadataFollowerTest {
    private static final Endpoint ONE = new Endpoint("one", 1);
    private static final Endpoint TWO = new Endpoint("two", 2);
    private static final TopicId ID = new TopicId(new UUID(0, 1));
    private static final FlotillaError GONE = FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "gone");

    private final Brokers brokers = new Brokers();
    private final MetadataFollower follower =
            new MetadataFollower(brokers, List.of(ONE, TWO), new Backoff.Limits(20, 1_000), new SplittableRandom(1));
    private long now;

    /** Records the follower's watches and probes. */
    private static final class Brokers implements WatchTransport {
        private final List<Endpoint> opened = new ArrayList<>();
        private final List<Request> requests = new ArrayList<>();
        private final List<ProbeListener> probes = new ArrayList<>();
        private final List<Endpoint> probed = new ArrayList<>();
        private final List<Endpoint> disconnected = new ArrayList<>();
        private Listener listener;
        private final Map<Endpoint, Listener> standbys = new LinkedHashMap<>();
        private int closed;

        @Override
        public Watch open(Endpoint broker, Request request, Listener received) {
            opened.add(broker);
            requests.add(request);
            listener = received;
            return () -> closed++;
        }

        @Override
        public Watch openStandby(Endpoint broker, Listener received) {
            standbys.put(broker, received);
            return () -> standbys.remove(broker);
        }

        @Override
        public void probe(Endpoint broker, long timeoutMs, ProbeListener received) {
            probed.add(broker);
            probes.add(received);
        }

        @Override
        public void disconnect(Endpoint broker) {
            disconnected.add(broker);
        }

        private Request lastRequest() {
            return requests.get(requests.size() - 1);
        }
    }

    private void after(long ms) {
        now += TimeUnit.MILLISECONDS.toNanos(ms);
        follower.advance(now);
    }

    private static TopicView topic(int leader, int leaderEpoch) {
        return new TopicView(
                "songs",
                ID,
                List.of(new PartitionView(leader, leaderEpoch, leaderEpoch, List.of(1, 2), List.of(1, 2), List.of())),
                Map.of());
    }

    private static MetadataUpdate update(long revision, boolean snapshot, TopicView... topics) {
        return new MetadataUpdate(
                new Point("history", revision),
                snapshot,
                true,
                new MetadataUpdate.Brokers(
                        snapshot
                                ? List.of(new BrokerNode(1, ONE, "", false), new BrokerNode(2, TWO, "", false))
                                : List.of(),
                        List.of()),
                new MetadataUpdate.Topics(List.of(topics), List.of()));
    }

    private void following() {
        follower.follow("songs");
        after(0);
        brokers.listener.updated(update(5, true, topic(1, 0)));
        after(0);
    }

    @Test
    void noWatchIsOpenedBeforeTopicIsFollowed() {
        after(1_000);
        assertThat(brokers.opened).isEmpty();
    }

    @Test
    void fencedBrokerIsDisconnectedOnceUnlessItServesTheWatch() {
        follower.prefer(ONE);
        following();
        brokers.listener.updated(new MetadataUpdate(
                new Point("history", 6),
                false,
                true,
                new MetadataUpdate.Brokers(
                        List.of(new BrokerNode(1, ONE, "", true), new BrokerNode(2, TWO, "", true)), List.of()),
                new MetadataUpdate.Topics(List.of(), List.of())));
        brokers.listener.updated(update(7, false, topic(2, 1)));

        assertThat(brokers.disconnected).containsExactly(TWO);
    }

    @Test
    void standbyWatchIsOpenOnlyDuringALastingSuspicion() {
        follower.prefer(ONE);
        following();
        follower.dependOn(List.of(TWO));
        suspectFor(100);
        after(60_000);
        assertThat(brokers.standbys).isEmpty();

        suspectFor(200);
        assertThat(brokers.standbys).containsOnlyKeys(TWO);
        brokers.standbys.get(TWO).updated(update(6, true));
        after(10_000);
        assertThat(brokers.standbys).isEmpty();
        assertThat(brokers.opened).containsExactly(ONE);
        assertThat(brokers.disconnected).isEmpty();
    }

    @Test
    void watchMovesToTheStandbyThatReportsANewerFencing() {
        follower.prefer(ONE);
        following();
        suspectFor(200);

        brokers.standbys.get(TWO).updated(fencingOfOne(4));
        after(0);
        assertThat(brokers.opened).containsExactly(ONE);

        brokers.standbys.get(TWO).updated(fencingOfOne(6));
        after(0);
        assertThat(brokers.opened).containsExactly(ONE, TWO);
        assertThat(brokers.lastRequest().resume()).isEqualTo(new Point("history", 5));
        assertThat(brokers.standbys).isEmpty();
    }

    @Test
    void slowFirstSnapshotIsAbandonedOnlyIfItsBrokerIsFenced() {
        follower.prefer(ONE);
        follower.follow("songs");
        after(0);
        suspectFor(200);
        var down = new BrokerNode(3, new Endpoint("three", 3), "", true);

        brokers.standbys
                .get(TWO)
                .updated(snapshotOf(new BrokerNode(1, ONE, "", false), new BrokerNode(2, TWO, "", false), down));
        after(0);
        assertThat(brokers.opened).containsExactly(ONE);

        brokers.standbys.get(TWO).updated(fencingOfOne(6));
        after(0);
        assertThat(brokers.opened).containsExactly(ONE, TWO);
    }

    private static MetadataUpdate snapshotOf(BrokerNode... nodes) {
        return new MetadataUpdate(
                new Point("history", 5),
                true,
                true,
                new MetadataUpdate.Brokers(List.of(nodes), List.of()),
                new MetadataUpdate.Topics(List.of(), List.of()));
    }

    @Test
    void disconnectIsRepeatedOnlyForASecond() {
        follower.prefer(TWO);
        following();
        brokers.listener.updated(fencingOfOne(6));
        for (int i = 0; i < 50; i++) {
            after(100);
        }

        assertThat(brokers.disconnected).hasSize(6).containsOnly(ONE);
    }

    private static MetadataUpdate fencingOfOne(long revision) {
        return new MetadataUpdate(
                new Point("history", revision),
                false,
                true,
                new MetadataUpdate.Brokers(List.of(new BrokerNode(1, ONE, "", true)), List.of()),
                new MetadataUpdate.Topics(List.of(), List.of()));
    }

    @Test
    void preferredBrokerKeepsTheWatchUntilItFails() {
        var coordinator = new Endpoint("coordinator", 9092);
        follower.prefer(coordinator);
        following();
        follower.follow("albums");
        after(0);
        assertThat(brokers.opened).containsExactly(coordinator, coordinator);

        brokers.listener.broken(GONE);
        after(0);
        after(1_000);
        assertThat(brokers.opened.get(2)).isIn(ONE, TWO);
    }

    @Test
    void shortBreakInASuspicionDoesNotDelayTheMoveToAnotherBroker() {
        following();
        follower.suspectStale(now);
        after(2_000);
        follower.clearSuspicion();
        after(600);
        follower.suspectStale(now);
        after(400);

        assertThat(brokers.opened).hasSize(2);
    }

    @Test
    void viewReflectsSnapshotAndLaterChanges() {
        following();
        assertThat(follower.isComplete()).isTrue();
        brokers.listener.updated(update(6, false, topic(2, 1)));
        Location where = follower.view().locate(new PartitionName("songs", 0), 0);
        assertThat(where).isEqualTo(new Location(ID, 0, new BrokerNode(2, TWO, "", false), 1));
    }

    @Test
    void brokenWatchResumesImmediatelyOnAnotherBroker() {
        following();
        after(5_000);
        Endpoint first = brokers.opened.get(0);
        brokers.listener.broken(GONE);
        after(0);
        assertThat(brokers.opened).hasSize(2);
        assertThat(brokers.opened.get(1)).isNotEqualTo(first);
        assertThat(brokers.lastRequest().resume()).isEqualTo(new Point("history", 5));
    }

    @Test
    void repeatedFailuresAreRetriedAfterBackoff() {
        follower.follow("songs");
        after(0);
        for (int attempt = 1; attempt < 12; attempt++) {
            brokers.listener.broken(GONE);
            after(0);
            assertThat(brokers.opened).as("at once").hasSize(attempt);
            after(1_000);
            assertThat(brokers.opened).as("a second later").hasSize(attempt + 1);
        }
    }

    @Test
    void watchMovesIfSnapshotTimesOut() {
        follower.follow("songs");
        after(0);
        after(2_000);
        after(1_000);
        assertThat(brokers.opened).hasSize(2);
        assertThat(brokers.closed).isEqualTo(1);
    }

    @Test
    void aResumedWatchMayBeSilentWhileItsBrokerIsAlive() {
        following();
        after(5_000);
        brokers.listener.broken(GONE);
        after(0);
        after(2_000);
        assertThat(brokers.probes).hasSize(1);
        brokers.probes.get(0).alive();
        after(10_000);
        assertThat(brokers.opened).hasSize(2);
    }

    @Test
    void resumedWatchMovesIfProbeFails() {
        following();
        after(5_000);
        brokers.listener.broken(GONE);
        after(0);
        after(2_000);
        brokers.probes.get(0).silent();
        after(0);
        after(1_000);
        assertThat(brokers.opened).hasSize(3);
    }

    @Test
    void suspectWatchIsProbedAndMovesIfProbeFails() {
        following();
        after(1_000);
        follower.suspectStale(now);
        after(0);
        assertThat(brokers.probes).hasSize(1);
        brokers.probes.get(0).silent();
        after(0);
        after(1_000);
        assertThat(brokers.opened).hasSize(2);
    }

    @Test
    void watchThatStaysSuspectMovesEvenIfProbesSucceed() {
        following();
        follower.suspectStale(now);
        for (int i = 0; i < 8; i++) {
            after(500);
            brokers.probes.forEach(WatchTransport.ProbeListener::alive);
        }
        after(600);
        after(0);
        assertThat(brokers.opened.size()).isGreaterThan(1);
    }

    @Test
    void periodsOfSuspicionAddUpUntilTheWatchMoves() {
        following();
        suspectFor(2_000);
        after(60_000);
        suspectFor(900);
        assertThat(brokers.closed).isZero();
        suspectFor(100);
        assertThat(brokers.closed).isOne();

        after(2_000);
        brokers.probes.forEach(WatchTransport.ProbeListener::alive);
        suspectFor(2_900);
        assertThat(brokers.closed).isOne();
    }

    @Test
    void metadataChangeDiscardsEarlierPeriodsOfSuspicion() {
        following();
        suspectFor(2_000);
        brokers.listener.updated(update(100, false, topic(2, 1)));
        after(0);
        suspectFor(2_000);
        assertThat(brokers.closed).isZero();
    }

    private void suspectFor(long ms) {
        follower.suspectStale(now);
        after(ms);
        follower.clearSuspicion();
    }

    @Test
    void watchThatIsNotSuspectIsNeitherProbedNorMoved() {
        following();
        follower.suspectStale(now);
        follower.clearSuspicion();
        after(60_000);
        assertThat(brokers.probes).isEmpty();
        assertThat(brokers.opened).hasSize(1);
    }

    @Test
    void followingAnotherTopicRequestsNewSnapshot() {
        following();
        follower.follow("films");
        assertThat(follower.isComplete()).isFalse();
        after(0);
        assertThat(brokers.lastRequest().topics()).containsExactlyInAnyOrder("films", "songs");
        assertThat(brokers.lastRequest().resume()).isEqualTo(Point.NONE);
        assertThat(follower.view().topic("songs")).as("known meanwhile").isNotNull();
    }

    @Test
    void snapshotFromLaggingBrokerIsDiscarded() {
        following();
        follower.follow("films");
        after(0);
        brokers.listener.updated(update(4, true));
        assertThat(follower.view().topic("songs")).isNotNull();
        assertThat(follower.isComplete()).isFalse();
        after(0);
        after(1_000);
        assertThat(brokers.opened).hasSize(3);
    }

    @Test
    void snapshotDoesNotRevertNewerLeaderEpoch() {
        following();
        follower.hint(ID, 0, new io.flotilla.model.error.LeaderHint(2, "two:2", 7));
        brokers.listener.updated(update(6, true, topic(1, 0)));
        assertThat(follower.view().partition(ID, 0).leaderEpoch()).isEqualTo(7);
    }

    @Test
    void leaderHintIsAppliedOnlyIfItsEpochIsNewer() {
        following();
        brokers.listener.updated(update(6, false, topic(1, 3)));
        follower.hint(ID, 0, new io.flotilla.model.error.LeaderHint(2, "two:2", 3));
        assertThat(follower.view().partition(ID, 0).leader()).isEqualTo(1);
        follower.hint(ID, 0, new io.flotilla.model.error.LeaderHint(9, "nine:9", 4));
        assertThat(follower.view().brokerFor(ID, 0, 0))
                .isEqualTo(new BrokerNode(9, new Endpoint("nine", 9), "", false));
    }

    /** One of the replicas may be corrupt but still serve reads. */
    @Test
    void leaderlessPartitionWithEmptyIsrRotatesThroughReplicas() {
        following();
        brokers.listener.updated(update(6, false, leaderless(List.of())));
        assertThat(follower.view().brokerFor(ID, 0, 0)).isEqualTo(new BrokerNode(1, ONE, "", false));
        assertThat(follower.view().brokerFor(ID, 0, 1)).isEqualTo(new BrokerNode(2, TWO, "", false));
        assertThat(follower.view().brokerFor(ID, 0, 2)).isEqualTo(new BrokerNode(1, ONE, "", false));
    }

    @Test
    void leaderlessPartitionWithIsrMemberIsNotRouted() {
        following();
        brokers.listener.updated(update(6, false, leaderless(List.of(1))));
        assertThat(follower.view().brokerFor(ID, 0, 0)).isNull();
    }

    /** The ELR member's broker is restarting and will lead again. */
    @Test
    void leaderlessPartitionWithElrMemberIsNotRouted() {
        following();
        brokers.listener.updated(update(6, false, leaderless(List.of(), List.of(1))));
        assertThat(follower.view().brokerFor(ID, 0, 0)).isNull();
    }

    @Test
    void fencedReplicaIsSkipped() {
        following();
        brokers.listener.updated(new MetadataUpdate(
                new Point("history", 6),
                false,
                true,
                new MetadataUpdate.Brokers(List.of(new BrokerNode(1, ONE, "", true)), List.of()),
                new MetadataUpdate.Topics(List.of(leaderless(List.of())), List.of())));
        assertThat(follower.view().brokerFor(ID, 0, 0)).isEqualTo(new BrokerNode(2, TWO, "", false));
        assertThat(follower.view().locate(new PartitionName("songs", 0), 1))
                .isEqualTo(new Location(ID, 0, new BrokerNode(2, TWO, "", false), 4));
    }

    private static TopicView leaderless(List<Integer> isr) {
        return leaderless(isr, List.of());
    }

    private static TopicView leaderless(List<Integer> isr, List<Integer> elr) {
        PartitionView partition = new PartitionView(PartitionView.NO_LEADER, 4, 9, List.of(1, 2), isr, elr);
        return new TopicView("songs", ID, List.of(partition), Map.of());
    }

    @Test
    void snapshotWithoutBrokersIsDiscarded() {
        follower.follow("songs");
        after(0);
        brokers.listener.updated(new MetadataUpdate(
                new Point("history", 1),
                true,
                true,
                new MetadataUpdate.Brokers(List.of(), List.of()),
                new MetadataUpdate.Topics(List.of(), List.of())));
        assertThat(follower.isComplete()).isFalse();
    }

    @Test
    void multiPartSnapshotIsAppliedAtomically() {
        follower.follow("songs");
        after(0);
        MetadataUpdate whole = update(5, true, topic(1, 0));
        brokers.listener.updated(new MetadataUpdate(
                whole.point(), true, false, whole.brokers(), new MetadataUpdate.Topics(List.of(), List.of())));
        assertThat(follower.view().brokers()).isEmpty();
        brokers.listener.updated(new MetadataUpdate(
                whole.point(), true, true, new MetadataUpdate.Brokers(List.of(), List.of()), whole.topics()));
        assertThat(follower.view().brokers()).hasSize(2);
        assertThat(follower.view().topic("songs")).isNotNull();
    }

    @Test
    void aDeletedTopicLeavesTheView() {
        following();
        brokers.listener.updated(new MetadataUpdate(
                new Point("history", 6),
                false,
                true,
                new MetadataUpdate.Brokers(List.of(), List.of()),
                new MetadataUpdate.Topics(List.of(), List.of(ID))));
        assertThat(follower.view().topic("songs")).isNull();
        assertThat(follower.view().topic(ID)).isNull();
    }

    @Test
    void firstBootstrapServerToRespondGetsTheFirstWatch() {
        var live = follower.findLiveBootstrapServer();
        assertThat(brokers.probed).containsExactlyInAnyOrder(ONE, TWO);

        brokers.probes.get(1).alive();
        assertThat(live).isCompletedWithValue(brokers.probed.get(1));
        brokers.probes.get(0).alive();
        following();
        assertThat(brokers.opened).containsExactly(brokers.probed.get(1));
    }

    @Test
    void brokersAreWatchedOnAnotherServerUntilTheFirstTopicIsFollowed() {
        var live = follower.findLiveBootstrapServer();
        brokers.probes.get(0).alive();

        follower.followBrokers();
        after(0);
        assertThat(brokers.opened).singleElement().isNotEqualTo(live.join());
        assertThat(brokers.lastRequest().topics()).as("empty means all").isNotEmpty();
        brokers.listener.updated(update(5, true));

        follower.prefer(live.join());
        follower.follow("songs");
        follower.followBrokers();
        after(0);
        assertThat(brokers.opened).hasSize(2).endsWith(live.join());
        assertThat(brokers.lastRequest().topics()).containsExactly("songs");
        assertThat(follower.isComplete()).isFalse();
    }

    @Test
    void bootstrapServerIsChosenOnceBothProbesHaveFailed() {
        var live = follower.findLiveBootstrapServer();

        brokers.probes.get(0).silent();
        assertThat(live).isNotDone();
        brokers.probes.get(1).silent();
        assertThat(live).isCompleted();
    }
}
