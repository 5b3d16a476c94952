package io.flotilla.sim.remote;

import io.flotilla.model.image.FeatureRange;
import io.flotilla.sim.upgrade.UpgradePlan;
import io.flotilla.sim.world.World;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * How a run tiers one topic.
 *
 * @param startNanos when tiering is enabled, if the cluster has a generation by then
 * @param retentionBytes -1 for no limit, as is {@code retentionMs}
 * @param toggles whether tiering is disabled and enabled again, which deletes the remote records
 * @param excluded whether the topic has backup.enable=false for as long as its records expire
 */
record TieringPlan(
        long startNanos,
        long retentionBytes,
        long retentionMs,
        boolean toggles,
        boolean excluded,
        Map<String, String> local) {
    static TieringPlan of(World world, String topic) {
        Random random = world.random("tiering of " + topic);
        int kind = random.nextInt(6);
        return new TieringPlan(
                random.nextInt(3) == 0 ? random.nextLong(30 * World.SECOND) : 0,
                kind <= 1 ? random.nextInt(2_000, 12_000) : -1,
                kind == 2 ? random.nextInt(8_000, 30_000) : -1,
                kind == 3,
                UpgradePlan.initialLevel(world.seed()) >= FeatureRange.INCREMENTAL_CHECKPOINTS
                        && world.random("backup of " + topic).nextInt(4) == 0,
                random.nextBoolean()
                        ? Map.of("local.retention.ms", "" + random.nextInt(1, 6_000))
                        : Map.of("local.retention.bytes", "" + random.nextInt(1, 2_000), "segment.ms", "3000"));
    }

    Map<String, String> configs(boolean enabled, boolean expires) {
        Map<String, String> configs = new TreeMap<>(local);
        configs.put("remote.storage.enable", "" + enabled);
        configs.put("remote.log.delete.on.disable", "true");
        configs.put("retention.bytes", "" + (expires ? retentionBytes : -1));
        configs.put("retention.ms", "" + (expires ? retentionMs : -1));
        if (excluded) {
            configs.put("backup.enable", "" + !expires);
        }
        return configs;
    }
}
