package io.flotilla.server.backup;

import io.flotilla.broker.remote.backup.CheckpointKey;
import io.flotilla.broker.remote.backup.Checkpoints;
import io.flotilla.broker.remote.backup.Pins;
import io.flotilla.broker.remote.backup.SavedLogs;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BackupRules;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.RemoteGenerations;
import io.flotilla.proto.internal.v1.Checkpoint;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Lists, selects and pins the checkpoints that an object store holds for one cluster id. Methods block; the caller
 * closes the store.
 *
 * <p>Several clusters can have used one id: the original, and each cluster that was restored or recovered from it. Each
 * writes its checkpoints to a folder of its own, which is called a generation.
 *
 * @param generation the generation of the cluster for which a command runs; empty if it is unknown
 */
public record BucketBackup(ObjectStore store, String clusterId, String generation) {
    private static final Duration GAP_REPORTED_FROM = Duration.ofMinutes(10);

    /** A listed checkpoint. */
    public record Entry(ObjectKeys keys, CheckpointKey key) {
        public String id() {
            return keys.generation() + "/" + key.number();
        }

        public Instant time() {
            return Instant.ofEpochMilli(key.timeMs());
        }

        @Override
        public String toString() {
            return id() + " of " + time() + (key.isPartial() ? " (partial)" : "");
        }
    }

    /** A checkpoint with its metadata. */
    public record Loaded(Entry entry, Checkpoint checkpoint, MetadataImage image) {}

    public BucketBackup(ObjectStore store, String clusterId) {
        this(store, clusterId, "");
    }

    /**
     * Returns a view in which {@code latest} and times select only the checkpoints of this generation. A checkpoint of
     * another generation, such as a rehearsal's, must then be selected by its id. Returns this view if the store lacks
     * the generation.
     */
    public BucketBackup ofGeneration(String name) {
        return folders().contains(name) ? new BucketBackup(store, clusterId, name) : this;
    }

    /** @param clusterId may be empty if the store holds only one cluster */
    public static BucketBackup open(ObjectStore store, Optional<String> clusterId) throws IOException {
        if (clusterId.isPresent()
                && !store.listFolders(clusterId.get() + "/").join().isEmpty()) {
            return new BucketBackup(store, clusterId.get());
        }
        List<String> clusters = store.listFolders("").join().stream()
                .filter(name -> name.matches("[\\w-]+"))
                .toList();
        if (clusters.isEmpty()) {
            throw new IOException(store.uri("") + " holds no cluster; check remote.storage.uri");
        } else if (clusterId.isPresent() || clusters.size() > 1) {
            throw new IOException(store.uri("") + " holds the clusters " + clusters
                    + clusterId.map(id -> ", but not " + id).orElse("") + "; set cluster.id to one of them");
        }
        return new BucketBackup(store, clusters.get(0));
    }

    /**
     * Returns the names of the generations' folders. Each starts with the cluster's number of recoveries, and they are
     * sorted by it.
     */
    List<String> folders() {
        return store.listFolders(clusterId + "/").join().stream()
                .filter(name -> name.matches("\\d{1,9}-.+"))
                .sorted(Comparator.comparingInt(BucketBackup::recoveries))
                .toList();
    }

    static int recoveries(String folder) {
        return Integer.parseInt(folder.substring(0, folder.indexOf('-')));
    }

    List<String> keysIn(String folder) {
        return store.listAll(folder).join().stream().map(ObjectStore.Entry::key).toList();
    }

    /** Returns the checkpoints of all generations, grouped by generation and oldest first. */
    public List<Entry> list() {
        return folders().stream()
                .map(folder -> new ObjectKeys(clusterId, folder))
                .flatMap(keys -> new Checkpoints(store, keys)
                        .listWithPinned().join().stream().map(key -> new Entry(keys, key)))
                .toList();
    }

    /** Returns the checkpoints of {@link #generation}, or of all generations if it is unknown. */
    public List<Entry> listOwn() {
        return list().stream()
                .filter(entry ->
                        generation.isEmpty() || entry.keys().generation().equals(generation))
                .toList();
    }

    /** The names of the pins, by the id of their checkpoint. */
    public Map<String, List<String>> pins() {
        Map<String, List<String>> names = new TreeMap<>();
        for (String folder : folders()) {
            new Pins(store, new ObjectKeys(clusterId, folder))
                    .list()
                    .join()
                    .forEach(pin -> names.computeIfAbsent(folder + "/" + pin.checkpoint(), id -> new ArrayList<>())
                            .add(pin.owner()));
        }
        return names;
    }

    /**
     * Keeps a checkpoint from expiring. Throws if its cluster's feature level is too low, because that cluster would
     * ignore the pin.
     */
    public void pin(Entry entry, String name) throws IOException {
        var checkpoints = new Checkpoints(store, entry.keys());
        CheckpointKey newest = checkpoints.list().join().stream().reduce(entry.key(), (earlier, later) -> later);
        int level = checkpoints.read(newest).join().getFeatureLevel();
        Optional<FlotillaError> tooOld = FeatureRange.check("pins need", FeatureRange.CHECKPOINT_PINS, level);
        if (tooOld.isPresent()) {
            throw new IOException(tooOld.get().message() + ", and wait for a checkpoint");
        }
        new Pins(store, entry.keys()).pin(entry.key(), name).join();
    }

    /** Returns the checkpoint's other pins. Throws if it has no such pin. */
    public List<String> unpin(String id, String name) throws IOException {
        List<String> names = new ArrayList<>(pins().getOrDefault(id, List.of()));
        if (!names.remove(name)) {
            throw new IOException("checkpoint " + id + " has no pin named " + ErrorMessages.excerpt(name)
                    + (names.isEmpty() ? "" : "; give one of " + names + " with --name"));
        }
        int slash = id.indexOf('/');
        new Pins(store, new ObjectKeys(clusterId, id.substring(0, slash)))
                .unpin(Long.parseLong(id.substring(slash + 1)), name)
                .join();
        return names;
    }

    /**
     * Returns warnings about the checkpoint that {@code latest} or a time has selected: that another generation has a
     * newer checkpoint, or that the chosen checkpoint is much older than the time.
     */
    public List<String> describeChoice(String selector, Entry chosen) throws IOException {
        if (selector.contains("/")) {
            return List.of();
        }
        Instant limit = timeOf(selector).orElse(Instant.MAX);
        Map<ObjectKeys, String> lines = new LinkedHashMap<>();
        for (Entry entry : listOwn()) {
            if (!entry.keys().equals(chosen.keys())
                    && !entry.time().isAfter(limit)
                    && (entry.time().isAfter(chosen.time())
                            || recoveries(entry.keys().generation())
                                    > recoveries(chosen.keys().generation()))) {
                lines.put(
                        entry.keys(),
                        "Not restoring checkpoint " + entry + ", whose cluster was a rehearsal or has been replaced.");
            }
        }
        if (!limit.equals(Instant.MAX) && chosen.time().plus(GAP_REPORTED_FROM).isBefore(limit)) {
            lines.put(
                    chosen.keys(),
                    "No checkpoint is closer to " + limit + "; this one is "
                            + Duration.between(chosen.time(), limit).toMinutes() + " minutes older.");
        }
        return List.copyOf(lines.values());
    }

    public Loaded load(Entry entry) {
        var checkpoints = new Checkpoints(store, entry.keys());
        Checkpoint checkpoint = checkpoints.read(entry.key()).join();
        return new Loaded(
                entry, checkpoint, checkpoints.readMetadata(checkpoint).join());
    }

    /** Lines that name what the checkpoint lacks: stale partitions, and topics that are not backed up. */
    public List<String> describeGaps(Loaded saved) {
        List<String> lines = describeStale(saved);
        saved.image().topics().byName().values().stream()
                .filter(topic -> !BackupRules.isEnabled(topic.configs()))
                .forEach(topic -> lines.add("Excluded:   " + topic.name() + " has backup.enable=false, so "
                        + (topic.tiering().isEnabled() ? "only its tiered records are" : "none of its records is")
                        + " restored"));
        return lines;
    }

    private List<String> describeStale(Loaded saved) {
        List<String> lines = new ArrayList<>();
        if (saved.entry().key().isPartial()) {
            new SavedLogs(store, saved.entry().keys())
                    .forEach(
                            saved.checkpoint(),
                            log -> {
                                if (log.hasStaleSinceMs() && !log.getExcluded()) {
                                    String topic = saved.image()
                                            .topics()
                                            .withId(SavedLogs.id(log).topic())
                                            .orElseThrow()
                                            .name();
                                    long timeMs = log.getStaleSinceMs();
                                    lines.add("Stale:      " + topic + "-" + log.getPartition()
                                            + (timeMs == 0
                                                    ? " without a saved log"
                                                    : " as of " + Instant.ofEpochMilli(timeMs)));
                                }
                            },
                            damaged -> lines.add("Stale:      perhaps others, since " + damaged.getMessage()))
                    .join();
            lines.sort(Comparator.naturalOrder());
            lines.add("Transactions are not atomic in stale partitions, and groups may be ahead of them;"
                    + " see docs/operate/backup.md#partial-checkpoints");
        }
        return lines;
    }

    /** As {@link #select}, but throws for a partial checkpoint unless the selector is its id. */
    Entry selectForRestore(String selector) throws IOException {
        Entry match = select(selector);
        if (!match.key().isPartial() || match.id().equals(selector)) {
            return match;
        }
        String alternative = list().stream()
                .filter(entry -> entry.keys().equals(match.keys())
                        && entry.key().number() < match.key().number()
                        && !entry.key().isPartial())
                .reduce((earlier, later) -> later)
                .map(entry -> ", or that of the last complete one, " + entry)
                .orElse("");
        throw new IOException("checkpoint " + match + " lacks recent records of "
                + match.key().stalePartitions() + " partitions, which flotilla backup list --checkpoint " + match.id()
                + " names; give its id to restore it anyway" + alternative);
    }

    /**
     * Returns the checkpoint that the selector names. Throws if there is none, or if two generations have a match and
     * either of them could be the production cluster.
     *
     * @param selector {@code latest}, a checkpoint's id, or a time, which selects the last checkpoint at or before it
     */
    public Entry select(String selector) throws IOException {
        boolean isId = selector.contains("/");
        Instant limit = timeOf(selector).orElse(Instant.MAX);
        Map<ObjectKeys, Entry> matches = new LinkedHashMap<>();
        Map<ObjectKeys, Entry> newest = new LinkedHashMap<>();
        for (Entry entry : isId ? list() : listOwn()) {
            newest.put(entry.keys(), entry);
            if (isId ? entry.id().equals(selector) : !entry.time().isAfter(limit)) {
                matches.put(entry.keys(), entry);
            }
        }
        if (matches.isEmpty()) {
            throw new IOException(store.uri(clusterId + (isId ? "" : "/" + generation)) + " has no checkpoint for '"
                    + ErrorMessages.excerpt(selector) + "'; see flotilla backup list");
        } else if (isId || newest.size() == 1) {
            return matches.values().iterator().next();
        }
        List<Generation> generations = newest.values().stream()
                .map(entry -> Generation.of(load(entry)))
                .toList();
        // The checkpoints of the real cluster for that time may have expired, so it need not be among the matches.
        List<Generation> candidates = generations.stream()
                .filter(each -> generations.stream()
                        .noneMatch(other -> each.isRehearsalOf(other)
                                || (other.continues(each) && matches.containsKey(other.keys()))
                                || (each.descendsFrom(other)
                                        && !matches.containsKey(each.keys())
                                        && matches.containsKey(other.keys()))))
                .toList();
        Entry match = candidates.size() == 1 ? matches.get(candidates.get(0).keys()) : null;
        if (match == null) {
            throw new IOException("'" + selector + "' is ambiguous, because a recovered, restored or new cluster"
                    + " has used the id " + clusterId
                    + " too; give the id of a checkpoint. It starts with the folder"
                    + " that its cluster logs as 'Using remote storage at'. The last of each: "
                    + matches.values());
        }
        return match;
    }

    /** The time that a selector names; empty for an id or {@code latest}. */
    public static Optional<Instant> timeOf(String text) throws IOException {
        if (text.contains("/") || text.equals("latest")) {
            return Optional.empty();
        }
        try {
            return Optional.of(OffsetDateTime.parse(text).toInstant());
        } catch (DateTimeParseException e) {
            throw new IOException(
                    "checkpoint '" + ErrorMessages.excerpt(text)
                            + "' must be latest, an id from flotilla backup list, or a time such as 2026-05-04T12:00Z",
                    e);
        }
    }

    /** What the newest checkpoint of a generation says about the generations before it. */
    private record Generation(ObjectKeys keys, Instant time, String historyId, RemoteGenerations earlier) {
        static Generation of(Loaded newest) {
            return new Generation(
                    newest.entry().keys(),
                    newest.entry().time(),
                    newest.image().historyId(),
                    newest.image().remote());
        }

        boolean descendsFrom(Generation other) {
            return earlier.retired().inherited().contains(other.keys.generation()) && !equals(other);
        }

        /**
         * Whether this generation has replaced the other: it was adopted after a restore, or the same cluster began it
         * without a restore, and so has the same history id.
         */
        boolean continues(Generation other) {
            return earlier.adopted().contains(other.keys.generation())
                    || (descendsFrom(other) && historyId.equals(other.historyId));
        }

        /**
         * Whether this generation was restored from the other as a test: it was never adopted, and the other has a
         * later checkpoint.
         */
        boolean isRehearsalOf(Generation other) {
            return descendsFrom(other) && !continues(other) && other.time.isAfter(time);
        }
    }
}
