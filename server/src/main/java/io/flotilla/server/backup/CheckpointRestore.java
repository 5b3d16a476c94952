package io.flotilla.server.backup;

import io.flotilla.broker.remote.backup.LogRestore;
import io.flotilla.broker.remote.backup.SavedLogs;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.InvalidLogDirectoryException;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.directory.StoppedDirectory;
import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.SavedLog;
import io.flotilla.quorum.command.ControllerState;
import io.flotilla.quorum.command.admin.RestoredMetadata;
import io.flotilla.quorum.raft.config.NodeIdentity;
import io.flotilla.quorum.raft.config.Voter;
import io.flotilla.quorum.raft.storage.LostMajorityRecovery;
import io.flotilla.server.backup.BucketBackup.Loaded;
import io.flotilla.server.backup.RestoreClaims.Plan;
import io.flotilla.server.config.NodeConfig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** As {@link NodeRestore}, from a checkpoint. It can be repeated until the cluster starts. One thread. */
public final class CheckpointRestore {
    private static final int CLAIM_ATTEMPTS = 10;
    private static final int DISK_THREADS = 8;

    private final NodeConfig config;
    private final BucketBackup bucket;
    private final NodeDirectories directories;
    private final List<Voter> voters;
    private final boolean isVoter;
    private final SecureRandom random = new SecureRandom();

    public CheckpointRestore(NodeConfig config, BucketBackup bucket) {
        this.config = config;
        this.bucket = bucket;
        this.directories = new NodeDirectories(config);
        this.voters = NodeRestore.configuredVoters(config);
        this.isVoter = config.controller() && !config.joinsQuorum();
    }

    /** Returns the generation. See {@link BucketBackup#select} for the selector. */
    public int run(String selector, OptionalInt generation, Consumer<String> notes)
            throws IOException, InterruptedException {
        NodeRestore.refuseRunningControllers(config, voters);
        var claims = new RestoreClaims(bucket, config.nodeId(), controllers());
        for (int attempt = 0; attempt < CLAIM_ATTEMPTS; attempt++) {
            Plan plan = claims.propose(selector, generation);
            Loaded saved = bucket.load(plan.checkpoint());
            if (!config.broker()
                    && saved.image().topics().loads().of(config.nodeId()).replicas() > 0) {
                throw new IOException(
                        "node " + config.nodeId() + " has replicas in the checkpoint; add broker to its process.roles");
            }
            boolean complete = isComplete(plan);
            if (!complete) {
                directories.requireEmpty(directories.all());
            }
            if (claims.claim(plan, selector)) {
                notes.accept((plan.joined() ? "Continuing" : "Beginning") + " the restore of checkpoint "
                        + plan.checkpoint() + ", which has the brokers "
                        + saved.image().brokers().byId().keySet() + ".");
                bucket.describeStale(saved).forEach(notes);
                if (!complete) {
                    restore(plan, saved);
                }
                return plan.generation();
            }
            Thread.sleep(random.nextInt(1_000));
        }
        throw new IOException("other nodes restore another checkpoint in the same generation;"
                + " restore every node with the same checkpoint id, and a higher --generation");
    }

    private List<String> controllers() {
        List<String> addresses = new ArrayList<>();
        config.quorum().controllers().forEach(endpoint -> addresses.add(endpoint.toString()));
        voters.forEach(voter -> addresses.add(voter.address()));
        if (config.controller()) {
            addresses.add(String.valueOf(config.listeners().advertised().get(BrokerRegistration.INTERNAL_LISTENER)));
        }
        return addresses;
    }

    /** Voters that were restored differently cannot form a quorum. */
    private UUID quorumId(Plan plan) {
        return UUID.nameUUIDFromBytes((plan.id() + " " + voters).getBytes(StandardCharsets.UTF_8));
    }

    private boolean isComplete(Plan plan) {
        try {
            return (isVoter || config.broker())
                    && directories.all().stream().noneMatch(NodeDirectories::isMarked)
                    && (!isVoter
                            || Files.exists(directories.metadata.orElseThrow().resolve("raft/" + quorumId(plan))))
                    && directories.logs.stream()
                            .map(path ->
                                    StoppedDirectory.read(FileDisk.readOnly(path), config.clusterId(), config.nodeId()))
                            .allMatch(found -> found.incarnation().equals(Optional.of(new IncarnationId(plan.id()))));
        } catch (InvalidLogDirectoryException | DiskException notFormatted) {
            return false;
        }
    }

    private void restore(Plan plan, Loaded saved) throws IOException {
        String generation = Integer.toString(plan.generation());
        directories.beginRestore(directories.logs, generation);
        if (config.broker()) {
            restoreLogs(plan, saved);
        }
        // Only now, because it may be inside a log directory, which must be empty to be formatted.
        directories.beginRestore(directories.metadata.stream().toList(), generation);
        if (isVoter) {
            UUID quorum = quorumId(plan);
            MetadataImage image = RestoredMetadata.of(saved.image(), plan.id(), plan.generation(), quorum.toString());
            LostMajorityRecovery.formatVoter(
                    directories.metadata.orElseThrow(),
                    new NodeIdentity(config.clusterId(), config.nodeId(), quorum),
                    voters,
                    ControllerState.capture(image),
                    LostMajorityRecovery.Position.FIRST);
        }
        NodeDirectories.finishRestore(directories.all());
    }

    private void restoreLogs(Plan plan, Loaded saved) {
        var source = new SavedLogs(bucket.store(), saved.entry().keys());
        List<SavedLog> own = new ArrayList<>();
        source.forEach(
                        saved.checkpoint(),
                        log -> saved.image()
                                .topics()
                                .partition(SavedLogs.id(log))
                                .flatMap(state -> state.replica(config.nodeId()))
                                .ifPresent(replica -> own.add(log)))
                .join();
        own.sort(Comparator.comparingLong(SavedLogs::sizeBytes)); // so that each directory gets some of the large ones
        var logConfig = new LogConfig(
                config.storage().logs().segmentBytes(),
                LogConfig.DEFAULT.indexIntervalBytes(),
                LogConfig.DEFAULT.producers());
        int count = directories.logs.size();
        for (int i = 0; i < count; i++) {
            List<SavedLog> logs = IntStream.iterate(i, next -> next < own.size(), next -> next + count)
                    .mapToObj(own::get)
                    .toList();
            var id = new DirectoryId(i == 0 ? plan.id() : UUID.randomUUID());
            FileDisk disk = FileDisk.at(directories.logs.get(i));
            LogDirectory directory = LogDirectory.open(
                    disk,
                    new DirectorySettings(config.clusterId(), config.nodeId(), id, logConfig, 0, random.nextLong()),
                    Runnable::run,
                    failure -> {});
            ExecutorService threads = Executors.newFixedThreadPool(DISK_THREADS);
            try {
                LogRestore.run(source, disk, directory, saved.image(), logs, threads)
                        .join();
                directory.recordIncarnation(new IncarnationId(plan.id()));
                saved.image()
                        .brokers()
                        .broker(config.nodeId())
                        .ifPresent(broker -> directory.recordBrokerEpoch(broker.epoch()));
            } finally {
                directory.close(threads);
                threads.shutdown();
            }
            directory.health().checkOnline();
        }
    }
}
