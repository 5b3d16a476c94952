package io.flotilla.mirror.check;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import com.google.common.primitives.Longs;
import io.flotilla.mirror.admin.AsyncTask;
import io.flotilla.mirror.admin.Pass;
import io.flotilla.mirror.admin.SourceOpener;
import io.flotilla.mirror.admin.TargetCluster;
import io.flotilla.mirror.admin.TopicCopier;
import io.flotilla.mirror.compare.ConfigMapping;
import io.flotilla.mirror.compare.Findings;
import io.flotilla.mirror.compare.Selection;
import io.flotilla.mirror.compare.ShareGroupComparison;
import io.flotilla.mirror.compare.Source;
import io.flotilla.mirror.source.KafkaSourceAdmin;
import io.flotilla.mirror.source.SourceCluster;
import io.flotilla.mirror.source.Sources;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.Mirror;
import io.flotilla.proto.internal.v1.ExportShareState;
import io.flotilla.proto.v1.CheckMirrorResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;

/** One CheckMirror request: lists what in the source would not work here. Changes neither cluster. Blocks. */
public record MirrorCheck(
        AsyncTask task,
        TargetCluster local,
        SourceOpener opener,
        SourceCluster source,
        Mirror.Settings settings,
        Findings findings) {
    private static final int RESOURCES_PER_CALL = 100;

    public CheckMirrorResponse run(Source.Cluster cluster) {
        Selection selection = Selection.of(settings);
        SortedSet<String> allTopics = source.topicNames();
        Map<String, TopicDescription> topics = source.describe(Sets.filter(allTopics, selection::topic));
        List<GroupListing> groups = new ArrayList<>();
        require("the source's groups", () -> groups.addAll(source.groups(selection::group)));
        selection.checkTopics(allTopics, Set.of(), findings);
        selection.checkGroups(groups.stream().map(GroupListing::groupId).collect(Collectors.toSet()), findings);
        new ClusterCheck(task.blocking(), local, source, findings).run(settings);
        new CapacityCheck(task.blocking(), local, source, findings).run(topics.values());
        Iterables.partition(topics.keySet(), RESOURCES_PER_CALL).forEach(this::checkTopics);
        topics.values().forEach(this::checkTopic);
        List<TopicDescription> online =
                topics.values().stream().filter(MirrorCheck::isOnline).toList();
        findings.check("offsets", () -> {
            Map<TopicPartition, Long> ends = source.ends(online, IsolationLevel.READ_UNCOMMITTED);
            checkTransactions(online, ends);
            var starts = source.offsets(ends.keySet(), OffsetSpec.earliest(), IsolationLevel.READ_UNCOMMITTED);
            checkRetention(starts);
            new FormatCheck(task.blocking(), source, this::connect, findings)
                    .run(
                            online,
                            Maps.filterEntries(
                                    starts, start -> start.getValue() < ends.getOrDefault(start.getKey(), 0L)));
        });
        selection.checkListsAllGroups(cluster, findings);
        Iterables.partition(groups, RESOURCES_PER_CALL).forEach(some -> checkGroups(some, topics.keySet(), allTopics));
        local.image().mirrors().values().stream()
                .filter(mirror -> !mirror.promoted() && mirror.sourceClusterId().equals(cluster.id()))
                .forEach(mirror -> findings.check("mirror " + mirror.name(), () -> checkCopies(mirror, selection)));
        return CheckMirrorResponse.newBuilder()
                .setSourceClusterId(cluster.id())
                .setTopics(topics.size())
                .setPartitions(CapacityCheck.partitionCount(topics.values()))
                .setGroups(groups.size())
                .addAllFindings(findings.list())
                .setOmittedFindings(findings.omitted())
                .build();
    }

    /** Reports how the copies that exist already differ from the source. */
    private void checkCopies(Mirror mirror, Selection selection) {
        var admin = new KafkaSourceAdmin(source, task.scheduler().threads());
        var pass = new Pass(task, local, admin, mirror, selection.topics(), Pass.Mode.CHECK, new Findings());
        task.blocking()
                .await(pass.run(new TopicCopier()).thenApply(done -> pass.findings()))
                .differences()
                .forEach(findings::add);
    }

    private void checkTopics(List<String> names) {
        var described =
                source.admin().describeTopics(names, new DescribeTopicsOptions().includeAuthorizedOperations(true));
        described
                .topicNameValues()
                .forEach((name, call) -> findings.check(
                        "topic " + name, () -> source.getIfSupported(call).ifPresent(this::checkReadable)));
        source.configs(ConfigResource.Type.TOPIC, names)
                .forEach((name, call) -> require("topic " + name, () -> checkConfigs(name, source.get(call))));
    }

    private Sources.Connection connect(Endpoint broker) {
        return opener.sources().connect(settings.sourceBootstrapServers(), broker, opener.memory());
    }

    private void checkReadable(TopicDescription topic) {
        if (topic.authorizedOperations() != null
                && !topic.authorizedOperations().contains(AclOperation.READ)) {
            FormatCheck.reportUnreadable(topic.name(), findings);
        }
    }

    private void checkTopic(TopicDescription topic) {
        String resource = "topic " + topic.name();
        if (!isOnline(topic)) {
            findings.blocking(resource, "a partition has no leader in the source", "start one of its replicas");
        }
        if (SourceCluster.id(topic).isEmpty()) {
            findings.note(
                    resource,
                    "it has no topic id, so the mirror may not notice if it is re-created",
                    "do not re-create it, or upgrade the source to Kafka 2.8 or later");
        }
    }

    private void checkConfigs(String name, Config config) {
        ConfigMapping.topic(name, config, local.image(), findings);
        long bytesMax = Optional.ofNullable(config.get("max.message.bytes"))
                .map(ConfigEntry::value)
                .map(Longs::tryParse)
                .orElse(0L);
        if (bytesMax > local.image().batchBytesMax()) {
            findings.note(
                    "topic " + name,
                    "max.message.bytes is " + bytesMax + ", but a batch over "
                            + local.image().batchBytesMax()
                            + " bytes, stored or decompressed, stops its partition here",
                    "if it has such batches, see docs/reference/limits.md#requests");
        }
        Optional.ofNullable(config.get("message.format.version"))
                .map(ConfigEntry::value)
                .filter(version -> version.matches("0\\.(8|9|10)\\..*"))
                .ifPresent(version -> findings.blocking(
                        "topic " + name,
                        "message.format.version=" + version + " stores records in a format before v2",
                        "exclude it, and copy it with MirrorMaker 2"));
    }

    private void checkRetention(Map<TopicPartition, Long> starts) {
        Set<String> expiring = new TreeSet<>();
        Maps.filterValues(starts, start -> start > 0).keySet().forEach(partition -> expiring.add(partition.topic()));
        if (!expiring.isEmpty()) {
            findings.note(
                    "retention",
                    "a partition stops if records expire before they are copied, and the source deletes those of "
                            + String.join(", ", expiring),
                    "raise the source's retention for the first copy; delete a stopped topic here to copy it again");
        }
    }

    private void checkTransactions(List<TopicDescription> topics, Map<TopicPartition, Long> ends) {
        Set<String> reported = new TreeSet<>();
        source.ends(topics, IsolationLevel.READ_COMMITTED).forEach((partition, stable) -> {
            if (stable < ends.getOrDefault(partition, stable) && reported.add(partition.topic())) {
                findings.note(
                        "partition " + partition,
                        "the copy waits for an open transaction at offset " + stable,
                        "end it before the promotion; kafka-transactions.sh find-hanging lists those that never end");
            }
        });
    }

    private void checkShareGroup(String group) {
        var request = ExportShareState.newBuilder().setGroup(group).build();
        if (local.image().featureLevel() < FeatureRange.MIRRORED_SHARE_STATE
                || source.shareState(source.cluster().id(), request).isEmpty()) {
            findings.note(
                    "group " + group,
                    "of a share group, acknowledgements beyond the start offsets are not copied",
                    ShareGroupComparison.DRAIN);
        }
    }

    private void checkGroups(List<GroupListing> groups, Set<String> selected, SortedSet<String> allTopics) {
        List<String> consumers = new ArrayList<>();
        for (GroupListing group : groups) {
            String resource = "group " + group.groupId();
            GroupType type = group.type().orElse(GroupType.CLASSIC);
            if (group.groupId().getBytes(StandardCharsets.UTF_8).length > GroupConfigKey.GROUP_BYTES_MAX) {
                findings.blocking(
                        resource,
                        "its id is longer than " + GroupConfigKey.GROUP_BYTES_MAX + " bytes",
                        "exclude it with --groups");
            } else if (type == GroupType.SHARE) {
                require(resource, () -> checkShareGroup(group.groupId()));
            } else {
                consumers.add(group.groupId());
            }
            if (type == GroupType.STREAMS) {
                findings.note(
                        resource,
                        "group.protocol=streams is not supported",
                        "run the application with group.protocol=classic here");
            }
        }
        var offsets = source.admin()
                .listConsumerGroupOffsets(Maps.toMap(consumers, id -> new ListConsumerGroupOffsetsSpec()));
        consumers.forEach(id -> require("group " + id, () -> {
            Set<String> used = source.get(offsets.partitionsToOffsetAndMetadata(id)).keySet().stream()
                    .map(TopicPartition::topic)
                    .collect(Collectors.toCollection(TreeSet::new));
            // Kafka Streams names its topics after its group, and commits no offsets for a changelog.
            used.addAll(Sets.filter(
                    allTopics.subSet(id + "-", id + "."), name -> name.matches(".*-(changelog|repartition)")));
            if (used.removeIf(selected::contains) && !used.isEmpty()) {
                findings.note(
                        "group " + id,
                        "it also uses topics that are not mirrored: " + String.join(", ", used),
                        "add them to --topics");
            }
        }));
    }

    /** Runs a request that the mirror itself depends on. */
    private void require(String resource, Runnable step) {
        try {
            step.run();
        } catch (FlotillaException e) {
            findings.blocking(resource, e.error().message(), "fix that in the source, or exclude it from the mirror");
        }
    }

    private static boolean isOnline(TopicDescription topic) {
        return topic.partitions().stream()
                .allMatch(partition ->
                        partition.leader() != null && !partition.leader().isEmpty());
    }
}
