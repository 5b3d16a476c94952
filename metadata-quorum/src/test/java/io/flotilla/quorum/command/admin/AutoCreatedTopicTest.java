package io.flotilla.quorum.command.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.quorum.command.TestCluster;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AutoCreatedTopicTest {
    @ParameterizedTest
    @CsvSource({"15, false", "16, true"})
    void markWaitsForItsFeatureLevel(int level, boolean marked) {
        TestCluster cluster = TestCluster.atLevel(level, 1);
        var create =
                TestCluster.create(cluster.newTopic("jobs").setPartitions(1).setAutoCreated(true));
        cluster.accepted(create);
        assertThat(cluster.image().topics().named("jobs").orElseThrow().autoCreated())
                .isEqualTo(marked);
    }
}
