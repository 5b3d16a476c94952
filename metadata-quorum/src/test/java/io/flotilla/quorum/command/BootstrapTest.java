package io.flotilla.quorum.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.delta.MetadataRecord.ScramCredentialSet;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.security.ScramMechanism;
import io.flotilla.model.security.ScramUser;
import io.flotilla.model.wire.SecurityMessages;
import io.flotilla.proto.internal.v1.BootstrapCommand;
import io.flotilla.proto.internal.v1.Command;
import java.util.Optional;
import org.junit.jupiter.api.Test;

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
