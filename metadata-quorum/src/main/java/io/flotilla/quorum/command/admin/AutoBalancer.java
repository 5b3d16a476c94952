package io.flotilla.quorum.command.admin;

import io.flotilla.model.balance.Assignment;
import io.flotilla.model.balance.BalancePlan;
import io.flotilla.model.balance.BalancePlanner;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.BalanceLeadersCommand;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.MoveReplicasCommand;
import io.flotilla.proto.internal.v1.ReplicaMove;
import io.flotilla.quorum.command.decision.BrokerMark;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the active controller moves replicas by itself, and proposes the next command. With auto.balance.enable,
 * it replaces the replicas of a broker that has been down too long, and rebalances when a broker has joined. It also
 * runs a rebalance that was requested. An imbalance alone starts nothing, so an operator's assignment stays as it is.
 *
 * <p>Its state lasts for one term. The next controller plans again from the {@link BrokerMark marks}, and restarts the
 * timeouts. Not thread-safe: calls must not overlap.
 */
public final class AutoBalancer {
    /** Plans per rebalance. The later ones cover the moves that were skipped, and the partitions that were moving. */
    private static final int PASSES_MAX = 3;

    /** A partition accepts no writes while its leadership is being transferred. */
    private static final int ELECTIONS_MAX = 50;

    private final Map<Integer, Long> downSinceNanos = new TreeMap<>();
    private final Deque<ReplicaMove> pending = new ArrayDeque<>();
    private final List<ReplicaMove> started = new ArrayList<>();
    private @Nullable Goal goal;
    private long plannedRevision;
    private int passes;
    private int electionRounds;

    /**
     * What a plan is for. A change discards the plan.
     *
     * @param absent the brokers that have been down too long, or have been unregistered
     * @param marks the revisions of the joins and requests that the plan serves
     */
    private record Goal(
            Set<Integer> targets, Set<Integer> absent, Set<Integer> draining, List<Long> marks, String reason) {

        /** False if only the replicas of absent and draining brokers move. */
        boolean rebalance() {
            return !marks.isEmpty();
        }
    }

    /** Call it about once a second, but not while its previous command is in flight. */
    public Optional<Command.Builder> next(MetadataImage image, long nowNanos) {
        Goal wanted = image.featureLevel() < FeatureRange.BROKER_REMOVAL ? null : goal(image, nowNanos);
        if (!Objects.equals(wanted, goal)) {
            goal = wanted;
            pending.clear();
            plannedRevision = 0;
            passes = 0;
            electionRounds = 1 + image.topics().partitionCount() / ELECTIONS_MAX * 2 + PASSES_MAX;
        }
        started.removeIf(move -> !isProgressing(image, move));
        if (wanted == null) {
            return Optional.empty();
        }
        boolean mayPlan = wanted.rebalance() ? passes < PASSES_MAX : image.revision() != plannedRevision;
        if (pending.isEmpty() && (passes == 0 || (started.isEmpty() && mayPlan))) {
            plan(image, wanted);
        }
        var command = MoveReplicasCommand.newBuilder().setReason(wanted.reason());
        int movesMax = Integer.parseInt(config(image, BrokerConfigKey.AUTO_BALANCE_MAX_MOVES));
        while (started.size() < movesMax && !pending.isEmpty()) {
            ReplicaMove move = pending.remove();
            if (MoveReplicas.ifPossible(image, move).isPresent()) {
                started.add(move);
                command.addMoves(move);
            }
        }
        if (command.getMovesCount() > 0) {
            return Optional.of(Command.newBuilder().setMoveReplicas(command));
        }
        return wanted.rebalance() && started.isEmpty() && passes == PASSES_MAX
                ? finish(image, command)
                : Optional.empty();
    }

    /** Restores the preferred leaders, and then clears the marks. */
    private Optional<Command.Builder> finish(MetadataImage image, MoveReplicasCommand.Builder last) {
        var elections =
                BalanceLeadersCommand.newBuilder().setMovesMax(ELECTIONS_MAX).build();
        if (electionRounds > 0) {
            electionRounds--;
            Optional<Command.Builder> election = BalanceLeaders.proposal(image, elections);
            if (election.isPresent() || BalanceLeaders.movesInProgress(image) > 0) {
                return election;
            }
        }
        return Optional.of(Command.newBuilder().setMoveReplicas(last.setCompletedRevision(plannedRevision)));
    }

    /** A move that waits for a broker that is down does not count against auto.balance.max.moves. */
    private static boolean isProgressing(MetadataImage image, ReplicaMove move) {
        int minIsr = image.topics()
                .withId(Ids.topic(move.getTopicId()))
                .map(topic -> topic.settings().minInsyncReplicas(move.getTargetCount()))
                .orElse(0);
        return MoveReplicas.partition(image, move)
                .filter(state -> move.getTargetList().stream()
                                .filter(image.brokers()::eligible)
                                .count()
                        >= minIsr)
                .filter(state -> state.hasLeader() && state.plan().target().equals(move.getTargetList()))
                .filter(state -> move.getTargetList().stream()
                        .filter(state.plan().adding()::contains)
                        .allMatch(image.brokers()::eligible))
                .isPresent();
    }

    private @Nullable Goal goal(MetadataImage image, long nowNanos) {
        boolean enabled = Boolean.parseBoolean(config(image, BrokerConfigKey.AUTO_BALANCE_ENABLE));
        long timeoutMs = Long.parseLong(config(image, BrokerConfigKey.AUTO_BALANCE_BROKER_TIMEOUT_MS));
        Set<Integer> down = ids(image.brokers().all().stream().filter(broker -> !broker.eligible()));
        downSinceNanos.keySet().retainAll(down);
        down.forEach(id -> downSinceNanos.putIfAbsent(id, nowNanos));
        Set<Integer> absent = new TreeSet<>();
        Set<Integer> targets = ids(image.placeable().stream());
        SortedMap<Integer, Long> joined = BrokerMark.JOINED.all(image);
        joined.keySet().removeIf(id -> !enabled || !targets.contains(id));
        Optional<Long> requested = BrokerMark.REQUESTED.of(image, BrokerConfigsImage.ALL);
        Set<Integer> draining = new TreeSet<>(BrokerMark.DRAINING.all(image).keySet());
        downSinceNanos.forEach((id, sinceNanos) -> {
            if (enabled && nowNanos - sinceNanos >= timeoutMs * 1_000_000) {
                absent.add(id);
            }
        });
        List<String> reasons = new ArrayList<>();
        if (!absent.isEmpty()) {
            reasons.add("brokers " + absent + " were down for longer than auto.balance.broker.timeout.ms=" + timeoutMs);
        }
        if (!draining.isEmpty()) {
            reasons.add("brokers " + draining + " are being drained");
        }
        if (enabled || requested.isPresent()) {
            absent.addAll(BrokerMark.UNREGISTERED.all(image).keySet());
        }
        // A plan without a broker that is only restarting would move too much to the others.
        boolean settled = down.stream()
                .allMatch(id -> absent.contains(id) || image.brokerConfigs().cordons(id));
        List<Long> marks = settled
                ? Stream.concat(requested.stream(), joined.values().stream()).toList()
                : List.of();
        if (!marks.isEmpty()) {
            reasons.add(
                    requested.isPresent()
                            ? "a rebalance was requested"
                            : "brokers " + joined.keySet() + " joined, and auto.balance.enable is true");
        } else if (absent.isEmpty() && draining.isEmpty()) {
            return null;
        }
        return new Goal(
                targets,
                absent,
                draining,
                marks,
                reasons.isEmpty() ? "one of its brokers was unregistered" : String.join("; ", reasons));
    }

    private void plan(MetadataImage image, Goal wanted) {
        Set<Integer> leaving = new TreeSet<>(wanted.absent());
        leaving.addAll(wanted.draining());
        plannedRevision = image.revision();
        passes = Math.min(PASSES_MAX, passes + 1);
        if (!wanted.rebalance() && !hasReplicas(image, leaving)) {
            return;
        }
        Map<Integer, String> racks = new TreeMap<>();
        image.brokers()
                .all()
                .forEach(broker -> racks.put(broker.brokerId(), broker.rack().orElse("")));
        List<Assignment> assignments = new ArrayList<>();
        for (TopicImage topic : image.topics().byName().values()) {
            int number = 0;
            for (PartitionState state : topic.partitions()) {
                assignments.add(new Assignment(
                        topic.name(),
                        number++,
                        state.targetReplicas(),
                        state.plan().reassigns()
                                || !state.hasLeader()
                                || !state.replicaIds().stream()
                                        .allMatch(id -> leaving.contains(id)
                                                || image.brokers().eligible(id))));
            }
        }
        var planner = new BalancePlanner(racks, wanted.targets(), leaving, assignments);
        for (BalancePlan.Move move : (wanted.rebalance() ? planner.rebalance() : planner.drain()).moves()) {
            Assignment from = move.from();
            List<Integer> replaced = from.replicas().stream()
                    .filter(id -> wanted.absent().contains(id) && !move.target().contains(id))
                    .toList();
            ReplicaMove planned = ReplicaMove.newBuilder()
                    .setTopicId(Ids.bytes(
                            image.topics().named(from.topic()).orElseThrow().id()))
                    .setPartition(from.partition())
                    .addAllPlannedFrom(from.replicas())
                    .addAllTarget(move.target())
                    .addAllAbsent(replaced)
                    .build();
            if (replaced.isEmpty()) {
                pending.addLast(planned);
            } else {
                pending.addFirst(planned); // the partition is under-replicated
            }
        }
        passes = pending.isEmpty() && started.isEmpty() ? PASSES_MAX : passes;
    }

    static boolean hasReplicas(MetadataImage image, Set<Integer> brokers) {
        return brokers.stream().anyMatch(id -> image.topics().loads().of(id).replicas() > 0)
                && image.topics().byName().values().stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .anyMatch(state -> !Collections.disjoint(brokers, state.targetReplicas()));
    }

    private static Set<Integer> ids(Stream<BrokerRegistration> brokers) {
        return brokers.map(BrokerRegistration::brokerId).collect(Collectors.toCollection(TreeSet::new));
    }

    private static String config(MetadataImage image, BrokerConfigKey key) {
        return image.brokerConfigs().value(BrokerConfigsImage.ALL, key);
    }
}
