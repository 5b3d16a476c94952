package io.flotilla.chaos.fault;

import io.flotilla.chaos.cluster.ContainerNode;
import io.flotilla.chaos.fault.Target.Victim;
import java.io.IOException;

/** Kills a node with SIGKILL, and restarts it after the others have taken over. */
public record Kill(Target target) implements Fault {
    static final String NAME = "kill";

    @Override
    public void run(Nemesis nemesis) throws IOException, InterruptedException {
        Victim victim = nemesis.find(target);
        ContainerNode node = nemesis.cluster().node(victim.node());
        nemesis.inject(victim.fault(NAME), () -> nemesis.kill(node), nemesis::awaitFailover, () -> nemesis.start(node));
    }
}
