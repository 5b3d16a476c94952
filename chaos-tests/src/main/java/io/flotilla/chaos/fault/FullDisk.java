package io.flotilla.chaos.fault;

import io.flotilla.chaos.cluster.Capability;
import io.flotilla.chaos.cluster.ContainerNode;
import io.flotilla.chaos.fault.Target.Victim;
import java.io.IOException;
import java.util.Set;

/** Fills the file system that holds a node's partitions and metadata log, leaving {@code freeMib}. */
public record FullDisk(Target target, long freeMib) implements Fault {
    @Override
    public void run(Nemesis nemesis) throws IOException, InterruptedException {
        TrashedTopic trashed = TrashedTopic.create(nemesis);
        Victim victim = nemesis.find(target);
        ContainerNode node = nemesis.cluster().node(victim.node());
        nemesis.inject(
                victim.fault(freeMib == 0 ? "full disk" : "low disk space"),
                () -> node.disk().fill(freeMib << 20),
                nemesis::awaitFailover,
                node.disk()::free);
        trashed.awaitKept(nemesis.cluster().nodeIds().stream()
                .filter(id -> id != victim.node())
                .toList());
    }

    @Override
    public Set<Capability> requires() {
        return Set.of(Capability.LOOP_DISKS);
    }
}
