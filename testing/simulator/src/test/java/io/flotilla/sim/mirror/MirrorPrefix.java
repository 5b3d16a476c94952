package io.flotilla.sim.mirror;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.TopicImage;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.invariant.Predicate;
import io.flotilla.sim.source.ModelSource;
import io.flotilla.sim.source.SourceLog;
import java.util.ArrayList;
import java.util.Map;
import java.util.TreeMap;

/**
 * In every replica, the batches of the leader epochs before the promotion hold exactly the source's committed records
 * at their offsets, and all from the same side of its truncation. Those of later epochs come from local producers. This
 * holds for uncommitted batches too, and after any loss.
 */
public final class MirrorPrefix implements Predicate {
    private final ModelSource source;

    /** By partition, the last leader epoch in which the topic was mirrored. */
    private final Map<Integer, Integer> mirroredEpochs = new TreeMap<>();

    private long revision;

    public MirrorPrefix(ModelSource source) {
        this.source = source;
    }

    @Override
    public void afterEvent(ClusterView cluster, EventChanges changed) {
        while (revision < cluster.controller().image().revision()) {
            cluster.controller()
                    .at(++revision)
                    .flatMap(image -> image.topics().withId(MirrorOperator.TOPIC_ID))
                    .filter(TopicImage::isMirrored)
                    .ifPresent(topic -> {
                        for (int i = 0; i < topic.partitions().size(); i++) {
                            mirroredEpochs.put(i, topic.partitions().get(i).leaderEpoch());
                        }
                    });
        }
    }

    @Override
    public void wholeLogs(ClusterView cluster) {
        mirroredEpochs.forEach((number, epoch) -> cluster.replicas(new PartitionId(MirrorOperator.TOPIC_ID, number))
                .forEach(replica -> verify(replica, epoch)));
    }

    private void verify(ReplicaView replica, int mirroredEpoch) {
        SourceLog log = source.partitions().get(replica.partition().partition());
        var versions = new ArrayList<>(log.versions());
        long logStart = log.start();
        for (StoredBatch batch : replica.stored().batches()) {
            boolean copied = batch.producerId() < 0;
            check(
                    copied == (batch.leaderEpoch() <= mirroredEpoch),
                    "%s has %s of producer %d in %s, which was mirrored up to epoch %d",
                    replica.node(),
                    batch,
                    batch.producerId(),
                    replica.partition(),
                    mirroredEpoch);
            if (copied && (batch.nextOffset() > logStart || !batch.records().isEmpty())) {
                Map<Long, Long> values = new TreeMap<>();
                batch.records().forEach(record -> values.put(record.offset(), record.value()));
                versions.removeIf(version ->
                        !version.subMap(batch.baseOffset(), batch.nextOffset()).equals(values));
                check(
                        !versions.isEmpty(),
                        "%s has %s with values %s in %s, which does not continue a prefix of the source",
                        replica.node(),
                        batch,
                        values,
                        replica.partition());
            }
        }
    }
}
