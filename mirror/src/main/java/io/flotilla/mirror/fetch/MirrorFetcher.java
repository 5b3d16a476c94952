package io.flotilla.mirror.fetch;

import com.google.common.collect.Iterables;
import com.google.common.primitives.Longs;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.loop.ThrottledWarning;
import io.flotilla.mirror.fetch.PartitionCopy.Phase;
import io.flotilla.mirror.source.SourceErrors;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.MirrorRules;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.MirrorOperation;
import io.flotilla.proto.v1.MirrorTopic;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs and throttles the partitions of one mirror that this broker leads. Confined to the fetchers' loop. */
final class MirrorFetcher {
    private static final Logger LOG = LoggerFactory.getLogger(MirrorFetcher.class);
    private static final long SECOND_NANOS = 1_000_000_000L;
    private static final long TICK_NANOS = SECOND_NANOS / 10;

    /** A replaced leader that is cut off from its controller goes on answering fetches. */
    private static final long METADATA_AGE_NANOS_MAX = 30 * SECOND_NANOS;

    /** Leaves room in the queues of the partition loops. */
    private static final int LOG_CALLS_PER_TICK_MAX = 256;

    private static final int RESPONSE_BYTES_MIN = 256 << 10;
    private static final int RESPONSE_BYTES_MAX = 8 << 20;

    private final FetcherPorts ports;
    private final LeaderFinder leaders;
    private final SourceEpochs sourceEpochs;
    private final ThrottledWarning warning;
    private final Map<Endpoint, BrokerFetcher> brokers = new LinkedHashMap<>();

    /** Stopped partitions that the metadata does not show as stopped yet. */
    private final Set<PartitionCopy> unrecorded = new LinkedHashSet<>();

    private Map<PartitionId, PartitionCopy> copies = new LinkedHashMap<>();
    private Mirror mirror;
    private ControlLoop.Timer timer;
    private boolean recording;
    private long refreshedAtNanos;
    private long throttledUntilNanos;
    private long fetchedBytes;

    MirrorFetcher(FetcherPorts ports, Mirror mirror) {
        this.ports = ports;
        this.mirror = mirror;
        this.leaders = new LeaderFinder(ports);
        this.sourceEpochs = new SourceEpochs(ports);
        this.warning = new ThrottledWarning(MirrorFetcher.class, ports.clock());
        this.refreshedAtNanos = ports.clock().nanos();
        this.throttledUntilNanos = refreshedAtNanos;
        this.timer = ports.loop().after(TICK_NANOS, this::tick);
    }

    /** Other bootstrap servers may have other credentials, which must not reach the brokers that these advertised. */
    boolean hasSourceOf(@Nullable Mirror other) {
        return other != null
                && other.sourceClusterId().equals(mirror.sourceClusterId())
                && other.settings()
                        .sourceBootstrapServers()
                        .equals(mirror.settings().sourceBootstrapServers());
    }

    /** @param led the mirror's partitions that this broker leads, each with its topic */
    void update(Mirror changed, Map<PartitionId, TopicImage> led) {
        if (changed.settings().throttleBytesPerSecond() != mirror.settings().throttleBytesPerSecond()) {
            throttledUntilNanos = ports.clock().nanos();
        }
        mirror = changed;
        Map<PartitionId, PartitionCopy> previous = copies;
        copies = new LinkedHashMap<>();
        led.forEach((id, topic) -> {
            String stopped = topic.mirror().orElseThrow().stopped().get(id.partition());
            PartitionCopy copy = previous.get(id);
            if (copy == null
                    || copy.leaderEpoch
                            != topic.partitions().get(id.partition()).leaderEpoch()
                    || (stopped == null && copy.phase() == Phase.STOPPED && !unrecorded.contains(copy))) {
                copy = new PartitionCopy(this, ports, topic, id.partition());
            }
            previous.remove(id, copy);
            copies.put(id, copy);
            copy.setTopic(topic);
            if (stopped != null) {
                unrecorded.remove(copy);
                copy.markStopped(stopped);
            } else if (mirror.settings().paused()) {
                copy.restart();
            }
        });
        previous.values().forEach(PartitionCopy::restart);
        previous.values().forEach(unrecorded::remove);
    }

    private void tick() {
        long nowNanos = ports.clock().nanos();
        boolean running = !mirror.settings().paused();
        boolean findLeaders = running && leaders.isIdle();
        boolean refresh = findLeaders && nowNanos - refreshedAtNanos > METADATA_AGE_NANOS_MAX;
        int loads = 0;
        int maintained = 0;
        for (PartitionCopy copy : copies.values()) {
            if (loads < LOG_CALLS_PER_TICK_MAX && copy.maybeLoad(nowNanos, running)) {
                loads++;
            } else if (maintained < LOG_CALLS_PER_TICK_MAX && copy.maybeMaintain()) {
                maintained++;
            }
            if (refresh || (findLeaders && copy.needsLeader())) {
                leaders.add(copy);
            }
        }
        sourceEpochs.maybeReport(mirror, copies.values());
        if (findLeaders) {
            refreshedAtNanos = refresh ? nowNanos : refreshedAtNanos;
            leaders.send(mirror);
        }
        if (!recording && !unrecorded.isEmpty()) {
            recordStops();
        }
        timer = ports.loop().after(TICK_NANOS, this::tick);
    }

    private void recordStops() {
        var operation = MirrorOperation.newBuilder();
        for (PartitionCopy copy : Iterables.limit(unrecorded, MirrorRules.STOPPED_PARTITIONS_MAX)) {
            operation
                    .getStopBuilder()
                    .addPartitionsBuilder()
                    .setTopicId(Ids.bytes(copy.id.topic()))
                    .setPartition(copy.id.partition())
                    .setLeaderEpoch(copy.leaderEpoch)
                    .setReason(copy.error());
        }
        recording = true;
        var unused = submit(operation)
                .whenComplete((result, failure) -> ports.loop().after(SECOND_NANOS, () -> recording = false));
    }

    CompletionStage<?> submit(MirrorOperation.Builder operation) {
        operation.setName(mirror.name()).setSourceClusterId(mirror.sourceClusterId());
        return ports.controller()
                .administer(
                        AdministrativeOperation.newBuilder()
                                .setMirror(operation)
                                .build(),
                        CallContext.internal("mirror"));
    }

    BrokerFetcher broker(Endpoint endpoint) {
        return brokers.computeIfAbsent(endpoint, key -> new BrokerFetcher(this, ports, mirror, endpoint));
    }

    void onClosed(BrokerFetcher broker) {
        brokers.values().remove(broker);
    }

    /** The memory has room for two responses from each broker. A throttle allows a quarter of a second's bytes. */
    int responseBytes() {
        long share = Longs.constrainToRange(
                ports.memory().capacityBytes() / 2 / brokers.size(), RESPONSE_BYTES_MIN, RESPONSE_BYTES_MAX);
        long rate = mirror.settings().throttleBytesPerSecond();
        return (int) (rate == 0 ? share : Math.min(share, 1 + rate / 4 / brokers.size()));
    }

    void onFetched(long bytes) {
        fetchedBytes += bytes;
        long rate = mirror.settings().throttleBytesPerSecond();
        if (rate > 0) {
            // Up to a tick of unused time counts, since the fetch itself took some.
            throttledUntilNanos =
                    ports.clock().nanos() + Math.max(-TICK_NANOS, throttleNanos()) + bytes * SECOND_NANOS / rate;
        }
    }

    /** Positive while no fetch may be sent. */
    long throttleNanos() {
        return throttledUntilNanos - ports.clock().nanos();
    }

    String describe(Throwable failure) {
        return SourceErrors.translate(mirror.settings().sourceBootstrapServers(), failure)
                .message();
    }

    void onFailing(PartitionCopy copy) {
        warning.warn("Mirror " + mirror.name() + " is retrying " + copy.name + ": " + copy.error());
    }

    void onStopped(PartitionCopy copy) {
        LOG.warn("Mirror {} stopped copying {}: {}", mirror.name(), copy.name, copy.error());
        unrecorded.add(copy);
    }

    List<MirrorTopic> progress() {
        Map<String, MirrorTopic.Builder> topics = new LinkedHashMap<>();
        for (PartitionCopy copy : copies.values()) {
            topics.computeIfAbsent(
                            copy.name.topic(), name -> MirrorTopic.newBuilder().setName(name))
                    .addPartitions(copy.progress(mirror.settings().paused()));
        }
        return topics.values().stream().map(MirrorTopic.Builder::build).toList();
    }

    MirrorStats stats() {
        long lagOffsets = 0;
        long lagMs = 0;
        int stopped = 0;
        int failing = 0;
        int tombstoneRisk = 0;
        for (PartitionCopy copy : copies.values()) {
            tombstoneRisk += copy.risksTombstones() ? 1 : 0;
            if (copy.phase() == Phase.STOPPED) {
                stopped++;
                continue;
            }
            lagOffsets += copy.lag.offsets();
            lagMs = Math.max(lagMs, copy.lag.estimatedMs());
            failing += copy.error().isEmpty() || mirror.settings().paused() ? 0 : 1;
        }
        return new MirrorStats(mirror.name(), lagOffsets, lagMs, stopped, failing, tombstoneRisk, fetchedBytes);
    }

    void close() {
        timer.cancel();
        leaders.cancel();
        update(mirror, Map.of());
    }
}
