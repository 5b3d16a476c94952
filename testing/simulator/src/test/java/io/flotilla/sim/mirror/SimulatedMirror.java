package io.flotilla.sim.mirror;

import static io.flotilla.sim.mirror.MirroredTopic.id;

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
import io.flotilla.sim.source.SourceGroup;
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
 * runs truncates partition 1. A local producer and consumer use the topic throughout. The source's groups commit, are
 * reset and are deleted. Three runs in four begin the {@link Cutover} during the faults.
 */
public final class SimulatedMirror implements MirrorLoad {
    private final ClientContext context;
    private final ClusterView cluster;
    private final ModelSource source;
    private final MirrorOperator operator;
    private final Random random;
    private final SimulatedProducer producer;
    private final SimulatedConsumer consumer;
    private final MirroredTopic copy;
    private final MirrorOffsets offsets;
    private final PromotionVerified promotions;
    private final Cutover cutover;

    /** The partitions that may stop, because one side has lost records. */
    private final Set<Integer> mayStop = new TreeSet<>();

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
        this.copy = new MirroredTopic(cluster);
        this.offsets = new MirrorOffsets(cluster, source, copy);
        this.promotions = new PromotionVerified(cluster, source, copy, offsets);
        this.cutover = new Cutover(context, cluster, source, copy, promotions, () -> writing = false);
        this.truncationNanos = random.nextBoolean() ? Long.MAX_VALUE : random.nextLong(10, 50) * World.SECOND;
        this.producer = new SimulatedProducer(context, ModelSource.HOST + 1);
        this.consumer = new SimulatedConsumer(context, ModelSource.HOST + 2);
        producer.slowDown();
        source.partitions().forEach(log -> log.append(20, 0, false));
        deleteHead(random.nextInt(21));
        write();
        consume();
        operate();
    }

    @Override
    public IntStream hosts() {
        return IntStream.rangeClosed(ModelSource.HOST, Cutover.HOST);
    }

    @Override
    public List<Predicate> invariants() {
        return List.of(new MirrorPrefix(source), offsets, promotions);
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

    private void consume() {
        if (!writing) {
            return;
        }
        SourceGroup group = source.groups().get(random.nextInt(source.groups().size()));
        int partition = random.nextInt(2);
        long end = source.partitions().get(partition).end();
        long position = Math.max(0, end - random.nextInt(10));
        int draw = random.nextInt(100);
        if (draw < 6) {
            group.delete();
        } else if (draw < 16) {
            group.commit(partition, random.nextLong(end + 1)); // a reset
        } else if (draw < 30) {
            group.setHasMembers(random.nextBoolean());
        } else if (draw < 38) {
            group.commitInTransaction(partition, position);
        } else if (draw < 55) {
            group.endTransaction(random.nextBoolean());
        } else {
            group.commit(partition, position);
        }
        context.world().at(random.nextInt(400) * World.MS, this::consume);
    }

    private void deleteHead(long offset) {
        SourceLog log = source.partitions().get(0);
        if (!copy.isPromoted()) {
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
        } else if (copy.image().isEmpty()) {
            operator.createTopic(source.partitions().size());
        } else {
            source.listTopic();
        }
        if (copy.image().isPresent() && !cluster.losses().mustKeep(id(0))) {
            mayStop.add(0);
        }
        context.world().at(300 * World.MS, this::operate);
    }

    @Override
    public void stopSource() {
        source.heal();
        writing = false;
        source.partitions().forEach(log -> log.endTransaction(true));
    }

    /** Describes one of these partitions whose offsets have not reached the source's. */
    @Override
    public Optional<String> uncopied(List<PartitionId> available) {
        if (copy.image().isEmpty()) {
            return Optional.of("the mirrored topic does not exist");
        }
        Map<Integer, String> stopped = stopped();
        return numbers(available)
                .filter(number -> !copy.isPromoted()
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
    public Supplier<Optional<String>> promote(List<Integer> brokers, boolean available) {
        cutover.finish(brokers, available);
        return cutover::unfinished;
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
                COPIED, MirroredTopic.PARTITIONS.stream().flatMap(copy::batches).count());
        count.accept(OFFSETS_COPIED, offsets.copied());
        promotions.count(count);
        count.accept("mirror: records read", consumer.read());
        count.accept("mirror: local writes failed", producer.failed());
        count.accept(
                "mirror: truncations of the source",
                source.partitions().get(1).versions().size() - 1L);
    }

    private Map<Integer, String> stopped() {
        return copy.image().flatMap(TopicImage::mirror).orElseThrow().stopped();
    }

    private static Stream<Integer> numbers(List<PartitionId> partitions) {
        return Stream.of(0, 1).filter(number -> partitions.contains(id(number)));
    }

    private static PartitionName name(int number) {
        return new PartitionName(ModelSource.TOPIC, number);
    }
}
