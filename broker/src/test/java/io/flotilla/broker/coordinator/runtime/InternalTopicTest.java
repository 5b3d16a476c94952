package io.flotilla.broker.coordinator.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class InternalTopicTest {
    /** Kafka's Utils.abs(groupId.hashCode()) % partitions. */
    @Test
    void keysMapToTheSamePartitionsAsInKafka() {
        assertThat(InternalTopic.partitionOf("billing", 50)).isEqualTo(("billing".hashCode() & 0x7fff_ffff) % 50);
        assertThat("polygenelubricants".hashCode()).isEqualTo(Integer.MIN_VALUE);
        assertThat(InternalTopic.partitionOf("polygenelubricants", 50)).isZero();
    }
}
