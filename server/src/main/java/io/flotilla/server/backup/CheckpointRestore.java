package io.flotilla.server.backup;

import io.flotilla.broker.remote.backup.Pins;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.broker.storage.directory.InvalidLogDirectoryException;
import io.flotilla.broker.storage.directory.StoppedDirectory;
import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.ListenerSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.retry.Backoff;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.quorum.command.ControllerState;
import io.flotilla.quorum.command.admin.RestoredBrokers;
import io.flotilla.quorum.command.admin.RestoredMetadata;
import io.flotilla.quorum.raft.config.NodeIdentity;
import io.flotilla.quorum.raft.config.Voter;
import io.flotilla.quorum.raft.storage.LostMajorityRecovery;
import io.flotilla.quorum.raft.storage.StrictFiles;
import io.flotilla.server.backup.BucketBackup.Loaded;
import io.flotilla.server.backup.RestoreClaims.Plan;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** As {@link NodeRestore}, from a checkpoint. It can be repeated until the cluster starts. One thread. */
public final class CheckpointRestore {
    private static final int CLAIM_ATTEMPTS = 10;

    private final NodeFile file;
    private final NodeConfig config;
    private final BucketBackup bucket;
    private final RestoreOptions options;
    private final Consumer<String> notes;
    private final NodeDirectories directories;
    private final List<Voter> voters;
    private final boolean isVoter;

    public CheckpointRestore(NodeFile file, BucketBackup bucket, RestoreOptions options, Consumer<String> notes)
            throws IOException {
        this.file = file;
        this.config = file.load();
        this.bucket = bucket;
        this.options = options;
        this.notes = notes;
        this.directories = new NodeDirectories(config);
        this.voters = NodeRestore.configuredVoters(config);
        this.isVoter = config.controller() && !config.joinsQuorum();
    }

    /** Returns the generation. */
    public int run() throws IOException, InterruptedException {
        NodeRestore.refuseRunningControllers(config, voters);
        var claims = new RestoreClaims(bucket, config.nodeId(), controllers(), options);
        var backoff = new Backoff(new Backoff.Limits(200, 1_000), new SecureRandom()::nextDouble);
        while (backoff.failures() < CLAIM_ATTEMPTS) {
            Plan plan = claims.propose();
            Loaded saved = bucket.load(plan.checkpoint());
            MetadataImage image = assignReplicas(saved.image());
            if (options.insecure()) {
                image = RestoredSettings.withoutAclSettings(image);
            }
            boolean complete = isComplete(plan, saved);
            if (!complete) {
                directories.requireEmpty(directories.all());
            }
            var settings = RestoredSettings.of(saved, config.nodeId());
            if (!options.insecure()) {
                settings.requireSecure(config);
            }
            List<String> remarks = new ArrayList<>(plan.remarks());
            SortedMap<String, String> missing = settings.missingIn(config, !options.insecure(), remarks::add);
            if (!options.brokers().isEmpty()) {
                missing.replaceAll((key, value) ->
                        RestoredBrokers.capped(key, value, options.brokers().size()));
            }
            if (options.settings() == RestoreOptions.Settings.CHECK && !missing.isEmpty()) {
                throw lacksSettings(missing, "");
            }
            if (claims.claim(plan)) {
                describe(plan, saved, image);
                remarks.forEach(notes);
                pin(plan, saved);
                NodeConfig restored = addSettings(settings, missing, plan);
                if (!complete) {
                    restore(plan, saved, image, restored);
                }
                GenerationFile.beside(file.path()).raiseTo(plan.generation()); // for a later offline restore
                return plan.generation();
            }
            TimeUnit.NANOSECONDS.sleep(backoff.nextNanos());
        }
        throw new IOException("other nodes restore another checkpoint in the same generation;"
                + " restore every node with the same checkpoint id, and a higher --generation");
    }

    private MetadataImage assignReplicas(MetadataImage saved) throws IOException {
        SortedSet<Integer> brokers = options.brokers();
        if (!brokers.isEmpty() && config.broker() != brokers.contains(config.nodeId())) {
            throw new IOException("--brokers must list exactly the brokers of the restored cluster, and node "
                    + config.nodeId() + (config.broker() ? " is one" : " is none"));
        }
        MetadataImage image = brokers.isEmpty() ? saved : RestoredBrokers.of(saved, brokers);
        if (!config.broker() && image.topics().loads().of(config.nodeId()).replicas() > 0) {
            throw new IOException("node " + config.nodeId()
                    + " has replicas in the checkpoint; add broker to its process.roles, or list the brokers with"
                    + " --brokers");
        }
        return image;
    }

    /** start-cluster.sh reads the first line. */
    private void describe(Plan plan, Loaded saved, MetadataImage image) {
        notes.accept((plan.joined() ? "Continuing" : "Beginning") + " the restore of checkpoint " + plan.checkpoint()
                + ", which has the brokers " + saved.image().brokers().byId().keySet() + ".");
        if (!options.brokers().isEmpty()) {
            List<String> reduced = saved.image().topics().byName().values().stream()
                    .filter(topic -> topic.partitions().stream()
                            .anyMatch(state ->
                                    state.replicas().size() > options.brokers().size()))
                    .map(TopicImage::name)
                    .toList();
            notes.accept("Assigning its replicas to the brokers "
                    + image.brokers().byId().keySet() + "."
                    + (reduced.isEmpty()
                            ? ""
                            : " The replication factor falls to "
                                    + options.brokers().size() + " for " + ErrorMessages.excerpt(reduced.toString())
                                    + "."));
        }
        SortedMap<String, String> settings = ClusterSettings.configured(image);
        if (ClusterSettings.isInForce(image) && !settings.isEmpty()) {
            notes.accept("The cluster keeps these settings in its metadata:\n"
                    + NodeFile.lines(settings).indent(2).stripTrailing());
        }
        bucket.describeGaps(saved).forEach(notes);
    }

    /** The original, if it still runs, would delete the checkpoint's objects when it expires. */
    private void pin(Plan plan, Loaded saved) {
        String id = plan.checkpoint().id();
        if (saved.checkpoint().getFeatureLevel() < FeatureRange.CHECKPOINT_PINS) {
            notes.accept(
                    "The checkpoint is of feature level " + saved.checkpoint().getFeatureLevel()
                            + ", and cannot be pinned. If the original cluster still runs, it deletes tiered records"
                            + " that this one needs after backup.retention.ms.");
        } else if (!options.readOnly()) {
            String owner = Pins.ownerOfRestore(plan.generation());
            new Pins(bucket.store(), plan.checkpoint().keys())
                    .pin(plan.checkpoint().key(), owner)
                    .join();
            notes.accept("Pinned it. After a rehearsal, run: flotilla backup unpin --config " + file.path()
                    + " --checkpoint " + id + " --name " + owner);
        } else if (!bucket.pins().containsKey(id)) {
            notes.accept("The checkpoint is not pinned, so the original cluster deletes its objects when it expires."
                    + " With credentials that may write, run: flotilla backup pin --checkpoint " + id
                    + " --config FILE");
        }
    }

    private NodeConfig addSettings(RestoredSettings settings, SortedMap<String, String> missing, Plan plan)
            throws IOException {
        if (settings.saved().isEmpty() && config.broker()) {
            notes.accept("The checkpoint has no broker settings, because version 0.4.0 wrote it. Give every broker the"
                    + " original's retention and ACL settings before you run adopt.");
        }
        if (missing.isEmpty()) {
            return config;
        }
        String lines = NodeFile.lines(missing).indent(2).stripTrailing();
        if (options.settings() == RestoreOptions.Settings.SKIP) {
            notes.accept("Not restoring these settings:\n" + lines);
            return config;
        }
        try {
            NodeConfig restored = file.add(
                    missing, "Restored from checkpoint " + plan.checkpoint().id());
            notes.accept("Added the checkpoint's settings to " + file.path() + ":\n" + lines);
            return restored;
        } catch (IOException e) {
            throw lacksSettings(missing, ", which cannot be added (" + ErrorMessages.describe(e) + ")");
        }
    }

    private IOException lacksSettings(SortedMap<String, String> missing, String reason) {
        return new IOException(file.path() + " lacks settings of the saved cluster" + reason
                + ". Set these keys, to other values if you prefer, or pass --settings skip:\n"
                + NodeFile.lines(missing).indent(2).stripTrailing());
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
    private UUID quorumId(Plan plan, Loaded saved) {
        String open = options.insecure() && ClusterSettings.isInForce(saved.image()) ? " insecure" : "";
        return UUID.nameUUIDFromBytes((plan.id() + " " + voters + open).getBytes(StandardCharsets.UTF_8));
    }

    private boolean isComplete(Plan plan, Loaded saved) throws IOException {
        for (Path directory : directories.all()) {
            if (NodeDirectories.isMarked(directory)) {
                return false;
            }
        }
        try {
            return (isVoter || config.broker())
                    && (!isVoter
                            || StrictFiles.exists(
                                    directories.metadata.orElseThrow().resolve("raft/" + quorumId(plan, saved))))
                    && directories.logs.stream()
                            .map(path ->
                                    StoppedDirectory.read(FileDisk.readOnly(path), config.clusterId(), config.nodeId()))
                            .allMatch(found -> found.incarnation().equals(Optional.of(new IncarnationId(plan.id()))));
        } catch (InvalidLogDirectoryException | DiskException notFormatted) {
            return false;
        }
    }

    private void restore(Plan plan, Loaded saved, MetadataImage assigned, NodeConfig restored)
            throws IOException, InterruptedException {
        if (config.broker()) {
            try {
                new NodeLogsRestore(restored, bucket, plan, options.skipCorrupt(), notes).run(saved, assigned);
            } catch (ObjectStoreException | CompletionException e) {
                if (StatusErrors.unwrap(e) instanceof ObjectStoreException store) {
                    throw new IOException(store.getMessage()
                            + (store.kind() == ObjectStoreException.Kind.UNAVAILABLE
                                    ? ". Run the restore again to continue it"
                                    : ". To restore all that is intact, run the restore again with --skip-corrupt"));
                }
                throw e;
            }
        }
        // Only now, because it may be inside a log directory, which must be empty to be formatted.
        directories.beginRestore(directories.metadata.stream().toList(), Integer.toString(plan.generation()));
        if (isVoter) {
            UUID quorum = quorumId(plan, saved);
            // From the first broker's settings, because all voters must write the same metadata.
            MetadataImage held = RestoredSettings.of(saved, -1).applyTo(ListenerSettings.withoutProtection(assigned));
            if (options.readOnly()) {
                held = held.withBrokerConfigs(held.brokerConfigs()
                        .with(BrokerConfigsImage.MARKS, BrokerConfigsImage.READ_ONLY_MARK, Optional.of("true")));
            }
            LostMajorityRecovery.formatVoter(
                    directories.metadata.orElseThrow(),
                    new NodeIdentity(config.clusterId(), config.nodeId(), quorum),
                    voters,
                    ControllerState.capture(RestoredMetadata.of(held, plan.id(), plan.generation(), quorum.toString())),
                    LostMajorityRecovery.Position.FIRST);
        }
        NodeDirectories.finishRestore(directories.all());
    }
}
