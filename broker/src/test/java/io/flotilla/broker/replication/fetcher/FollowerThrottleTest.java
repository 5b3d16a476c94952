package io.flotilla.broker.replication.fetcher;

import static io.flotilla.broker.membership.metadata.Cluster.ORDERS;
import static io.flotilla.broker.membership.metadata.Cluster.change;
import static io.flotilla.broker.membership.metadata.Cluster.led;
import static io.flotilla.broker.membership.metadata.Cluster.orders;
import static io.flotilla.broker.membership.metadata.Cluster.threeBrokers;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.replication.partition.DirectLink;
import io.flotilla.broker.replication.partition.replication.FollowerPartition;
import io.flotilla.broker.replication.partition.replication.ReceivedResponse;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.broker.replication.partition.replication.ReplicaResponseHeader;
import io.flotilla.model.delta.MetadataRecord.BrokerConfigSet;
import io.flotilla.model.delta.MetadataRecord.PartitionSet;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Replicas that a reassignment adds fetch within the rate; other followers are not throttled. */
class FollowerThrottleTest {
    private static final int SELF = 3;
    private static final long RATE = 64 << 10;
    private static final int MANY_PARTITIONS = 100;

    private final SimulatedLoop loop = new SimulatedLoop();
    private final List<Sent> sentRequests = new ArrayList<>();
    private MetadataImage image = change(
                    threeBrokers(), orders(adding(List.of(1, 2)), adding(List.of(1, 2)), led(1, 0, 0)))
            .after();
    private final FollowerThrottle throttle = new FollowerThrottle(
            new DirectLink((leader, partition, request) -> sentRequests.add(new Sent(partition.partition(), request))),
            () -> image,
            SELF,
            loop,
            loop);

    private record Sent(int partition, ReplicaRequest request) {}

    @Test
    void withoutARateNoFetchIsDelayed() {
        fetch(0, 0);
        fetch(1, 0);
        respond(0, 1 << 20);
        fetch(0, 1);

        assertThat(partitionsSent()).containsExactly(0, 1, 0);
        assertThat(maxBytes(0)).isEqualTo(1 << 20);
    }

    @Test
    void rateIsSharedByAllThrottledReplicas() {
        limit(RATE);

        fetch(0, 0);
        fetch(1, 0);
        assertThat(partitionsSent()).containsExactly(0);
        assertThat(maxBytes(0)).isEqualTo(FollowerThrottle.FETCH_BYTES_MAX);

        loop.pass(990);
        assertThat(partitionsSent()).containsExactly(0);
        loop.pass(20);
        assertThat(partitionsSent()).containsExactly(0, 1);
    }

    @Test
    void unusedReservationIsRefunded() {
        limit(RATE);
        fetch(0, 0);
        respond(0, 16 << 10);

        fetch(0, 16);
        loop.pass(240);
        assertThat(partitionsSent()).containsExactly(0);
        loop.pass(20);
        assertThat(partitionsSent()).containsExactly(0, 0);
    }

    @Test
    void bytesBeyondTheReservationAreCharged() {
        limit(RATE);
        fetch(0, 0);
        respond(0, 128 << 10);

        fetch(0, 128);
        loop.pass(1_990);
        assertThat(partitionsSent()).containsExactly(0);
        loop.pass(20);
        assertThat(partitionsSent()).containsExactly(0, 0);
    }

    @Test
    void refundReleasesTheNextFetchEarlier() {
        limit(RATE);
        fetch(0, 0);
        fetch(1, 0);
        loop.pass(100);
        assertThat(partitionsSent()).containsExactly(0);

        respond(0, 0);
        loop.run();
        assertThat(partitionsSent()).containsExactly(0, 1);
    }

    @Test
    void repeatedFetchDoesNotWaitForItsOwnReservation() {
        limit(RATE);
        fetch(0, 0);
        fetch(0, 0);

        assertThat(partitionsSent()).containsExactly(0, 0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void fetchesLostWhileDisconnectedAreNotResentInABurst(boolean stopFirst) {
        PartitionState[] many = new PartitionState[MANY_PARTITIONS];
        Arrays.fill(many, adding(List.of(1, 2)));
        image = change(threeBrokers(), orders(many)).after();
        limit(RATE);
        for (int partition = 0; partition < MANY_PARTITIONS; partition++) {
            fetch(partition, 0);
        }
        loop.pass(MANY_PARTITIONS * 2_000);
        sentRequests.clear();

        for (int partition = 0; partition < MANY_PARTITIONS; partition++) {
            if (stopFirst) {
                enqueue(partition, new ReplicaRequestType.Stop());
            }
            fetch(partition, 0);
        }
        sentRequests.removeIf(sent -> sent.request().type() instanceof ReplicaRequestType.Stop);

        assertThat(partitionsSent()).containsExactly(0);
        loop.pass(2_010);
        assertThat(partitionsSent()).containsExactly(0, 1, 2);
    }

    @Test
    void caughtUpReplicaIsCountedButNotDelayed() {
        limit(1);
        fetch(0, 0);
        committed(0, 40, 1_000);
        fetch(0, 40);
        assertThat(partitionsSent()).containsExactly(0, 0);

        committed(0, 50, 1_000);
        fetch(0, 49);
        loop.pass(1_900_000);
        assertThat(partitionsSent()).containsExactly(0, 0);
        loop.pass(200_000);
        assertThat(partitionsSent()).containsExactly(0, 0, 0);
    }

    @Test
    void highWatermarkOfAnotherEpochDoesNotLiftTheThrottle() {
        limit(1);
        fetch(0, 0);
        committed(0, 40, 0);
        throttle.enqueue(
                1,
                new PartitionId(ORDERS, 1),
                new ReplicaRequest(0, 4, 1, 0, new ReplicaRequestType.Fetch(0, 0, 0, 0, 1 << 20)));
        throttle.enqueue(
                1,
                new PartitionId(ORDERS, 0),
                new ReplicaRequest(1, 4, 1, 0, new ReplicaRequestType.Fetch(40, 40, 0, 0, 1 << 20)));

        loop.pass(60_000);
        assertThat(partitionsSent()).containsExactly(0, 1);
    }

    /** With an unlimited backlog, the total after each second is at most the rate, and at least half of it. */
    @Test
    void aHundredReplicasTogetherStayWithinTheRate() {
        PartitionState[] many = new PartitionState[MANY_PARTITIONS];
        Arrays.fill(many, adding(List.of(1, 2)));
        image = change(threeBrokers(), orders(many)).after();
        limit(4 * RATE);
        int[] logEnds = new int[MANY_PARTITIONS];
        for (int partition = 0; partition < MANY_PARTITIONS; partition++) {
            fetch(partition, 0);
        }
        long received = 0;
        int respondedUpTo = 0;
        for (int second = 1; second <= 60; second++) {
            for (int step = 0; step < 100; step++) {
                loop.pass(10);
                for (int last = sentRequests.size(); respondedUpTo < last; respondedUpTo++) {
                    int partition = sentRequests.get(respondedUpTo).partition();
                    int bytes = 1_000 * (1 + (partition + logEnds[partition]) % 64);
                    received += bytes;
                    committed(partition, 1_000_000, bytes);
                    fetch(partition, ++logEnds[partition]);
                }
            }
            assertThat(received).isBetween(RATE * 4 * second / 2, RATE * 4 * second + FollowerThrottle.FETCH_BYTES_MAX);
        }
        assertThat(logEnds).doesNotContain(0);
    }

    @Test
    void laterFetchReplacesADelayedOne() {
        limit(RATE);
        fetch(1, 0);
        fetch(0, 7);
        fetch(0, 9);

        loop.pass(2_000);
        assertThat(partitionsSent()).containsExactly(1, 0);
        assertThat(((ReplicaRequestType.Fetch) sentRequests.get(1).request().type()).logEnd())
                .isEqualTo(9);
    }

    @Test
    void offsetReportIsNotDelayedAndStopDropsADelayedFetch() {
        limit(RATE);
        fetch(1, 0);
        fetch(0, 0);

        enqueue(0, new ReplicaRequestType.Report(5));
        assertThat(partitionsSent()).containsExactly(1, 0);
        enqueue(0, new ReplicaRequestType.Stop());
        loop.pass(5_000);
        assertThat(partitionsSent()).containsExactly(1, 0, 0);
    }

    @Test
    void otherFollowersAreNeverDelayed() {
        limit(1);
        fetch(0, 0);
        fetch(2, 0);
        respond(2, 1 << 20);
        fetch(2, 1);

        assertThat(partitionsSent()).containsExactly(0, 2, 2);
        assertThat(maxBytes(1)).isEqualTo(1 << 20);
    }

    @Test
    void joiningTheIsrLiftsTheThrottle() {
        limit(1);
        fetch(0, 0);
        fetch(1, 0);
        image = change(image, new PartitionSet(ORDERS, 1, adding(List.of(1, 2, SELF))))
                .after();

        loop.pass(300);
        assertThat(partitionsSent()).containsExactly(0, 1);
    }

    @Test
    void removingTheRateReleasesAllFetches() {
        limit(1);
        fetch(0, 0);
        fetch(1, 0);
        image = change(image, new BrokerConfigSet(SELF, "follower.replication.throttled.rate", Optional.empty()))
                .after();

        loop.pass(300);
        assertThat(partitionsSent()).containsExactly(0, 1);
    }

    private void limit(long rate) {
        image = change(
                        image,
                        new BrokerConfigSet(
                                SELF, "follower.replication.throttled.rate", Optional.of(Long.toString(rate))))
                .after();
    }

    /** A reassignment is adding broker 3. */
    private static PartitionState adding(List<Integer> isr) {
        PartitionState state = led(1, 0, 0);
        return new PartitionState(
                state.replicas(), isr, List.of(), 1, 0, 0, -1, new PartitionPlan(List.of(2, 3), List.of(3), -1));
    }

    private void fetch(int partition, long logEnd) {
        enqueue(partition, new ReplicaRequestType.Fetch(logEnd, logEnd, 0, 0, 1 << 20));
    }

    private void enqueue(int partition, ReplicaRequestType type) {
        throttle.enqueue(1, new PartitionId(ORDERS, partition), new ReplicaRequest(0, 4, 1, 0, type));
    }

    /** Delivers a response from a leader that is far ahead. */
    private void respond(int partition, int bytes) {
        committed(partition, 1 << 20, bytes);
    }

    private void committed(int partition, long highWatermark, int bytes) {
        ReplicaResponseHeader header = new ReplicaResponseHeader(0, 1, 0, highWatermark, 0, 0, null, null, null);
        throttle.counted(new PartitionId(ORDERS, partition), new FollowerPartition() {
                    @Override
                    public void onStreamOpened(int leaderId) {
                        throw new AssertionError("no stream is opened here");
                    }

                    @Override
                    public void onResponse(int leaderId, ReceivedResponse response, Runnable consumed) {
                        consumed.run();
                    }
                })
                .onResponse(1, new ReceivedResponse(header, ByteBuffer.allocate(bytes)), () -> {});
    }

    private List<Integer> partitionsSent() {
        return sentRequests.stream().map(Sent::partition).toList();
    }

    private int maxBytes(int which) {
        return ((ReplicaRequestType.Fetch) sentRequests.get(which).request().type()).maxBytes();
    }
}
