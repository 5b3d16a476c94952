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

/** Fences brokers and removes them from every ISR and leadership, in one revision. */
public final class FenceBrokers {
    private FenceBrokers() {}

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
