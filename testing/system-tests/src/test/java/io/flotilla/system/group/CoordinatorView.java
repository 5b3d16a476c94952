package io.flotilla.system.group;

import io.flotilla.client.ConsumerGroupDescription;
import io.flotilla.client.GroupMemberDescription;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.system.support.TestCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Samples a group's description across coordinator failovers, and checks that no partition has two owners and that no
 * epoch decreases. Not thread-safe.
 */
final class CoordinatorView {
    private static final Duration INTERVAL = Duration.ofMillis(250);
    private static final Clock CLOCK = new SystemClock();

    private final TestCluster cluster;
    private final String group;
    private final Map<String, Integer> epochs = new HashMap<>();
    private final List<String> violations = new ArrayList<>();
    private int epoch;
    private int samples;
    private long sampledAtNanos;

    CoordinatorView(TestCluster cluster, String group) {
        this.cluster = cluster;
        this.group = group;
    }

    /** Takes a sample, unless the last one is recent. */
    void sample() {
        if (samples > 0 && CLOCK.nanos() - sampledAtNanos < INTERVAL.toNanos()) {
            return;
        }
        sampledAtNanos = CLOCK.nanos();
        try {
            ConsumerGroupDescription description = cluster.admin()
                    .groups()
                    .describeConsumerGroups(List.of(group))
                    .get(0);
            if (description.error().isEmpty()) {
                samples++;
                check(description);
            }
        } catch (FlotillaException unavailable) {
            // Coordinator failover; the next sample tries again.
        }
    }

    private void check(ConsumerGroupDescription description) {
        if (description.epoch() < epoch) {
            violations.add("the group's epoch went from " + epoch + " back to " + description.epoch());
        }
        epoch = Math.max(epoch, description.epoch());
        Map<TopicPartition, String> owners = new HashMap<>();
        for (GroupMemberDescription member : description.members()) {
            for (TopicPartition partition : member.assigned()) {
                String other = owners.put(partition, member.memberId());
                if (other != null) {
                    violations.add(partition + " is assigned to " + other + " and " + member.memberId() + " in "
                            + description);
                }
            }
            int before = epochs.getOrDefault(member.memberId(), 0);
            if (member.epoch() < before || member.epoch() > description.epoch()) {
                violations.add("a member's epoch was " + before + " before " + description);
            }
            epochs.put(member.memberId(), member.epoch());
        }
    }

    int samples() {
        return samples;
    }

    List<String> violations() {
        return List.copyOf(violations);
    }
}
