package io.flotilla.quorum.rpc;

import io.flotilla.model.delta.MetadataRecord.ScramCredentialSet;
import io.flotilla.proto.internal.v1.StaticConfigReport;
import io.flotilla.quorum.liveness.LivenessConfig;
import java.util.List;
import java.util.Map;

/**
 * The controller's configuration.
 *
 * @param clusterId the id for a new cluster; empty to generate one
 * @param liveness the timeouts of broker failure detection
 * @param staticConfigs the cluster-wide keys that its server.properties sets, for feature levels below 17
 * @param balancing the settings of the automatic leader rebalance, below feature level 17
 * @param initialUsers the credentials of a new cluster
 * @param report seeds the settings of a new cluster
 */
public record ControllerSettings(
        String clusterId,
        LivenessConfig liveness,
        Map<String, String> staticConfigs,
        LeaderBalancing balancing,
        List<ScramCredentialSet> initialUsers,
        StaticConfigReport report) {
    /** With the defaults for the leader rebalance, and no initial users. */
    public ControllerSettings(String clusterId, LivenessConfig liveness, Map<String, String> staticConfigs) {
        this(
                clusterId,
                liveness,
                staticConfigs,
                LeaderBalancing.DEFAULT,
                List.of(),
                StaticConfigReport.getDefaultInstance());
    }
}
