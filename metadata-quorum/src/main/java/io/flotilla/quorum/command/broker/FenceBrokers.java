package io.flotilla.quorum.command.broker;

import io.flotilla.model.delta.MetadataRecord.BrokerSet;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.BrokerToFence;
import io.flotilla.proto.internal.v1.FenceBrokersCommand;
import io.flotilla.quorum.command.decision.Decision;
import io.flotilla.quorum.command.decision.Draft;
import io.flotilla.quorum.command.decision.PartitionChange;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntPredicate;

/** Fences brokers and removes them from every ISR and leadership, in one revision. */
public final class FenceBrokers {
    private FenceBrokers() {}

    /** Whether the broker is in the ISR of a partition that allows unclean elections and has no healthy ISR member. */
    public static boolean risksUncleanElection(MetadataImage image, int broker, IntPredicate healthy) {
        return image.topics().byName().values().stream()
                .filter(topic -> topic.settings().uncleanLeaderElection())
                .flatMap(topic -> topic.partitions().stream())
                .filter(state ->
                        state.isr().contains(broker) && state.replicaIds().size() > 1)
                .anyMatch(state -> state.isr().stream()
                        .noneMatch(id -> healthy.test(id) && image.brokers().eligible(id)));
    }

    public static Decision decide(MetadataImage image, FenceBrokersCommand command) {
        Draft draft = new Draft(image);
        Set<Integer> fenced = new TreeSet<>();
        for (BrokerToFence requested : command.getBrokersList()) {
            draft.brokers()
                    .broker(requested.getBrokerId())
                    .filter(broker -> broker.epoch() == requested.getBrokerEpoch() && !broker.fenced())
                    .ifPresent(broker -> {
                        draft.add(new BrokerSet(broker.withFenced(true)));
                        fenced.add(broker.brokerId());
                    });
        }
        if (fenced.isEmpty()) {
            return Decision.nothing();
        }
        draft.changePartitions((settings, state) -> {
            if (Collections.disjoint(state.isr(), fenced)) {
                return Optional.empty();
            }
            PartitionChange change = draft.changeOf(settings, state);
            fenced.forEach(change::removeFromIsr);
            return Optional.of(change);
        });
        return draft.accept();
    }
}
