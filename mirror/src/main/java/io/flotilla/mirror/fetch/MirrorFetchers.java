package io.flotilla.mirror.fetch;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataListener;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.MirrorLog;
import io.flotilla.proto.v1.MirrorTopic;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/** Runs a fetcher for each mirror of which this broker leads a partition. Idle without mirrors. Thread-safe. */
public final class MirrorFetchers implements MetadataListener {
    private static final long STATS_INTERVAL_NANOS = 1_000_000_000L;

    private final int nodeId;
    private final FetcherPorts ports;
    private final AtomicBoolean updateScheduled = new AtomicBoolean();
    private volatile List<MirrorStats> stats = List.of();
    private volatile boolean used;
    private volatile boolean stopped;

    // The following fields are confined to the loop.
    private final Map<String, MirrorFetcher> fetchers = new TreeMap<>();
    private final Map<String, ReservedTopics> reserved = new TreeMap<>();
    private ControlLoop.Timer statsTimer = ControlLoop.Timer.NONE;

    /** Register it after the listener that updates the image of {@code ports}. */
    public MirrorFetchers(int nodeId, FetcherPorts ports) {
        this.nodeId = nodeId;
        this.ports = ports;
    }

    @Override
    public void onChange(MetadataChange change) {
        if ((!change.before().mirrors().isEmpty() || !change.after().mirrors().isEmpty())
                && !updateScheduled.getAndSet(true)) {
            used = true;
            ports.loop().execute(this::update);
        }
    }

    private void update() {
        updateScheduled.set(false);
        MetadataImage image = stopped ? MetadataImage.EMPTY : ports.image().get();
        reserved.keySet().retainAll(image.mirrors().keySet());
        Map<String, Map<PartitionId, TopicImage>> led = new TreeMap<>();
        for (TopicImage topic : image.topics().byName().values()) {
            for (int i = 0; topic.isMirrored() && i < topic.partitions().size(); i++) {
                if (topic.partitions().get(i).leader() == nodeId) {
                    led.computeIfAbsent(topic.mirror().orElseThrow().mirror(), name -> new LinkedHashMap<>())
                            .put(new PartitionId(topic.id(), i), topic);
                }
            }
        }
        new TreeMap<>(fetchers).forEach((name, fetcher) -> {
            if (!led.containsKey(name) || !fetcher.hasSourceOf(image.mirrors().get(name))) {
                fetcher.close();
                fetchers.remove(name);
            }
        });
        image.mirrors().forEach((name, mirror) -> {
            if (led.containsKey(name)) {
                fetchers.computeIfAbsent(name, key -> new MirrorFetcher(ports, mirror))
                        .update(mirror, led.get(name));
            }
        });
        publishStats();
    }

    private void publishStats() {
        stats = fetchers.values().stream().map(MirrorFetcher::stats).toList();
        statsTimer.cancel();
        if (!fetchers.isEmpty()) {
            statsTimer = ports.loop().after(STATS_INTERVAL_NANOS, this::publishStats);
        }
    }

    /** Up to a second old. */
    public List<MirrorStats> stats() {
        return stats;
    }

    /** The mirror's partitions that this broker leads. Of each topic, only the name and the partitions are set. */
    public CompletableFuture<List<MirrorTopic>> progress(String mirror) {
        return CompletableFuture.supplyAsync(
                () -> fetchers.containsKey(mirror) ? fetchers.get(mirror).progress() : List.of(), ports.loop());
    }

    /** The mirror's logs that this broker leads, also of promoted topics. Omits those that it cannot read in 2 s. */
    public CompletableFuture<List<MirrorLog>> logs(String mirror) {
        return stopped
                ? CompletableFuture.completedFuture(List.of())
                : CompletableFuture.completedFuture(new DescribeLogs(ports))
                        .thenComposeAsync(request -> request.start(mirror, nodeId), ports.loop());
    }

    /** Returns those of the missing topics that no mirror is going to copy. May wait some seconds for the sources. */
    public CompletableFuture<List<String>> unreserved(List<String> topics) {
        var result = CompletableFuture.completedFuture(topics);
        for (Mirror mirror : ports.image().get().mirrors().values()) {
            if (!mirror.promoted()) {
                result = result.thenComposeAsync(names -> reservedBy(mirror).filter(names), ports.loop());
            }
        }
        return result;
    }

    private ReservedTopics reservedBy(Mirror mirror) {
        return reserved.compute(
                mirror.name(),
                (name, known) ->
                        known != null && known.mirror.equals(mirror) ? known : new ReservedTopics(ports, mirror));
    }

    /** Completes once the connections are closing, and nothing more is appended. */
    public CompletableFuture<Void> stop() {
        stopped = true;
        return used ? CompletableFuture.runAsync(this::update, ports.loop()) : CompletableFuture.completedFuture(null);
    }
}
