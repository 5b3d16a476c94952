package io.flotilla.quorum.command.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.ConfigDrift;
import io.flotilla.model.image.StaticConfig;
import io.flotilla.model.wire.StaticConfigMessages;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.quorum.command.Operations;
import io.flotilla.quorum.command.TestCluster;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Whose files decide a cluster setting when some nodes are only brokers, or only controllers. */
class NodeRolesSettingsTest {
    private static final BrokerConfigKey RETENTION = BrokerConfigKey.LOG_RETENTION_MS;
    private static final BrokerConfigKey MIN_ISR = BrokerConfigKey.MIN_INSYNC_REPLICAS;
    private static final BrokerConfigKey BATCH = BrokerConfigKey.MESSAGE_MAX_BYTES;
    private static final BrokerConfigKey ADMINS = BrokerConfigKey.SUPER_USERS;
    private static final Map<String, String> BARE = Map.of();

    private final TestCluster cluster = TestCluster.of(0);

    @Test
    void separateControllersAndBrokersEachSetTheirOwnKeys() {
        controllers(Map.of(MIN_ISR.key(), "3", BATCH.key(), "2000000"), 10);
        brokers(Map.of(RETENTION.key(), "-1", MIN_ISR.key(), "1"), 1);
        assertThat(List.of(value(RETENTION), value(MIN_ISR), value(BATCH))).containsExactly("-1", "3", "2000000");
        assertThat(ConfigDrift.in(cluster.image()))
                .containsExactly(new ConfigDrift(MIN_ISR, 1, "1", "3", ConfigDrift.Cause.FILE, List.of(10)));

        brokers(Map.of(BATCH.key(), "3000000"), 1);

        assertThat(value(BATCH)).isEqualTo("3000000");
    }

    @Test
    void aKeyOfEitherRoleNeedsAllBrokersOrElseAllControllersAndNoBrokerAgainstThem() {
        controllers(BARE, 10, 11);
        brokers(BARE, 1, 2);
        controllers(Map.of(BATCH.key(), "2000000"), 10);
        assertThat(value(BATCH)).isEqualTo(BATCH.defaultValue());
        controllers(Map.of(BATCH.key(), "2000000"), 11);
        assertThat(value(BATCH)).isEqualTo("2000000");

        brokers(Map.of(BATCH.key(), "3000000"), 1);
        controllers(Map.of(BATCH.key(), "4000000"), 10, 11);

        assertThat(value(BATCH)).isEqualTo("2000000");
    }

    @Test
    void aControllerThatLeftTheQuorumNoLongerHoldsAnEditBack() {
        controllers(BARE, 10, 11);
        leaveQuorum(11);

        controllers(Map.of(MIN_ISR.key(), "3"), 10);

        assertThat(value(MIN_ISR)).isEqualTo("3");
    }

    @Test
    void aBrokerThatLeftTheQuorumStillHoldsAnEditBack() {
        voters(Map.of(RETENTION.key(), "-1"), 1, 2);
        leaveQuorum(2);

        voters(Map.of(RETENTION.key(), "1000"), 1);

        assertThat(value(RETENTION)).isEqualTo("-1");
    }

    @Test
    void theStoredValuesStayInForceWithoutTheLastBroker() {
        brokers(Map.of(RETENTION.key(), "-1"), 1);

        Operations.run(cluster, Operations.unregister(1));

        assertThat(ClusterSettings.isInForce(cluster.image())).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anEditOfMinIsrClearsTheElr(boolean lastControllerLeaves) {
        controllers(BARE, 10, 11);
        brokers(BARE, 1, 2, 3);
        TopicId topic = cluster.topic("orders", Map.of(), 1, 2, 3);
        cluster.shrinkOrExpand(topic, 1);
        controllers(Map.of(MIN_ISR.key(), "3"), 10);
        assertThat(cluster.partition(topic).elr()).containsExactly(2, 3);

        if (lastControllerLeaves) {
            leaveQuorum(11);
        } else {
            controllers(Map.of(MIN_ISR.key(), "3"), 11);
        }

        assertThat(cluster.partition(topic).elr()).isEmpty();
    }

    @Test
    void aLateInitialVoterDoesNotOutvoteTheBrokers() {
        brokers(Map.of(RETENTION.key(), "-1"), 4);

        voters(Map.of(RETENTION.key(), "1000"), 1);

        assertThat(value(RETENTION)).isEqualTo("-1");
    }

    @Test
    void brokersHaveNoVoteAmongTheInitialVoters() {
        voters(Map.of(MIN_ISR.key(), "1", RETENTION.key(), "1000"), 1);
        brokers(Map.of(MIN_ISR.key(), "1"), 4, 5);

        voters(Map.of(MIN_ISR.key(), "3", RETENTION.key(), "-1"), 2, 3);

        assertThat(List.of(value(MIN_ISR), value(RETENTION))).containsExactly("3", "-1");
    }

    @Test
    void halfOfTheBrokersOfANewClusterDoNotReplaceItsSuperUsers() {
        brokers(acls("User:admin"), 1);
        brokers(acls("User:eve"), 2);

        assertThat(value(ADMINS)).isEqualTo("User:admin");
    }

    @Test
    void anEditOfAllBrokersReplacesTheDynamicSuperUsersWhateverTheControllersSay() {
        controllers(acls("User:admin"), 10);
        brokers(acls("User:admin"), 1);
        Operations.run(cluster, Operations.brokerConfig(-1, ADMINS.key(), "User:admin;User:eve"));

        brokers(acls("User:admin;User:carol"), 1);

        assertThat(value(ADMINS)).isEqualTo("User:admin;User:carol");
    }

    @Test
    void aControllerOfAnotherClusterIsRefused() {
        Command.Builder command = controller(10, BARE);
        command.getRegisterControllerBuilder().setClusterId("c2");

        cluster.refused(ErrorCode.INCONSISTENT_CLUSTER_ID, command);
    }

    private static Map<String, String> acls(String superUsers) {
        return Map.of("authorizer.class.name", BrokerConfigKey.AUTHORIZER, ADMINS.key(), superUsers);
    }

    private void brokers(Map<String, String> file, int... ids) {
        start(false, file, ids);
    }

    /** Starts initial voters that are also brokers. */
    private void voters(Map<String, String> file, int... ids) {
        start(true, file, ids);
    }

    private void start(boolean voter, Map<String, String> file, int... ids) {
        for (int id : ids) {
            var report = StaticConfigMessages.toMessage(new StaticConfig(id, true, voter, file), voter);
            cluster.accepted(
                    TestCluster.register(cluster.newIncarnation(id, true).setStaticConfig(report)));
            cluster.unfence(id);
        }
    }

    private void controllers(Map<String, String> file, int... ids) {
        for (int id : ids) {
            cluster.accepted(controller(id, file));
        }
    }

    private static Command.Builder controller(int id, Map<String, String> file) {
        Command.Builder command = Command.newBuilder();
        command.getRegisterControllerBuilder()
                .setClusterId("c1")
                .setStaticConfig(StaticConfigMessages.toMessage(new StaticConfig(id, false, true, file), false))
                .setKeptStorage(true);
        return command;
    }

    private void leaveQuorum(int id) {
        Command.Builder command = Command.newBuilder();
        command.getUnregisterControllersBuilder().addNodeIds(id);
        cluster.accepted(command);
    }

    private String value(BrokerConfigKey key) {
        return ClusterSettings.value(cluster.image(), key);
    }
}
