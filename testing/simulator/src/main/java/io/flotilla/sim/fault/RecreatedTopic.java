package io.flotilla.sim.fault;

import io.flotilla.sim.client.TopicPlan;
import java.util.List;

/** Deletes a topic and creates one with the same name. Rare, because the deleted records can no longer be checked. */
final class RecreatedTopic implements Fault {
    private static final int TIMES_MAX = 2;

    @Override
    public String kind() {
        return "topic-recreated";
    }

    /** Skips the dead letters and the first topic, which last for the whole run, the queue and the orders. */
    @Override
    public boolean inject(FaultContext context) {
        List<String> names = context.image().topics().byName().keySet().stream()
                .filter(topic -> !context.image().isInternalTopic(topic))
                .filter(topic -> !topic.equals(TopicPlan.DEAD_LETTERS.name()) && !TopicPlan.isKeptForGroups(topic))
                .skip(1)
                .toList();
        if (names.isEmpty()) {
            return false;
        }
        String name = names.get(context.random().nextInt(names.size()));
        return context.operator().recreated(name) < TIMES_MAX
                && context.operator().recreate(name, context.between(0, 3_000));
    }
}
