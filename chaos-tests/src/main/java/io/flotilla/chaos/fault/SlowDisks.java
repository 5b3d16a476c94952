package io.flotilla.chaos.fault;

import io.flotilla.chaos.cluster.Capability;
import io.flotilla.chaos.history.Mop;
import java.io.IOException;
import java.util.Set;

/** Stalls the disks of all nodes repeatedly, like overloaded shared storage. Moving leadership cannot help. */
public record SlowDisks() implements Fault {
    private static final int STALLS = 8;

    @Override
    public void run(Nemesis nemesis) throws IOException, InterruptedException {
        Mop.Fault fault = new Mop.Fault("slow disks", nemesis.cluster().nodeIds(), "stalls of up to 8 s", false);
        nemesis.inject(fault, () -> {}, () -> stall(nemesis), () -> {});
    }

    private static void stall(Nemesis nemesis) throws InterruptedException {
        for (int i = 0; i < STALLS; i++) {
            nemesis.cluster().onAllNodes(node -> node.disk().freeze());
            if (i % 4 == 1) {
                // Long enough to cause a failover if only one node stalled.
                nemesis.pause(6_000, 8_000);
            } else {
                nemesis.pause(500, 2_000);
            }
            nemesis.cluster().onAllNodes(node -> node.disk().thaw());
            nemesis.pause(300, 600);
        }
    }

    @Override
    public Set<Capability> requires() {
        return Set.of(Capability.LOOP_DISKS);
    }
}
