package io.flotilla.chaos.fault;

import io.flotilla.chaos.history.Mop;
import io.flotilla.client.Admin;
import io.flotilla.model.image.FeatureRange;
import java.io.IOException;

/** Upgrades each node in turn from the last release to the image under test, then raises the feature level. */
public record RollingUpgrade() implements Fault {
    /** Built by {@code scripts/dev/build-release.sh --image}. */
    public static final String RELEASE_IMAGE = "flotilla:release";

    @Override
    public void run(Nemesis nemesis) throws IOException, InterruptedException {
        Admin admin = nemesis.scene().admin();
        int level = admin.describeFeatures().level();
        RollingRestart.roll(
                nemesis, "upgrade", node -> node.startFrom(nemesis.scene().image()));
        nemesis.inject(
                new Mop.Fault("feature upgrade", nemesis.cluster().nodeIds(), "from level " + level, true),
                () -> {
                    int raised = admin.upgradeFeatures(0);
                    if (raised != FeatureRange.CURRENT.max()) {
                        throw new IllegalStateException("the upgrade ended at feature level " + raised + " instead of "
                                + FeatureRange.CURRENT.max());
                    }
                },
                nemesis::awaitFailover,
                () -> {});
    }
}
