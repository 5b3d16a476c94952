package io.flotilla.chaos.fault;

import io.flotilla.chaos.cluster.ContainerNode;
import io.flotilla.chaos.fault.Target.Victim;
import io.flotilla.client.Admin;
import io.flotilla.client.QuorumAdmin;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Kills a node for good, waits until the controller has replaced its replicas, and then removes it from the quorum and
 * the cluster. Needs a spare node, and {@link #ENVIRONMENT}.
 */
public record LostBroker(Target target) implements Fault {
    public static final Map<String, String> ENVIRONMENT =
            Map.of("FLOTILLA_AUTO_BALANCE_ENABLE", "true", "FLOTILLA_AUTO_BALANCE_BROKER_TIMEOUT_MS", "5000");

    @Override
    public void run(Nemesis nemesis) throws IOException, InterruptedException {
        Victim victim = nemesis.find(target);
        ContainerNode node = nemesis.cluster().node(victim.node());
        nemesis.inject(
                victim.fault("lost-broker"),
                () -> nemesis.kill(node),
                nemesis::awaitFailover,
                () -> remove(nemesis, node));
    }

    private static void remove(Nemesis nemesis, ContainerNode node) throws IOException, InterruptedException {
        Admin admin = nemesis.scene().admin();
        nemesis.await(() -> admin.describeTopics().values().stream()
                .filter(topic -> topic.partitions().stream()
                        .anyMatch(partition -> partition.replicas().contains(node.id())))
                .map(topic -> topic.name() + " still has a replica on the lost broker")
                .collect(Collectors.joining(", ")));
        admin.quorum().removeController(node.id(), QuorumAdmin.Patience.of(Duration.ofMinutes(1)));
        admin.unregisterBroker(node.id());
        nemesis.cluster().retire(node);
    }
}
