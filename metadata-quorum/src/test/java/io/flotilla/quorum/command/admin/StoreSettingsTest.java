package io.flotilla.quorum.command.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.ConfigDrift;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.SecurityDrift;
import io.flotilla.model.image.StaticConfig;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.StaticConfigMessages;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.StaticConfigReport;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.UnregisterBrokerRequest;
import io.flotilla.proto.v1.UpdateFeaturesRequest;
import io.flotilla.proto.v1.UpdateFeaturesResponse;
import io.flotilla.quorum.command.Operations;
import io.flotilla.quorum.command.TestCluster;
import io.flotilla.quorum.command.decision.Draft;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Files seed the cluster's settings, and only their agreement changes one. */
class StoreSettingsTest {
    private static final BrokerConfigKey RETENTION = BrokerConfigKey.LOG_RETENTION_MS;
    private static final BrokerConfigKey MIN_ISR = BrokerConfigKey.MIN_INSYNC_REPLICAS;
    private static final BrokerConfigKey ADMINS = BrokerConfigKey.SUPER_USERS;
    private static final BrokerConfigKey ALLOW = BrokerConfigKey.ALLOW_EVERYONE_IF_NO_ACL_FOUND;
    private static final Map<String, String> BARE = Map.of();
    private static final Map<String, String> FOR_EVER = Map.of(RETENTION.key(), "-1");
    private static final Map<String, String> AN_HOUR = Map.of(RETENTION.key(), "3600000");

    private TestCluster cluster = TestCluster.of(0);

    @Test
    void addedNodesWithBareFilesFollowTheCluster() {
        start(FOR_EVER, 1);
        start(BARE, 2, 3);

        assertThat(value(RETENTION)).isEqualTo("-1");
        assertThat(cluster.image().topics().defaults()).containsEntry("retention.ms", "-1");
        assertThat(drift()).isEmpty();
    }

    @Test
    void aRollingEditTakesEffectAtItsLastRestart() {
        start(FOR_EVER, 1, 2, 3);
        start(AN_HOUR, 1, 2);
        assertThat(value(RETENTION)).isEqualTo("-1");
        assertThat(drift())
                .containsExactly(
                        new ConfigDrift(RETENTION, 1, "3600000", "-1", ConfigDrift.Cause.FILE, List.of(3)),
                        new ConfigDrift(RETENTION, 2, "3600000", "-1", ConfigDrift.Cause.FILE, List.of(3)));

        start(AN_HOUR, 3);
        assertThat(value(RETENTION)).isEqualTo("3600000");
        assertThat(drift()).isEmpty();
    }

    /** As in a Helm upgrade that also lowers the number of replicas, and unregisters the broker last. */
    @Test
    void aDrainedBrokerThatHasStoppedHoldsNoEditBack() {
        start(FOR_EVER, 1, 2);
        Operations.run(cluster, Operations.brokerConfig(2, "cordoned.log.dirs", "*"));
        cluster.fence(2);
        start(AN_HOUR, 1);

        assertThat(value(RETENTION)).isEqualTo("3600000");
        assertThat(drift()).isEmpty();
    }

    @Test
    void oneFileDoesNotDecideForNodesThatOmitTheKey() {
        start(BARE, 1, 2);
        start(AN_HOUR, 2);

        assertThat(ClusterSettings.stored(cluster.image(), RETENTION)).isEmpty();
        assertThat(drift()).extracting(ConfigDrift::nodeId).containsExactly(2);
    }

    @Test
    void removingAKeyFromItsLastFileRestoresTheDefault() {
        start(AN_HOUR, 1, 2);
        start(BARE, 1);
        assertThat(value(RETENTION)).isEqualTo("3600000");

        start(BARE, 2);
        assertThat(value(RETENTION)).isEqualTo(RETENTION.defaultValue());
        assertThat(removalMarks()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "log.retention.ms, -1",
        "log.cleanup.policy, compact",
        "log.trash.retention.ms, 604800000",
        "log.cleaner.min.compaction.lag.ms, 60000",
        "log.cleaner.delete.retention.ms, 604800000",
        "offsets.retention.minutes, 100000",
        "backup.retention.ms, 604800000",
        "min.insync.replicas, 3",
        "delete.topic.enable, false",
        "ssl.principal.mapping.rules, RULE:^CN=(.*)$/$1/",
        "authorizer.class.name, " + BrokerConfigKey.AUTHORIZER
    })
    void aLostLineNeverDeletesOrGrantsMore(String key, String value) {
        start(Map.of(key, value), 1);
        start(BARE, 2, 3);
        start(BARE, 1);
        unregister(3);

        assertThat(value(BrokerConfigKey.named(key).orElseThrow())).isEqualTo(value);
    }

    @Test
    void aFileThatLosesAllItsAclKeysLocksNobodyOut() {
        start(acls("User:admin"), 1);
        start(BARE, 1);

        assertThat(value(ADMINS)).isEqualTo("User:admin");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRemovalTakesEffectWhenTheDeadBrokerIsUnregisteredOrReplaced(boolean replaced) {
        start(openAcls(), 1, 2, 3);
        cluster.fence(3);
        start(acls("User:admin"), 1, 2);
        start(acls("User:admin"), 1, 2);
        assertThat(value(ALLOW)).isEqualTo("true");

        if (replaced) {
            cluster.wipe(3);
            start(BARE, 3);
        } else {
            unregister(3);
        }
        assertThat(value(ALLOW)).isEqualTo("false");
        assertThat(removalMarks()).isEmpty();
    }

    @Test
    void theDepartureOfTheOnlyFileWithAKeyIsNoRemoval() {
        start(acls("User:admin"), 1);
        start(BARE, 2, 3);
        unregister(1);

        assertThat(value(ADMINS)).isEqualTo("User:admin");
    }

    @Test
    void aRemovalThatWasTakenBackOrWhoseNodeLeftLeavesNoMark() {
        start(AN_HOUR, 1, 2, 3);
        start(BARE, 2, 3);
        start(AN_HOUR, 2);
        assertThat(removalMarks()).containsExactly("3");

        unregister(3);
        assertThat(removalMarks()).isEmpty();
    }

    @Test
    void oneEditedFileRevokesASuperUserWhenTheOtherNodeIsRemoved() {
        start(acls("User:admin;User:bob"), 1, 2);
        start(acls("User:admin"), 1);
        unregister(2);

        assertThat(value(ADMINS)).isEqualTo("User:admin");
    }

    @ParameterizedTest
    @CsvSource({"User:admin, false", "User:admin, true", "User:carol, false", "User:carol, true"})
    void anEditOfAllFilesReplacesAnEarlierDynamicDefaultOfASecurityKey(String edited, boolean lastNodeLeaves) {
        start(acls("User:admin;User:bob"), 1, 2, 3);
        setDefault(ADMINS, "User:admin;User:bob;User:eve");
        start(acls(edited), 1, 2);
        assertThat(value(ADMINS)).isEqualTo("User:admin;User:bob;User:eve");

        if (lastNodeLeaves) {
            unregister(3);
        } else {
            start(acls(edited), 3);
        }
        assertThat(value(ADMINS)).isEqualTo(edited);
    }

    @Test
    void aRemovalFromAllFilesReplacesADynamicDefaultThatGrantsMore() {
        start(openAcls(), 1, 2);
        setDefault(ALLOW, "true");
        start(acls("User:admin"), 1, 2);

        assertThat(value(ALLOW)).isEqualTo("false");
    }

    @Test
    void aDynamicDefaultThatOutlivesAnEditLosesTheSuperUsersThatItRemoved() {
        start(acls("User:admin;User:bob;User:eve"), 1, 2);
        start(acls("User:admin;User:carol;User:eve"), 1);
        setDefault(ADMINS, "User:admin;User:bob;User:dave");
        start(acls("User:admin;User:carol;User:eve"), 2);

        assertThat(value(ADMINS)).isEqualTo("User:admin;User:dave");
    }

    @Test
    void aFileWithoutAnAuthorizerHoldsBackNoEditOfTheAclKeys() {
        start(openAcls(), 1, 2);
        start(BARE, 3);
        setDefault(ADMINS, "User:admin;User:eve");
        Map<String, String> edited = new TreeMap<>(acls("User:carol"));
        edited.put(ALLOW.key(), "false");

        start(edited, 1);
        assertThat(drift())
                .filteredOn(drift -> drift.nodeId() == 1)
                .extracting(ConfigDrift::waitingFor)
                .containsOnly(List.of(2));
        start(edited, 2);

        assertThat(value(ADMINS)).isEqualTo("User:carol");
        assertThat(value(ALLOW)).isEqualTo("false");
    }

    @Test
    void anAddedNodeDoesNotReplaceTheSuperUsersOfBareFiles() {
        start(acls("User:admin"), 1);
        start(BARE, 2);
        unregister(1);

        start(acls("User:eve"), 3);

        assertThat(value(ADMINS)).isEqualTo("User:admin");
    }

    @Test
    void theEndOfARollingEditDoesNotUndoALaterRevocation() {
        start(acls("User:admin;User:bob"), 1, 2);
        start(acls("User:admin;User:bob;User:carol"), 1);
        setDefault(ADMINS, "User:admin");
        start(acls("User:admin;User:bob;User:carol"), 2);

        assertThat(value(ADMINS)).isEqualTo("User:admin");
    }

    @Test
    void restartsAndCorrectionsKeepADynamicDefault() {
        start(acls("User:admin"), 1, 2);
        setDefault(ADMINS, "User:admin;User:alice");
        start(acls("User:typo"), 2);
        start(acls("User:admin"), 1, 2);

        assertThat(value(ADMINS)).isEqualTo("User:admin;User:alice");
    }

    @Test
    void anEditOfAllFilesKeepsTheDynamicDefaultOfAnotherKey() {
        start(BARE, 1, 2);
        setDefault(RETENTION, "-1");
        start(AN_HOUR, 1, 2);

        assertThat(value(RETENTION)).isEqualTo("-1");
    }

    @Test
    void level17IsReplayedAsItsVotersDecided() {
        cluster = TestCluster.atLevel(FeatureRange.CLUSTER_SETTINGS, 0);
        start(FOR_EVER, 1);
        start(BARE, 1);
        assertThat(value(RETENTION)).isEqualTo(RETENTION.defaultValue());

        start(openAcls(), 1, 2);
        setDefault(ADMINS, "User:eve");
        start(acls("User:carol"), 1);
        assertThat(removalMarks()).isEmpty();
        unregister(2);
        start(acls("User:dave"), 1);
        assertThat(List.of(value(ALLOW), value(ADMINS))).containsExactly("true", "User:eve");
    }

    @Test
    void atLevel17ADepartureAlsoLengthensTheRetention() {
        cluster = TestCluster.atLevel(FeatureRange.CLUSTER_SETTINGS, 0);
        start(AN_HOUR, 1);
        start(FOR_EVER, 2);

        unregister(1);

        assertThat(value(RETENTION)).isEqualTo("-1");
    }

    private static Map<String, String> acls(String superUsers) {
        return Map.of("authorizer.class.name", BrokerConfigKey.AUTHORIZER, ADMINS.key(), superUsers);
    }

    private static Map<String, String> openAcls() {
        Map<String, String> file = new TreeMap<>(acls("User:admin"));
        file.put(ALLOW.key(), "true");
        return file;
    }

    private void setDefault(BrokerConfigKey key, String value) {
        var operation = AdministrativeOperation.newBuilder();
        var alteration = operation.getAlterConfigsBuilder().addAlterationsBuilder();
        alteration.getResourceBuilder().setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER);
        alteration.addChangesBuilder().setKey(key.key()).setValue(value);
        Operations.run(cluster, operation);
        assertThat(value(key)).isEqualTo(value);
    }

    @Test
    void aReplacementWithABareFileRemovesNothing() {
        start(FOR_EVER, 1);
        start(BARE, 2);
        cluster.fence(1);
        cluster.wipe(1);
        start(BARE, 1);

        assertThat(value(RETENTION)).isEqualTo("-1");
    }

    @Test
    void aRollingEditTakesEffectWhenTheNodesThatHeldItBackAreRemoved() {
        start(FOR_EVER, 1, 2, 3, 4);
        cluster.topic("orders", Map.of(), 1);
        start(AN_HOUR, 1, 2);
        start(AN_HOUR, 1);
        unregister(4);
        assertThat(value(RETENTION)).isEqualTo("-1");

        unregister(3);
        assertThat(value(RETENTION)).isEqualTo("3600000");
        assertThat(cluster.image().topics().defaults()).containsEntry("retention.ms", "3600000");
        assertThat(drift()).isEmpty();
        assertThat(editMarks()).isEmpty();
    }

    @Test
    void theFilesOfAddedNodesAreNoEdit() {
        start(FOR_EVER, 1);
        start(AN_HOUR, 2, 3);
        start(AN_HOUR, 2, 3);
        unregister(1);
        start(AN_HOUR, 2, 3);

        assertThat(value(RETENTION)).isEqualTo("-1");
        assertThat(drift()).extracting(ConfigDrift::waitingFor).containsExactly(List.of(), List.of());
    }

    @Test
    void theFilesOfReplacementsAreNoEdit() {
        start(FOR_EVER, 1, 2, 3);
        for (int id = 2; id <= 3; id++) {
            cluster.fence(id);
            cluster.wipe(id);
            start(AN_HOUR, id);
        }
        unregister(1);

        assertThat(value(RETENTION)).isEqualTo("-1");
    }

    @Test
    void oneEditedFileDoesNotDecideWhenTheClusterShrinksToItsNode() {
        start(FOR_EVER, 1, 2, 3);
        start(AN_HOUR, 2, 3);
        unregister(2);
        assertThat(editMarks()).containsExactly("3");

        unregister(1);
        assertThat(value(RETENTION)).isEqualTo("-1");
        assertThat(drift())
                .containsExactly(new ConfigDrift(RETENTION, 3, "3600000", "-1", ConfigDrift.Cause.FILE, List.of()));
    }

    @ParameterizedTest
    @CsvSource({
        "log.retention.ms, 3600000, -1",
        "log.retention.bytes, 1000000, 2000000",
        "offsets.retention.minutes, 60, 100000"
    })
    void nothingExpiresSoonerThanEveryRemainingFileSays(String key, String shorter, String longer) {
        start(Map.of(key, shorter), 1);
        start(Map.of(key, longer), 2);
        unregister(1);

        assertThat(value(BrokerConfigKey.named(key).orElseThrow())).isEqualTo(longer);
    }

    @Test
    void anEditThatWasTakenBackLeavesNoMark() {
        start(FOR_EVER, 1, 2);
        start(AN_HOUR, 2);
        start(FOR_EVER, 2);

        assertThat(editMarks()).isEmpty();
    }

    private List<String> editMarks() {
        return marks("edited.");
    }

    private List<String> removalMarks() {
        return marks("removed.");
    }

    private List<String> marks(String prefix) {
        return cluster.image().brokerConfigs().of(BrokerConfigsImage.MARKS).entrySet().stream()
                .filter(mark -> mark.getKey().startsWith(prefix))
                .map(Map.Entry::getValue)
                .toList();
    }

    @Test
    void removingAMistakeKeepsAValueThatNoFileHas() {
        start(FOR_EVER, 1);
        start(AN_HOUR, 2);
        unregister(1);
        start(BARE, 2);

        assertThat(value(RETENTION)).isEqualTo("-1");
    }

    @Test
    void valuesThatMostFilesOmitArePointedOut() {
        start(FOR_EVER, 1);
        start(BARE, 2);
        assertThat(ClusterSettings.inFewFiles(cluster.image())).isEmpty();

        start(BARE, 3);
        assertThat(ClusterSettings.inFewFiles(cluster.image())).isEqualTo(Map.of(RETENTION, List.of(1)));

        unregister(1);
        assertThat(ClusterSettings.inFewFiles(cluster.image())).isEqualTo(Map.of(RETENTION, List.of()));
    }

    @Test
    void anOverrideForALockedOutAdministratorLeavesTheSuperUsers() {
        start(Map.of("super.users", "User:app"), 1);
        start(overriding("User:admin"), 1);
        start(overriding("User:root"), 1);
        start(BARE, 1);

        assertThat(value(BrokerConfigKey.SUPER_USERS)).isEqualTo("User:app");
    }

    @Test
    void aDeploymentThatOverridesEveryKeyCanEditTheSuperUsers() {
        start(overriding("User:app"), 1, 2);
        start(overriding("User:admin"), 1, 2);

        assertThat(value(BrokerConfigKey.SUPER_USERS)).isEqualTo("User:admin");
    }

    private static Map<String, String> overriding(String superUsers) {
        return Map.of("super.users", superUsers, SecurityDrift.OVERRIDE, "true");
    }

    @Test
    void aFileThatTurnsOffTheTrashOfANewClusterIsDrift() {
        start(BARE, 1);
        start(Map.of("log.trash.retention.ms", "0"), 2);

        assertThat(drift()).extracting(ConfigDrift::clusterValue).containsExactly("86400000");
    }

    @Test
    void aRestoredNodeWithABareFileRemovesNothing() {
        start(FOR_EVER, 1);
        Draft restored = new Draft(ClusterSettings.withoutFileValues(cluster.image()));
        StoreSettings.register(restored, report(1, true, true, BARE, false), true);

        assertThat(ClusterSettings.value(restored.image(), RETENTION)).isEqualTo("-1");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void oneMistakenFileOfThreeInitialVotersNeverDecides(int mistaken) {
        for (int id = 1; id <= 3; id++) {
            register(report(id, true, true, id == mistaken ? AN_HOUR : BARE, true));
        }

        assertThat(value(RETENTION)).isEqualTo(RETENTION.defaultValue());
        assertThat(drift()).extracting(ConfigDrift::nodeId).containsExactly(mistaken);
    }

    @Test
    void aLateInitialVoterDoesNotOutvoteTheValueThatTopicsUse() {
        register(report(1, true, true, FOR_EVER, true));
        register(report(2, true, true, BARE, true));
        cluster.topic("orders", Map.of(), 1);
        register(report(3, true, true, BARE, true));

        assertThat(value(RETENTION)).isEqualTo("-1");
    }

    @Test
    void aBrokerThatRegistersEarlyDoesNotKeepTheFirstVotersMistake() {
        register(report(1, true, true, AN_HOUR, true));
        register(report(4, true, false, FOR_EVER, false));
        register(report(2, true, true, FOR_EVER, true));
        register(report(3, true, true, FOR_EVER, true));

        assertThat(value(RETENTION)).isEqualTo("-1");
    }

    @Test
    void addedBrokersThatRegisterEarlyDoNotChangeThePermissionsOfASecuredVoter() {
        BrokerConfigKey allow = BrokerConfigKey.ALLOW_EVERYONE_IF_NO_ACL_FOUND;
        BrokerConfigKey admins = BrokerConfigKey.SUPER_USERS;
        String authorizer = BrokerConfigKey.AUTHORIZER_CLASS_NAME.key();
        var intended = Map.of(authorizer, BrokerConfigKey.AUTHORIZER, admins.key(), "User:alice");
        var mistaken = Map.of(authorizer, BrokerConfigKey.AUTHORIZER, admins.key(), "User:bob", allow.key(), "true");

        register(report(1, true, true, intended, true));
        register(report(4, true, false, mistaken, false));
        register(report(5, true, false, mistaken, false));

        assertThat(List.of(value(admins), value(allow))).containsExactly("User:alice", "false");
    }

    @Test
    void theActiveControllerNoLongerPublishesItsOwnFile() {
        start(Map.of(MIN_ISR.key(), "3"), 1);
        Command.Builder publish = Command.newBuilder();
        publish.getSetStaticConfigsBuilder()
                .putConfigs(MIN_ISR.key(), "1")
                .putConfigs(BrokerConfigsImage.CONTROLLER_HEAP, "7");
        cluster.accepted(publish);

        assertThat(value(MIN_ISR)).isEqualTo("3");
        assertThat(cluster.image().brokerConfigs().controllerHeapBytes()).isEqualTo(7);
    }

    @Test
    void belowTheFeatureLevelNoFileIsStored() {
        cluster = TestCluster.atLevel(FeatureRange.CLUSTER_SETTINGS - 1, 0);
        start(FOR_EVER, 1);

        assertThat(ClusterSettings.isInForce(cluster.image())).isFalse();
        assertThat(ClusterSettings.stored(cluster.image(), RETENTION)).isEmpty();
    }

    @Test
    void theUpgradeStoresWhatTheNodesUse() {
        cluster = TestCluster.atLevel(FeatureRange.CLUSTER_SETTINGS - 1, 2);
        var explicitDefault = Map.of(RETENTION.key(), "-1", MIN_ISR.key(), MIN_ISR.defaultValue());

        assertThat(upgrade(List.of(FOR_EVER, explicitDefault)).getLevel()).isEqualTo(FeatureRange.CURRENT.max());
        assertThat(value(RETENTION)).isEqualTo("-1");
        assertThat(drift()).isEmpty();
        start(AN_HOUR, 1);
        assertThat(value(RETENTION)).as("node 2 has not been edited").isEqualTo("-1");
    }

    @Test
    void anUpgradeThatChangesMinIsrClearsTheElr() {
        cluster = TestCluster.atLevel(FeatureRange.CLUSTER_SETTINGS - 1, 3);
        var topic = cluster.topic("orders", Map.of(), 1, 2, 3);
        cluster.shrinkOrExpand(topic, 1);
        assertThat(cluster.partition(topic).elr()).containsExactly(2, 3);
        var file = Map.of(MIN_ISR.key(), "3");

        assertThat(upgrade(List.of(file, file, file)).hasError()).isFalse();

        assertThat(cluster.partition(topic).elr()).isEmpty();
    }

    @Test
    void theUpgradeNamesTheFilesThatDisagree() {
        cluster = TestCluster.atLevel(FeatureRange.CLUSTER_SETTINGS - 1, 3);

        assertThat(upgrade(List.of(FOR_EVER, BARE, BARE)).getError().getMessage())
                .contains("log.retention.ms is -1 on nodes [1], 604800000 on nodes [2, 3]");
        assertThat(cluster.image().featureLevel()).isEqualTo(FeatureRange.CLUSTER_SETTINGS - 1);
    }

    @Test
    void theUpgradeNeedsTheFileOfEveryBroker() {
        cluster = TestCluster.atLevel(FeatureRange.CLUSTER_SETTINGS - 1, 2);

        assertThat(upgrade(List.of(FOR_EVER)).getError().getMessage()).contains("brokers [2] did not send theirs");
    }

    private UpdateFeaturesResponse upgrade(List<Map<String, String>> files) {
        var operation = AdministrativeOperation.newBuilder().setUpdateFeatures(UpdateFeaturesRequest.newBuilder());
        MetadataImage image = cluster.image();
        for (int id = 1; id <= files.size(); id++) {
            operation
                    .addCollectedConfigsBuilder()
                    .setConfig(report(id, true, true, files.get(id - 1), true))
                    .setIncarnation(
                            Ids.bytes(image.brokers().broker(id).orElseThrow().incarnation()));
        }
        return cluster.accepted(Command.newBuilder().setAdminister(operation))
                .getAdminister()
                .getUpdateFeatures();
    }

    /** Starts or restarts nodes with both roles that are no initial voters. */
    private void start(Map<String, String> file, int... ids) {
        for (int id : ids) {
            register(report(id, true, true, file, false));
        }
    }

    private void register(StaticConfigReport report) {
        cluster.accepted(TestCluster.register(
                cluster.newIncarnation(report.getNodeId(), true).setStaticConfig(report)));
        cluster.unfence(report.getNodeId());
    }

    private void unregister(int id) {
        Operations.run(
                cluster,
                AdministrativeOperation.newBuilder()
                        .setUnregisterBroker(
                                UnregisterBrokerRequest.newBuilder().setBrokerId(id)));
    }

    private static StaticConfigReport report(
            int id, boolean broker, boolean controller, Map<String, String> file, boolean initialVoter) {
        return StaticConfigMessages.toMessage(new StaticConfig(id, broker, controller, file), initialVoter);
    }

    private String value(BrokerConfigKey key) {
        return ClusterSettings.value(cluster.image(), key);
    }

    private List<ConfigDrift> drift() {
        return ConfigDrift.in(cluster.image());
    }
}
