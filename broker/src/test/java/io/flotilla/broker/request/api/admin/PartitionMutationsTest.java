package io.flotilla.broker.request.api.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.v1.NewTopic;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PartitionMutationsTest {
    @ParameterizedTest
    @CsvSource({"10000, 10000", "10001, 0", "10000000, 0"})
    void topicThatCanOnlyBeRejectedCostsNoQuota(int partitions, int counted) {
        var topic = NewTopic.newBuilder().setName("orders").setPartitions(partitions);

        assertThat(PartitionMutations.created(topic.build(), MetadataImage.EMPTY))
                .isEqualTo(counted);
    }
}
