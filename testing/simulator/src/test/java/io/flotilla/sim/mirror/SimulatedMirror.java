package io.flotilla.sim.mirror;

import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.TopicImage;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.client.Operator;
import io.flotilla.sim.client.SimulatedConsumer;
import io.flotilla.sim.client.SimulatedProducer;
import io.flotilla.sim.invariant.Predicate;
import io.flotilla.sim.node.Environment;
import io.flotilla.sim.run.MirrorFactory;
import io.flotilla.sim.run.MirrorLoad;
import io.flotilla.sim.source.ModelSource;
import io.flotilla.sim.source.SourceLog;
import io.flotilla.sim.world.World;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Writes to the model source, and operates its mirror. The source deletes the head of partition 0, and in half of the
 * runs truncates partition 1. A local producer and consumer use the topic throughout. Half of the runs promote it
 * during the faults.
 */
public final class SimulatedMirror implements MirrorLoad {
    private final ClientContext context;
    private final ClusterView cluster;
    private final ModelSource source;
    private final MirrorOperator operator;
    private final Random random;
    private final SimulatedProducer producer;
    private final SimulatedConsumer consumer;

    /** The partitions that may stop, because one side has lost records. */
    private final Set<Integer> mayStop = new TreeSet<>();

    private long promotionNanos;
    private long truncationNanos;
    private long pausedUntilNanos;
    private boolean writing = true;

    /** Registered in META-INF/services. */
    public static final class Factory implements MirrorFactory {
        @Override
        public MirrorLoad create(ClientContext context, ClusterView cluster, Environment env, Operator operator) {
            return new SimulatedMirror(context, cluster, ModelSource.install(env), operator);
        }
    }

    private SimulatedMirror(ClientContext all, ClusterView cluster, ModelSource source, Operator operator) {
        this.context = all.of(List.of(name(0), name(1)), all.checks().observer());
        this.cluster = cluster;
        this.source = source;
        this.operator = new MirrorOperator(operator);
        this.random = context.world().random("mirror");
        this.promotionNanos = random.nextBoolean() ? Long.MAX_VALUE : random.nextLong(25, 60) * World.SECOND;
        this.truncationNanos = random.nextBoolean() ? Long.MAX_VALUE : random.nextLong(10, 50) * World.SECOND;
        this.producer = new SimulatedProducer(context, ModelSource.HOST + 1);
        this.consumer = new SimulatedConsumer(context, ModelSource.HOST + 2);
        producer.slowDown();
        source.partitions().forEach(log -> log.append(20, 0, false));
        deleteHead(random.nextInt(21));
        write();
        operate();
    }

    @Override
    public IntStream hosts() {
        return IntStream.rangeClosed(ModelSource.HOST, ModelSource.HOST + 2);
    }

    @Override
    public Predicate invariant() {
        return new MirrorPrefix(source);
    }

    private void write() {
        if (!writing) {
            return;
        }
        SourceLog log = source.partitions().get(random.nextInt(2));
        int draw = random.nextInt(100);
        if (draw < 2) {
            log.electLeader();
        } else if (draw < 4) {
            deleteHead(cluster.histories().of(id(0)).trueHighWatermark() - random.nextInt(3) * 20L);
        } else if (draw < 30) {
            log.endTransaction(random.nextBoolean());
        } else {
            log.append(1 + random.nextInt(4), random.nextInt(8) == 0 ? 2 : 0, random.nextInt(3) == 0);
        }
        if (cluster.nowNanos() >= truncationNanos) {
            truncationNanos = Long.MAX_VALUE;
            mayStop.add(1);
            SourceLog truncated = source.partitions().get(1);
            truncated.truncate(truncated.end() - random.nextInt(20));
            truncated.append(1 + random.nextInt(50), 0, false);
        }
        context.world().at(random.nextInt(300) * World.MS, this::write);
    }

    private void deleteHead(long offset) {
        SourceLog log = source.partitions().get(0);
        if (!isPromoted()) {
            log.deleteBelow(offset);
            context.checks().observer().deleting(id(0), log.start());
        }
    }

    private void operate() {
        Mirror mirror = cluster.controller().image().mirrors().get(MirrorOperator.NAME);
        long nowNanos = cluster.nowNanos();
        if (writing && random.nextInt(100) == 0) {
            pausedUntilNanos = nowNanos + random.nextInt(3_000) * World.MS;
        }
        if (mirror == null) {
            operator.create();
        } else if (mirror.settings().paused() != (nowNanos < pausedUntilNanos)) {
            operator.setPaused(nowNanos < pausedUntilNanos);
        } else if (topic().isEmpty()) {
            operator.createTopic(source.partitions().size());
        } else if (nowNanos >= promotionNanos && !isPromoted()) {
            operator.forcePromotion();
        }
        if (topic().isPresent() && !cluster.losses().mustKeep(id(0))) {
            mayStop.add(0);
        }
        context.world().at(300 * World.MS, this::operate);
    }

    @Override
    public void stopSource() {
        writing = false;
        source.partitions().forEach(log -> log.endTransaction(true));
    }

    /** Describes one of these partitions whose offsets have not reached the source's. */
    @Override
    public Optional<String> uncopied(List<PartitionId> available) {
        if (topic().isEmpty()) {
            return Optional.of("the mirrored topic does not exist");
        }
        Map<Integer, String> stopped = stopped();
        return numbers(available)
                .filter(number -> !isPromoted()
                        && !(mayStop.contains(number) && stopped.containsKey(number))
                        && !isCopied(number))
                .map(number -> name(number) + " is not copied up to offset "
                        + source.partitions().get(number).end() + "; stopped: " + stopped)
                .findFirst();
    }

    private boolean isCopied(int number) {
        SourceLog log = source.partitions().get(number);
        return cluster.replicas(id(number)).stream()
                .filter(ReplicaView::leadsByController)
                .flatMap(leader -> leader.status().stream())
                .anyMatch(status -> status.highWatermark() == log.end() && status.logStart() == log.start());
    }

    @Override
    public void promote() {
        promotionNanos = 0;
    }

    @Override
    public boolean isPromoted() {
        return topic().filter(topic -> !topic.isMirrored()).isPresent();
    }

    /** Returns a description of a record that is still unacknowledged. */
    @Override
    public Supplier<Optional<String>> writeFinalRecords(List<PartitionId> available) {
        producer.writeFinalRecords(numbers(available).map(SimulatedMirror::name).toList());
        return producer::unacknowledged;
    }

    @Override
    public void count(BiConsumer<String, Long> count) {
        count.accept(
                COPIED,
                Stream.of(id(0), id(1))
                        .flatMap(id -> cluster.histories().of(id).committed().values().stream())
                        .filter(batch -> batch.producerId() < 0)
                        .count());
        count.accept("mirror: records read", consumer.read());
        count.accept("mirror: local writes failed", producer.failed());
        count.accept(
                "mirror: truncations of the source",
                source.partitions().get(1).versions().size() - 1L);
    }

    private Map<Integer, String> stopped() {
        return topic().flatMap(TopicImage::mirror).orElseThrow().stopped();
    }

    private Optional<TopicImage> topic() {
        return cluster.controller().image().topics().withId(MirrorOperator.TOPIC_ID);
    }

    private static Stream<Integer> numbers(List<PartitionId> partitions) {
        return Stream.of(0, 1).filter(number -> partitions.contains(id(number)));
    }

    private static PartitionId id(int number) {
        return new PartitionId(MirrorOperator.TOPIC_ID, number);
    }

    private static PartitionName name(int number) {
        return new PartitionName(ModelSource.TOPIC, number);
    }
}
