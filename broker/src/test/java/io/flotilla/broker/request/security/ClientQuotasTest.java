package io.flotilla.broker.request.security;

import static io.flotilla.broker.request.security.TestNode.ALICE;
import static io.flotilla.broker.request.security.TestNode.HOST;
import static io.flotilla.broker.request.security.TestNode.SECOND_NANOS;
import static io.flotilla.broker.request.security.TestNode.caller;
import static io.flotilla.model.security.QuotaKey.Type.CONSUMER_BYTE_RATE;
import static io.flotilla.model.security.QuotaKey.Type.MAX_CONNECTIONS;
import static io.flotilla.model.security.QuotaKey.Type.PRODUCER_BYTE_RATE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.delta.MetadataRecord.QuotaSet;
import io.flotilla.model.security.QuotaKey;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.OptionalLong;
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

    private WeakReference<String> produceAsNewClient() {
        String clientId = "client-" + node.clock.nanos();
        quotas.record(caller("bob", clientId, HOST), PRODUCER_BYTE_RATE, 2_000);
        return new WeakReference<>(clientId);
    }

    private void set(String user, String clientId, QuotaKey.Type type, long limit) {
        node.apply(new QuotaSet(new QuotaKey(user, clientId, type), OptionalLong.of(limit)));
    }
}
