package io.flotilla.broker.coordinator.share.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.BrokersImage;
import io.flotilla.model.image.FeatureRange;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A stream of broker 2 holds the only record, and a new leader has loaded its lock. */
class StreamLockTest {
    private static final long EPOCH = 20;
    private static final long OTHER_EPOCH = 30;

    private final ShareFixture queue = new ShareFixture();
    private BrokersImage brokers = BrokersImage.EMPTY;
    private Acquisition lock;

    @BeforeEach
    void lockAndFailOver() {
        setBroker(EPOCH, false);
        queue.scanUnordered(1);
        lock = queue.locks().acquire(new AcquireParams(null, 1, 1_000, 0, false, "", EPOCH), 1, 1, queue.now());
        queue.commit();
        queue.failOver();
    }

    @Test
    void lockOfAFencedBrokerEndsAfterASecond() {
        setBroker(EPOCH, true);

        assertAvailableAfter(1_000);
    }

    @Test
    void workerHasTenSecondsToReconnectAfterARestartOfTheCluster() {
        setBroker(EPOCH + 1, false);

        assertAvailableAfter(10_000);
    }

    @Test
    void restartOfAFencedBrokerDoesNotExtendItsLocks() {
        setBroker(EPOCH, true);
        queue.after(400);
        setBroker(EPOCH + 1, false);

        assertAvailableAfter(600);
    }

    @Test
    void workerThatRenewsOnAnotherBrokerKeepsItsLockUntilThatOneIsFenced() {
        moveToAnotherBroker();
        queue.after(1_000);

        send(EPOCH, LockAction.RENEW);
        send(EPOCH, LockAction.UNDO);

        setBroker(3, OTHER_EPOCH, true);
        assertAvailableAfter(1_000);
    }

    @Test
    void formerStreamReleasesTheRecordOnceTheNewOneIsFenced() {
        moveToAnotherBroker();
        setBroker(3, OTHER_EPOCH, true);

        send(EPOCH, LockAction.UNDO);

        assertAvailableAfter(0);
    }

    @Test
    void streamReleasesTheRecordThatItHasRenewed() {
        setBroker(EPOCH, false);
        send(EPOCH, LockAction.RENEW);

        send(EPOCH, LockAction.UNDO);

        assertAvailableAfter(0);
    }

    @Test
    void deliveryOfAFencedBrokerCountsIfItsWorkerAnswersAfterAll() {
        setBroker(EPOCH, true);
        queue.after(1_000);
        assertThat(queue.locks().nextDeadlineMs()).isEqualTo(Long.MAX_VALUE);

        send(0, LockAction.RELEASE);

        assertThat(queue.nextDeliveryAfter(0).deliveryCount()).isEqualTo(2);
    }

    @Test
    void eachFencedBrokerHasItsOwnSecond() {
        setBroker(EPOCH, false);
        setBroker(3, OTHER_EPOCH, false);
        queue.scanUnordered(1);
        queue.locks().acquire(new AcquireParams(null, 1, 1_000, 0, false, "", OTHER_EPOCH), 1, 2, queue.now());
        setBroker(EPOCH, true);
        queue.after(400);
        setBroker(3, OTHER_EPOCH, true);

        assertAvailableAfter(600);
        assertAvailableAfter(400);
    }

    private void moveToAnotherBroker() {
        setBroker(EPOCH, true);
        setBroker(3, OTHER_EPOCH, false);
        send(OTHER_EPOCH, LockAction.RENEW);
    }

    private void send(long brokerEpoch, LockAction action) {
        assertThat(queue.ack(new LockAck(0, lock.lockId(), action, LockAck.DEFAULT_DELAY, "", brokerEpoch)))
                .isEmpty();
    }

    private void assertAvailableAfter(long ms) {
        assertThat(queue.nextDeliveryAfter(ms).deliveryCount()).isOne();
    }

    private void setBroker(long epoch, boolean fenced) {
        setBroker(2, epoch, fenced);
    }

    private void setBroker(int id, long epoch, boolean fenced) {
        var broker = new BrokerRegistration(
                id,
                new IncarnationId(new UUID(id, epoch)),
                epoch,
                Optional.empty(),
                Map.of(),
                FeatureRange.CURRENT,
                List.of(),
                List.of(),
                fenced,
                false,
                false);
        brokers = brokers.with(broker);
        queue.locks().setBrokers(brokers, queue.now());
    }
}
