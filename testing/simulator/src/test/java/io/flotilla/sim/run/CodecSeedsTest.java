package io.flotilla.sim.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.Durability;
import io.flotilla.model.record.Codec;
import io.flotilla.sim.client.SimulatedProducer;
import io.flotilla.sim.client.TopicPlan;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Some seeds set compression.type. Simulated producers never use LZ4, so such a batch was recompressed. */
class CodecSeedsTest {
    @Test
    void leadersRecompressOnlyInEveryEighthSeed() {
        assertThat(storedCodecs(8)).contains(Codec.LZ4);
        assertThat(storedCodecs(1)).isNotEmpty().doesNotContain(Codec.LZ4);
    }

    /** Each broker leads one of the partitions. */
    private static List<Codec> storedCodecs(long seed) {
        var quiet = new QuietCluster(seed);
        Cluster cluster = quiet.cluster;
        var topic = new TopicPlan("wide", 3, 3, 2, Durability.SYNCED);
        var counts = new Counts(cluster.losses());
        quiet.operator.want(topic);
        quiet.run(2, () -> {});
        new SimulatedProducer(quiet.clients(counts).of(topic.names(), counts), 100);
        quiet.run(5, () -> {});
        return cluster.partitions().stream()
                .flatMap(partition -> cluster.replicas(partition).get(0).stored().batches().stream())
                .map(batch -> batch.view().codec())
                .distinct()
                .toList();
    }
}
