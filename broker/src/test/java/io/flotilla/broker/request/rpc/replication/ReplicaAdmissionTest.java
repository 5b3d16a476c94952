package io.flotilla.broker.request.rpc.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.delta.MetadataRecord.ClusterIdSet;
import io.flotilla.model.delta.Replay;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.MetadataImage;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The cluster id check of the replication service. */
class ReplicaAdmissionTest {
    private MetadataImage image = MetadataImage.EMPTY;
    private final ReplicaAdmission admission = new ReplicaAdmission(() -> image, () -> -1);

    private ErrorCode refusalOf(String clusterId) {
        FlotillaException[] refusal = new FlotillaException[1];
        assertThatThrownBy(() -> admission.checkCluster(clusterId))
                .isInstanceOfSatisfying(FlotillaException.class, thrown -> refusal[0] = thrown);
        return refusal[0].error().code();
    }

    @Test
    void startingBrokerReturnsARetriableErrorInsteadOfAClusterIdMismatch() {
        assertThat(refusalOf("c1")).isEqualTo(ErrorCode.LEADER_NOT_AVAILABLE);

        image = Replay.all(image, List.of(new ClusterIdSet("c1", "h1")));
        admission.checkCluster("c1");
        assertThat(refusalOf("c2")).isEqualTo(ErrorCode.INCONSISTENT_CLUSTER_ID);
    }
}
