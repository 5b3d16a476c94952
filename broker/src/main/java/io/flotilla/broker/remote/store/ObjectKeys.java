package io.flotilla.broker.remote.store;

import io.flotilla.model.id.PartitionId;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.Locale;

/**
 * The keys of one generation of a cluster.
 *
 * @param generation the number of recoveries and restores before it began, a hyphen, and a random part
 */
public record ObjectKeys(String clusterId, String generation) {
    public String folder() {
        return clusterId + "/" + generation + "/";
    }

    /** Written before the generation is in the metadata. A broker that cannot read it has another store. */
    public String marker() {
        return folder() + "generation";
    }

    /** The folder of tiered records. */
    public String logs() {
        return folder() + "logs/";
    }

    /** The folder of the objects that checkpoints name. */
    public String backup() {
        return folder() + "backup/";
    }

    public String checkpoints() {
        return folder() + "checkpoints/";
    }

    /** The key of a tiered object, in the generation that wrote it. */
    public static String of(String clusterId, PartitionId partition, RemoteObject object) {
        return new ObjectKeys(clusterId, object.getGeneration()).logs()
                + String.format(
                        Locale.ROOT,
                        "%s/%d/%020d-%d-%016x.remote",
                        partition.topic(),
                        partition.partition(),
                        object.getBaseOffset(),
                        object.getLeaderEpoch(),
                        object.getNonce());
    }
}
