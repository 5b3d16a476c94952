package io.flotilla.mirror.source;

import com.google.common.base.Strings;
import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.mirror.compare.Source;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.ExportShareState;
import io.flotilla.proto.internal.v1.ExportedShareState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;

/** Reads a mirror's source. Methods block, and throw a FlotillaException. Its opener closes it. */
public final class SourceCluster implements AutoCloseable {
    /** Kafka does not flag this topic of tiered storage as internal. */
    private static final String REMOTE_LOG_METADATA = "__remote_log_metadata";

    /** Admin keeps a call's partitions in a linear-probing map, which takes quadratic time for similar topic names. */
    private static final int LISTED_PARTITIONS_MAX = 500;

    private final String address;
    private final Admin admin;
    private final Task task;
    private final ShareStateReader shareStates;

    public SourceCluster(Sources sources, String address, MemoryPool memory, Task task) {
        this.address = address;
        this.admin = sources.admin(address, memory);
        this.task = task;
        this.shareStates = new ShareStateReader(
                () -> cluster().brokers(),
                broker -> sources.connect(address, broker, memory),
                call -> task.await(call, this::translate));
    }

    public Admin admin() {
        return admin;
    }

    public <T> T get(Future<T> call) {
        return task.await(call, this::translate);
    }

    /** Also covers the task's own timeout, whose code a client would retry. */
    private FlotillaError translate(Throwable failure) {
        String message = SourceErrors.translate(address, failure).message();
        return FlotillaError.notApplied(
                ErrorCode.INVALID_CONFIG, message.contains(address) ? message : "source " + address + ": " + message);
    }

    public Source.Cluster cluster() {
        var cluster = admin.describeCluster();
        var allowed = getIfSupported( // before Kafka 2.3
                admin.describeCluster(new DescribeClusterOptions().includeAuthorizedOperations(true))
                        .authorizedOperations());
        return new Source.Cluster(
                get(cluster.clusterId().thenApply(Strings::nullToEmpty)),
                get(cluster.nodes()).stream()
                        .map(node -> new Endpoint(node.host(), node.port()))
                        .toList(),
                allowed.map(operations -> operations.contains(AclOperation.DESCRIBE))
                        .or(this::mayDescribeAcls));
    }

    /** DescribeAcls needs DESCRIBE on the cluster too. */
    private Optional<Boolean> mayDescribeAcls() {
        var cluster = new ResourcePatternFilter(ResourceType.CLUSTER, null, PatternType.ANY);
        return get(admin.describeAcls(new AclBindingFilter(cluster, AccessControlEntryFilter.ANY))
                .values()
                .toCompletionStage()
                .handle((acls, failure) -> {
                    if (failure == null || failure instanceof SecurityDisabledException) {
                        return Optional.of(true);
                    }
                    return failure instanceof AuthorizationException ? Optional.of(false) : Optional.<Boolean>empty();
                })
                .toCompletableFuture());
    }

    /** Omits internal topics. */
    public SortedSet<String> topicNames() {
        return new TreeSet<>(Sets.filter(
                get(admin.listTopics().names()),
                name -> InternalTopic.named(name).isEmpty() && !name.equals(REMOTE_LOG_METADATA)));
    }

    /** Omits those that do not exist. */
    public SortedMap<String, TopicDescription> describe(Collection<String> names) {
        SortedMap<String, TopicDescription> topics = new TreeMap<>();
        admin.describeTopics(names)
                .topicNameValues()
                .forEach((name, call) -> getUnless(UnknownTopicOrPartitionException.class::isInstance, call)
                        .ifPresent(topic -> topics.put(name, topic)));
        return topics;
    }

    /** Empty if the source is too old for the request. */
    public <T> Optional<T> getIfSupported(KafkaFuture<T> call) {
        return getUnless(UnsupportedVersionException.class::isInstance, call);
    }

    private <T> Optional<T> getUnless(Predicate<Throwable> expected, KafkaFuture<T> call) {
        return task.await(
                call.toCompletionStage()
                        .thenApply(Optional::ofNullable)
                        .exceptionallyCompose(failure -> expected.test(StatusErrors.unwrap(failure))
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

    /** See {@link SourceAdmin#configuredGroups}. */
    List<String> configuredGroups() {
        var listing = admin.listConfigResources(Set.of(ConfigResource.Type.GROUP), new ListConfigResourcesOptions());
        return getUnless(
                        e -> e instanceof UnsupportedVersionException || e instanceof AuthorizationException,
                        listing.all())
                .orElse(List.of())
                .stream()
                .map(ConfigResource::name)
                .toList();
    }

    /** The high watermarks or, for READ_COMMITTED, the last stable offsets, in the order of the topics. */
    public Map<TopicPartition, Long> ends(Collection<TopicDescription> topics, IsolationLevel isolation) {
        List<TopicPartition> wanted = new ArrayList<>();
        topics.forEach(topic ->
                topic.partitions().forEach(each -> wanted.add(new TopicPartition(topic.name(), each.partition()))));
        return offsets(wanted, OffsetSpec.latest(), isolation);
    }

    public Map<TopicPartition, Long> offsets(
            Collection<TopicPartition> wanted, OffsetSpec spec, IsolationLevel isolation) {
        Map<TopicPartition, Long> offsets = new LinkedHashMap<>();
        for (List<TopicPartition> some : Iterables.partition(wanted, LISTED_PARTITIONS_MAX)) {
            var result = admin.listOffsets(Maps.toMap(some, partition -> spec), new ListOffsetsOptions(isolation));
            some.forEach(partition -> offsets.put(
                    partition, get(result.partitionResult(partition)).offset()));
        }
        return offsets;
    }

    /** See {@link SourceAdmin#shareState}. */
    public Optional<ExportedShareState> shareState(String clusterId, ExportShareState request) {
        return shareStates.read(clusterId, request);
    }

    public static Source.Topic topic(TopicDescription topic) {
        return new Source.Topic(topic.name(), id(topic), topic.partitions().size());
    }

    public static Optional<TopicId> id(TopicDescription topic) {
        return Optional.ofNullable(topic.topicId())
                .filter(id -> !id.equals(Uuid.ZERO_UUID))
                .map(id -> new TopicId(new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits())));
    }

    @Override
    public void close() {
        shareStates.close();
        admin.close(Duration.ZERO);
    }
}
