package io.flotilla.gateway.queue;

import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.v1.ReceiveRequest;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;

/** Finds valid requests that lack the guarantees of a queue, although their worker probably expects them. */
final class ReceiveWarnings {
    private ReceiveWarnings() {}

    static List<String> of(ReceiveRequest request, MetadataImage image) {
        List<String> warnings = new ArrayList<>();
        for (String name : new LinkedHashSet<>(QueueApi.topics(request))) {
            String group = QueueApi.group(request, name);
            TopicImage topic = image.topics().named(name).orElse(null);
            if (topic == null || Queues.retainingGroups(topic.configs()).contains(group)) {
                continue;
            }
            if (Queues.isQueue(topic)) {
                warnings.add("group '" + group + "' does not finish the jobs of queue '" + name
                        + "', which keeps them for its own group and can fill up; to work on them, name it in"
                        + " 'queues' and set no group");
            } else if (group.equals(name)) {
                String stays = image.shareGroupConfig(group).deadLetterTopic().isEmpty()
                        ? ", and there is no dead-letter topic"
                        : "";
                warnings.add("topic '" + name + "' is not a queue: retention deletes unfinished jobs" + stays
                        + "; run flotilla queues --create --queue " + name + (topic.autoCreated() ? "" : " --adopt"));
            }
        }
        return warnings;
    }
}
