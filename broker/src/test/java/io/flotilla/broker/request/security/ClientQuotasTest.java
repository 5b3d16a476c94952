package io.flotilla.broker.request.security;

import static io.flotilla.broker.request.security.TestNode.ALICE;
import static io.flotilla.broker.request.security.TestNode.HOST;
import static io.flotilla.broker.request.security.TestNode.SECOND_NANOS;
import static io.flotilla.broker.request.security.TestNode.caller;
import static io.flotilla.model.security.QuotaKey.Type.CONSUMER_BYTE_RATE;
import static io.flotilla.model.security.QuotaKey.Type.CONTROLLER_MUTATION_RATE;
import static io.flotilla.model.security.QuotaKey.Type.MAX_CONNECTIONS;
import static io.flotilla.model.security.QuotaKey.Type.PRODUCER_BYTE_RATE;
import static io.flotilla.model.security.QuotaKey.Type.REQUEST_PERCENTAGE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.net.InetAddresses;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.delta.MetadataRecord.QuotaSet;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.model.time.Clock;
import java.lang.ref.WeakReference;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Quotas are chosen and shared as in Kafka. */
class ClientQuotasTest {
    private final TestNode node = new TestNode();
    private final ClientQuotas quotas = new ClientQuotas(node::metadata, node.clock);

    @Test
    void eachQuotaOverridesTheLessSpecificOnes() {
        long limit = 0;
        for (String entity : List.of(
                "/<default>",
                "/app",
                "<default>/",
                "<default>/<default>",
                "<default>/app",
                "alice/",
                "alice/<default>",
                "alice/app")) {
            String[] names = entity.split("/", -1);
            set(names[0], names[1], PRODUCER_BYTE_RATE, ++limit);

            assertThat(quotas.find(ALICE, PRODUCER_BYTE_RATE).orElseThrow().limit())
                    .as(entity)
                    .isEqualTo(limit);
        }
        assertThat(quotas.find(ALICE, CONSUMER_BYTE_RATE)).isEmpty();
    }

    @Test
    void bytesBeyondOneSecondsWorthAreDelayed() {
        set("alice", "", PRODUCER_BYTE_RATE, 1_000);

        assertThat(quotas.record(ALICE, PRODUCER_BYTE_RATE, 1_000)).isZero();
        assertThat(quotas.record(ALICE, PRODUCER_BYTE_RATE, 2_000)).isEqualTo(2 * SECOND_NANOS);
        node.clock.passMs(1_000);
        assertThat(quotas.delayNanos(ALICE, PRODUCER_BYTE_RATE)).isEqualTo(SECOND_NANOS);
    }

    @Test
    void theDefaultUserQuotaIsSharedByTheClientsOfEachUser() {
        set(QuotaKey.DEFAULT, "", PRODUCER_BYTE_RATE, 1_000);

        assertThat(quotas.record(ALICE, PRODUCER_BYTE_RATE, 2_000)).isPositive();
        assertThat(quotas.delayNanos(caller("alice", "other", HOST), PRODUCER_BYTE_RATE))
                .isPositive();
        assertThat(quotas.delayNanos(caller("bob", "app", HOST), PRODUCER_BYTE_RATE))
                .isZero();
    }

    @Test
    void aConnectionOverTheLimitIsRefusedUntilOneCloses() {
        set("alice", "", MAX_CONNECTIONS, 1);
        ClientQuotas.Quota quota = quotas.find(ALICE, MAX_CONNECTIONS).orElseThrow();
        quotas.connect(quota);

        assertThatThrownBy(() -> quotas.connect(quota)).hasMessageContaining("max_connections=1");
        quotas.disconnect(quota.key());
        quotas.connect(quota);
        assertThat(quotas.throttled()).isEqualTo(1);
    }

    @Test
    void clientIdIsForgottenOnceItOwesNothing() {
        set("", QuotaKey.DEFAULT, PRODUCER_BYTE_RATE, 1_000);
        quotas.record(ALICE, PRODUCER_BYTE_RATE, 100_000);
        WeakReference<String> gone = produceAsNewClient();
        node.clock.passMs(10_000);
        produceAsNewClient();
        System.gc();

        assertThat(gone.get()).isNull();
        assertThat(quotas.delayNanos(ALICE, PRODUCER_BYTE_RATE)).isEqualTo(89 * SECOND_NANOS);
    }

    @Test
    void theQuotaOfTheNameDefaultAppliesOnlyToThatName() {
        set(QuotaKey.NAMED_DEFAULT, "", PRODUCER_BYTE_RATE, 1);

        assertThat(quotas.find(ALICE, PRODUCER_BYTE_RATE)).isEmpty();
        assertThat(quotas.find(caller("<default>", "app", HOST), PRODUCER_BYTE_RATE))
                .isPresent();
    }

    @Test
    void theBrokersOwnWorkHasNoQuota() {
        set(QuotaKey.DEFAULT, "", CONTROLLER_MUTATION_RATE, 1);

        assertThat(quotas.find(CallContext.internal("mirror"), CONTROLLER_MUTATION_RATE))
                .isEmpty();
    }

    @Test
    void anUnlimitedClientCausesNoClockRead() {
        var reads = new AtomicInteger();
        var counting = (Clock) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Clock.class}, (proxy, method, arguments) ->
                        (long) reads.incrementAndGet());
        var counted = new ClientQuotas(node::metadata, counting);
        List.of(PRODUCER_BYTE_RATE, REQUEST_PERCENTAGE, CONTROLLER_MUTATION_RATE)
                .forEach(type -> set("bob", "", type, 1));
        set(QuotaKey.ofIp(HOST), 1);
        reads.set(0);

        counted.record(ALICE, PRODUCER_BYTE_RATE, 1);
        counted.runTimed(ALICE, () -> {});
        counted.delayNanos(ALICE, REQUEST_PERCENTAGE);
        counted.mutations(ALICE, MutationQuota.Mode.REFUSE_TOPICS).admit(1);
        counted.admitConnection(InetAddress.getLoopbackAddress(), 0);

        assertThat(reads).hasValue(0);
    }

    @Test
    void requestTimeIsAveragedOverTenSecondsAndThenForgotten() {
        set("alice", "", REQUEST_PERCENTAGE, 0.5);
        ClientQuotas.Quota quota = quotas.find(ALICE, REQUEST_PERCENTAGE).orElseThrow();

        assertThat(quotas.recordRequestTime(quota, 50_000_000)).isZero();
        assertThat(quotas.recordRequestTime(quota, 1_000_000)).isEqualTo(SECOND_NANOS / 5);
        assertThat(quotas.recordRequestTime(quota, 60 * SECOND_NANOS)).isEqualTo(SECOND_NANOS);
        node.clock.passMs(10_000);
        assertThat(quotas.delayNanos(ALICE, REQUEST_PERCENTAGE)).isZero();
    }

    @Test
    void aTopicLargerThanTheBurstIsAdmittedOnceTheEarlierOnesAreCovered() {
        set("alice", "", CONTROLLER_MUTATION_RATE, 2);
        MutationQuota request = quotas.mutations(ALICE, MutationQuota.Mode.REFUSE_TOPICS);

        assertThat(request.admit(30)).isEmpty();
        assertThat(request.throttleNanos()).isZero();
        assertThat(request.admit(30).orElseThrow().retryAfterMs()).isEqualTo(4_000);
        node.clock.passMs(1_000);
        assertThat(request.throttleNanos()).isEqualTo(3 * SECOND_NANOS);
        node.clock.passMs(3_000);
        assertThat(request.admit(30)).isEmpty();
    }

    @Test
    void theSmallestRateDoesNotOverflow() {
        set("alice", "", CONTROLLER_MUTATION_RATE, Double.MIN_VALUE);
        MutationQuota request = quotas.mutations(ALICE, MutationQuota.Mode.THROTTLE);

        for (int i = 0; i < 1_000; i++) {
            assertThat(request.admit(Integer.MAX_VALUE)).isEmpty();
            assertThat(request.throttleNanos()).isPositive();
        }
    }

    @Test
    void aConnectionBeyondTheRateWaitsForAtMostASecondAndARefusedOneDoesNotCount() {
        set(QuotaKey.ofIp(QuotaKey.DEFAULT), 1_000);
        set(QuotaKey.ofIp("2001:DB8::1"), 1);
        InetAddress address = InetAddresses.forString("2001:db8:0:0:0:0:0:1");
        for (int i = 0; i < 10; i++) {
            assertThat(quotas.admitConnection(address, SECOND_NANOS).delayNanos())
                    .isZero();
        }

        assertThat(quotas.admitConnection(address, SECOND_NANOS))
                .isEqualTo(new ClientQuotas.Admission(SECOND_NANOS, Optional.empty()));
        assertThat(quotas.admitConnection(address, SECOND_NANOS).refusal()).isPresent();
        assertThat(quotas.admitConnection(InetAddresses.forString(HOST), 0).refusal())
                .isEmpty();
        node.clock.passMs(2_000);
        assertThat(quotas.admitConnection(address, 0).refusal()).isEmpty();
    }

    private WeakReference<String> produceAsNewClient() {
        String clientId = "client-" + node.clock.nanos();
        quotas.record(caller("bob", clientId, HOST), PRODUCER_BYTE_RATE, 2_000);
        return new WeakReference<>(clientId);
    }

    private void set(String user, String clientId, QuotaKey.Type type, Number limit) {
        set(new QuotaKey(user, clientId, type), limit);
    }

    private void set(QuotaKey key, Number limit) {
        node.apply(new QuotaSet(key, Optional.of(key.type().validated(limit))));
    }
}
