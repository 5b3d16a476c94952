package io.flotilla.server.backup;

import com.google.common.io.Closer;
import com.google.common.primitives.Ints;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.ExpiryHold;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.quorum.command.ControllerState;
import io.flotilla.quorum.command.DeltaListener;
import io.flotilla.quorum.raft.config.NodeIdentity;
import io.flotilla.quorum.raft.config.Voter;
import io.flotilla.quorum.raft.storage.LostMajorityRecovery;
import io.flotilla.quorum.raft.storage.LostMajorityRecovery.Survivor;
import io.flotilla.quorum.raft.storage.StrictFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * A backup directory whose nodes were all copied during one stop of the cluster, with the metadata of its most recent
 * voter. It keeps a temporary copy of that metadata until the caller closes it. One thread.
 */
public final class ClusterBackup implements AutoCloseable {
    private static final String REMEDY =
            "; a backup of the cluster needs all nodes stopped before the first is copied, and until the last is";

    private final Closer resources;
    private final NavigableMap<Integer, Manifest> nodes;
    private final Metadata newest;

    /** One voter's replayed metadata. */
    private record Metadata(LostMajorityRecovery storage, Survivor voter, ControllerState state) {}

    private ClusterBackup(Closer resources, NavigableMap<Integer, Manifest> nodes, Metadata newest) {
        this.resources = resources;
        this.nodes = nodes;
        this.newest = newest;
    }

    static Path folder(Path backup, int nodeId) {
        return backup.resolve("node-" + nodeId);
    }

    /** Reads one node's manifest; throws if the backup has no complete copy of that node. */
    static Manifest manifest(Path backup, int nodeId) throws IOException {
        Path folder = folder(backup, nodeId);
        if (!StrictFiles.exists(folder.resolve(Manifest.FILE))) {
            throw new IOException(backup + " has no complete backup of node " + nodeId + ": "
                    + folder.resolve(Manifest.FILE) + " does not exist");
        }
        Manifest manifest = Manifest.read(folder);
        if (manifest.nodeId() != nodeId) {
            throw new IOException(folder + " holds the backup of node " + manifest.nodeId() + "; rename it");
        }
        return manifest;
    }

    /** Compares every file of one node with its checksum. */
    public static Manifest verifyNode(Path backup, int nodeId) throws IOException {
        Manifest manifest = manifest(backup, nodeId);
        FileTrees.verify(folder(backup, nodeId), manifest);
        return manifest;
    }

    /**
     * Reads the manifests and the metadata, but no log.
     *
     * @throws IOException if the nodes are from different clusters or times, or one that is needed is missing
     */
    public static ClusterBackup open(Path backup) throws IOException {
        NavigableMap<Integer, Manifest> nodes = manifests(backup);
        Closer resources = Closer.create();
        try {
            List<Metadata> voters = new ArrayList<>();
            for (Manifest node : nodes.values()) {
                if (node.hasMetadata()) {
                    voters.add(replay(backup, node, resources));
                }
            }
            ClusterBackup opened = new ClusterBackup(resources, nodes, newest(voters));
            opened.checkBrokers();
            opened.checkPartitions();
            return opened;
        } catch (IOException | RuntimeException e) {
            resources.close();
            throw e;
        }
    }

    private static NavigableMap<Integer, Manifest> manifests(Path backup) throws IOException {
        NavigableMap<Integer, Manifest> nodes = new TreeMap<>();
        Map<String, List<Integer>> byCluster = new TreeMap<>();
        for (Path folder : FileTrees.list(backup)) {
            String name = String.valueOf(folder.getFileName());
            if (name.matches("node-\\d+\\.partial")) {
                throw new IOException(
                        folder + " is an interrupted backup; run flotilla backup create for that node again");
            }
            Integer id = name.startsWith("node-") ? Ints.tryParse(name.substring("node-".length())) : null;
            if (id != null) {
                Manifest manifest = manifest(backup, id);
                nodes.put(id, manifest);
                byCluster
                        .computeIfAbsent(manifest.clusterId(), absent -> new ArrayList<>())
                        .add(id);
            }
        }
        if (nodes.isEmpty()) {
            throw new IOException(
                    backup + " has no node-ID folder; give the directory that flotilla backup create wrote to");
        } else if (byCluster.size() > 1) {
            throw new IOException(
                    backup + " mixes the nodes of several clusters, " + byCluster + "; keep one cluster's");
        }
        return nodes;
    }

    /** Replays a copy, because reading may repair files. */
    private static Metadata replay(Path backup, Manifest node, Closer resources) throws IOException {
        Path copy = Files.createTempDirectory("flotilla-backup");
        resources.register(() -> FileTrees.delete(copy));
        FileTrees.extract(folder(backup, node.nodeId()), node, Manifest.METADATA, copy);
        LostMajorityRecovery storage = LostMajorityRecovery.open(copy);
        resources.register(storage::close);
        ControllerState state = new ControllerState(DeltaListener.NONE);
        Survivor voter = storage.replay(state);
        if (voter.identity().nodeId() != node.nodeId()
                || !voter.identity().clusterId().equals(node.clusterId())) {
            throw new IOException("the metadata of node " + node.nodeId() + " was copied from node "
                    + voter.identity().nodeId() + " of cluster "
                    + voter.identity().clusterId() + "; check metadata.log.dir, and back up again");
        }
        return new Metadata(storage, voter, state);
    }

    /** As in a Raft election, the most recent log of a majority has every committed entry. */
    private static Metadata newest(List<Metadata> voters) throws IOException {
        List<Integer> present =
                voters.stream().map(each -> each.voter().identity().nodeId()).toList();
        if (voters.stream()
                        .map(each -> each.voter().identity().quorumId())
                        .distinct()
                        .count()
                > 1) {
            throw new IOException(
                    "the controllers " + present + " are from before and after a restore or recovery" + REMEDY);
        }
        Metadata newest = voters.stream()
                .max(Comparator.comparing(
                        Metadata::voter,
                        Comparator.comparingLong(Survivor::term).thenComparingLong(Survivor::index)))
                .orElseThrow(() -> new IOException("the backup has no controller; add the folders of the voters"));
        List<Integer> quorum = newest.voter().voters().stream().map(Voter::id).toList();
        if (quorum.stream().filter(present::contains).count() * 2 <= quorum.size()) {
            throw new IOException("the backup has the controllers " + present + ", but needs a majority of the voters "
                    + quorum + "; add the folders of the others");
        }
        return newest;
    }

    /**
     * A broker that ran after its copy has registered again. A broker that ran after the voters' has a later revision.
     */
    private void checkBrokers() throws IOException {
        for (Manifest node : nodes.values()) {
            BrokerRegistration registered =
                    image().brokers().broker(node.nodeId()).orElse(null);
            if (node.revision() > image().revision()) {
                throw new IOException("node " + node.nodeId() + " was copied at metadata revision " + node.revision()
                        + ", but the controllers at " + image().revision() + REMEDY);
            } else if (registered != null
                    && node.logDirs() > 0
                    && node.brokerEpoch() < registered.epoch()
                    && !node.incarnation().equals(registered.incarnation().toString())) {
                throw new IOException("node " + node.nodeId() + " was copied in broker epoch " + node.brokerEpoch()
                        + ", but had restarted in epoch " + registered.epoch() + " when controller "
                        + newest.voter().identity().nodeId() + " was copied" + REMEDY);
            }
        }
    }

    private void checkPartitions() throws IOException {
        for (TopicImage topic : image().topics().byName().values()) {
            for (int number = 0; number < topic.partitions().size(); number++) {
                PartitionState state = topic.partitions().get(number);
                List<Integer> complete = Stream.concat(state.isr().stream(), state.elr().stream())
                        .toList();
                if (!complete.isEmpty()
                        && complete.stream().map(nodes::get).noneMatch(node -> node != null && node.logDirs() > 0)) {
                    throw new IOException("the backup has no complete replica of " + topic.name() + "-" + number
                            + "; add the folder of one of the brokers " + complete);
                }
            }
        }
    }

    private MetadataImage image() {
        return newest.state().image();
    }

    /** By node id. */
    public NavigableMap<Integer, Manifest> nodes() {
        return Collections.unmodifiableNavigableMap(nodes);
    }

    /** The voters when the cluster was copied, by node id. */
    List<Voter> voters() {
        return newest.voter().voters().stream()
                .sorted(Comparator.comparingInt(Voter::id))
                .toList();
    }

    public String clusterId() {
        return image().clusterId();
    }

    /** The cluster's generation when it was copied: 0 until its first restore or metadata recovery. */
    public long generation() {
        return MetadataImage.recoveriesBefore(image().revision());
    }

    /**
     * Formats a voter of the restored cluster; call it once. Voters agree on their Raft group only if they restore the
     * same metadata, to the same generation, with the same voters.
     */
    void formatVoter(Path directory, int nodeId, List<Voter> voters, int generation) throws IOException {
        Survivor source = newest.voter();
        // An earlier release sets no hold, so its voters must not join these.
        String inputs = List.of(
                        source.identity().quorumId(),
                        source.term(),
                        source.index(),
                        generation,
                        voters,
                        ExpiryHold.MARK)
                .toString();
        UUID quorum = UUID.nameUUIDFromBytes(inputs.getBytes(StandardCharsets.UTF_8));
        while (generation() < generation) {
            newest.state().beginHistory(quorum.toString());
        }
        MetadataImage held = new RestoredSettings(Optional.empty(), image()).applyTo(image());
        newest.storage()
                .formatVoter(
                        directory,
                        new NodeIdentity(clusterId(), nodeId, quorum),
                        voters,
                        newest.state().captureAs(held));
    }

    @Override
    public void close() throws IOException {
        resources.close();
    }
}
