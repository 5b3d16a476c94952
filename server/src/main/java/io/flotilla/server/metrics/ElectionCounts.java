package io.flotilla.server.metrics;

import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.MetadataRecord.PartitionSet;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.quorum.command.AppliedDelta;
import io.flotilla.quorum.command.DeltaListener;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;

/**
 * Counts partition leader elections, but only on the active controller, because every voter applies them and a restart
 * replays them. Updated by the Raft apply thread; any thread may read.
 */
public final class ElectionCounts implements DeltaListener, MetricGroup {
    private final BooleanSupplier active;
    private final LongAdder elections = new LongAdder();
    private final LongAdder unclean = new LongAdder();
    /** The image to which the next delta applies. Apply thread only. */
    private MetadataImage image = MetadataImage.EMPTY;

    public ElectionCounts(BooleanSupplier active) {
        this.active = active;
    }

    @Override
    public void applied(AppliedDelta applied) {
        if (active.getAsBoolean()) {
            unclean.add(applied.riskyElections().size());
            for (MetadataRecord record : applied.delta().records()) {
                if (record instanceof PartitionSet set && elects(set, applied.image())) {
                    elections.increment();
                }
            }
        }
        image = applied.image();
    }

    /** A new partition's first leader is not an election. Of several changes in one delta, only the last counts. */
    private boolean elects(PartitionSet set, MetadataImage after) {
        PartitionId id = new PartitionId(set.topic(), set.partition());
        PartitionState now = set.state();
        return now.hasLeader()
                && after.topics().partition(id).filter(now::equals).isPresent()
                && image.topics()
                        .partition(id)
                        .filter(before -> before.leaderEpoch() < now.leaderEpoch())
                        .isPresent();
    }

    @Override
    public void loaded(MetadataImage loaded) {
        image = loaded;
    }

    @Override
    public void read(Readings readings) {
        readings.counter(
                "leader_elections_total",
                "Partition leader elections while this node was the active controller.",
                elections.sum());
        readings.counter(
                "unclean_leader_elections_total",
                "Partition leader elections that may have lost committed records.",
                unclean.sum());
    }
}
