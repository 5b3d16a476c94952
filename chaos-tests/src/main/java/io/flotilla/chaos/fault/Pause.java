package io.flotilla.chaos.fault;

import io.flotilla.chaos.cluster.ContainerNode;
import io.flotilla.chaos.fault.Target.Victim;
import java.io.IOException;

/** Suspends a node, like a long GC pause. When it resumes, other nodes have taken over its roles. */
public record Pause(Target target) implements Fault {
    @Override
    public void run(Nemesis nemesis) throws IOException, InterruptedException {
        Victim victim = nemesis.find(target);
        ContainerNode node = nemesis.cluster().node(victim.node());
        nemesis.inject(victim.fault("pause"), node::pause, nemesis::awaitFailover, node::resume);
    }
}
