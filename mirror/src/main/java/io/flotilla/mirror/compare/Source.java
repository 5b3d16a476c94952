package io.flotilla.mirror.compare;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.Mirror;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** The parts of a source's description. */
public final class Source {
    private Source() {}

    /** @param listsAllGroups whether the mirror's user may describe the cluster; empty if the source does not tell */
    public record Cluster(String id, List<Endpoint> brokers, Optional<Boolean> listsAllGroups) {
        /** Throws a FlotillaException if another cluster has taken over the address. */
        public void requireSourceOf(Mirror mirror, String address) {
            if (!id.equals(mirror.sourceClusterId())) {
                throw FlotillaError.notApplied(
                                ErrorCode.INCONSISTENT_CLUSTER_ID,
                                address + " is cluster " + id + ", but mirror '" + mirror.name() + "' copies cluster "
                                        + mirror.sourceClusterId()
                                        + "; correct the address with --alter --source-bootstrap-server")
                        .exception();
            }
        }
    }

    /** @param id empty before Kafka 2.8 */
    public record Topic(String name, Optional<TopicId> id, int partitionCount) {
        public List<PartitionName> partitions() {
            return PartitionName.all(name, partitionCount);
        }
    }

    /** A partition's log start offset, last stable offset and high watermark. */
    public record Log(long start, long stable, long end) {}

    public enum GroupType {
        CONSUMER,
        SHARE,
        STREAMS,
        /** For example, the workers of Kafka Connect. */
        OTHER
    }

    /** @param hasMembers empty before Kafka 2.6 */
    public record Group(String id, GroupType type, Optional<Boolean> hasMembers) {}

    /** @param unfinished the records from the start offset on; empty if the source does not count them */
    public record ShareStart(long offset, Optional<Long> unfinished) {}

    /** What was read of each resource, or why it could not be read. */
    public record Results<T>(SortedMap<String, T> values, SortedMap<String, String> errors) {
        public Results() {
            this(new TreeMap<>(), new TreeMap<>());
        }
    }
}
