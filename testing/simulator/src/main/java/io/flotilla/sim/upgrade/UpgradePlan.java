package io.flotilla.sim.upgrade;

import io.flotilla.model.image.FeatureRange;
import io.flotilla.sim.world.Trace;
import io.flotilla.sim.world.World;
import java.util.List;
import java.util.Random;

/** Decides at which feature level a seed's cluster starts. Stateless. */
public final class UpgradePlan {
    /** The highest level of each released version. */
    public static final List<Integer> RELEASED_LEVELS = List.of(2, 7, 14, 15, 16, 17);

    /** Exactly one of the seeds 1-4 is upgraded, one of 5-8, and so on, so that a short run has one too. */
    private static final int BLOCK_SEEDS = 4;

    /** Another name would change which seeds are upgraded, including those that tests name. */
    private static final String STREAM = "upgrades 26";

    private UpgradePlan() {}

    /** Whether the seed starts at a released level. */
    public static boolean isUpgraded(long seed) {
        Random block = random(Math.floorDiv(seed - 1, BLOCK_SEEDS), STREAM);
        return block.nextInt(BLOCK_SEEDS) == Math.floorMod(seed - 1, BLOCK_SEEDS);
    }

    /** The blocks take the levels in turn. Every fifth block has all too, unless 5 divides the number of levels. */
    public static int initialLevel(long seed) {
        long block = Math.floorDiv(seed - 1, BLOCK_SEEDS);
        return isUpgraded(seed)
                ? RELEASED_LEVELS.get(Math.floorMod(block, RELEASED_LEVELS.size()))
                : FeatureRange.CURRENT.max();
    }

    private static Random random(long seed, String purpose) {
        return new World(seed, new Trace(null)).random(purpose);
    }
}
