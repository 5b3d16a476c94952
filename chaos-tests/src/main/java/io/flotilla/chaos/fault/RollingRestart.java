package io.flotilla.chaos.fault;

import io.flotilla.chaos.cluster.ContainerCluster;
import io.flotilla.chaos.cluster.ContainerNode;
import io.flotilla.chaos.fault.Target.Victim;
import java.io.IOException;

/** Restarts each node in turn with a controlled shutdown. */
public record RollingRestart() implements Fault {
    @Override
    public void run(Nemesis nemesis) throws IOException, InterruptedException {
        roll(nemesis, "restart", ContainerNode::start);
    }

    static void roll(Nemesis nemesis, String name, ContainerCluster.NodeAction start)
            throws IOException, InterruptedException {
        for (ContainerNode node : nemesis.cluster().nodes()) {
            nemesis.inject(
                    new Victim(node.id(), "controlled shutdown").fault(name),
                    node::stop,
                    nemesis::awaitFailover,
                    () -> nemesis.start(node, () -> start.apply(node)));
        }
    }
}
