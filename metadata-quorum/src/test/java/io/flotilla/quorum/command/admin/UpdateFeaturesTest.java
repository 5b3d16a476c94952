package io.flotilla.quorum.command.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.delta.MetadataRecord.FeatureLevelSet;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.v1.UpdateFeaturesRequest;
import io.flotilla.proto.v1.UpdateFeaturesResponse;
import io.flotilla.quorum.command.Decisions;
import io.flotilla.quorum.command.Operations;
import io.flotilla.quorum.command.TestCluster;
import io.flotilla.quorum.command.decision.Decision;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The feature level can be raised to one that all brokers support, and never lowered. */
class UpdateFeaturesTest {
    private final TestCluster cluster = TestCluster.of(4);

    @Test
    void loweringTheFeatureLevelIsRejected() {
        assertThat(update(1).getError().getMessage()).contains("downgrades are not supported");
        assertThat(update(1).getError().getReason()).isEqualTo("FEATURE_UPDATE_FAILED");
        assertThat(cluster.image().featureLevel()).isEqualTo(18);
    }

    @Test
    void upgradePicksTheHighestLevelThatAllBrokersSupport() {
        MetadataImage low = cluster.image().withFeatureLevel(1);
        Command.Builder grow = Operations.command(Operations.partitions("orders", 2));
        assertThat(Decisions.decide(low, grow.build(), 1))
                .isInstanceOfSatisfying(
                        Decision.Rejected.class,
                        refused -> assertThat(refused.error().code()).isEqualTo(ErrorCode.UNSUPPORTED_VERSION));

        Command.Builder raise = Operations.command(Operations.upgrade(cluster));
        assertThat(Decisions.decide(low, raise.build(), 1))
                .isInstanceOfSatisfying(
                        Decision.Accepted.class,
                        accepted -> assertThat(accepted.records()).startsWith(new FeatureLevelSet(18)));
    }

    @Test
    void levelThatABrokerDoesNotSupportIsRejected() {
        UpdateFeaturesResponse refused = update(19);

        assertThat(refused.getError().getReason()).isEqualTo("FEATURE_UPDATE_FAILED");
        assertThat(refused.getError().getMessage()).contains("broker 1 supports feature levels 1 to 18, not 19");
    }

    @ParameterizedTest
    @CsvSource({"16, 17, true", "17, 18, false"})
    void onlyTheStepToLevel17NeedsTheFilesOfTheRunningBrokers(int from, int to, boolean needed) {
        TestCluster old = TestCluster.atLevel(from, 2);
        var upgrade = Operations.upgrade(old);
        upgrade.getUpdateFeaturesBuilder().setLevel(to);
        old.restart(2, true); // perhaps with another file

        UpdateFeaturesResponse response = Operations.run(old, upgrade).getUpdateFeatures();

        assertThat(response.getError().getMessage().contains("brokers [2] did not send theirs"))
                .isEqualTo(needed);
        assertThat(response.getLevel()).isEqualTo(needed ? from : to);
        assertThat(response.getRevision()).isEqualTo(old.image().revision());
    }

    @Test
    void retiredBrokerNeedNotSendItsFile() {
        TestCluster old = TestCluster.atLevel(16, 2);
        Operations.run(old, Operations.brokerConfig(2, "cordoned.log.dirs", "*"));
        old.fence(2);

        Operations.run(old, Operations.upgrade(old).removeCollectedConfigs(1));

        assertThat(old.image().featureLevel()).isEqualTo(18);
    }

    @Test
    void validateOnlyKeepsTheLevel() {
        TestCluster old = TestCluster.atLevel(16, 1);
        var upgrade = Operations.upgrade(old);
        upgrade.getUpdateFeaturesBuilder().setValidateOnly(true);

        assertThat(Operations.run(old, upgrade).getUpdateFeatures().getRevision())
                .isEqualTo(old.image().revision());
        assertThat(old.image().featureLevel()).isEqualTo(16);
    }

    private UpdateFeaturesResponse update(int level) {
        return Operations.run(
                        cluster,
                        AdministrativeOperation.newBuilder()
                                .setUpdateFeatures(
                                        UpdateFeaturesRequest.newBuilder().setLevel(level)))
                .getUpdateFeatures();
    }
}
