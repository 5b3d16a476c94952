package io.flotilla.sim.node;

import io.flotilla.model.id.IncarnationId;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * What one process of a node started with.
 *
 * @param file the cluster keys of its server.properties
 * @param emptied for each disk, how often an empty one had replaced it
 * @param rolledBack how often an earlier copy had replaced one of the disks
 */
public record Startup(IncarnationId incarnation, Map<String, String> file, List<Integer> emptied, int rolledBack) {
    public boolean keptAllDisksSince(Startup earlier) {
        return rolledBack == earlier.rolledBack && emptied.equals(earlier.emptied);
    }

    public boolean lostAllDisksSince(Startup earlier) {
        return rolledBack == earlier.rolledBack
                && IntStream.range(0, emptied.size()).allMatch(disk -> emptied.get(disk) > earlier.emptied.get(disk));
    }
}
