package io.flotilla.server.jmx;

import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.broker.replication.replica.ReplicaRegistry;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicSettings;
import io.flotilla.model.image.TopicsImage;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The beans of a broker's replicas, up to a limit. Refreshed by the reporter's thread; any thread may read them. */
final class PartitionBeans {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionBeans.class);
    private static final String LOGS = "kafka.log:type=Log,name=";
    private static final String PARTITIONS = "kafka.cluster:type=Partition,name=";

    private static final Map<String, Function<Partition, Object>> REPLICA_GAUGES = Map.of(
            LOGS + "Size", replica -> replica.log().view().sizeBytes(),
            LOGS + "LogStartOffset", PartitionBeans::logStart,
            LOGS + "LogEndOffset", replica -> replica.log().view().logEnd(),
            LOGS + "NumLogSegments", replica -> replica.log().view().extents().size(),
            PARTITIONS + "LastStableOffsetLag", replica -> replica.status().lastStableLag());

    /** As in Kafka, these are 0 on a follower. */
    private static final Map<String, ToIntFunction<Led>> LEADER_GAUGES = Map.of(
            PARTITIONS + "ReplicasCount", led -> led.state.replicationFactor(),
            PARTITIONS + "InSyncReplicasCount", led -> led.state.isr().size(),
            PARTITIONS + "UnderReplicated", led -> led.state.isr().size() < led.state.replicationFactor() ? 1 : 0,
            PARTITIONS + "UnderMinIsr", led -> led.state.isr().size() < led.minIsr() ? 1 : 0,
            PARTITIONS + "AtMinIsr", Led::atMinIsr);

    private final BeanRegistry beans;
    private final int brokerId;
    private final Supplier<MetadataImage> image;
    private final ReplicaRegistry replicas;
    private final long partitionsMax;
    private final Set<Partition> registered = new HashSet<>();
    private boolean warned;

    /** A partition that this broker leads. */
    record Led(TopicSettings settings, PartitionState state) {
        int minIsr() {
            return settings.minInsyncReplicas(state.replicationFactor());
        }

        int atMinIsr() {
            return state.isr().size() == minIsr() ? 1 : 0;
        }

        int reassigning() {
            return state.plan().reassigns() ? 1 : 0;
        }
    }

    PartitionBeans(
            BeanRegistry beans,
            int brokerId,
            Supplier<MetadataImage> image,
            ReplicaRegistry replicas,
            long partitionsMax) {
        this.beans = beans;
        this.brokerId = brokerId;
        this.image = image;
        this.replicas = replicas;
        this.partitionsMax = partitionsMax;
    }

    /** A gauge over all partitions that this broker leads, including those without beans. */
    Bean sum(ToIntFunction<Led> gauge) {
        return Bean.gauge(() -> {
            int sum = 0;
            for (TopicImage topic : image.get().topics().byName().values()) {
                TopicSettings settings = topic.settings();
                for (PartitionState state : topic.partitions()) {
                    sum += state.leader() == brokerId ? gauge.applyAsInt(new Led(settings, state)) : 0;
                }
            }
            return sum;
        });
    }

    private int read(PartitionId id, ToIntFunction<Led> gauge) {
        return image.get()
                .topics()
                .withId(id.topic())
                .flatMap(topic -> topic.partition(id.partition()).map(state -> new Led(topic.settings(), state)))
                .filter(led -> led.state.leader() == brokerId)
                .map(gauge::applyAsInt)
                .orElse(0);
    }

    /** Removes beans first, because a re-created topic or replica needs the same names. */
    void refresh() {
        TopicsImage topics = image.get().topics();
        Collection<Partition> current = replicas.all();
        for (Partition replica : List.copyOf(registered)) {
            if (topics.withId(replica.id().topic()).isEmpty()
                    || !replicas.find(replica.id()).equals(Optional.of(replica))) {
                registered.remove(replica);
                beans.remove(replica);
            }
        }
        for (Partition replica : current) {
            if (registered.size() < partitionsMax && !registered.contains(replica)) {
                topics.withId(replica.id().topic()).ifPresent(topic -> register(replica, topic.name()));
            }
        }
        if (current.size() > partitionsMax && !warned) {
            warned = true;
            LOG.warn(
                    "Only {} of {} partitions get JMX beans; for more, raise FLOTILLA_HEAP",
                    partitionsMax,
                    current.size());
        }
    }

    private void register(Partition replica, String topic) {
        String tags = ",topic=" + topic + ",partition=" + replica.id().partition();
        registered.add(replica);
        REPLICA_GAUGES.forEach(
                (name, gauge) -> beans.add(replica, name + tags, Bean.gauge(() -> gauge.apply(replica))));
        LEADER_GAUGES.forEach((name, gauge) ->
                beans.add(replica, name + tags, Bean.gauge(() -> read(replica.id(), gauge))));
    }

    /** Only a leader knows where the remote records start. */
    private static long logStart(Partition replica) {
        long localStart = replica.log().view().logStart();
        TieredLog tiered = replica.publisher().tiered();
        return tiered.isLoading() ? localStart : tiered.logStart(localStart);
    }
}
