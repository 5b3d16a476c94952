package io.flotilla.mirror.source;

import io.flotilla.mirror.compare.GroupOffsets;
import io.flotilla.mirror.compare.PartitionName;
import io.flotilla.mirror.compare.Source;
import io.flotilla.proto.internal.v1.ExportShareState;
import io.flotilla.proto.internal.v1.ExportedShareState;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.config.ConfigResource;

/**
 * Describes a mirror's source. Futures complete on a thread that may do further work, and fail with a FlotillaException
 * if the source does not respond in time. An interface, so that the simulator can replace it. Its opener closes it.
 */
public interface SourceAdmin {
    CompletableFuture<Source.Cluster> cluster();

    /** Omits internal topics. */
    CompletableFuture<SortedSet<String>> topicNames();

    /** Omits those that do not exist. */
    CompletableFuture<SortedMap<String, Source.Topic>> topics(Collection<String> names);

    CompletableFuture<Source.Results<Config>> configs(ConfigResource.Type type, Collection<String> names);

    CompletableFuture<Map<PartitionName, Source.Log>> logs(Collection<PartitionName> partitions);

    /** Has an error if a coordinator has not listed its groups. */
    CompletableFuture<Source.Results<Source.Group>> groups();

    /** The groups that have configs. Empty if the source cannot list them, or denies it to the mirror's user. */
    CompletableFuture<Collection<String>> configuredGroups();

    /** @param withActivity whether to read the groups' members and pending commits too */
    CompletableFuture<Source.Results<GroupOffsets>> offsets(Collection<Source.Group> groups, boolean withActivity);

    /** The start offsets of share groups. */
    CompletableFuture<Source.Results<Map<PartitionName, Source.ShareStart>>> startOffsets(Collection<String> groups);

    /** Empty unless the source is Flotilla at feature level 16 or later. Fails if it is another cluster. */
    CompletableFuture<Optional<ExportedShareState>> shareState(String clusterId, ExportShareState request);

    CompletableFuture<Collection<AclBinding>> acls();

    void close();
}
