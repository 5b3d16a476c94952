package io.flotilla.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ConfigResource;
import io.flotilla.client.ShareGroupDescription;
import io.flotilla.client.TopicPartition;
import io.flotilla.proto.v1.AcknowledgeType;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/** Writes and resumes the filtered share group of a fixture. Releases have filters since 1.1.0. */
final class ReleasedFilter {
    private static final String TOPIC = "shipments";
    private static final String GROUP = "europe";
    private static final String FILTER = "$value.region = 'eu'";

    private ReleasedFilter() {}

    /** Record 0 is skipped, 1 is accepted, and 2 and 3 are never delivered. */
    static void write(ReleasedData data) {
        data.createTopic(TOPIC, Map.of());
        data.set(ConfigResource.group(GROUP), "share.filter", FILTER);
        data.set(ConfigResource.group(GROUP), "share.auto.offset.reset", "earliest");
        sendOneOfEachRegion(data);
        assertThat(accept(data, 1)).containsExactly(1L);
        sendOneOfEachRegion(data);
    }

    /** Call once, before any other write to the topic. */
    static void assertResumes(ReleasedData data) {
        sendOneOfEachRegion(data);
        assertThat(accept(data, 2)).containsExactlyInAnyOrder(3L, 5L);
        ShareGroupDescription group = data.admin().shareGroups().describeShareGroup(GROUP);
        assertThat(group.filter()).isEqualTo(FILTER);
        assertThat(group.partitions().get(new TopicPartition(TOPIC, 0)).skipped())
                .isEqualTo(3);
    }

    private static void sendOneOfEachRegion(ReleasedData data) {
        data.send(TOPIC, "{\"region\":\"us\"}");
        data.send(TOPIC, "{\"region\":\"eu\"}");
    }

    private static List<Long> accept(ReleasedData data, int count) {
        var outcomes = Collections.nCopies(count, AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT);
        return new ReleasedCoordinators(data)
                .work(GROUP, TOPIC, outcomes).stream()
                        .map(job -> job.getRecord().getOffset())
                        .toList();
    }
}
