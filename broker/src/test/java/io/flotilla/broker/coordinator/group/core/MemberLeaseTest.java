package io.flotilla.broker.coordinator.group.core;

import static io.flotilla.broker.coordinator.group.core.GroupFixture.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.group.core.request.Heartbeat;
import io.flotilla.broker.coordinator.group.core.request.MemberLease;
import io.flotilla.broker.coordinator.group.core.request.MemberStreamId;
import io.flotilla.model.image.FeatureRange;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The group's only member runs in broker 2. */
class MemberLeaseTest {
    private static final int BROKER = 2;
    private static final long EPOCH = 20;
    private static final int SESSION_MS = 10_000;

    private final GroupFixture group = GroupFixture.create();
    private long connection;

    @BeforeEach
    void join() {
        setBroker(EPOCH, false, false);
        connection = group.joins("a", "orders");
        group.settle();
    }

    @Test
    void memberOfAFencedBrokerIsRemovedWhenItsLeaseEnds() {
        lease(500);
        group.after(200);
        setBroker(EPOCH, true, false);

        assertRemovedAfter(400);
        assertThat(group.ended.get(connection).message()).contains("broker 2, which is fenced");
    }

    @Test
    void newIncarnationEndsTheMembersOfThePreviousOne() {
        lease(500);
        setBroker(EPOCH + 1, false, false);

        assertRemovedAfter(600);
    }

    @Test
    void newCoordinatorWaitsForTheLongestLeaseThatItsPredecessorCanHaveGranted() {
        lease(500);
        lease(2_000);
        group.after(5_000).failOver();
        group.joinsWith(group.joinParams("a", group.epoch(connection), "orders"));
        group.topics.register(BROKER, EPOCH, true, false);
        group.failOver();

        assertRemovedAfter(2_100);
    }

    @Test
    void memberOfARunningBrokerKeepsItsSessionInAFailover() {
        lease(500);
        group.failOver();

        assertRemovedAfter(SESSION_MS);
    }

    @Test
    void memberWithoutALeaseKeepsItsSession() {
        setBroker(EPOCH, true, false);

        assertRemovedAfter(SESSION_MS);
    }

    @Test
    void heartbeatFromAFencedBrokerRestoresTheSession() {
        lease(500);
        setBroker(EPOCH, true, false);
        group.heartbeats("a", connection);
        group.topics.register(3, 30, false, false);
        group.topicsChanged();

        assertRemovedAfter(SESSION_MS);
    }

    @Test
    void brokenStreamDoesNotShortenALease() {
        lease(4_000);
        group.disconnects("a", connection);

        assertRemovedAfter(4_100);
    }

    @Test
    void brokerThatShutsDownKeepsItsMemberUntilTheStreamCloses() {
        lease(500);
        setBroker(EPOCH, true, true);
        assertThat(group.after(2_000).described().members()).hasSize(1);

        assertThat(group.disconnects("a", connection).settle().described().members())
                .isEmpty();
    }

    @Test
    void leaseIsStoredOnlyFromItsFeatureLevelAndWhenItChanges() {
        group.topics.atFeatureLevel(FeatureRange.STREAM_BROKERS - 1);
        int records = group.topicsChanged().log.size();
        lease(500);
        assertThat(group.log).hasSize(records);

        group.topics.atFeatureLevel(FeatureRange.STREAM_BROKERS);
        records = group.topicsChanged().log.size();
        lease(500);
        lease(500);
        assertThat(group.log).hasSize(records + 1);
    }

    private void lease(int durationMs) {
        group.apply(group.core()
                .heartbeat(
                        new Heartbeat(
                                new MemberStreamId(GROUP, "a", connection),
                                Optional.empty(),
                                Optional.empty(),
                                Optional.of(new MemberLease(BROKER, EPOCH, durationMs))),
                        group.now()));
    }

    private void setBroker(long epoch, boolean fenced, boolean shuttingDown) {
        group.topics.register(BROKER, epoch, fenced, shuttingDown);
        group.topicsChanged();
    }

    private void assertRemovedAfter(long ms) {
        assertThat(group.after(ms - 1).described().members()).hasSize(1);
        assertThat(group.after(1).described().members()).isEmpty();
    }
}
