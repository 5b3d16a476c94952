package io.flotilla.sim.fault;

import io.flotilla.sim.node.Node;
import io.flotilla.sim.rpc.LateCalls;
import io.flotilla.sim.rpc.Wire;
import java.util.function.IntConsumer;

/**
 * Withholds the replication of the broker that receives the next call of one kind, and then kills it, so that its
 * successors lack what it appended. Its other calls continue until then.
 */
enum LostTail implements Fault {
    /** The coordinator permits writes on the strength of a record that it loses. */
    COORDINATOR_RECORD("transaction-record-lost", 100, 3_000),
    /**
     * Kills at once, so that the replica later truncates only the marker, which reopens its transaction. It may stay
     * down until the other replicas have compacted that transaction.
     */
    MARKER("marker-lost", 2, 12_000);

    private final String kind;
    private final int lingerMsMax;
    private final int downMsMax;

    LostTail(String kind, int lingerMsMax, int downMsMax) {
        this.kind = kind;
        this.lingerMsMax = lingerMsMax;
        this.downMsMax = downMsMax;
    }

    @Override
    public String kind() {
        return kind;
    }

    @Override
    public boolean inject(FaultContext context) {
        IntConsumer strike =
                id -> context.nodes().stream().filter(node -> node.id() == id).forEach(node -> strike(context, node));
        context.env()
                .network()
                .wire()
                .lateCalls()
                .beforeNext(this == MARKER ? LateCalls.Method.WRITE_MARKERS : LateCalls.Method.ENLIST, strike);
        return false; // counted when the broker is killed
    }

    private void strike(FaultContext context, Node broker) {
        if (context.isHealed()) {
            return;
        }
        Wire wire = context.env().network().wire();
        Runnable release = wire.holdReplication(broker.id());
        context.healAfter(context.between(1, lingerMsMax), () -> {
            if (!context.isHealed()) {
                broker.kill();
                context.nodes().forEach(node -> wire.reset(node.id(), broker.id())); // drops the withheld responses
                context.countInjected(kind);
                context.healAfter(context.between(500, downMsMax), broker::start);
            }
            release.run();
        });
    }
}
