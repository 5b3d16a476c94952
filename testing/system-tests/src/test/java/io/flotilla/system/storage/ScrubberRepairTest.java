package io.flotilla.system.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.Segments;
import io.flotilla.system.support.TestCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The scrubber finds a bit flip in a running leader's closed segment that no client reads (R19). */
@Tag("process")
class ScrubberRepairTest {
    private static final int VALUE_CHARS = 1_000;
    /** Enough for three segments. */
    private static final int RECORDS = 2_600;

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(
            3,
            Map.of(
                    "log.segment.bytes", "1048576",
                    "log.scrub.interval.ms", "1000",
                    "log.scrub.bytes.per.second", "20000000"));

    @Test
    void scrubberFindsABitFlipInAClosedSegmentAndTheLeaderIsRepaired() {
        CLUSTER.createTopic("closed", 1, 3);
        try (AckedLoad load = AckedLoad.on(CLUSTER, "closed").valuesOf(VALUE_CHARS)) {
            load.awaitMore(RECORDS);
            load.valuesOf(1).atMost(250);
            PartitionDescription before = CLUSTER.awaitLeader("closed", 0);
            List<Path> segments = Segments.of(CLUSTER.node(before.leader()), "closed-0");
            assertThat(segments).hasSizeGreaterThan(1);
            Segments.flipBit(segments.get(0), Segments.size(segments.get(0)) / 2);
            CLUSTER.awaitRepaired("closed", before);
            load.awaitMore(200);
            load.verify().assertIntact();
        }
        assertThat(CLUSTER.awaitEqualReplicas("closed")).hasSize(3);
    }
}
