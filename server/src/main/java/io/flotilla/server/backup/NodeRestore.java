package io.flotilla.server.backup;

import io.flotilla.model.id.Endpoint;
import io.flotilla.quorum.raft.config.Voter;
import io.flotilla.quorum.raft.storage.DurableFiles;
import io.flotilla.quorum.raft.storage.StoragePreflight;
import io.flotilla.quorum.raft.storage.StrictFiles;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.VotersFile;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Fills the empty directories of one stopped node from a backup. Every refusal precedes the first change. After an
 * interruption or a corrupt file, the node does not start until the restore has been repeated. One thread.
 */
public final class NodeRestore {
    /** Each generation takes 2^20 of the 2^31 leader epochs. */
    public static final int GENERATION_MAX = 1_000;

    private static final int PROBE_TIMEOUT_MS = 1_000;
    private static final String USED_VOTERS = "restored-voters";

    private final NodeConfig config;
    private final NodeDirectories directories;
    private final Path backup;
    private final Path folder;
    private final GenerationFile inBackup;
    private final GenerationFile onHost;

    /** @param notes for the operator */
    public record Result(int generation, List<String> notes) {}

    public NodeRestore(NodeConfig config, Path configFile, Path backup) {
        this.config = config;
        this.inBackup = GenerationFile.inBackup(backup, config.nodeId());
        this.onHost = GenerationFile.beside(configFile);
        this.directories = new NodeDirectories(config);
        this.backup = backup;
        this.folder = ClusterBackup.folder(backup, config.nodeId());
    }

    /**
     * Restores the logs of a broker whose cluster has kept running. If the broker has run since the backup, the
     * controller treats them as lost (R6). The metadata is never restored: the voter would forget its votes and
     * entries.
     */
    public void rejoin() throws IOException {
        Manifest manifest = ClusterBackup.manifest(backup, config.nodeId());
        checkCluster(manifest.clusterId());
        if (!config.broker()) {
            throw new IOException("node " + config.nodeId() + " has no logs to restore;"
                    + " see \"Replace a voter that lost its disk\" in docs/operate/recovery.md");
        }
        checkLogDirs(manifest);
        if (config.controller()
                && !config.joinsQuorum()
                && !StoragePreflight.isFormatted(config.quorum().metadataDir())) {
            throw new IOException("voter " + config.nodeId()
                    + " has lost its metadata, and must rejoin as a new voter:"
                    + " run flotilla metadata-quorum remove-controller --controller-id "
                    + config.nodeId()
                    + ", replace controller.quorum.voters in its file with a RAFT listener, and repeat"
                    + " this command (docs/operate/offline-backup.md). If it is the only voter,"
                    + " restore it with --whole-cluster");
        }
        begin(directories.logs, "");
        extractLogs(manifest);
        NodeDirectories.finishRestore(directories.logs);
    }

    /**
     * Restores this node's part of a whole cluster. A node that is not in the backup gets no logs, and a controller
     * that is not a voter gets no metadata.
     *
     * @param requested the generation; if empty, the lowest one that neither the host nor the backup records as used
     * @param keepVoters whether the voters are those of the backup, instead of controller.quorum.voters
     */
    public Result withCluster(OptionalInt requested, boolean keepVoters) throws IOException {
        try (ClusterBackup cluster = ClusterBackup.open(backup)) {
            checkCluster(cluster.clusterId());
            int generation = chooseGeneration(requested, cluster);
            Manifest manifest = cluster.nodes().get(config.nodeId());
            if (manifest != null) {
                checkLogDirs(manifest);
            }
            List<Voter> voters = keepVoters ? cluster.voters() : configuredVoters(config);
            Optional<Voter> own = self(voters);
            if (own.isPresent()) {
                checkAddress(own.get());
                checkOtherVoters(cluster, generation, voters);
            }
            refuseRunningControllers(config, voters);
            begin(directories.all(), Integer.toString(generation));
            if (manifest != null) {
                extractLogs(manifest);
            }
            if (!keepVoters) { // a copy of the cluster at other addresses must not contact the original
                for (Path directory : directories.logs) {
                    Files.deleteIfExists(directory.resolve(VotersFile.NAME));
                }
            }
            if (own.isPresent()) {
                cluster.formatVoter(directories.metadata.orElseThrow(), config.nodeId(), voters, generation);
            }
            List<String> notes = describe(cluster, voters);
            boolean recorded = onHost.raiseTo(generation);
            if (inBackup.raiseTo(generation)) {
                DurableFiles.replace(
                        folder.resolve(USED_VOTERS), own.isPresent() ? usedVoters(generation, voters) : "");
            } else if (!recorded) {
                notes.add("Neither " + onHost.path() + " nor " + inBackup.path() + " can be written, so a later restore"
                        + " may take generation " + generation + " again.");
            }
            NodeDirectories.finishRestore(directories.all());
            return new Result(generation, notes);
        }
    }

    private List<String> describe(ClusterBackup cluster, List<Voter> voters) {
        List<String> notes = new ArrayList<>();
        Instant created = Collections.min(
                cluster.nodes().values().stream().map(Manifest::created).toList());
        notes.add("All writes since the nodes were stopped for the backup of " + created.truncatedTo(ChronoUnit.SECONDS)
                + " are lost.");
        if (!cluster.nodes().containsKey(config.nodeId()) && config.broker()) {
            notes.add("The backup has no folder for this node, so it starts without logs.");
        }
        if (config.controller() && !voters.equals(cluster.voters())) {
            notes.add("The backup has the voters " + cluster.voters() + ", but controller.quorum.voters is " + voters
                    + ". To use the former, restore every node with --keep-voters.");
        }
        return notes;
    }

    static List<Voter> configuredVoters(NodeConfig config) {
        return config.quorum().voters().entrySet().stream()
                .map(voter -> new Voter(
                        voter.getKey(),
                        voter.getValue().host(),
                        voter.getValue().port()))
                .sorted(Comparator.comparingInt(Voter::id))
                .toList();
    }

    private Optional<Voter> self(List<Voter> voters) {
        return voters.stream().filter(voter -> voter.id() == config.nodeId()).findFirst();
    }

    private void checkAddress(Voter own) throws IOException {
        if (!config.controller() || !config.raftEndpoint().equals(new Endpoint(own.host(), own.port()))) {
            throw new IOException("the backup has the voter " + own + ", but this node is not a controller at that"
                    + " address; omit --keep-voters, and set controller.quorum.voters on every voter");
        }
    }

    /**
     * Voters with different lists can form two quorums. Sees only the restores that wrote to this copy of the backup.
     */
    private void checkOtherVoters(ClusterBackup cluster, int generation, List<Voter> voters) throws IOException {
        for (int other : cluster.nodes().keySet()) {
            Path file = ClusterBackup.folder(backup, other).resolve(USED_VOTERS);
            String used = other != config.nodeId() && StrictFiles.exists(file) ? Files.readString(file) : "";
            if (used.startsWith(generation + " ") && !used.equals(usedVoters(generation, voters))) {
                throw new IOException("node " + other + " was restored with the voters "
                        + used.substring(used.indexOf(' ')).strip() + ", but this node would get " + voters
                        + ", and they could form two quorums. Give this node the same voters. Or empty the restored"
                        + " nodes, and restore all with --generation " + (generation + 1) + " and the same options");
            }
        }
    }

    private static String usedVoters(int generation, List<Voter> voters) {
        return generation + " " + voters.stream().map(Voter::id).sorted().toList() + "\n";
    }

    private void checkCluster(String clusterId) throws IOException {
        if (!clusterId.equals(config.clusterId())) {
            throw new IOException(backup + " is a backup of cluster " + clusterId + ", but cluster.id is "
                    + config.clusterId() + "; choose another backup, or correct cluster.id");
        }
    }

    private void checkLogDirs(Manifest manifest) throws IOException {
        if (manifest.logDirs() != directories.logs.size()) {
            throw new IOException("node " + config.nodeId() + " had " + manifest.logDirs()
                    + " log directories, but is configured with " + directories.logs.size()
                    + "; give it the same process.roles and number of log.dirs");
        }
    }

    /**
     * A generation that is used twice repeats leader epochs and fencing tokens. Another node's record may be of this
     * very restore, so its generation can be joined.
     */
    private int chooseGeneration(OptionalInt requested, ClusterBackup cluster) throws IOException {
        int recorded = Math.max(onHost.read(), inBackup.read());
        int lowest = Math.max((int) cluster.generation() + 1, wasInterrupted(recorded) ? recorded : recorded + 1);
        for (int other : cluster.nodes().keySet()) {
            lowest = Math.max(lowest, GenerationFile.inBackup(backup, other).read());
        }
        int generation = requested.orElse(lowest);
        if (generation < lowest || generation > GENERATION_MAX) {
            throw new IOException("the generation is " + generation + ", but the cluster has had generation "
                    + (lowest - 1) + "; restore every node with --whole-cluster, or with the same --generation from "
                    + lowest + " to " + GENERATION_MAX);
        }
        return generation;
    }

    private boolean wasInterrupted(int generation) throws IOException {
        for (Path directory : directories.all()) {
            if (NodeDirectories.isMarked(directory)
                    && Files.readString(directory.resolve(NodeDirectories.RESTORE_MARKER))
                            .equals(Integer.toString(generation))) {
                return true;
            }
        }
        return false;
    }

    /** Running voters would find the restored quorum, and stop in its favour. */
    static void refuseRunningControllers(NodeConfig config, List<Voter> voters) throws IOException {
        List<Endpoint> controllers = new ArrayList<>(config.quorum().controllers());
        voters.forEach(voter -> controllers.add(new Endpoint(voter.host(), voter.port())));
        for (Endpoint controller : controllers) {
            if (isListening(controller)) {
                throw new IOException("a controller is running at " + controller
                        + "; stop all nodes to restore the whole cluster, or use --rejoin to restore only this node");
            }
        }
    }

    private static boolean isListening(Endpoint endpoint) {
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(new InetSocketAddress(endpoint.host(), endpoint.port()), PROBE_TIMEOUT_MS);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private void begin(List<Path> targets, String generation) throws IOException {
        directories.requireOutside(backup);
        directories.beginRestore(targets, generation);
    }

    private void extractLogs(Manifest manifest) throws IOException {
        for (int i = 0; i < manifest.logDirs(); i++) {
            FileTrees.extract(folder, manifest, Manifest.logFolder(i), directories.logs.get(i));
        }
    }
}
