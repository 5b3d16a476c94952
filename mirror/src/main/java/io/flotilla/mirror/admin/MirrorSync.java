package io.flotilla.mirror.admin;

import com.google.common.collect.Maps;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Mirror;
import io.flotilla.proto.v1.MirrorFinding;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the topics, configs, offsets and ACLs of the mirrors that the metadata assigns to this broker. Each mirror has
 * one thread, so a dead source delays no other. Two brokers may briefly copy the same mirror. Thread-safe.
 */
final class MirrorSync {
    private static final Logger LOG = LoggerFactory.getLogger(MirrorSync.class);
    private static final long INTERVAL_MS = 2_000;
    private static final int PASSES_PER_RELEASE = 300;

    private final TargetCluster local;
    private final Function<String, Admin> sources;
    private final Executor threads;

    /** The findings of the last pass, for each mirror that has a thread. */
    private final Map<String, Findings> running = new ConcurrentHashMap<>();

    private volatile boolean stopped;

    MirrorSync(TargetCluster local, Function<String, Admin> sources, Executor threads) {
        this.local = local;
        this.sources = sources;
        this.threads = threads;
    }

    static List<Integer> liveBrokers(MetadataImage image) {
        return image.brokers().all().stream()
                .filter(broker -> !broker.fenced())
                .map(BrokerRegistration::brokerId)
                .toList();
    }

    void startAssigned() {
        for (Mirror mirror : local.image().mirrors().values()) {
            if (isAssigned(mirror) && running.putIfAbsent(mirror.name(), new Findings()) == null) {
                threads.execute(() -> run(mirror));
            }
        }
    }

    List<MirrorFinding> findings(String mirror) {
        return running.getOrDefault(mirror, new Findings()).list();
    }

    Map<String, Integer> blockedResources() {
        return Maps.transformValues(running, Findings::blockingCount);
    }

    void stop() {
        stopped = true;
    }

    boolean isStopped() {
        return stopped;
    }

    /** False also once the mirror's settings have changed. */
    private boolean isAssigned(Mirror mirror) {
        MetadataImage image = local.image();
        List<Integer> live = liveBrokers(image);
        return !stopped
                && !mirror.promoted()
                && !mirror.settings().paused()
                && mirror.equals(image.mirrors().get(mirror.name()))
                && !live.isEmpty()
                && live.get(Math.floorMod(mirror.name().hashCode(), live.size())) == local.self();
    }

    private void run(Mirror mirror) {
        var task = new Task(local.peers().clock(), () -> !isAssigned(mirror));
        try {
            while (isAssigned(mirror)) {
                copyUntilFailure(task, mirror);
                task.sleep(INTERVAL_MS);
            }
        } catch (FlotillaException cancelled) {
            LOG.debug("Stopped copying the metadata of mirror {}", mirror.name(), cancelled);
        }
        running.remove(mirror.name());
        startAssigned();
    }

    private void copyUntilFailure(Task task, Mirror mirror) {
        try (var source = new SourceCluster(sources, mirror.settings(), task)) {
            Map<Integer, TopicCopier.Outcome> outcomes = new HashMap<>();
            for (long number = 0; isAssigned(mirror); number++) {
                long startMs = task.nowMs();
                if (number % PASSES_PER_RELEASE == 0) {
                    outcomes.clear(); // the defaults in the controller's file change without a revision
                }
                source.requireSourceOf(mirror);
                var pass = new TopicCopier(task, local, source, mirror, new Findings());
                Set<String> topics = pass.copy(name -> true, outcomes).keySet();
                pass.findings().attempt("ACLs", () -> AclCopier.copy(pass));
                new OffsetCopier(pass, topics).copy(number % PASSES_PER_RELEASE == 0);
                publish(mirror, pass.findings());
                task.sleep(Math.max(INTERVAL_MS, task.nowMs() - startMs)); // a large source is read half of the time
            }
        } catch (RuntimeException e) { // no response of a source may stop this broker
            LOG.debug("A pass of mirror {} failed", mirror.name(), e);
            var findings = new Findings();
            findings.blocking(
                    "topics and offsets",
                    e instanceof FlotillaException known ? known.error().message() : e.toString(),
                    "the mirror retries");
            publish(mirror, findings);
        }
    }

    private void publish(Mirror mirror, Findings findings) {
        if (!isAssigned(mirror)) {
            return;
        }
        Findings before = Objects.requireNonNull(running.put(mirror.name(), findings));
        if (findings.isBlocked() && !before.isBlocked()) {
            LOG.warn("Mirror {} cannot copy {}", mirror.name(), findings.summary());
        } else if (before.isBlocked() && !findings.isBlocked()) {
            LOG.info("Mirror {} copies all topics and offsets again", mirror.name());
        }
    }
}
