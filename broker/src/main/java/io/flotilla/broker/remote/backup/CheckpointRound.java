package io.flotilla.broker.remote.backup;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.Checkpoint;
import io.flotilla.proto.internal.v1.CheckpointPhase;
import io.flotilla.proto.internal.v1.CheckpointStepRequest;
import io.flotilla.proto.internal.v1.CheckpointStepResponse;
import io.flotilla.proto.internal.v1.ScrubPosition;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * One attempt to take a checkpoint (docs/design/remote-storage.md). Every unfenced broker finishes a phase before any
 * starts the next. Remote loop only.
 */
final class CheckpointRound {
    static final String IS_OFFLINE = " is offline; see docs/operate/recovery.md";

    private static final long POLL_TIMEOUT_MS = 10_000;

    private final CheckpointPorts ports;
    private final ControlLoop loop;
    private final CheckpointHistory history;
    private final MetadataImage initial;
    private final List<Integer> brokers;
    private final Checkpoint.Builder checkpoint = Checkpoint.newBuilder();
    /** At least as recent as every broker's at the end of the last phase. */
    private MetadataImage image;
    /** Taken after the state is marked, so that it has every partition that the state refers to. */
    private MetadataImage saved;

    private long parkedNanos;

    CheckpointRound(CheckpointPorts ports, CheckpointHistory history, long number) {
        this.ports = ports;
        this.loop = ports.remote().loop();
        this.history = history;
        this.initial = ports.image().get();
        this.image = initial;
        this.saved = initial;
        this.brokers = unfenced(initial);
        checkpoint
                .setClusterId(initial.clusterId())
                .setGeneration(history.checkpoints.keys().generation())
                .setNumber(number);
    }

    static RuntimeException failure(String reason) {
        return FlotillaError.notApplied(ErrorCode.COORDINATOR_NOT_AVAILABLE, reason)
                .exception();
    }

    static String reason(Throwable failure) {
        Throwable cause = StatusErrors.unwrap(failure);
        return cause instanceof FlotillaException known
                ? known.error().message()
                : Objects.toString(cause.getMessage(), cause.toString());
    }

    /** How long transactions may have been parked. */
    long parkedNanos() {
        return Math.min(parkedNanos, TimeUnit.MILLISECONDS.toNanos(CheckpointHandler.PARK_MS));
    }

    CompletableFuture<?> take() {
        CompletableFuture<?> taken = history.load()
                .thenRunAsync(() -> requireSameLeaders(initial.topics().byName().values()), loop)
                .thenComposeAsync(done -> step(CheckpointPhase.CHECKPOINT_PHASE_PREPARE), loop)
                .thenComposeAsync(done -> mark(), loop)
                .thenComposeAsync(done -> step(CheckpointPhase.CHECKPOINT_PHASE_UPLOAD), loop)
                .thenComposeAsync(this::write, loop);
        return taken.handle((done, failure) -> true)
                .thenComposeAsync(done -> step(CheckpointPhase.CHECKPOINT_PHASE_ABANDON), loop)
                .handle((done, failure) -> true)
                .thenCompose(done -> taken);
    }

    /** The round of a cluster with backups off: tells every manifest shard which checkpoints are left. */
    CompletableFuture<?> expire() {
        return history.load()
                // Fails if a broker has backups on.
                .thenComposeAsync(done -> step(CheckpointPhase.CHECKPOINT_PHASE_ABANDON), loop)
                .thenComposeAsync(done -> history.expire(checkpoint.getNumber()), loop)
                .thenComposeAsync(done -> step(CheckpointPhase.CHECKPOINT_PHASE_ABANDON), loop)
                .thenRunAsync(this::requireSameParticipants, loop);
    }

    private CompletableFuture<?> mark() {
        requireSameParticipants();
        MetadataImage before = image;
        long startNanos = ports.clock().nanos();
        checkpoint.setTimeMs(ports.clock().wallMs());
        return step(CheckpointPhase.CHECKPOINT_PHASE_PARK)
                .thenComposeAsync(done -> step(CheckpointPhase.CHECKPOINT_PHASE_MARK_STATE), loop)
                .thenRunAsync(() -> saved = image, loop)
                .thenComposeAsync(done -> step(CheckpointPhase.CHECKPOINT_PHASE_MARK_RECORDS), loop)
                .thenComposeAsync(done -> step(CheckpointPhase.CHECKPOINT_PHASE_RESUME), loop)
                .whenCompleteAsync(
                        (done, failure) -> parkedNanos = ports.clock().nanos() - startNanos, loop)
                // A new leader has reported its revision, unless it is a broker that the round takes for fenced.
                .thenComposeAsync(
                        done -> brokers.size() == image.brokers().all().size()
                                ? CompletableFuture.completedFuture(image.revision())
                                : ports.controllerRevision().get(),
                        loop)
                .thenCompose(this::catchUp)
                .thenRunAsync(() -> validate(before), loop);
    }

    /** Checks that each saved partition had the same leader, or none, throughout the marks. */
    private void validate(MetadataImage before) {
        requireSameParticipants();
        for (InternalTopic internal : InternalTopic.ALL) {
            // Records that are marked after the metadata is saved can name the schemas of a topic that it lacks.
            MetadataImage after = internal.equals(InternalTopic.SCHEMAS) ? image : saved;
            if (!internal.in(before)
                    .map(TopicImage::id)
                    .equals(internal.in(after).map(TopicImage::id))) {
                throw failure("topic " + internal.name() + " was created or deleted");
            }
        }
        requireSameLeaders(saved.topics().byName().values());
        requireSameLeaders(before.topics().byName().values().stream()
                .filter(topic -> saved.topics().withId(topic.id()).isPresent())
                .toList());
    }

    /** A manifest shard that has moved may not have recorded this round. */
    private void requireSameParticipants() {
        history.requireCurrent();
        requireSameLeaders(InternalTopic.REMOTE.in(initial).stream().toList());
        if (!brokers.containsAll(unfenced(image))) {
            throw failure("a broker has joined");
        }
    }

    private void requireSameLeaders(Collection<TopicImage> topics) {
        for (TopicImage topic : topics) {
            TopicImage now = image.topics().withId(topic.id()).orElse(null);
            if (now == null || now.tiering().revision() != topic.tiering().revision()) {
                throw failure("topic " + topic.name() + " was deleted, or its remote.storage.enable was changed");
            }
            for (int number = 0; number < topic.partitions().size(); number++) {
                PartitionState state = now.partitions().get(number);
                PartitionState earlier = topic.partitions().get(number);
                if ((!state.hasLeader() && image.isInternalTopic(topic.name()))
                        || state.leader() != earlier.leader()
                        || state.leaderEpoch() != earlier.leaderEpoch()) {
                    throw failure("partition " + topic.name() + "-" + number
                            + (state.hasLeader() ? " has a new leader" : IS_OFFLINE));
                }
            }
        }
    }

    private CompletableFuture<?> write(List<CheckpointStepResponse> uploads) {
        uploads.forEach(upload -> checkpoint
                .addAllIndexes(upload.getIndexesList())
                .setPartitions(checkpoint.getPartitions() + upload.getPartitions())
                .setStalePartitions(checkpoint.getStalePartitions() + upload.getStalePartitions())
                .setLogBytes(checkpoint.getLogBytes() + upload.getLogBytes()));
        uploads.stream()
                .filter(CheckpointStepResponse::hasSettings)
                .forEach(upload -> checkpoint.addSettings(upload.getSettings()));
        checkpoint.addAllScrubs(scrubs(uploads));
        int expected = saved.topics().byName().values().stream()
                .mapToInt(topic -> topic.partitions().size())
                .sum();
        if (checkpoint.getPartitions() != expected) {
            throw failure("the brokers saved " + checkpoint.getPartitions() + " of " + expected + " partitions");
        }
        checkpoint.setRevision(saved.revision()).setFeatureLevel(saved.featureLevel());
        return history.newest()
                .filter(previous -> previous.getRevision() == saved.revision())
                .filter(previous -> uploads.stream().noneMatch(CheckpointStepResponse::getMetadataDamaged))
                .map(previous -> CompletableFuture.completedFuture(previous.getMetadata()))
                .orElseGet(() -> CompletableFuture.completedFuture(checkpoint.getNumber())
                        .thenComposeAsync(
                                number -> history.checkpoints.writeMetadata(number, saved),
                                ports.remote().io()))
                .thenComposeAsync(
                        metadata -> history.add(checkpoint.setMetadata(metadata).build()), loop);
    }

    /** A registered broker that is down keeps its position. */
    private Collection<ScrubPosition> scrubs(List<CheckpointStepResponse> uploads) {
        Map<Integer, ScrubPosition> byBroker = new TreeMap<>();
        history.newest()
                .ifPresent(previous ->
                        previous.getScrubsList().forEach(position -> byBroker.put(position.getBrokerId(), position)));
        uploads.stream()
                .filter(CheckpointStepResponse::hasScrub)
                .forEach(upload -> byBroker.put(upload.getScrub().getBrokerId(), upload.getScrub()));
        byBroker.keySet()
                .retainAll(image.brokers().all().stream()
                        .map(BrokerRegistration::brokerId)
                        .toList());
        return byBroker.values();
    }

    /** Repeats the phase until every broker is done. */
    private CompletableFuture<List<CheckpointStepResponse>> step(CheckpointPhase phase) {
        var request = CheckpointStepRequest.newBuilder()
                .setGeneration(checkpoint.getGeneration())
                .setRetained(history.retainedUpTo(checkpoint.getNumber()))
                .setPhase(phase)
                .setRevision(image.revision());
        history.newest().ifPresent(request::setPrevious);
        return CompletableFutures.allAsList(brokers.stream()
                        .map(broker -> call(broker, request.build()))
                        .toList())
                .thenComposeAsync(
                        responses -> {
                            history.requireCurrent();
                            long revision = responses.stream()
                                    .mapToLong(CheckpointStepResponse::getRevision)
                                    .reduce(0, Math::max);
                            return responses.stream().allMatch(CheckpointStepResponse::getDone)
                                    ? catchUp(revision).thenApply(done -> responses)
                                    : step(phase);
                        },
                        loop);
    }

    private CompletableFuture<CheckpointStepResponse> call(int broker, CheckpointStepRequest request) {
        boolean polls = request.getPhase() == CheckpointPhase.CHECKPOINT_PHASE_PREPARE
                || request.getPhase() == CheckpointPhase.CHECKPOINT_PHASE_UPLOAD;
        return ports.brokers()
                .call(broker, request, polls ? POLL_TIMEOUT_MS : CheckpointHandler.PARK_MS)
                .exceptionally(failure -> {
                    throw failure("broker " + broker + " failed in " + request.getPhase() + ": " + reason(failure));
                });
    }

    private CompletableFuture<?> catchUp(long revision) {
        return ports.awaitRevision().apply(revision).thenAcceptAsync(current -> image = current, loop);
    }

    private static List<Integer> unfenced(MetadataImage image) {
        return image.brokers().all().stream()
                .filter(broker -> !broker.fenced())
                .map(BrokerRegistration::brokerId)
                .toList();
    }
}
