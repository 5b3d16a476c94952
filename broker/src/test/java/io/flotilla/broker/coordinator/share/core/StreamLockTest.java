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

    private final ShareFixture queue = new ShareFixture();

    @BeforeEach
    void lockAndFailOver() {
        setBroker(EPOCH, false);
        queue.scanUnordered(1);
        queue.partition.locks().acquire(new AcquireParams(null, 1, 1_000, 0, false, "", EPOCH), 1, 1, queue.now());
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

    private void assertAvailableAfter(long ms) {
        queue.after(ms - 1);
        assertThat(queue.acquire(1).records()).isEmpty();
        queue.after(1);
        assertThat(queue.acquire(1).records())
                .extracting(Acquisition.Delivery::deliveryCount)
                .containsExactly(1);
    }

    private void setBroker(long epoch, boolean fenced) {
        var broker = new BrokerRegistration(
                2,
                new IncarnationId(new UUID(2, epoch)),
                epoch,
                Optional.empty(),
                Map.of(),
                FeatureRange.CURRENT,
                List.of(),
                List.of(),
                fenced,
                false,
                false);
        queue.partition.locks().setBrokers(BrokersImage.EMPTY.with(broker), queue.now());
    }
}
