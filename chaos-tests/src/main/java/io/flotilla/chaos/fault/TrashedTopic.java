package io.flotilla.chaos.fault;

import io.flotilla.client.Admin;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TrashAdmin;
import io.flotilla.model.error.FlotillaException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** A deleted topic that is in every node's trash when a fault of the disks begins. */
record TrashedTopic(Nemesis nemesis, String name) {
    private static final int RECORDS = 50;

    static TrashedTopic create(Nemesis nemesis) throws IOException, InterruptedException {
        var topic = new TrashedTopic(nemesis, "trashed-" + nemesis.injections());
        Admin admin = nemesis.scene().admin();
        admin.createTopics(List.of(
                        new NewTopic(topic.name, 1, nemesis.cluster().nodeIds().size(), Map.of(), Map.of())))
                .get(0)
                .orThrow();
        Map<String, String> config = nemesis.cluster().clientConfig();
        config.put("bootstrap.servers", nemesis.cluster().bootstrapServers());
        try (var producer = new Producer(config)) {
            IntStream.range(0, RECORDS)
                    .forEach(i -> producer.send(ProducerRecord.of(topic.name, "key", "v".repeat(10_000)))
                            .join());
        }
        admin.deleteTopics(List.of(topic.name)).get(0).orThrow();
        topic.awaitKept(nemesis.cluster().nodeIds());
        return topic;
    }

    /** Fails the run unless exactly these nodes have kept it. */
    void awaitKept(List<Integer> nodes) throws IOException, InterruptedException {
        nemesis.await(() -> {
            try {
                TrashAdmin.Listing listing = nemesis.scene().admin().trash().list(name);
                List<Integer> keeping = listing.entries().stream()
                        .filter(found -> !found.entry().getEvicted())
                        .map(TrashAdmin.Entry::brokerId)
                        .toList();
                return listing.failures().isEmpty() && keeping.size() == nodes.size() && keeping.containsAll(nodes)
                        ? ""
                        : "topic " + name + " is in the trash of " + keeping + " instead of " + nodes + "; "
                                + listing.failures();
            } catch (FlotillaException e) {
                return "the trash cannot be listed: " + e.getMessage();
            }
        });
    }
}
