package io.flotilla.quorum.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.delta.MetadataRecord.ScramCredentialSet;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.TrashRules;
import io.flotilla.model.security.ScramMechanism;
import io.flotilla.model.security.ScramUser;
import io.flotilla.model.wire.SecurityMessages;
import io.flotilla.proto.internal.v1.BootstrapCommand;
import io.flotilla.proto.internal.v1.Command;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BootstrapTest {
    private static final ScramUser ALICE = new ScramUser("alice", ScramMechanism.SCRAM_SHA_256);

    @Test
    void theUsersExistFromTheFirstRevision() {
        var cluster = new TestCluster();
        cluster.accepted(bootstrap(FeatureRange.INITIAL_USERS));

        assertThat(cluster.history.get(0).image().security().credentials()).containsOnlyKeys(ALICE);
    }

    @Test
    void aReplacedControllerAddsNoUsersToAnExistingCluster() {
        TestCluster cluster = TestCluster.of(1);
        cluster.accepted(bootstrap(FeatureRange.INITIAL_USERS));

        assertThat(cluster.image().security().credentials()).isEmpty();
    }

    @Test
    void aLowerLevelIgnoresTheUsersAsOlderVotersDo() {
        var cluster = new TestCluster();
        cluster.accepted(bootstrap(FeatureRange.INITIAL_USERS - 1));

        assertThat(cluster.image().security().credentials()).isEmpty();
    }

    @Test
    void theSettingsOfTheFirstControllerExistFromTheFirstRevision() {
        var cluster = new TestCluster();
        Command.Builder command = bootstrap(FeatureRange.CLUSTER_SETTINGS);
        command.getBootstrapBuilder()
                .getStaticConfigBuilder()
                .setController(true)
                .putValues("min.insync.replicas", "3");

        cluster.accepted(command);

        assertThat(cluster.image().topics().defaults()).containsEntry("min.insync.replicas", "3");
    }

    @ParameterizedTest
    @CsvSource({"16, false", "17, true"})
    void aNewClusterHasATrashFromItsFeatureLevel(int level, boolean trash) {
        var marks = TestCluster.atLevel(level, 0).image().brokerConfigs().of(BrokerConfigsImage.MARKS);

        assertThat(marks.containsKey(TrashRules.MARK)).isEqualTo(trash);
    }

    @Test
    void anUnknownLevelAMissingIdOrAnInvalidUserIsRefused() {
        var cluster = new TestCluster();
        Command.Builder noId = bootstrap(FeatureRange.INITIAL_USERS);
        noId.getBootstrapBuilder().clearHistoryId();
        Command.Builder invalidUser = bootstrap(FeatureRange.INITIAL_USERS);
        invalidUser.getBootstrapBuilder().getCredentialsBuilder(0).setMechanism("PLAIN");

        List.of(bootstrap(FeatureRange.CURRENT.max() + 1), noId, invalidUser)
                .forEach(command -> cluster.refused(ErrorCode.INVALID_REQUEST, command));
    }

    private static Command.Builder bootstrap(int level) {
        var keys = Optional.of(ALICE.mechanism().credential(new byte[8], new byte[32], 4096));
        return Command.newBuilder()
                .setBootstrap(BootstrapCommand.newBuilder()
                        .setClusterId("c1")
                        .setHistoryId("h2")
                        .setFeatureLevel(level)
                        .addCredentials(SecurityMessages.toMessage(new ScramCredentialSet(ALICE, keys))));
    }
}
