package io.flotilla.sim.remote;

import io.flotilla.client.internal.fetch.FetchTransport.OffsetQuestion;
import io.flotilla.client.internal.fetch.FetchTransport.OffsetSpec;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.RunObserver;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.client.Operator;
import io.flotilla.sim.client.SimulatedConsumer;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.invariant.Predicate;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/** Tiers the topics that are not compacted, and runs a consumer that looks up offsets and often starts again. */
public final class RemoteLoad implements RunObserver, Predicate {
    private static final long STEP_NANOS = 500 * World.MS;

    private final ClientContext context;
    private final RemoteChecker checker;
    private final ClusterView cluster;
    private final Operator operator;
    private final Random random;
    private final SimulatedConsumer consumer;
    private final Map<String, TieringPlan> plans = new TreeMap<>();
    private final Map<PartitionId, Long> positions = new TreeMap<>();
    private boolean healed;

    public RemoteLoad(ClientContext context, RemoteChecker checker, Operator operator, int host) {
        this.context = context;
        this.checker = checker;
        this.cluster = checker.cluster;
        this.operator = operator;
        this.random = context.world().random("remote load");
        this.consumer = new SimulatedConsumer(context.of(tiered(), this), host);
        tiered().forEach(name -> plans.put(name.topic(), TieringPlan.of(context.world(), name.topic())));
        context.world().at(STEP_NANOS, this::step);
    }

    private List<PartitionName> tiered() {
        return context.names().stream()
                .filter(name -> !TopicPlan.isCompacted(name.topic()))
                .toList();
    }

    @Override
    public String name() {
        return "RemoteRead";
    }

    public RemoteChecker checker() {
        return checker;
    }

    /** A fault, and the invariant that goes with it. */
    public Predicate lostObjects() {
        return new LostObjectsStayLocal(checker, context.world());
    }

    /** Ends total retention, so that the final records stay readable. */
    public void heal() {
        healed = true;
    }

    private void step() {
        plans.forEach((topic, plan) -> {
            long nanos = cluster.nowNanos() - plan.startNanos();
            if (nanos >= 0 && !cluster.controller().image().remote().current().isEmpty()) {
                boolean disabled = plan.toggles() && !healed && nanos / World.SECOND % 25 >= 22;
                operator.override(topic, plan.configs(!disabled, !healed));
            }
        });
        PartitionName name = tiered().get(random.nextInt(tiered().size()));
        switch (random.nextInt(healed ? 24 : 6)) {
            case 0 -> consumer.rewind(name);
            case 1 -> findEarliest(name);
            case 2 -> findTime(name, OsProcess.WALL_MS + random.nextLong(cluster.nowNanos() / World.MS));
            default -> {}
        }
        context.world().at(STEP_NANOS, this::step);
    }

    private void findEarliest(PartitionName name) {
        consumer.find(name, new OffsetQuestion(OffsetSpec.EARLIEST, 0), (partition, offset) -> {
            long start = cluster.histories().of(partition).logStart();
            check(
                    offset >= 0 && offset <= start,
                    "the earliest offset of %s is %d, but it must keep all from %d",
                    partition,
                    offset,
                    start);
        });
    }

    private void findTime(PartitionName name, long timeMs) {
        consumer.find(name, new OffsetQuestion(OffsetSpec.TIMESTAMP, timeMs), (partition, offset) -> {
            PartitionHistory history = cluster.histories().of(partition);
            if (checker.isLossless(partition) && offset > history.logStart()) {
                checker.bucket.count("time lookups checked");
                for (StoredBatch batch :
                        history.committed().subMap(history.logStart(), offset).values()) {
                    check(
                            batch.view().maxTimestampMs() < timeMs
                                    || batch.nextOffset() > offset
                                    || batch.isMarker()
                                    || batch.isTransactional(),
                            "the lookup of time %d in %s returns offset %d, and skips %s",
                            timeMs,
                            partition,
                            offset,
                            batch);
                }
            }
        });
    }

    @Override
    public void served(PartitionId partition, int server, long offset, long value, long highWatermark) {
        advance(partition, offset, offset + 1);
        context.checks().observer().served(partition, server, offset, value, highWatermark);
    }

    @Override
    public void skipped(PartitionId partition, int server, long from, long to) {
        advance(partition, from, to);
        context.checks().observer().skipped(partition, server, from, to);
    }

    @Override
    public void outOfRange(PartitionId partition, int server, long position) {
        context.checks().observer().outOfRange(partition, server, position);
    }

    private void advance(PartitionId partition, long from, long to) {
        long due = Math.max(
                positions.getOrDefault(partition, 0L),
                cluster.histories().of(partition).logStart());
        check(from <= due, "a consumer of %s received offset %d, expected at most %d", partition, from, due);
        positions.put(partition, to);
    }
}
