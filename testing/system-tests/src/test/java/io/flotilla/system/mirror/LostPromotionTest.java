package io.flotilla.system.mirror;

import static io.flotilla.system.mirror.FourthRelease.copy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.flotilla.server.controller.MetadataRecovery;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A recovery from metadata that was copied before a promotion. */
@Tag("slow")
class LostPromotionTest {
    @Test
    void secondPromotionServesEveryRecord(@TempDir Path saved) throws IOException {
        try (var failover = new Failover()) {
            promoteAndRecover(failover, saved);

            failover.mirror("--promote --force --topics " + Failover.TOPIC);

            assertThat(failover.stored()).containsExactly("copied", "promoted");
        }
    }

    @Test
    void secondPromotionWaitsForTheFeatureLevelOfTheFirst(@TempDir Path saved) throws Exception {
        try (var failover = new FourthRelease(saved).startFailover()) {
            promoteAndRecover(failover, saved);
            var mirrors = failover.standby.admin().mirrors();

            assertThatThrownBy(() -> mirrors.promoteMirror("old", "", true)).hasMessageContaining("features --upgrade");
            assertThatThrownBy(() -> mirrors.deleteMirror("old", true)).hasMessageContaining("features --upgrade");

            failover.standby.admin().upgradeFeatures(0);
            failover.mirror("--promote --force");
            assertThat(failover.stored()).containsExactly("copied", "promoted");
        }
    }

    private static void promoteAndRecover(Failover failover, Path saved) throws IOException {
        failover.write("copied");
        failover.awaitCopied(1);
        Path metadata = failover.standby.data(1).resolve("__metadata");
        failover.standby.stop(1);
        copy(metadata, saved.resolve("before"));
        failover.standby.startInOrder(1);
        failover.standby.admin().upgradeFeatures(0);
        failover.run();
        failover.write("promoted");
        failover.standby.stop(1);
        MoreFiles.deleteRecursively(metadata, RecursiveDeleteOption.ALLOW_INSECURE);
        copy(saved.resolve("before"), metadata);
        assertThat(MetadataRecovery.recover(metadata).mirroredTopics())
                .isEqualTo(Map.of("old", List.of(Failover.TOPIC)));
        failover.standby.startInOrder(1);
    }
}
