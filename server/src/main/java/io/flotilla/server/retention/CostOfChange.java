package io.flotilla.server.retention;

import io.flotilla.client.Admin;
import io.flotilla.client.ClusterDescription.BrokerDescription;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigEntry.Source;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.OperationResult;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TrashAdmin;
import io.flotilla.gateway.queue.admin.QueueConfigs;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.time.SystemClock;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.v1.TrashedTopic;
import io.flotilla.server.input.ErrorMessages;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Counts the records that a config change will delete, for the command line tools and the HTTP API. It fails only an
 * invalid change, and delays the others only for a fixed time, because scripts alter configs too.
 */
public final class CostOfChange {
    /** For a change that is then applied. */
    public static final Duration BRIEF = Duration.ofSeconds(10);

    public static final Duration THOROUGH = Duration.ofMinutes(1);

    private final Admin admin;
    private final ConfigResource resource;
    private final boolean ofQueue;
    private final List<ConfigChange> changes;
    private final Map<ConfigResource, List<ConfigChange>> validated;
    private final Queue<String> losses = new ConcurrentLinkedQueue<>();
    private final Queue<String> gaps = new ConcurrentLinkedQueue<>();

    /**
     * @param losses a line for each kind of record that is deleted, and for each group that has not read them
     * @param gaps a line for each reason why more may be deleted
     */
    public record Estimate(List<String> losses, List<String> gaps) {}

    /** @param admin is in use until the caller closes it */
    public CostOfChange(Admin admin, ConfigResource resource, List<ConfigChange> changes) {
        this(admin, resource, /* ofQueue= */ false, Map.of(resource, changes));
    }

    private CostOfChange(
            Admin admin, ConfigResource resource, boolean ofQueue, Map<ConfigResource, List<ConfigChange>> validated) {
        this.ofQueue = ofQueue;
        this.admin = admin;
        this.resource = resource;
        this.changes = validated.getOrDefault(resource, List.of());
        this.validated = validated;
    }

    /**
     * For the changes of an AlterQueue request, in which a deleted key returns to the queue's default. A topic that is
     * not a queue counts as adopted.
     */
    public static CostOfChange ofQueue(Admin admin, String queue, List<ConfigChange> changes) {
        ConfigResource topic = ConfigResource.topic(queue);
        Map<ConfigResource, List<ConfigChange>> byResource = new HashMap<>();
        for (ConfigChange change : changes) {
            String key = change.key();
            boolean ofGroup = QueueConfigs.isOfGroup(key);
            if (!ofGroup) { // the checks of a group's keys need the queue's source
                change.value().ifPresent(value -> QueueConfigs.check(queue, "", key, value));
            }
            String value = change.value().orElse(QueueConfigs.defaults(queue).get(key));
            byResource
                    .computeIfAbsent(
                            ofGroup ? new ConfigResource(ConfigResource.Type.GROUP, queue) : topic,
                            first -> new ArrayList<>())
                    .add(value == null ? change : ConfigChange.set(key, value));
        }
        return new CostOfChange(admin, topic, /* ofQueue= */ true, byResource);
    }

    /** Whether the change touches a config that can delete records. */
    public boolean isPossible() {
        return (resource.type() == ConfigResource.Type.TOPIC || resource.type() == ConfigResource.Type.BROKER)
                && changes.stream().anyMatch(change -> ConfigLayers.has(change.key()));
    }

    /** Prints the {@link #estimate}, or nothing if the change deletes no record. */
    public void print(PrintWriter err, Duration limit) throws InterruptedException {
        Estimate estimate = estimate(limit, () -> ConfigLayers.ofBrokers(admin));
        if (!estimate.losses.isEmpty()) {
            err.println("warning: this change deletes records:");
            estimate.losses.forEach(line -> err.println("  " + line));
        }
        estimate.gaps.forEach(line -> err.println("warning: " + line));
        err.flush();
    }

    /**
     * Call it once, before the change.
     *
     * @param brokers supplies their configs, by id; may block
     * @throws FlotillaException if the cluster would refuse the change
     */
    public Estimate estimate(Duration limit, Supplier<Map<Integer, ConfigLayers>> brokers) throws InterruptedException {
        admin.validateConfigs(validated).forEach(OperationResult::orThrow);
        if (!isPossible()) {
            return new Estimate(List.of(), List.of());
        }
        Thread counting = new Thread(() -> count(brokers), "cost-of-change");
        counting.setDaemon(true);
        counting.start();
        counting.join(limit.toMillis());
        List<String> unknown = new ArrayList<>(gaps);
        if (counting.isAlive()) {
            unknown.add("the change may delete records that could not be counted within " + limit.toSeconds() + " s");
            counting.interrupt();
        }
        return new Estimate(List.copyOf(losses), unknown);
    }

    private void count(Supplier<Map<Integer, ConfigLayers>> ofBrokers) {
        try {
            Map<Integer, ConfigLayers> brokers = ofBrokers.get();
            if (changes.stream()
                    .anyMatch(change -> ConfigLayers.has(change.key()) && !ConfigLayers.isOfTrash(change.key()))) {
                countInLogs(brokers);
            }
            if (resource.type() == ConfigResource.Type.TOPIC) {
                countUnlistedGroups(brokers);
            }
            if (changes.stream().anyMatch(change -> ConfigLayers.isOfTrash(change.key()))) {
                countInTrash(brokers);
            }
        } catch (RuntimeException e) {
            gaps.add("the change may delete records that cannot be counted: " + ErrorMessages.describe(e));
        }
    }

    private void countInLogs(Map<Integer, ConfigLayers> brokers) {
        var preview = new ExpiryPreview(admin, new SystemClock().wallMs(), /* withNextHour= */ true, gaps::add);
        List<String> uncounted = new ArrayList<>();
        for (TopicDescription topic : topics()) {
            if (Thread.currentThread().isInterrupted()) {
                return;
            }
            try {
                preview.describe(topic, added(topic, brokers), losses::add);
            } catch (FlotillaException e) {
                uncounted.add(topic.name() + " (" + e.error().code().name() + ")");
            }
        }
        if (!uncounted.isEmpty()) {
            gaps.add("the change may delete records that cannot be counted, in "
                    + ErrorMessages.excerpt(String.join(", ", uncounted)));
        }
    }

    /**
     * While other groups stay listed, a size limit lets the cleaner remove what they have finished, however new it is.
     */
    private void countUnlistedGroups(Map<Integer, ConfigLayers> brokers) {
        int broker = admin.describeCluster().brokers().get(0).id();
        ConfigLayers before = ConfigLayers.of(admin, resource).onBroker(broker, brokers);
        List<String> kept = after(before, broker).rules().retainingGroups();
        List<String> unlisted = before.rules().retainingGroups().stream()
                .filter(group -> !kept.contains(group))
                .toList();
        String limit = TopicConfigKey.PARTITION_MAX_BYTES.key();
        if (kept.isEmpty()
                || unlisted.isEmpty()
                || admin.describeConfigs(resource).stream()
                        .anyMatch(config -> config.key().equals(limit) && "-1".equals(config.value()))) {
            return;
        }
        for (String group : unlisted) {
            long depth = admin.shareGroups().describeShareGroup(group).partitions().entrySet().stream()
                    .filter(partition -> partition.getKey().topic().equals(resource.name()))
                    .mapToLong(partition -> partition.getValue().depth().orElse(0))
                    .sum();
            if (depth > 0) {
                losses.add(resource.name() + ": group " + group + " has " + depth
                        + " unfinished records, which a partition above half of " + limit
                        + " deletes, without the trash");
            }
        }
    }

    private List<TopicDescription> topics() {
        return resource.type() == ConfigResource.Type.TOPIC
                ? List.copyOf(admin.describeTopics(List.of(resource.name())).values())
                : ExpiryPreview.topics(admin);
    }

    /** Counts the entries that expire at once. */
    private void countInTrash(Map<Integer, ConfigLayers> brokers) {
        ConfigLayers changed = ConfigLayers.of(admin, resource);
        List<Integer> shortened = admin.describeCluster().brokers().stream()
                .map(BrokerDescription::id)
                .filter(broker -> {
                    ConfigLayers before = changed.onBroker(broker, brokers);
                    return after(before, broker).trashRetentionMs() < before.trashRetentionMs();
                })
                .toList();
        if (shortened.isEmpty()) {
            return;
        }
        boolean ofTopic = resource.type() == ConfigResource.Type.TOPIC;
        TrashAdmin.Listing listing = admin.trash().list(ofTopic ? resource.name() : "");
        Set<TopicId> live = topics().stream().map(TopicDescription::id).collect(Collectors.toSet());
        Map<String, ConfigLayers> liveLayers = new HashMap<>();
        long nowMs = new SystemClock().wallMs();
        losses.addAll(TrashContents.losses(listing, found -> {
            TrashedTopic topic = found.entry().getTopic();
            boolean exists = live.contains(Ids.topic(topic.getId()));
            if (!shortened.contains(found.brokerId()) || (ofTopic && !exists)) {
                return false;
            }
            ConfigLayers own = exists
                    ? liveLayers.computeIfAbsent(
                            topic.getName(), name -> ConfigLayers.of(admin, ConfigResource.topic(name)))
                    : ConfigLayers.ofDeleted(topic.getConfigsMap());
            long retentionMs = after(own.onBroker(found.brokerId(), brokers), found.brokerId())
                    .trashRetentionMs();
            return retentionMs <= Math.max(0, nowMs - found.entry().getRemovedMs());
        }));
        listing.failures().forEach((broker, reason) -> {
            if (shortened.contains(broker)) {
                gaps.add("the change may delete records that cannot be counted, in the trash of broker " + broker + ": "
                        + reason);
            }
        });
    }

    /** By broker id, the rules that the change adds or tightens. */
    private IntFunction<RetentionRules> added(TopicDescription topic, Map<Integer, ConfigLayers> brokers) {
        ConfigLayers layers = ConfigLayers.of(admin, ConfigResource.topic(topic.name()));
        return broker -> {
            ConfigLayers before = layers.onBroker(broker, brokers);
            RetentionRules rules = after(before, broker).rules();
            return (ofQueue ? rules.retainingFor(topic.name()) : rules).beyond(before.rules());
        };
    }

    /** The layers that the broker has after the change. */
    private ConfigLayers after(ConfigLayers before, int broker) {
        if (resource.type() == ConfigResource.Type.TOPIC) {
            return before.with(Source.DYNAMIC_TOPIC_CONFIG, changes);
        } else if (resource.equals(ConfigResource.allBrokers())) {
            return before.with(Source.DYNAMIC_DEFAULT_BROKER_CONFIG, changes);
        }
        return resource.equals(ConfigResource.broker(broker))
                ? before.with(Source.DYNAMIC_BROKER_CONFIG, changes)
                : before;
    }
}
