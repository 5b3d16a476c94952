package io.flotilla.cli.common;

import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigEntry.Source;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.TopicDescription;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.time.SystemClock;
import io.flotilla.server.input.ErrorMessages;
import io.flotilla.server.retention.ConfigLayers;
import io.flotilla.server.retention.ExpiryPreview;
import io.flotilla.server.retention.RetentionRules;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.IntFunction;

/**
 * Warns of the records that a config change will delete. It never fails the change, and delays it only for a fixed
 * time, because scripts alter configs too.
 */
public final class CostOfChange {
    /** For a change that is then applied. */
    public static final Duration BRIEF = Duration.ofSeconds(10);

    public static final Duration THOROUGH = Duration.ofMinutes(1);

    private final Admin admin;
    private final ConfigResource resource;
    private final List<ConfigChange> changes;
    private final Queue<String> losses = new ConcurrentLinkedQueue<>();
    private final Queue<String> gaps = new ConcurrentLinkedQueue<>();

    /** @param admin is in use until the caller closes it */
    public CostOfChange(Admin admin, ConfigResource resource, List<ConfigChange> changes) {
        this.admin = admin;
        this.resource = resource;
        this.changes = changes;
    }

    /** Whether the change touches a config that can delete records. */
    public boolean isPossible() {
        return (resource.type() == ConfigResource.Type.TOPIC || resource.type() == ConfigResource.Type.BROKER)
                && changes.stream().anyMatch(change -> ConfigLayers.has(change.key()));
    }

    /** Prints nothing if the change deletes no record. Call it once, before the change. */
    public void print(PrintWriter err, Duration limit) throws InterruptedException {
        if (!isPossible()) {
            return;
        }
        Thread counting = new Thread(this::count, "cost-of-change");
        counting.setDaemon(true);
        counting.start();
        counting.join(limit.toMillis());
        List<String> unknown = new ArrayList<>(gaps);
        if (counting.isAlive()) {
            unknown.add("the change may delete records that could not be counted within " + limit.toSeconds() + " s");
            counting.interrupt();
        }
        if (!losses.isEmpty()) {
            err.println("warning: this change deletes records:");
            losses.forEach(line -> err.println("  " + line));
        }
        unknown.forEach(line -> err.println("warning: " + line));
        err.flush();
    }

    private void count() {
        try {
            var preview = new ExpiryPreview(admin, new SystemClock().wallMs(), gaps::add);
            Map<Integer, ConfigLayers> brokers = ConfigLayers.ofBrokers(admin);
            List<TopicDescription> topics = resource.type() == ConfigResource.Type.TOPIC
                    ? List.copyOf(admin.describeTopics(List.of(resource.name())).values())
                    : ExpiryPreview.topics(admin);
            List<String> uncounted = new ArrayList<>();
            for (TopicDescription topic : topics) {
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
        } catch (RuntimeException e) {
            gaps.add("the change may delete records that cannot be counted: " + ErrorMessages.describe(e));
        }
    }

    /** By broker id, the rules that the change adds or tightens. */
    private IntFunction<RetentionRules> added(TopicDescription topic, Map<Integer, ConfigLayers> brokers) {
        ConfigLayers layers = ConfigLayers.of(admin, ConfigResource.topic(topic.name()));
        return broker -> {
            ConfigLayers before = layers.onBroker(broker, brokers);
            ConfigLayers after = before;
            if (resource.type() == ConfigResource.Type.TOPIC) {
                after = before.with(Source.DYNAMIC_TOPIC_CONFIG, changes);
            } else if (resource.equals(ConfigResource.allBrokers())) {
                after = before.with(Source.DYNAMIC_DEFAULT_BROKER_CONFIG, changes);
            } else if (resource.equals(ConfigResource.broker(broker))) {
                after = before.with(Source.DYNAMIC_BROKER_CONFIG, changes);
            }
            return after.rules().beyond(before.rules());
        };
    }
}
