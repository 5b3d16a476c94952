package io.flotilla.conformance;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;

/** Lists, resets and deletes a share group that has no members, with the calls of kafka-share-groups.sh. */
final class ShareAdminScript extends KafkaScript {
    private static final String GROUP = "share-admin";
    private static final String CONSUMERS = "share-admin-consumers";
    private static final String TOPIC = "share-admin";
    private static final String UNREAD = "share-admin-unread";
    private static final String ABSENT = "share-admin-absent";
    private static final TopicPartition FIRST = new TopicPartition(TOPIC, 0);

    ShareAdminScript() {
        super("share-admin");
    }

    @Override
    void run() throws Exception {
        admin.createTopics(List.of(new NewTopic(TOPIC, 2, (short) 1), new NewTopic(UNREAD, 1, (short) 1)))
                .all()
                .get();
        try (var producer = new KafkaProducer<>(
                Map.<String, Object>of("bootstrap.servers", bootstrap),
                new StringSerializer(),
                new StringSerializer())) {
            for (int i = 0; i < 5; i++) {
                producer.send(new ProducerRecord<>(TOPIC, 0, null, "v")).get();
            }
        }
        admin.alterConsumerGroupOffsets(CONSUMERS, Map.of(FIRST, new OffsetAndMetadata(0)))
                .all()
                .get();
        offsets("offsets of a missing group", new ListShareGroupOffsetsSpec());
        record(
                "delete offsets of a missing group",
                admin.deleteShareGroupOffsets(GROUP, Set.of(TOPIC)).all());
        alter();
        list("share groups", ListGroupsOptions.forShareGroups());
        list("stable share groups", ListGroupsOptions.forShareGroups().inGroupStates(Set.of(GroupState.STABLE)));
        list("consumer groups", ListGroupsOptions.forConsumerGroups());
        list("groups of type consumer", new ListGroupsOptions().withTypes(Set.of(GroupType.CONSUMER)));
        list("all groups", new ListGroupsOptions());
        delete();
        admin.deleteConsumerGroups(List.of(CONSUMERS)).all().get();
        admin.deleteTopics(List.of(TOPIC, UNREAD)).all().get();
    }

    private void alter() {
        record(
                "alter a consumer group",
                admin.alterShareGroupOffsets(CONSUMERS, Map.of(FIRST, 0L)).all());
        record(
                "alter a missing group",
                admin.alterShareGroupOffsets(GROUP, Map.of(FIRST, 3L)).all());
        offsets("all offsets", new ListShareGroupOffsetsSpec());
        List<TopicPartition> partitions = List.of(FIRST, new TopicPartition(TOPIC, 9), new TopicPartition(ABSENT, 0));
        var altered = admin.alterShareGroupOffsets(
                GROUP, partitions.stream().collect(Collectors.toMap(partition -> partition, partition -> 1L)));
        partitions.forEach(partition -> record("alter " + partition, altered.partitionResult(partition)));
        offsets(
                "named offsets",
                new ListShareGroupOffsetsSpec()
                        .topicPartitions(List.of(FIRST, new TopicPartition(TOPIC, 1), new TopicPartition(ABSENT, 0))));
    }

    private void delete() {
        record(
                "delete offsets of a consumer group",
                admin.deleteShareGroupOffsets(CONSUMERS, Set.of(TOPIC)).all());
        var deleted = admin.deleteShareGroupOffsets(GROUP, Set.of(TOPIC, UNREAD, ABSENT));
        List.of(TOPIC, UNREAD, ABSENT)
                .forEach(topic -> record("delete offsets of " + topic, deleted.topicResult(topic)));
        offsets("offsets after their deletion", new ListShareGroupOffsetsSpec());
        record("delete the group", admin.deleteShareGroups(List.of(GROUP)).all());
        record("delete it again", admin.deleteShareGroups(List.of(GROUP)).all());
        list("share groups after the deletion", ListGroupsOptions.forShareGroups());
    }

    private void offsets(String what, ListShareGroupOffsetsSpec spec) {
        record(
                what,
                admin.listShareGroupOffsets(Map.of(GROUP, spec))
                        .partitionsToOffsetInfo(GROUP)
                        .thenApply(offsets -> offsets.entrySet().stream()
                                .map(entry -> entry.getKey()
                                        + (entry.getValue() == null
                                                ? " none"
                                                : " start " + entry.getValue().startOffset() + " lag "
                                                        + entry.getValue().lag()))
                                .sorted()
                                .toList()));
    }

    private void list(String what, ListGroupsOptions options) {
        record(
                what,
                admin.listGroups(options)
                        .all()
                        .thenApply(groups -> groups.stream()
                                .filter(group -> group.groupId().startsWith(GROUP))
                                .map(group ->
                                        group.groupId() + " " + group.type().orElseThrow() + " '" + group.protocol()
                                                + "' " + group.groupState().orElseThrow())
                                .sorted()
                                .toList()));
    }
}
