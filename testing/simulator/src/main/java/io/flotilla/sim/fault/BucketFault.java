package io.flotilla.sim.fault;

import io.flotilla.sim.bucket.RequestFault;
import io.flotilla.sim.bucket.SimulatedBucket;
import io.flotilla.sim.node.Node;
import java.util.List;
import java.util.function.Supplier;

/** For a while, disturbs the requests of one node or of all nodes to the object store. */
enum BucketFault implements Fault {
    /** Half of the requests have a fault of any kind. */
    UNRELIABLE,
    /** Every request fails. */
    OUTAGE;

    private static final int[] DELAYS_MS_MAX = {100, 1_500, 9_000};

    @Override
    public String kind() {
        return this == OUTAGE ? "bucket-down" : "bucket-unreliable";
    }

    @Override
    public boolean inject(FaultContext context) {
        SimulatedBucket bucket = context.env().bucket().orElseThrow();
        List<Node> nodes = context.random().nextBoolean() ? context.nodes() : List.of(context.victim());
        int maxMs = DELAYS_MS_MAX[context.random().nextInt(DELAYS_MS_MAX.length)];
        List<RequestFault.Kind> kinds =
                this == OUTAGE ? List.of(RequestFault.Kind.REFUSED) : List.of(RequestFault.Kind.values());
        Supplier<RequestFault> faults = () -> this == OUTAGE || context.random().nextBoolean()
                ? new RequestFault(context.anyOf(kinds).orElseThrow(), context.between(1, maxMs))
                : RequestFault.NONE;
        nodes.forEach(node -> bucket.setFaults(node.id(), faults));
        context.healAfter(
                context.between(1_000, this == OUTAGE ? 15_000 : 5_000),
                () -> nodes.forEach(node -> bucket.setFaults(node.id(), () -> RequestFault.NONE)));
        return true;
    }
}
