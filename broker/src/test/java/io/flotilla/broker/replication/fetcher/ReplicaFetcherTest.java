package io.flotilla.broker.replication.fetcher;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.broker.replication.fetcher.ReplicaFetcher.FetcherContext;
import io.flotilla.broker.replication.partition.replication.FollowerPartition;
import io.flotilla.broker.replication.partition.replication.ReceivedResponse;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.model.delta.MetadataRecord.BrokerSet;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.retry.Backoff;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ReplicaFetcherTest {
    private static final long MS = 1_000_000L;
    private static final int LEADER = 2;
    private static final PartitionId ORDERS = Cluster.ORDERS_0;
    private static final FetcherSettings SETTINGS =
            new FetcherSettings(1_000, 1_000, 500 * MS, 2_000 * MS, 10_000 * MS, new Backoff.Limits(20, 500));

    private final SimulatedLoop loop = new SimulatedLoop();
    private final ScriptedTransport transport = new ScriptedTransport();
    private final Follower follower = new Follower();
    private MetadataImage image = Cluster.threeBrokers();
    private final ReplicaFetcher fetcher = new ReplicaFetcher(new FetcherContext(
            SETTINGS,
            transport,
            new ImagePeers(() -> image, 1, Cluster.run(1)),
            id -> id.equals(ORDERS) ? Optional.of(follower) : Optional.empty(),
            loop,
            loop));

    @Test
    void firstRequestOpensAStreamWithTheLeaderAndFollowerBrokerEpochs() {
        sendFetch();
        assertThat(transport.last().params.leaderEpoch()).isEqualTo(2);
        assertThat(transport.last().params.followerEpoch()).isEqualTo(1);
        assertThat(transport.last().params.clusterId()).isEqualTo("c1");
    }

    @Test
    void partitionsFetchAgainOnceTheLeaderAcceptsTheStream() {
        sendFetch();
        assertThat(transport.last().sent).isEmpty();
        assertThat(follower.streamsOpened).isZero();
        leaderAccepts();
        assertThat(follower.streamsOpened).isEqualTo(1);
        sendFetch();
        assertThat(transport.last().sent).hasSize(1);
        assertThat(transport.streams).hasSize(1);
    }

    @Test
    void partitionsWithTheSameLeaderShareAStream() {
        sendFetch();
        fetcher.enqueue(LEADER, new PartitionId(Cluster.ORDERS, 1), fetch());
        loop.run();
        assertThat(transport.streams).hasSize(1);
        fetcher.enqueue(3, new PartitionId(Cluster.ORDERS, 2), fetch());
        loop.run();
        assertThat(transport.streams).hasSize(2);
    }

    @Test
    void brokenStreamIsReopenedAndItsLateResponsesAreDropped() {
        sendFetch();
        ScriptedTransport.Opened first = leaderAccepts();
        first.breaks();
        loop.pass(19);
        assertThat(transport.streams).hasSize(1);
        loop.pass(1);
        assertThat(transport.streams).hasSize(2);
        first.leaderResponds(ORDERS, 10);
        assertThat(follower.responses).isEmpty();
        leaderAccepts().leaderResponds(ORDERS, 10);
        assertThat(follower.responses).hasSize(1);
        assertThat(follower.streamsOpened).isEqualTo(2);
    }

    @Test
    void backoffGrowsUntilAnAttemptSucceeds() {
        sendFetch();
        List<Long> pausesMs = new ArrayList<>();
        for (int attempt = 1; attempt <= 7; attempt++) {
            transport.last().breaks();
            pausesMs.add(msUntilAttempt(attempt + 1));
        }
        assertThat(pausesMs).containsExactly(20L, 40L, 80L, 160L, 320L, 500L, 500L);
        leaderAccepts().breaks();
        assertThat(msUntilAttempt(9)).isEqualTo(20);
    }

    @Test
    void streamToASilentLeaderTimesOut() {
        sendFetch();
        ScriptedTransport.Opened first = leaderAccepts();
        loop.pass(1_900);
        assertThat(first.closed).isFalse();
        loop.pass(1_000);
        assertThat(first.closed).isTrue();
        assertThat(transport.streams).hasSize(2);
    }

    @Test
    void anUnreachableLeaderIsReportedUntilItRespondsEvenIfItsPartitionsMove() {
        sendFetch();
        leaderAccepts();
        loop.pass(2_900);
        assertThat(fetcher.unreachableBrokers(3_000 * MS)).isEmpty();
        loop.pass(100);
        assertThat(fetcher.unreachableBrokers(3_000 * MS)).containsExactly(LEADER);

        fetcher.enqueue(LEADER, ORDERS, new ReplicaRequest(5, 4, 1, 0, new ReplicaRequestType.Stop()));
        loop.pass(60_000);
        assertThat(fetcher.unreachableBrokers(3_000 * MS)).containsExactly(LEADER);

        leaderAccepts();
        loop.pass(60_000);
        assertThat(fetcher.unreachableBrokers(3_000 * MS)).isEmpty();
        assertThat(transport.last().closed).isTrue();
    }

    @Test
    void openTimeoutIsLongerThanTheIdleTimeout() {
        sendFetch();
        ScriptedTransport.Opened first = transport.last();
        loop.pass(9_900);
        assertThat(first.closed).isFalse();
        loop.pass(700);
        assertThat(first.closed).isTrue();
        assertThat(transport.streams).hasSize(2);
    }

    @Test
    void heartbeatsInBothDirectionsKeepTheStreamOpen() {
        sendFetch();
        ScriptedTransport.Opened first = leaderAccepts();
        for (int second = 0; second < 10; second++) {
            loop.pass(1_000);
            first.leaderHeartbeats();
        }
        assertThat(transport.streams).containsExactly(first);
        assertThat(first.heartbeats).isEqualTo(20);
    }

    @Test
    void restartedLeaderGetsANewStream() {
        sendFetch();
        ScriptedTransport.Opened first = leaderAccepts();
        image = Cluster.change(image, new BrokerSet(Cluster.broker(LEADER, 9))).after();
        loop.pass(600);
        assertThat(first.closed).isTrue();
        assertThat(transport.last().params.leaderEpoch()).isEqualTo(9);
    }

    @Test
    void streamOpensOnlyOnceBothBrokersAreRegistered() {
        MetadataImage known = image;
        image = MetadataImage.EMPTY;
        sendFetch();
        loop.pass(100);
        assertThat(transport.streams).isEmpty();
        image = known;
        loop.pass(500);
        assertThat(transport.streams).hasSize(1);
    }

    @Test
    void creditIsGrantedWhenResponsesAreConsumed() {
        sendFetch();
        ScriptedTransport.Opened stream = leaderAccepts();
        follower.holds = true;
        stream.leaderResponds(ORDERS, 240);
        stream.leaderResponds(ORDERS, 60);
        assertThat(stream.grantedBytes).isZero();
        follower.held.forEach(Runnable::run);
        assertThat(stream.grantedBytes).isEqualTo(300);
    }

    @Test
    void responsesForRemovedPartitionsReturnTheirCredit() {
        sendFetch();
        ScriptedTransport.Opened stream = leaderAccepts();
        stream.leaderResponds(new PartitionId(Cluster.ORDERS, 7), 400);
        assertThat(stream.grantedBytes).isEqualTo(400);
    }

    @Test
    void streamWithoutPartitionsIsClosed() {
        sendFetch();
        ScriptedTransport.Opened stream = leaderAccepts();
        fetcher.enqueue(LEADER, ORDERS, new ReplicaRequest(5, 4, 1, 0, new ReplicaRequestType.Stop()));
        fetcher.send();
        assertThat(stream.sent).hasSize(1);
        loop.pass(500);
        assertThat(stream.closed).isTrue();
        stream.breaks();
        loop.pass(5_000);
        assertThat(transport.streams).hasSize(1);
        sendFetch();
        assertThat(transport.streams).hasSize(2);
    }

    @Test
    void leadersWithoutPartitionsAreRemoved() {
        var stop = new ReplicaRequest(5, 4, 1, 0, new ReplicaRequestType.Stop());
        for (int leader = 10; leader < 20; leader++) {
            fetcher.enqueue(leader, ORDERS, fetch());
            fetcher.enqueue(leader, ORDERS, stop);
        }
        fetcher.enqueue(20, ORDERS, stop);
        sendFetch();
        loop.pass(500);
        assertThat(fetcher.leaderCount()).isOne();
    }

    @Test
    void closingTheFetcherClosesItsStreams() {
        sendFetch();
        ScriptedTransport.Opened stream = leaderAccepts();
        fetcher.close();
        loop.pass(5_000);
        assertThat(stream.closed).isTrue();
        sendFetch();
        assertThat(transport.streams).hasSize(1);
    }

    @Test
    void peersShareTheCreditOfTheBroker() {
        FetcherSettings settings = FetcherSettings.withCredit(16 << 20, 200 << 20);
        assertThat(settings.creditBytesAmong(2)).isEqualTo(16 << 20);
        assertThat(settings.creditBytesAmong(100)).isEqualTo(2 << 20);
    }

    @Test
    void idlePartitionsCauseNoRequests() {
        sendFetch();
        ScriptedTransport.Opened stream = leaderAccepts();
        for (int i = 1; i < 100_000; i++) {
            fetcher.enqueue(LEADER, new PartitionId(Cluster.ORDERS, i), fetch());
        }
        fetcher.send();
        stream.sent.clear();
        loop.pass(1_500);
        sendFetch();
        assertThat(stream.sent).hasSize(1);
    }

    private void sendFetch() {
        fetcher.enqueue(LEADER, ORDERS, fetch());
        fetcher.send();
        loop.run();
    }

    private ScriptedTransport.Opened leaderAccepts() {
        transport.last().leaderHeartbeats();
        loop.run();
        return transport.last();
    }

    private long msUntilAttempt(int count) {
        for (long ms = 0; ms <= 1_000; ms++) {
            if (transport.streams.size() == count) {
                return ms;
            }
            loop.pass(1);
        }
        throw new AssertionError("no attempt " + count + " within a second");
    }

    private static ReplicaRequest fetch() {
        return new ReplicaRequest(5, 4, 1, 0, new ReplicaRequestType.Fetch(0, 0, -1, 0, 1 << 20));
    }

    private static final class Follower implements FollowerPartition {
        private final List<ReceivedResponse> responses = new ArrayList<>();
        private final List<Runnable> held = new ArrayList<>();
        private int streamsOpened;
        private boolean holds;

        @Override
        public void onStreamOpened(int leaderId) {
            assertThat(leaderId).isEqualTo(LEADER);
            streamsOpened++;
        }

        @Override
        public void onResponse(int leaderId, ReceivedResponse response, Runnable consumed) {
            responses.add(response);
            if (holds) {
                held.add(consumed);
            } else {
                consumed.run();
            }
        }
    }
}
