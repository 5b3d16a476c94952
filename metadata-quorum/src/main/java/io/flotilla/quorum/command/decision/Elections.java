package io.flotilla.quorum.command.decision;

import io.flotilla.model.image.Durability;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicSettings;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;

/**
 * Chooses a partition's next leader. Source: KIP-966, except that the last known leader is elected only for topics with
 * durability=replicated, which acknowledge before the fsync.
 */
public final class Elections {
    private Elections() {}

    /** How a leader was chosen, from the safest way to the least safe. */
    public enum Kind {
        /** From the ISR: nothing is lost. */
        IN_SYNC,
        /** From the eligible leader replicas, which hold every committed record: nothing is lost. */
        ELIGIBLE,
        /** The last leader, if durability=replicated and the ISR and ELR are empty: data loss is possible. */
        LAST_KNOWN,
        /** Any replica, by topic config or operator request: data loss is likely. */
        UNCLEAN;

        /** Whether committed records may be missing. */
        public boolean risky() {
            return this == LAST_KNOWN || this == UNCLEAN;
        }
    }

    /**
     * The input of an election.
     *
     * @param replicas in order of preference
     * @param lastKnownLeader the last leader, or {@link PartitionState#NO_LEADER} when its log is gone
     * @param lost replicas whose logs were lost and that have not been in sync since
     * @param allowLostLog which of the lost replicas may lead as a last resort
     * @param eligible whether a broker may lead now
     */
    record Input(
            List<Integer> replicas,
            List<Integer> isr,
            List<Integer> elr,
            int lastKnownLeader,
            TopicSettings settings,
            List<Integer> lost,
            IntPredicate allowLostLog,
            IntPredicate eligible) {}

    /** A leader, and the ISR and ELR with which it starts. */
    record Elected(int leader, List<Integer> isr, List<Integer> elr, Kind kind) {}

    /** Returns the next leader, if any, trying each {@link Kind} in order. */
    static Optional<Elected> elect(Input input) {
        for (int id : input.replicas) {
            if (input.isr.contains(id) && input.eligible.test(id)) {
                return Optional.of(new Elected(id, input.isr, input.elr, Kind.IN_SYNC));
            }
        }
        if (input.isr.isEmpty()) {
            for (int id : input.replicas) {
                if (input.elr.contains(id) && input.eligible.test(id)) {
                    List<Integer> rest =
                            input.elr.stream().filter(other -> other != id).toList();
                    return Optional.of(new Elected(id, List.of(id), rest, Kind.ELIGIBLE));
                }
            }
        }
        return risky(input);
    }

    private static Optional<Elected> risky(Input input) {
        if (!input.isr.isEmpty()) {
            return Optional.empty(); // its members are shutting down but not fenced yet
        }
        if (input.elr.isEmpty()
                && input.settings.durability() == Durability.REPLICATED
                && input.replicas.contains(input.lastKnownLeader)
                && input.eligible.test(input.lastKnownLeader)) {
            return Optional.of(alone(input.lastKnownLeader, Kind.LAST_KNOWN));
        }
        if (input.settings.uncleanLeaderElection()) {
            Optional<Integer> first = input.replicas.stream()
                    .filter(id -> input.eligible.test(id) && !input.lost.contains(id))
                    .findFirst();
            return first.or(() -> input.lost.stream()
                            .filter(id -> input.allowLostLog.test(id) && input.eligible.test(id))
                            .findFirst())
                    .map(id -> alone(id, Kind.UNCLEAN));
        }
        return Optional.empty();
    }

    /** ISR and ELR are reset: records that only other replicas hold no longer count as committed. */
    private static Elected alone(int leader, Kind kind) {
        return new Elected(leader, List.of(leader), List.of(), kind);
    }
}
