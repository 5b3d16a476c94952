package io.flotilla.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.quorum.raft.QuorumStatus;
import io.flotilla.quorum.raft.QuorumStatus.MemberProgress;
import io.flotilla.quorum.raft.config.Voter;
import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

class ClusterMetricsTest {
    private static final MetadataImage IMAGE = OrdersImage.with(
            OrdersImage.led(1, 5, 1, 2, 3),
            OrdersImage.led(2, 5, 1, 2),
            OrdersImage.led(2, 5, 2),
            OrdersImage.led(PartitionState.NO_LEADER, 5));
    private static final QuorumStatus QUORUM = new QuorumStatus(
            OptionalInt.of(1),
            7,
            120,
            119,
            List.of(
                    new MemberProgress(new Voter(1, "a", 1), true, 120, 120, 0, true),
                    new MemberProgress(new Voter(2, "b", 1), true, 100, 99, 5, true),
                    new MemberProgress(new Voter(3, "c", 1), true, -1, -1, -1, false)));

    private static String page(boolean active, long appliedByAll) {
        return Pages.of(new ClusterMetrics(
                new ClusterMetrics.Sources(() -> active, () -> QUORUM, () -> IMAGE, () -> appliedByAll)));
    }

    @Test
    void theActiveControllerCountsTheClustersPartitions() {
        assertThat(page(true, 38))
                .contains(
                        "\nflotilla_active_controller_count 1.0\n",
                        "\nflotilla_global_topic_count 1.0\n",
                        "\nflotilla_global_partition_count 4.0\n",
                        "\nflotilla_offline_partitions_count 1.0\n",
                        "\nflotilla_global_under_replicated_partitions 3.0\n",
                        "\nflotilla_global_under_min_isr_partition_count 2.0\n",
                        "\nflotilla_preferred_replica_imbalance_count 2.0\n",
                        "\nflotilla_active_broker_count 2.0\n",
                        "\nflotilla_fenced_broker_count 1.0\n");
    }

    @Test
    void lagGaugesReportTheSlowestNode() {
        assertThat(page(true, 38))
                .contains("\nflotilla_metadata_apply_lag 2.0\n", "\nflotilla_quorum_max_follower_lag 121.0\n");
        assertThat(page(true, Long.MAX_VALUE)).contains("\nflotilla_metadata_apply_lag 0.0\n");
    }

    @Test
    void voterThatNeverRespondedIsNotLive() {
        assertThat(page(true, 38))
                .contains("\nflotilla_quorum_voter_count 3.0\n", "\nflotilla_quorum_live_voter_count 2.0\n");
    }

    @Test
    void standbyControllersReportOnlyQuorumMetrics() {
        assertThat(page(false, Long.MAX_VALUE))
                .contains(
                        "\nflotilla_active_controller_count 0.0\n",
                        "\nflotilla_quorum_leader_id 1.0\n",
                        "\nflotilla_quorum_term 7.0\n",
                        "\nflotilla_quorum_commit_index 120.0\n",
                        "\nflotilla_quorum_applied_index 119.0\n")
                .doesNotContain("partition");
    }
}
