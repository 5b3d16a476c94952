package io.flotilla.sim.invariant;

import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.NodeView;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** A broker's applied metadata equals the controller's at that revision, and never regresses within an incarnation. */
public final class MetadataPrefix implements Predicate {
    private record Seen(IncarnationId run, MetadataImage image) {}

    private final Map<Integer, Seen> nodes = new TreeMap<>();

    @Override
    public void afterEvent(ClusterView cluster, EventChanges changed) {
        for (NodeView node : changed.nodes()) {
            MetadataImage image = node.applied();
            Seen before = nodes.put(node.id(), new Seen(node.incarnation(), image));
            boolean sameRun = before != null && before.run().equals(node.incarnation()) && node.running();
            if (sameRun && before.image() == image) {
                continue;
            }
            check(
                    !sameRun || before.image().revision() <= image.revision(),
                    "broker %d goes back from revision %d to %d",
                    node.id(),
                    sameRun ? before.image().revision() : 0,
                    image.revision());
            Optional<MetadataImage> was = cluster.controller().at(image.revision());
            check(
                    image.revision() == 0
                            || was.filter(then -> same(then, image)).isPresent(),
                    "broker %d has applied metadata that differs from the controller's revision %d: %s instead of %s",
                    node.id(),
                    image.revision(),
                    image,
                    was);
        }
    }

    /** Compares the history id, cluster id, brokers and topics; the other parts of the image are not checked. */
    private static boolean same(MetadataImage one, MetadataImage other) {
        return one.historyId().equals(other.historyId())
                && one.clusterId().equals(other.clusterId())
                && one.brokers().equals(other.brokers())
                && one.topics().equals(other.topics());
    }
}
