package io.flotilla.broker.request.api.share;

import io.flotilla.model.image.ShareGroupConfig;
import io.flotilla.proto.internal.v1.StoredShareGroup;
import java.util.ArrayList;
import java.util.List;

/** Finds the reasons why a share group's records reach no consumer. Names no topic that the caller may not know. */
final class ShareWarnings {
    private ShareWarnings() {}

    static List<String> of(String group, ShareGroupConfig config, StoredShareGroup stored) {
        List<String> warnings = new ArrayList<>();
        long failed = stored.getPartitionsList().stream()
                .mapToLong(partition -> partition.getScanned().getDeadLettering())
                .sum();
        if (failed > 0 && config.deadLetterTopic().isEmpty()) {
            warnings.add(failed + " failed records wait for a dead-letter topic or a redrive; retry them with flotilla"
                    + " share-groups --redrive --execute, or set errors.deadletterqueue.topic.name");
        }
        if (config.paused()) {
            warnings.add("delivery is paused; resume it with flotilla queues --resume, or set share.paused=false");
        }
        if (!config.source().isEmpty()
                && stored.getMembersList().stream()
                        .anyMatch(member -> !member.getTopicsList().containsAll(List.of(group, config.source())))) {
            warnings.add("a Kafka share consumer gets only some of the jobs; subscribe it to both the queue's source"
                    + " and topic '" + group + "', which has the redriven jobs");
        }
        return warnings;
    }
}
