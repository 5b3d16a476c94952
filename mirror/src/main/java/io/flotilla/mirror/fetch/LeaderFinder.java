package io.flotilla.mirror.fetch;

import io.flotilla.mirror.source.Sources;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.Mirror;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.jspecify.annotations.Nullable;

/**
 * Gives partitions their metadata in the source. Each request goes to another broker, so that one with stale metadata
 * cannot stop a partition. Confined to the fetchers' loop.
 */
final class LeaderFinder {
    private static final int TOPICS_PER_REQUEST_MAX = 2_000;

    private final FetcherPorts ports;
    private final Map<String, Set<PartitionCopy>> waiting = new LinkedHashMap<>();
    private final Map<Integer, Endpoint> brokers = new TreeMap<>();
    private @Nullable PinnedConnection connection;
    private int requests;

    LeaderFinder(FetcherPorts ports) {
        this.ports = ports;
    }

    boolean isIdle() {
        return connection == null;
    }

    void add(PartitionCopy copy) {
        waiting.computeIfAbsent(copy.name.topic(), name -> new LinkedHashSet<>())
                .add(copy);
    }

    /** Call while idle. */
    void send(Mirror mirror) {
        if (waiting.isEmpty()) {
            return;
        }
        Map<String, Set<PartitionCopy>> asked = new LinkedHashMap<>();
        List<String> names =
                waiting.keySet().stream().limit(TOPICS_PER_REQUEST_MAX).toList();
        names.forEach(name -> asked.put(name, waiting.remove(name)));
        Set<Endpoint> candidates = new LinkedHashSet<>(brokers.values());
        try {
            candidates.addAll(Sources.parse(mirror.settings().sourceBootstrapServers()));
        } catch (FlotillaException e) {
            fail(asked, e.error().message());
            return;
        }
        Endpoint broker = List.copyOf(candidates).get(Math.floorMod(requests++, candidates.size()));
        connection = new PinnedConnection(ports, mirror, broker, reason -> fail(asked, reason));
        connection.send(new MetadataRequest.Builder(names, false), response -> {
            response.memory().release();
            var metadata = (MetadataResponse) response.body();
            if (!metadata.hasReliableLeaderEpochs()) { // before Kafka 2.4, a reassignment leaves them stale
                metadata.data().topics().forEach(topic -> topic.partitions().forEach(one -> one.setLeaderEpoch(-1)));
            }
            onMetadata(metadata.data(), asked);
            fail(asked, "source " + broker + " did not describe the topic");
        });
    }

    private void onMetadata(MetadataResponseData metadata, Map<String, Set<PartitionCopy>> asked) {
        brokers.clear();
        for (var broker : metadata.brokers()) {
            if (!broker.host().isBlank() && broker.port() >>> Short.SIZE == 0) {
                brokers.put(broker.nodeId(), new Endpoint(broker.host(), broker.port()));
            }
        }
        if (brokers.isEmpty()) {
            return; // a broker that has just started knows no topics either
        }
        for (var topic : metadata.topics()) {
            Map<Integer, MetadataResponsePartition> partitions = new HashMap<>();
            topic.partitions().forEach(partition -> partitions.put(partition.partitionIndex(), partition));
            for (PartitionCopy copy : asked.getOrDefault(topic.name(), Set.of())) {
                MetadataResponsePartition partition = partitions.get(copy.name.partition());
                copy.onMetadata(topic, partition, partition == null ? null : brokers.get(partition.leaderId()));
            }
        }
    }

    /** Ends the request, and fails the partitions that still lack a leader. */
    private void fail(Map<String, Set<PartitionCopy>> asked, String reason) {
        cancel();
        asked.values().stream()
                .flatMap(Set::stream)
                .filter(PartitionCopy::needsLeader)
                .forEach(copy -> copy.retry(reason));
    }

    void cancel() {
        if (connection != null) {
            connection.close();
            connection = null;
        }
    }
}
