package io.flotilla.chaos.fault;

import io.flotilla.chaos.cluster.Capability;
import io.flotilla.chaos.cluster.ContainerNode;
import io.flotilla.chaos.fault.Target.Victim;
import java.io.IOException;
import java.util.Set;

/** Freezes a node's file system. Its writes block, while its process and network keep working. */
public record HungDisk(Target target) implements Fault {
    @Override
    public void run(Nemesis nemesis) throws IOException, InterruptedException {
        Victim victim = nemesis.find(target);
        ContainerNode node = nemesis.cluster().node(victim.node());
        nemesis.inject(victim.fault("hung disk"), node.disk()::freeze, nemesis::awaitFailover, node.disk()::thaw);
    }

    @Override
    public Set<Capability> requires() {
        return Set.of(Capability.LOOP_DISKS);
    }
}
