package io.flotilla.mirror.admin;

import com.google.common.base.Strings;
import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import io.flotilla.mirror.source.SourceErrors;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.wire.StatusErrors;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/** Reads a mirror's source. Methods block, and throw a FlotillaException. One thread, which closes it. */
public final class SourceCluster implements AutoCloseable {
    /** Kafka does not flag this topic of tiered storage as internal. */
    private static final String REMOTE_LOG_METADATA = "__remote_log_metadata";

    /** Admin keeps a call's partitions in a linear-probing map, which takes quadratic time for similar topic names. */
    private static final int LISTED_PARTITIONS_MAX = 500;

    private final String address;
    private final Admin admin;
    private final Task task;

    SourceCluster(Function<String, Admin> sources, Mirror.Settings settings, Task task) {
        this.address = settings.sourceBootstrapServers();
        this.task = task;
        this.admin = sources.apply(address);
    }

    public Admin admin() {
        return admin;
    }

    public <T> T get(KafkaFuture<T> call) {
        return task.await(call, this::translate);
    }

    /** Also covers the task's own timeout, whose code a client would retry. */
    private FlotillaError translate(Throwable failure) {
        String message = SourceErrors.translate(address, failure).message();
        return FlotillaError.notApplied(
                ErrorCode.INVALID_CONFIG, message.contains(address) ? message : "source " + address + ": " + message);
    }

    public String clusterId() {
        return Strings.nullToEmpty(get(admin.describeCluster().clusterId()));
    }

    void requireSourceOf(Mirror mirror) {
        String id = clusterId();
        if (!id.equals(mirror.sourceClusterId())) {
            throw FlotillaError.notApplied(
                            ErrorCode.INCONSISTENT_CLUSTER_ID,
                            address + " is cluster " + id + ", but mirror '" + mirror.name() + "' copies cluster "
                                    + mirror.sourceClusterId() + "; correct the address")
                    .exception();
        }
    }

    /** Omits internal topics, and those that are deleted meanwhile. */
    public SortedMap<String, TopicDescription> topics(Predicate<String> wanted) {
        return describe(get(admin.listTopics().names()).stream()
                .filter(name -> InternalTopic.named(name).isEmpty() && !name.equals(REMOTE_LOG_METADATA))
                .filter(wanted)
                .toList());
    }

    SortedMap<String, TopicDescription> describe(Collection<String> names) {
        SortedMap<String, TopicDescription> topics = new TreeMap<>();
        admin.describeTopics(names)
                .topicNameValues()
                .forEach((name, call) -> ifExists(call).ifPresent(topic -> topics.put(name, topic)));
        return topics;
    }

    private <T> Optional<T> ifExists(KafkaFuture<T> call) {
        return task.await(
                call.toCompletionStage()
                        .thenApply(Optional::of)
                        .exceptionallyCompose(
                                failure -> StatusErrors.unwrap(failure) instanceof UnknownTopicOrPartitionException
                                        ? CompletableFuture.completedFuture(Optional.empty())
                                        : CompletableFuture.failedFuture(failure))
                        .toCompletableFuture(),
                this::translate);
    }

    public Map<String, KafkaFuture<Config>> configs(ConfigResource.Type type, Collection<String> names) {
        Map<String, KafkaFuture<Config>> configs = new TreeMap<>();
        admin.describeConfigs(names.stream()
                        .map(name -> new ConfigResource(type, name))
                        .toList())
                .values()
                .forEach((resource, call) -> configs.put(resource.name(), call));
        return configs;
    }

    public List<GroupListing> groups(Predicate<String> wanted) {
        return get(admin.listGroups().all()).stream()
                .filter(group -> wanted.test(group.groupId()))
                .toList();
    }

    /** Without DESCRIBE on the cluster, ListGroups silently omits the groups that the user may not describe. */
    void checkListsAllGroups(Mirror.Settings settings, Findings findings) {
        if (settings.groups().isEmpty()) {
            return;
        }
        var allowed = get(admin.describeCluster(new DescribeClusterOptions().includeAuthorizedOperations(true))
                .authorizedOperations()
                .thenApply(Optional::ofNullable));
        String problem = "the mirror's user may not see all of them";
        if (allowed.isEmpty()) { // Kafka before 2.3
            findings.note("the source's groups", problem, "check that it has DESCRIBE on the cluster");
        } else if (!allowed.get().contains(AclOperation.DESCRIBE)) {
            findings.blocking(
                    "the source's groups",
                    problem,
                    "allow it DESCRIBE on the cluster, or compare the offsets yourself and then run --alter --groups=");
        }
    }

    public Collection<AclBinding> acls() {
        return get(admin.describeAcls(AclBindingFilter.ANY).values());
    }

    /** The high watermarks or, for READ_COMMITTED, the last stable offsets, in the order of the topics. */
    Map<TopicPartition, Long> ends(Collection<TopicDescription> topics, IsolationLevel isolation) {
        List<TopicPartition> wanted = new ArrayList<>();
        topics.forEach(topic ->
                topic.partitions().forEach(each -> wanted.add(new TopicPartition(topic.name(), each.partition()))));
        return offsets(wanted, OffsetSpec.latest(), isolation);
    }

    Map<TopicPartition, Long> offsets(Collection<TopicPartition> wanted, OffsetSpec spec, IsolationLevel isolation) {
        Map<TopicPartition, Long> offsets = new LinkedHashMap<>();
        for (List<TopicPartition> some : Iterables.partition(wanted, LISTED_PARTITIONS_MAX)) {
            var result = admin.listOffsets(Maps.toMap(some, partition -> spec), new ListOffsetsOptions(isolation));
            some.forEach(partition -> offsets.put(
                    partition, get(result.partitionResult(partition)).offset()));
        }
        return offsets;
    }

    static Optional<TopicId> id(TopicDescription topic) {
        return Optional.ofNullable(topic.topicId())
                .filter(id -> !id.equals(Uuid.ZERO_UUID))
                .map(id -> new TopicId(new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits())));
    }

    @Override
    public void close() {
        admin.close(Duration.ZERO);
    }
}
