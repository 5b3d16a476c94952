package io.flotilla.broker.remote.backup;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataListener;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BackupRules;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.CheckpointPhase;
import io.flotilla.proto.internal.v1.CheckpointStepRequest;
import io.flotilla.proto.internal.v1.CheckpointStepResponse;
import io.flotilla.proto.internal.v1.RetainedCheckpoints;
import io.flotilla.proto.internal.v1.ScrubPosition;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs the phases of a backup checkpoint on this broker, as the {@link CheckpointRound} on the leader of
 * {@code __flotilla_remote-0} requests them. Thread-safe; its state is confined to the metadata loop.
 *
 * <p>The broker parks transaction commits and retention for at most {@link #PARK_MS}, marks the high watermarks of the
 * partitions that it leads, resumes, and uploads those logs up to their marks. A phase can outlast its request. The
 * round then repeats the request, which waits for the running phase and does not start it again. A request for an
 * earlier round or phase fails.
 */
public final class CheckpointHandler implements MetadataListener {
    /** The longest time for which a round parks transactions and retention. */
    static final long PARK_MS = 1_000;

    /** In place of the leader epoch of a partition without a leader. */
    private static final int OFFLINE = -1;

    private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** The internal topics that are marked before and after all other topics. */
    private static final Set<String> MARKED_APART = Set.of(InternalTopics.TRANSACTION_STATE, InternalTopics.SCHEMAS);

    private final CheckpointPorts ports;
    private final ControlLoop loop;
    private final LogSaver saver;
    private final Transactions transactions;
    private final Manifests manifests;
    /** The images since PARK, by revision, one of which the round saves. Empty unless this broker is parked. */
    private final Map<Long, MetadataImage> images = new TreeMap<>();

    private CheckpointStepRequest last = CheckpointStepRequest.getDefaultInstance();
    private CompletableFuture<?> lastResult = CompletableFuture.completedFuture(true);
    private @Nullable SaveRound round;
    private ControlLoop.Timer parkTimer = ControlLoop.Timer.NONE;
    private volatile long newestMs;
    private volatile int stalePartitions;
    private volatile boolean knowsCheckpoint;

    /** This broker's transaction coordinator. Thread-safe. */
    public interface Transactions {
        /** Commits no transaction for the given time. Completes once all earlier decisions are committed. */
        CompletableFuture<?> parkCommits(long nanos);

        /** Ends the parking early. Returns whether commits were still parked. */
        boolean resumeCommits();
    }

    /** This broker's manifest coordinator. Thread-safe. */
    public interface Manifests {
        /** Makes a shard that this broker leads keep the objects that these checkpoints may name. */
        CompletableFuture<RetainedCheckpoints> retain(int shard, RetainedCheckpoints checkpoints);
    }

    public CheckpointHandler(
            CheckpointPorts ports,
            ControlLoop metadataLoop,
            LogSaver saver,
            Transactions transactions,
            Manifests manifests) {
        this.ports = ports;
        this.loop = metadataLoop;
        this.saver = saver;
        this.transactions = transactions;
        this.manifests = manifests;
        this.newestMs = ports.clock().wallMs();
    }

    /** The age of the newest checkpoint, or the time since the start if this broker knows of none. */
    public long ageMs() {
        return Math.max(0, ports.clock().wallMs() - newestMs);
    }

    public boolean knowsCheckpoint() {
        return knowsCheckpoint;
    }

    /** Of the newest checkpoint. */
    public int stalePartitions() {
        return stalePartitions;
    }

    @Override
    public void onChange(MetadataChange change) {
        if (!images.isEmpty()) {
            images.put(change.after().revision(), change.after());
        }
    }

    /** Starts the phase, unless the request is a repetition, and waits a short time for its end. */
    public CompletableFuture<CheckpointStepResponse> handle(CheckpointStepRequest request) {
        return ports.awaitRevision()
                .apply(request.getRevision())
                .thenComposeAsync(
                        reached -> {
                            CompletableFuture<CheckpointStepResponse> response =
                                    startOnce(request).thenApply(this::response);
                            ControlLoop.Timer timer = loop.after(
                                    POLL_NANOS, () -> response.complete(CheckpointStepResponse.getDefaultInstance()));
                            return response.whenComplete((done, failure) -> timer.cancel());
                        },
                        loop)
                .exceptionally(failure -> {
                    throw CheckpointRound.failure(CheckpointRound.reason(failure));
                });
    }

    private CheckpointStepResponse response(@Nullable Object result) {
        var response = CheckpointStepResponse.newBuilder()
                .setDone(true)
                .setRevision(ports.image().get().revision());
        if (result instanceof CheckpointStepResponse uploaded) {
            response.mergeFrom(uploaded);
        }
        return response.build();
    }

    private CompletableFuture<CheckpointStepResponse> upload(SaveRound current) {
        return current.upload()
                .thenApply(saved -> CheckpointStepResponse.newBuilder()
                        .addAllIndexes(saved.indexes())
                        .setPartitions(saved.partitions())
                        .setStalePartitions((int) saved.stale().stream()
                                .filter(id -> !current.isExcluded(id))
                                .count())
                        .setLogBytes(saved.logBytes())
                        .setMetadataDamaged(saved.metadataDamaged())
                        .setScrub(current.scrubbed().toBuilder().setBrokerId(ports.brokerId()))
                        .setSettings(ports.settings())
                        .build());
    }

    private CompletableFuture<?> startOnce(CheckpointStepRequest request) {
        if (!request.getGeneration().equals(ports.image().get().remote().current())) {
            throw CheckpointRound.failure("generation " + request.getGeneration() + " has ended");
        }
        int order = request.getGeneration().equals(last.getGeneration())
                ? Long.compare(
                        request.getRetained().getNewest(), last.getRetained().getNewest())
                : 1;
        if (order < 0 || (order == 0 && request.getPhaseValue() < last.getPhaseValue())) {
            throw CheckpointRound.failure("a later round or phase has started");
        } else if (order > 0
                || request.getPhase() != last.getPhase()
                || !request.getRetained().equals(last.getRetained())) {
            if (order > 0) {
                abandon();
            }
            if (request.hasPrevious()) {
                newestMs = request.getPrevious().getTimeMs();
                stalePartitions = request.getPrevious().getStalePartitions();
                knowsCheckpoint = true;
            } else if (last.hasPrevious() && request.getPhase() == CheckpointPhase.CHECKPOINT_PHASE_PREPARE) {
                saver.forgetUploads(); // that checkpoint is damaged
            }
            lastResult = start(request, ports.image().get());
            last = request;
        }
        return lastResult;
    }

    private CompletableFuture<?> start(CheckpointStepRequest request, MetadataImage image) {
        return switch (request.getPhase()) {
            case CHECKPOINT_PHASE_PREPARE -> prepare(request, image);
            case CHECKPOINT_PHASE_PARK -> park(round(), image);
            case CHECKPOINT_PHASE_MARK_STATE ->
                round().mark(led(image, name -> image.isInternalTopic(name) && !MARKED_APART.contains(name)));
            case CHECKPOINT_PHASE_MARK_RECORDS -> markRecords(round(), images.get(request.getRevision()));
            case CHECKPOINT_PHASE_RESUME -> {
                round().resume();
                if (!resume()) {
                    throw CheckpointRound.failure("the marks took over " + PARK_MS + " ms");
                }
                // After every broker has marked its records, which therefore name no later schema.
                yield round().mark(
                                led(image, name -> image.isInternalTopic(name) && name.equals(InternalTopics.SCHEMAS)));
            }
            case CHECKPOINT_PHASE_UPLOAD -> upload(round());
            case CHECKPOINT_PHASE_ABANDON -> {
                abandon();
                long intervalMs = ports.remote().settings().backupIntervalMs();
                // Only a leader with backups off needs an unprepared round to succeed.
                if (intervalMs > 0
                        && request.getRetained().getNewest()
                                != last.getRetained().getNewest()) {
                    throw CheckpointRound.failure(
                            "it has backup.interval.ms=" + intervalMs + "; give all brokers the same value");
                }
                yield retain(request, image);
            }
            default -> throw CheckpointRound.failure("phase " + request.getPhaseValue() + " is unknown");
        };
    }

    private SaveRound round() {
        if (round == null) {
            throw CheckpointRound.failure("the marks took over " + PARK_MS + " ms, or the broker has restarted");
        }
        return round;
    }

    private CompletableFuture<?> prepare(CheckpointStepRequest request, MetadataImage image) {
        if (ports.remote().settings().backupIntervalMs() == 0) {
            throw CheckpointRound.failure("it has backup.interval.ms=0; give all brokers the same value");
        }
        ObjectKeys keys = ports.generation()
                .get()
                .filter(known -> known.generation().equals(request.getGeneration()))
                .orElseThrow(() ->
                        CheckpointRound.failure("it has not read the generation's marker; check remote.storage.uri"));
        var params = new RoundParams(
                request.getRetained().getNewest(),
                ports.clock().wallMs(),
                request.getPrevious(),
                image.featureLevel() >= FeatureRange.INCREMENTAL_CHECKPOINTS,
                ports.remote().settings().backupIntervalMs(),
                CheckpointHistory.retentionMs(ports));
        ScrubPosition scrubbed = request.getPrevious().getScrubsList().stream()
                .filter(position -> position.getBrokerId() == ports.brokerId())
                .findFirst()
                .orElse(ScrubPosition.getDefaultInstance());
        Map<PartitionId, Integer> epochs = led(image, name -> true);
        SaveRound next = saver.begin(keys, params, scrubbed, epochs);
        next.exclude(excluded(image));
        round = next;
        return CompletableFuture.allOf(next.prepare(), retain(request, image))
                .thenRun(() -> requireOnlineOrStale(next, image, epochs));
    }

    /** Fails at once, so that transactions are not parked for a mark that cannot succeed. */
    private static void requireOnlineOrStale(SaveRound current, MetadataImage image, Map<PartitionId, Integer> epochs) {
        epochs.forEach((id, epoch) -> {
            if (epoch == OFFLINE && !current.mayBeStale(id)) {
                String topic = image.topics().withId(id.topic()).orElseThrow().name();
                throw CheckpointRound.failure("partition " + topic + "-" + id.partition() + CheckpointRound.IS_OFFLINE);
            }
        });
    }

    private CompletableFuture<?> retain(CheckpointStepRequest request, MetadataImage image) {
        return CompletableFuture.allOf(led(image, InternalTopics.REMOTE::equals).keySet().stream()
                .map(shard -> manifests.retain(shard.partition(), request.getRetained()))
                .toArray(CompletableFuture[]::new));
    }

    private CompletableFuture<?> park(SaveRound current, MetadataImage image) {
        current.park(led(image, name -> true));
        images.put(image.revision(), image);
        long parkNanos = TimeUnit.MILLISECONDS.toNanos(PARK_MS);
        parkTimer = loop.after(parkNanos, this::abandon);
        return transactions
                .parkCommits(parkNanos)
                .thenComposeAsync(done -> current.mark(led(image, InternalTopics.TRANSACTION_STATE::equals)), loop);
    }

    private CompletableFuture<?> markRecords(SaveRound current, @Nullable MetadataImage saved) {
        if (saved == null) {
            throw CheckpointRound.failure("a metadata snapshot has skipped the round's revision");
        }
        Map<PartitionId, Integer> epochs = led(saved, name -> !saved.isInternalTopic(name));
        requireOnlineOrStale(current, saved, epochs);
        current.exclude(excluded(saved));
        return current.markOrCarryForward(epochs);
    }

    private static Set<TopicId> excluded(MetadataImage image) {
        return image.topics().byName().values().stream()
                .filter(topic -> !BackupRules.isEnabled(topic.configs()))
                .map(TopicImage::id)
                .collect(Collectors.toSet());
    }

    /** Returns whether commits were parked until now. */
    private boolean resume() {
        boolean parked = !images.isEmpty() && transactions.resumeCommits();
        parkTimer.cancel();
        images.clear();
        return parked;
    }

    private void abandon() {
        resume();
        if (round != null) {
            round.abandon();
            round = null;
        }
    }

    /**
     * The epochs of the partitions that this broker leads in the selected topics. The broker that takes the checkpoints
     * also saves the users' offline partitions.
     */
    private Map<PartitionId, Integer> led(MetadataImage image, Predicate<String> topics) {
        boolean savesOffline =
                CheckpointHistory.leaderEpoch(image, ports.brokerId()).isPresent();
        Map<PartitionId, Integer> epochs = new LinkedHashMap<>();
        image.topics().byName().values().stream()
                .filter(topic -> topics.test(topic.name()))
                .forEach(topic -> {
                    for (int number = 0; number < topic.partitions().size(); number++) {
                        PartitionState state = topic.partitions().get(number);
                        if (state.leader() == ports.brokerId()) {
                            epochs.put(new PartitionId(topic.id(), number), state.leaderEpoch());
                        } else if (savesOffline && !state.hasLeader() && !image.isInternalTopic(topic.name())) {
                            epochs.put(new PartitionId(topic.id(), number), OFFLINE);
                        }
                    }
                });
        return epochs;
    }
}
