package io.flotilla.sim.node;

import io.flotilla.broker.storage.producer.ProducerStateBudget;
import io.flotilla.server.config.ConfigException;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.ServerKey;
import io.flotilla.server.config.ServerProperties;
import io.flotilla.sim.rpc.Wire;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;

/**
 * The settings that all nodes of a run share.
 *
 * @param nodes the ids of all nodes; each is a broker
 * @param voters the nodes that are also controllers
 * @param disks log directories per node
 * @param loops partition loops per node
 * @param segmentBytes small, so that logs have many segments
 * @param scrub whether logs are scrubbed; otherwise only a read detects corruption
 * @param freeBytesMin with less free space, a directory rejects new records; 0 disables the check
 * @param groupPartitions of each internal topic; 0 in a run without groups or transactions
 * @param cleans whether the log cleaner runs
 */
public record NodeSettings(
        List<Integer> nodes,
        List<Integer> voters,
        int disks,
        int loops,
        int segmentBytes,
        boolean scrub,
        long freeBytesMin,
        int groupPartitions,
        boolean cleans,
        ProducerStateBudget.Settings producers) {
    /** Small clock jumps must not stop expiry. */
    static final long CLOCK_SKEW_MS_MAX = 3_600_000;

    public static final String CLUSTER_ID = "simulated";

    private static final int SEGMENT_BYTES_MIN = 1_500;

    /** Nothing listens on it: the voters share a simulated log. */
    private static final int RAFT_PORT = 9094;

    /** Far longer than a run, so only a wrong clock can expire a record. */
    private static final long RETENTION_MS = 86_400_000;

    public NodeSettings {
        nodes = List.copyOf(nodes);
        voters = List.copyOf(voters);
    }

    /** No producer expires or is evicted. */
    public NodeSettings(
            List<Integer> nodes,
            List<Integer> voters,
            int disks,
            int loops,
            int segmentBytes,
            boolean scrub,
            long freeBytesMin,
            int groupPartitions,
            boolean cleans) {
        this(
                nodes,
                voters,
                disks,
                loops,
                segmentBytes,
                scrub,
                freeBytesMin,
                groupPartitions,
                cleans,
                new ProducerStateBudget.Settings(1L << 30, 0, Long.MAX_VALUE));
    }

    /** Three to five nodes, three of them voters. */
    public static NodeSettings drawn(Random random) {
        List<Integer> all = List.of(1, 2, 3, 4, 5);
        int count = random.nextInt(3) > 0 ? 3 : 4 + random.nextInt(2);
        return new NodeSettings(
                all.subList(0, count),
                all.subList(0, 3),
                1 + random.nextInt(2),
                1 + random.nextInt(2),
                SEGMENT_BYTES_MIN << random.nextInt(5),
                true,
                0,
                0,
                false);
    }

    /** The cluster keys of a node's file, unless it has one of its own. */
    Map<String, String> clusterKeys() {
        return Map.of(
                "log.segment.bytes", String.valueOf(segmentBytes),
                "log.retention.ms", String.valueOf(RETENTION_MS),
                "offsets.topic.num.partitions", String.valueOf(Math.max(1, groupPartitions)),
                "offsets.topic.replication.factor", "3",
                "transaction.state.log.num.partitions", String.valueOf(Math.max(1, groupPartitions)),
                "transaction.state.log.replication.factor", "3",
                "kv.replication.factor", "3");
    }

    /**
     * The server.properties of a node. Its disks, and the timeouts of its controller, are set up separately.
     *
     * @param parks whether share partitions have so little memory that they park a few dozen records
     * @param remote whether checkpoints must expire within the run, although a wrong clock has paused expiry
     */
    NodeConfig config(int id, Map<String, String> clusterKeys, String rack, boolean parks, long seed, boolean remote) {
        String unlimited = String.valueOf(1L << 50); // the default depends on the heap size
        String controllers = voters.stream()
                .map(voter -> Node.internalEndpoint(voter).toString())
                .collect(Collectors.joining(","));
        String quorum = voters.stream()
                .map(voter -> voter + "@" + Wire.endpoint(voter, RAFT_PORT))
                .collect(Collectors.joining(","));
        Map<String, String> entries = Map.ofEntries(
                Map.entry("node.id", String.valueOf(id)),
                Map.entry("cluster.id", CLUSTER_ID),
                Map.entry("process.roles", voters.contains(id) ? "broker,controller" : "broker"),
                Map.entry("broker.rack", rack),
                Map.entry(
                        "listeners",
                        "CLIENT://" + Node.clientEndpoint(id) + ",INTERNAL://" + Node.internalEndpoint(id)),
                Map.entry("controller.quorum.bootstrap.servers", controllers),
                Map.entry("log.dirs", "unused"),
                Map.entry("broker.clock.skew.max.ms", "" + CLOCK_SKEW_MS_MAX),
                Map.entry("broker.clock.settle.ms", remote ? "40000" : "1800000"), // longer than a clock is wrong
                Map.entry("network.memory.max.bytes", String.valueOf(64 << 20)),
                // Simulated logs are small, so only small limits make responses wait for credit and for their turn.
                Map.entry("replica.fetch.max.bytes", String.valueOf(seed % 4 == 0 ? 2 << 10 : 1 << 20)),
                Map.entry("replica.fetch.response.max.bytes", String.valueOf(seed % 4 == 0 ? 8 << 10 : 16 << 20)),
                Map.entry("num.partition.loops", String.valueOf(loops)),
                Map.entry("transaction.coordinator.max.bytes", unlimited),
                Map.entry("group.coordinator.members.max.bytes", unlimited),
                Map.entry("share.partitions.max.bytes", parks ? String.valueOf(96 << 10) : unlimited),
                Map.entry("kv.history.max.bytes", "32768"),
                Map.entry("group.coordinator.offsets.max.bytes", unlimited));
        Map<ServerKey, String> given = new EnumMap<>(ServerKey.class);
        entries.forEach((key, value) -> given.put(ServerKey.named(key).orElseThrow(), value));
        clusterKeys.forEach((key, value) -> given.put(ServerKey.named(key).orElseThrow(), value));
        if (voters.contains(id)) {
            given.put(ServerKey.CONTROLLER_QUORUM_VOTERS, quorum);
        }
        try {
            // The values are not checked one by one, because the segments are far below the configurable minimum.
            return NodeConfig.of(CLUSTER_ID, ServerProperties.ofValid(given));
        } catch (ConfigException e) {
            throw new IllegalStateException(e);
        }
    }

    public NodeSettings withoutScrub() {
        return new NodeSettings(
                nodes, voters, disks, loops, segmentBytes, false, freeBytesMin, groupPartitions, cleans, producers);
    }

    public NodeSettings withReserve(long bytes) {
        return new NodeSettings(
                nodes, voters, disks, loops, segmentBytes, scrub, bytes, groupPartitions, cleans, producers);
    }

    public NodeSettings withGroups(int partitions) {
        return new NodeSettings(
                nodes, voters, disks, loops, segmentBytes, scrub, freeBytesMin, partitions, cleans, producers);
    }

    public NodeSettings withSmallestSegments() {
        return new NodeSettings(
                nodes,
                voters,
                disks,
                loops,
                SEGMENT_BYTES_MIN,
                scrub,
                freeBytesMin,
                groupPartitions,
                cleans,
                producers);
    }

    public NodeSettings withLargerSegments() {
        return new NodeSettings(
                nodes, voters, disks, loops, 8 * segmentBytes, scrub, freeBytesMin, groupPartitions, cleans, producers);
    }

    public NodeSettings withCleaning() {
        return new NodeSettings(
                nodes, voters, disks, loops, segmentBytes, scrub, freeBytesMin, groupPartitions, true, producers);
    }
}
