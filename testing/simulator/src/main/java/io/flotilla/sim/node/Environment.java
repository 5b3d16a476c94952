package io.flotilla.sim.node;

import io.flotilla.mirror.source.Sources;
import io.flotilla.sim.bucket.SimulatedBucket;
import io.flotilla.sim.check.ChangeCollector;
import io.flotilla.sim.check.PendingViolations;
import io.flotilla.sim.check.RunObserver;
import io.flotilla.sim.net.Links;
import io.flotilla.sim.quorum.CommittedHistory;
import io.flotilla.sim.quorum.MetadataLog;
import io.flotilla.sim.rpc.Wire;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/** The environment that all nodes of a cluster share. */
public record Environment(
        World world,
        Network network,
        Metadata metadata,
        NodeSettings settings,
        Watch watch,
        Optional<SimulatedBucket> bucket) {
    /** The links and connections between hosts, and each process's port to a mirror's source, if one is set. */
    public record Network(Links links, Wire wire, AtomicReference<Function<OsProcess, Sources>> sources) {}

    /** The metadata log that the voters share, its committed history, and the feature level that it starts at. */
    public record Metadata(MetadataLog log, CommittedHistory history, int initialLevel) {}

    /** The receivers of events, changes and violations. */
    public record Watch(RunObserver observer, ChangeCollector changeCollector, PendingViolations violations) {}
}
