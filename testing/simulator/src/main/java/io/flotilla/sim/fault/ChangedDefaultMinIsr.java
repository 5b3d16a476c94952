package io.flotilla.sim.fault;

import io.flotilla.model.image.ClusterSettings;
import java.util.List;
import java.util.OptionalInt;

/** A topic starts to inherit min.insync.replicas, and the dynamic or the static cluster default changes. */
final class ChangedDefaultMinIsr implements Fault {
    /** The temporary default. It is raised, not lowered: a minimum of 1 would permit most data losses. */
    private static final int RAISED_MIN_ISR = 3;

    @Override
    public String kind() {
        return "default-min-isr-changed";
    }

    @Override
    public boolean inject(FaultContext context) {
        List<String> topics = List.copyOf(context.image().topics().byName().keySet());
        // Skip runs with groups: the offsets topic inherits the default, and its minimum must not change.
        if (topics.isEmpty() || context.env().settings().groupPartitions() > 0) {
            return false;
        }
        context.operator().inheritMinIsr(topics.get(context.random().nextInt(topics.size())));
        if (context.random().nextBoolean() || ClusterSettings.isInForce(context.image())) {
            context.operator().setDefaultMinIsr(OptionalInt.of(RAISED_MIN_ISR));
            context.healAfter(
                    context.between(500, 4_000), () -> context.operator().setDefaultMinIsr(OptionalInt.empty()));
        } else {
            context.operator().setStaticMinIsr(RAISED_MIN_ISR);
        }
        return true;
    }
}
