package io.flotilla.model.image;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class InternalTopicTest {
    @Test
    void keysMapToThePartitionsOfReleasedVersions() {
        assertThat("audit".hashCode()).isEqualTo(93_166_555);
        assertThat(InternalTopic.partitionOf("audit", 50)).isEqualTo(5);
        assertThat("billing".hashCode()).isEqualTo(-109_829_509);
        assertThat(InternalTopic.partitionOf("billing", 50)).isEqualTo(39); // 9 in Kafka
        assertThat("polygenelubricants".hashCode()).isEqualTo(Integer.MIN_VALUE);
        assertThat(InternalTopic.partitionOf("polygenelubricants", 50)).isZero();
    }

    /** Controllers of released versions reject a creation with other fixed configs. */
    @Test
    void configsAreThoseOfReleasedVersions() {
        assertThat(InternalTopic.OFFSETS.fixedConfigs()).isEmpty();
        assertThat(InternalTopic.TRANSACTION_STATE.fixedConfigs().entrySet())
                .map(Object::toString)
                .containsExactly(
                        "cleanup.policy=compact",
                        "durability=synced",
                        "max.message.bytes=16777216",
                        "retention.bytes=-1",
                        "retention.ms=-1",
                        "unclean.leader.election.enable=false");
        assertThat(InternalTopic.KV.configs().entrySet())
                .map(Object::toString)
                .containsExactly(
                        "cleanup.policy=delete",
                        "durability=synced",
                        "file.delete.delay.ms=0",
                        "max.message.bytes=16777216",
                        "min.insync.replicas=2",
                        "retention.bytes=-1",
                        "retention.ms=-1",
                        "segment.bytes=16777216",
                        "unclean.leader.election.enable=false");
    }

    @Test
    void compactedTopicsLeaveLittleToReplayInTheActiveSegment() {
        assertThat(InternalTopic.OFFSETS.configs()).containsEntry("segment.bytes", "2097152");
        assertThat(InternalTopic.TRANSACTION_STATE.configs()).containsEntry("segment.bytes", "2097152");
    }

    @Test
    void everyEntryHasValidConfigsAndIsReservedFromItsFeatureLevel() {
        for (InternalTopic topic : InternalTopic.ALL) {
            topic.configs()
                    .forEach((key, value) -> assertThat(
                                    TopicConfigKey.validate(FeatureRange.CURRENT.max(), key, value, topic.configs()))
                            .isEmpty());
            assertThat(InternalTopic.named(topic.name(), topic.featureLevel())).contains(topic);
            assertThat(InternalTopic.named(topic.name(), topic.featureLevel() - 1))
                    .isEmpty();
        }
    }
}
