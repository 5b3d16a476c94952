package io.flotilla.quorum.command.admin;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.BrokerLoads;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.v1.ElectLeadersRequest;
import io.flotilla.proto.v1.ElectionType;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the active controller returns leadership to preferred leaders, and proposes the elections. A broker
 * whose imbalance exceeds the threshold gets all of its partitions back, one batch after the other.
 *
 * <p>Its state lasts for one term. Not thread-safe: calls must not overlap.
 */
public final class LeaderBalancer {
    /** A partition accepts no writes while its leadership is being transferred, and a larger batch takes longer. */
    static final int BATCH_MAX = 250;

    /** A leader that cannot finish its pending writes delays the next batch by no more than this. */
    private static final long BATCH_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

    /** How long a broker must be healthy and imbalanced. One that shuts down resigns while it still looks healthy. */
    private static final long HOLD_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** Partitions that a pass has left behind, such as those out of sync, wait this long; it doubles up to the hold. */
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(4);

    private static final int HOLD_DOUBLINGS_MAX = 4;

    /** A failure within this time of an election counts as flapping. */
    private static final long FLAP_NANOS = TimeUnit.MINUTES.toNanos(5);

    private final int imbalancePercentMax;
    private final long intervalNanos;
    private final Map<Integer, Candidate> candidates = new TreeMap<>();
    /** The brokers that the last check chose, unless they have failed since. */
    private final Map<Integer, Candidate> due = new TreeMap<>();
    /** Refilled only when empty, so it holds a partition at most once. */
    private final Deque<PartitionId> pending = new ArrayDeque<>();

    private final List<PartitionId> batch = new ArrayList<>();
    private long batchAtNanos;
    private long checkedAtNanos;

    /** A registered broker. */
    private static final class Candidate {
        private long epoch = -1;
        private boolean healthy;
        /** Set above the threshold, and cleared only at zero, so that the replicas that catch up last return too. */
        private boolean imbalanced;

        private long heldSinceNanos;
        /** The last election since its last failure. */
        private OptionalLong electedAtNanos = OptionalLong.empty();
        /** Consecutive failures that followed an election closely. */
        private int flaps;

        /** The wait for the next pass; 0 before the first one. */
        private long retryNanos;

        long holdNanos() {
            return retryNanos > 0 ? retryNanos : HOLD_NANOS << Math.min(HOLD_DOUBLINGS_MAX, Math.max(0, flaps - 1));
        }
    }

    /** @param intervalSeconds the time between checks, or 0 to hold each broker back for its own time instead */
    public LeaderBalancer(int imbalancePercentMax, int intervalSeconds, long nowNanos) {
        this.imbalancePercentMax = imbalancePercentMax;
        this.intervalNanos = TimeUnit.SECONDS.toNanos(intervalSeconds);
        this.checkedAtNanos = nowNanos;
    }

    /** Whether further batches are waiting, so that {@link #next} should be called again soon. */
    public boolean hasPending() {
        return !pending.isEmpty();
    }

    /**
     * Call it at least once a second, but not while its previous command is in flight.
     *
     * @param healthy whether a broker is in service and reports no fault
     */
    public Optional<Command.Builder> next(MetadataImage image, IntPredicate healthy, long nowNanos) {
        if (image.featureLevel() < FeatureRange.OPERATIONS) {
            return Optional.empty();
        }
        candidates.keySet().retainAll(image.brokers().byId().keySet());
        for (BrokerRegistration broker : image.brokers().all()) {
            observe(
                    broker,
                    healthy.test(broker.brokerId()),
                    image.topics().loads().of(broker.brokerId()),
                    nowNanos);
        }
        batch.removeIf(id -> image.topics()
                .partition(id)
                .filter(state -> state.plan().movesLeader())
                .isEmpty());
        if (!batch.isEmpty() && nowNanos - batchAtNanos < BATCH_NANOS_MAX) {
            return Optional.empty();
        }
        if (pending.isEmpty() && nowNanos - checkedAtNanos >= intervalNanos) {
            checkedAtNanos = nowNanos;
            check(image, nowNanos);
        }
        return nextBatch(image, nowNanos);
    }

    private void observe(BrokerRegistration broker, boolean healthy, BrokerLoads.Load load, long nowNanos) {
        Candidate candidate = candidates.computeIfAbsent(broker.brokerId(), id -> new Candidate());
        boolean failed = !healthy || broker.epoch() != candidate.epoch;
        if (candidate.electedAtNanos.isPresent()) {
            boolean recent = nowNanos - candidate.electedAtNanos.getAsLong() < FLAP_NANOS;
            if (failed || !recent) {
                candidate.flaps = recent && !broker.shuttingDown() ? candidate.flaps + 1 : 0;
                candidate.electedAtNanos = OptionalLong.empty();
            }
        }
        if (failed) {
            due.remove(broker.brokerId());
        }
        if (failed || !candidate.healthy || !candidate.imbalanced) {
            candidate.heldSinceNanos = nowNanos;
            candidate.retryNanos = 0;
        }
        candidate.epoch = broker.epoch();
        candidate.healthy = healthy;
        candidate.imbalanced =
                load.displaced() * 100L > (candidate.imbalanced ? 0 : (long) imbalancePercentMax * load.preferred());
    }

    private void check(MetadataImage image, long nowNanos) {
        due.clear();
        candidates.forEach((id, candidate) -> {
            boolean held = intervalNanos == 0 && nowNanos - candidate.heldSinceNanos < candidate.holdNanos();
            if (candidate.healthy && candidate.imbalanced && !held) {
                candidate.heldSinceNanos = nowNanos;
                candidate.retryNanos = Math.min(HOLD_NANOS, Math.max(RETRY_NANOS, 2 * candidate.retryNanos));
                due.put(id, candidate);
            }
        });
        if (due.isEmpty()) {
            return;
        }
        for (TopicImage topic : image.topics().byName().values()) {
            int number = 0;
            for (PartitionState state : topic.partitions()) {
                if (successor(image, state) != null) {
                    pending.add(new PartitionId(topic.id(), number));
                }
                number++;
            }
        }
    }

    private @Nullable Candidate successor(MetadataImage image, PartitionState state) {
        int preferred = ElectLeaders.preferred(state);
        return BalanceLeaders.movable(image, state, preferred) ? due.get(preferred) : null;
    }

    private Optional<Command.Builder> nextBatch(MetadataImage image, long nowNanos) {
        batch.clear();
        batchAtNanos = nowNanos;
        var request = ElectLeadersRequest.newBuilder().setType(ElectionType.ELECTION_TYPE_PREFERRED);
        while (batch.size() < BATCH_MAX && !pending.isEmpty()) {
            PartitionId id = pending.remove();
            image.topics().partition(id).map(state -> successor(image, state)).ifPresent(successor -> {
                successor.electedAtNanos = OptionalLong.of(nowNanos);
                batch.add(id);
                request.addTopicsBuilder()
                        .setTopic(
                                image.topics().withId(id.topic()).orElseThrow().name())
                        .addPartitions(id.partition());
            });
        }
        return batch.isEmpty()
                ? Optional.empty()
                : Optional.of(Command.newBuilder()
                        .setAdminister(AdministrativeOperation.newBuilder().setElectLeaders(request)));
    }
}
