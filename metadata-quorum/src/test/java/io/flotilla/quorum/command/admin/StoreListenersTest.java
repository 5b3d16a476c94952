package io.flotilla.quorum.command.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.ListenerSettings;
import io.flotilla.model.image.ListenerSettings.Protection;
import io.flotilla.model.image.SecurityDrift;
import io.flotilla.model.image.StaticConfig;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.StaticConfigMessages;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.StaticConfigReport;
import io.flotilla.proto.v1.UnregisterBrokerRequest;
import io.flotilla.proto.v1.UpdateFeaturesRequest;
import io.flotilla.quorum.command.Operations;
import io.flotilla.quorum.command.TestCluster;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which listeners the cluster closes, and which principal rules they use. */
class StoreListenersTest {
    private static final String RULES = "listener.name.client.ssl.principal.mapping.rules";
    private static final Map<String, String> PLAINTEXT = listener(false, false);
    private static final Map<String, String> SSL = listener(true, false);
    private static final Map<String, String> SASL_PLAINTEXT = listener(false, true);
    private static final Map<String, String> SASL_SSL = listener(true, true);
    private static final Map<String, String> MIGRATING = with(PLAINTEXT, ListenerSettings.MIGRATION_PHASE, "switch");

    private TestCluster cluster = TestCluster.of(0);

    @ParameterizedTest
    @ValueSource(strings = {"123", "213", "231", "1t23", "12t3", "2t13"})
    void aWeakBrokerIsClosedInAnyStartOrderEvenIfATopicIsCreatedMeanwhile(String order) {
        for (char step : order.toCharArray()) {
            if (step == 't') {
                cluster.topic("t", Map.of(), order.charAt(0) - '0');
            } else {
                start(step == '1' ? SSL : SASL_SSL, step - '0');
            }
        }

        assertThat(closed()).containsExactly(1);
        assertThat(drift()).containsExactly("listener.name.client.authentication on 1");
    }

    @Test
    void addedWeakBrokersStayClosedEvenAsAMajorityAndAfterTheOthersLeave() {
        start(SASL_SSL, 1);
        start(SASL_PLAINTEXT, 2, 3);
        assertThat(closed()).containsExactly(2, 3);

        cluster.fence(1);
        unregister(1);
        start(SASL_PLAINTEXT, 2);

        assertThat(closed()).containsExactly(2, 3);
    }

    @Test
    void strengtheningClosesNothingAndIsRequiredFromItsLastRestart() {
        running(PLAINTEXT);
        start(SASL_PLAINTEXT, 4, 1, 2);
        assertThat(closed()).isEmpty();
        assertThat(drift()).containsExactly("listener.name.client.authentication on 3");

        start(SASL_PLAINTEXT, 3);
        start(PLAINTEXT, 1);

        assertThat(closed()).containsExactly(1);
    }

    @Test
    void strengtheningIsRequiredOnceTheLastWeakBrokerIsUnregistered() {
        running(PLAINTEXT);
        start(SASL_PLAINTEXT, 1, 2);
        cluster.shrinkOrExpand(cluster.image().topics().named("t").orElseThrow().id(), 1, 2, 3);

        unregister(3);
        start(PLAINTEXT, 4);

        assertThat(closed()).containsExactly(4);
    }

    @Test
    void theMigrationToTlsAndBackClosesNothing() {
        running(PLAINTEXT);
        for (Map<String, String> file : List.of(MIGRATING, SASL_SSL, MIGRATING, PLAINTEXT)) {
            for (int id = 1; id <= 3; id++) {
                start(file, id);
                assertThat(closed()).isEmpty();
            }
            assertThat(drift()).isEmpty();
        }
    }

    @Test
    void withoutAPhaseWeakerFilesApplyOnlyOnceAllBrokersHaveThem() {
        running(SASL_SSL);
        start(SSL, 1, 2);
        assertThat(closed()).containsExactly(1, 2);

        start(SSL, 3);

        assertThat(closed()).isEmpty();
    }

    @Test
    void aReplacementWithABareFileWeakensNothing() {
        start(SASL_SSL, 1);
        cluster.fence(1);
        cluster.wipe(1);

        start(PLAINTEXT, 1);

        assertThat(closed()).containsExactly(1);
    }

    @Test
    void onlyTheRestoreOfACheckpointForgetsTheProtection() {
        running(with(SASL_SSL, RULES, "DEFAULT"));

        var offline = ClusterSettings.withoutFileValues(cluster.image());
        var restored = ListenerSettings.withoutProtection(offline);

        assertThat(ListenerSettings.stored(offline, Protection.ENCRYPTION.entry("CLIENT")))
                .isPresent();
        assertThat(ListenerSettings.stored(restored, Protection.ENCRYPTION.entry("CLIENT")))
                .isEmpty();
        assertThat(ListenerSettings.stored(restored, RULES)).contains("DEFAULT");
    }

    @Test
    void prefixedRulesChangeAndGoWhenAllFilesAgree() {
        running(with(SSL, RULES, "old"));
        start(with(SSL, RULES, "new"), 1, 2);
        assertThat(rules()).contains("old");
        assertThat(drift()).containsExactly(RULES + " on 1", RULES + " on 2");

        start(with(SSL, RULES, "new"), 3);
        start(SSL, 1, 2);
        assertThat(rules()).contains("new");

        start(SSL, 3);
        assertThat(rules()).isEmpty();
    }

    @Test
    void mostBrokersDecideTheRulesOnlyWhileTheClusterHasNoTopics() {
        start(with(SSL, RULES, "a"), 1);
        start(with(SSL, RULES, "b"), 2);
        assertThat(rules()).contains("a");
        start(with(SSL, RULES, "b"), 3);
        assertThat(rules()).contains("b");

        cluster.topic("t", Map.of(), 1);
        start(with(SSL, RULES, "a"), 4, 5);

        assertThat(rules()).contains("b");
    }

    @Test
    void aRestartDoesNotReplaceTheRulesThatTheFileNeverHad() {
        start(with(SSL, RULES, "a"), 1);
        start(with(SSL, RULES, "b"), 2);
        unregister(1);

        start(with(SSL, RULES, "b"), 2);

        assertThat(rules()).contains("a");
    }

    @Test
    void addedStrongBrokersCloseTheWeakOnesOnlyAsAMajority() {
        running(PLAINTEXT);
        start(SSL, 4, 5, 6);
        assertThat(closed()).isEmpty();

        start(SSL, 7);

        assertThat(closed()).containsExactly(1, 2, 3);
    }

    @Test
    void aListenerThatNoBrokerHasIsForgotten() {
        running(with(SASL_SSL, RULES, "old"));

        start(Map.of(), 1, 2, 3);
        start(PLAINTEXT, 1);

        assertThat(closed()).isEmpty();
        assertThat(rules()).isEmpty();
    }

    @Test
    void aFirstBrokerWithoutTheAuthorizerDoesNotDecideForANewCluster() {
        BrokerConfigKey key = BrokerConfigKey.AUTHORIZER_CLASS_NAME;
        start(SASL_SSL, 1);
        start(with(SASL_SSL, key.key(), BrokerConfigKey.AUTHORIZER), 2, 3);

        assertThat(ClusterSettings.value(cluster.image(), key)).isEqualTo(BrokerConfigKey.AUTHORIZER);
    }

    @Test
    void theUpgradeRequiresWhatAllListenersHaveAndClosesNone() {
        cluster = TestCluster.atLevel(FeatureRange.CLUSTER_SETTINGS - 1, 2);

        assertThat(upgrade(with(SASL_SSL, RULES, "a"), SSL))
                .contains(RULES + " is a on nodes [1], not set on nodes [2]");
        assertThat(upgrade(with(SASL_SSL, RULES, "a"), with(SSL, RULES, "a"))).isEmpty();

        assertThat(closed()).isEmpty();
        assertThat(rules()).contains("a");
        start(PLAINTEXT, 3);
        assertThat(closed()).containsExactly(3);
    }

    /** Returns the error message, if any. */
    private String upgrade(Map<String, String> first, Map<String, String> second) {
        var operation = AdministrativeOperation.newBuilder().setUpdateFeatures(UpdateFeaturesRequest.newBuilder());
        for (int id : List.of(1, 2)) {
            operation
                    .addCollectedConfigsBuilder()
                    .setConfig(report(id, id == 1 ? first : second))
                    .setIncarnation(Ids.bytes(
                            cluster.image().brokers().broker(id).orElseThrow().incarnation()));
        }
        return cluster.accepted(Command.newBuilder().setAdminister(operation))
                .getAdminister()
                .getUpdateFeatures()
                .getError()
                .getMessage();
    }

    private void running(Map<String, String> file) {
        start(file, 1, 2, 3);
        cluster.topic("t", Map.of(), 1, 2, 3);
    }

    private void start(Map<String, String> file, int... ids) {
        for (int id : ids) {
            cluster.accepted(
                    TestCluster.register(cluster.newIncarnation(id, true).setStaticConfig(report(id, file))));
            cluster.unfence(id);
        }
    }

    private void unregister(int id) {
        Operations.run(
                cluster,
                AdministrativeOperation.newBuilder()
                        .setUnregisterBroker(
                                UnregisterBrokerRequest.newBuilder().setBrokerId(id)));
        assertThat(StaticConfig.of(cluster.image(), id)).isEmpty();
    }

    private static StaticConfigReport report(int id, Map<String, String> file) {
        return StaticConfigMessages.toMessage(new StaticConfig(id, true, false, file), false);
    }

    private static Map<String, String> listener(boolean encrypts, boolean authenticates) {
        return Map.of(
                Protection.ENCRYPTION.entry("CLIENT"), Boolean.toString(encrypts),
                Protection.AUTHENTICATION.entry("CLIENT"), Boolean.toString(authenticates));
    }

    private static Map<String, String> with(Map<String, String> file, String key, String value) {
        Map<String, String> more = new HashMap<>(file);
        more.put(key, value);
        return more;
    }

    private List<Integer> closed() {
        return ListenerSettings.keptFenced(cluster.image());
    }

    private Optional<String> rules() {
        return ListenerSettings.stored(cluster.image(), RULES);
    }

    private List<String> drift() {
        return SecurityDrift.in(cluster.image()).stream()
                .map(drift -> drift.key() + " on " + drift.nodeId())
                .toList();
    }
}
