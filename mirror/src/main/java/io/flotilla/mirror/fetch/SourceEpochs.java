package io.flotilla.mirror.fetch;

import io.flotilla.model.call.CallContext;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.LeaderEpochs;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.MirrorRules;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.MirrorOperation;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Reports the source's leader epochs that a promotion would not pass to the controller. Confined to the fetchers' loop.
 */
final class SourceEpochs {
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final FetcherPorts ports;
    private boolean reporting;

    SourceEpochs(FetcherPorts ports) {
        this.ports = ports;
    }

    void maybeReport(Mirror mirror, Collection<PartitionCopy> copies) {
        if (reporting || ports.image().get().featureLevel() < FeatureRange.DISTINCT_IDS) {
            return;
        }
        Map<TopicId, Integer> highest = new TreeMap<>();
        for (PartitionCopy copy : copies) {
            if (LeaderEpochs.ofCopy(copy.leaderEpoch, copy.sourceLeaderEpoch()) > copy.leaderEpoch
                    && highest.size() < MirrorRules.SYNCED_TOPICS_MAX) {
                highest.merge(copy.id.topic(), copy.sourceLeaderEpoch(), Math::max);
            }
        }
        if (highest.isEmpty()) {
            return;
        }
        var operation =
                MirrorOperation.newBuilder().setName(mirror.name()).setSourceClusterId(mirror.sourceClusterId());
        highest.forEach((topic, epoch) -> operation
                .getSourceEpochsBuilder()
                .addTopicsBuilder()
                .setTopicId(Ids.bytes(topic))
                .setLeaderEpoch(epoch));
        reporting = true;
        var unused = ports.controller()
                .administer(
                        AdministrativeOperation.newBuilder()
                                .setMirror(operation)
                                .build(),
                        CallContext.internal("mirror"))
                .whenComplete((result, failure) -> ports.loop().after(INTERVAL_NANOS, () -> reporting = false));
    }
}
