package io.flotilla.sim.group;

import io.flotilla.client.internal.group.GroupPartition;
import io.flotilla.client.internal.group.GroupTransport.Committed;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import java.util.OptionalInt;
import java.util.Random;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Application workers that finish after their partition was revoked, and still commit it. The coordinator must reject
 * the commit once another member owns the partition. Active in some runs only; confined to the member's thread.
 */
final class LateWorkers {
    private static final int RUNS_ONE_IN = 3;
    private static final int WORK_MS_MAX = 3_000;

    private final OsProcess process;
    private final String memberId;
    private final BiConsumer<GroupPartition, Committed> commits;
    private final Random random;
    private final boolean exist;

    LateWorkers(OsProcess process, String memberId, BiConsumer<GroupPartition, Committed> commits) {
        this.process = process;
        this.memberId = memberId;
        this.commits = commits;
        this.random = process.world().random("late workers of " + memberId);
        this.exist = process.world().random("late workers").nextInt(RUNS_ONE_IN) == 0;
    }

    void onRevoked(GroupPartition partition, @Nullable OwnedPartition holding) {
        if (exist && holding != null && holding.position > 0) {
            Committed done = new Committed(holding.position, OptionalInt.empty(), memberId + GroupRecord.LATE);
            process.at(random.nextInt(WORK_MS_MAX) * World.MS, () -> commits.accept(partition, done));
        }
    }
}
