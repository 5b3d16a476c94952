package io.flotilla.sim.queue;

import com.google.protobuf.TextFormat;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.PartitionState;
import io.flotilla.proto.internal.v1.ShareState;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.NodeView;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.client.Operator;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The share groups of a run, which read all topics. Each has two gRPC workers and a Kafka member, which are killed or
 * paused until the faults are healed. The first group also has a stuck worker. In a run with a queue, its group is the
 * only one. In a run with filters, only the first group has these workers, and a bound queue has one; see
 * {@link GroupPlan#filtered}.
 */
public final class Queues {
    /** Name of the count of confirmed ACCEPTs that were checked against the committed state. */
    public static final String ACCEPTED = "queues: accepted";

    /** The longest time for which a lock outlasts its dead holder's last renewal. */
    public static final long LOCK_NANOS_MAX = (StuckWorker.LOCK_MS + GroupPlan.BACKOFF_MS_MAX) * World.MS;

    private static final int OPERATOR_HOST = 599;
    private static final int PRODUCER_HOST = 600;
    private static final int STUCK_HOST = 601;
    private static final long SETUP_NANOS = 300 * World.MS;
    private static final int LIFE_MS_MAX = 40_000;

    private final ClientContext context;
    private final QueueChecker checker;
    private final ClusterView cluster;
    private final Operator operator;
    private final Random random;
    private final JobProducer producer;
    private final Optional<QueueOperator> queueOperator;
    private final Optional<FilterOperator> filterOperator;
    private final RedriveOperator redriveOperator;
    private final List<WorkerProcess> processes = new ArrayList<>();
    private Optional<StuckWorker> stuck = Optional.empty();
    private boolean healed;
    private boolean killed;

    public Queues(ClientContext context, QueueChecker checker, ClusterView cluster, Operator operator) {
        this.context = context;
        this.checker = checker;
        this.cluster = cluster;
        this.operator = operator;
        this.random = context.world().random("workers");
        this.producer = new JobProducer(context, checker, PRODUCER_HOST);
        this.queueOperator = checker.groups.get(0).isOfQueue()
                ? Optional.of(new QueueOperator(context, checker, operator, OPERATOR_HOST))
                : Optional.empty();
        this.filterOperator = checker.orders.map(any -> new FilterOperator(context, checker, operator, OPERATOR_HOST));
        this.redriveOperator = new RedriveOperator(context, checker, OPERATOR_HOST);
        context.world().at(SETUP_NANOS, this::configure);
    }

    /** Starts the workers once every running broker has the groups' configs. */
    private void configure() {
        List<GroupPlan> missing = checker.groups.stream()
                .filter(group -> !group.isBound() && !isKnownToAll(group, group.deadLetterTopic()))
                .toList();
        if (!missing.isEmpty()) {
            receiveBelowLevel();
            missing.stream()
                    .filter(group -> !group.isOfQueue())
                    .forEach(group -> operator.configureGroup(group.name(), group.configs()));
            context.world().at(SETUP_NANOS, this::configure);
            return;
        }
        stuck = Optional.of(new StuckWorker(setup(checker.groups.get(0), STUCK_HOST)));
        processes.add(stuck.orElseThrow());
        int host = STUCK_HOST;
        for (GroupPlan group : filterOperator.isPresent() ? checker.groups.subList(0, 1) : checker.groups) {
            context.world().trace().say("queues", "%s", group);
            run(PollingWorker::new, group, ++host);
            run(setup -> random.nextBoolean() ? new PollingWorker(setup) : new StreamWorker(setup), group, ++host);
            run(SessionWorker::new, group, ++host);
        }
        filterOperator.ifPresent(any -> visit(checker.groups.get(1), lastHost()));
        checker.groups.stream().filter(GroupPlan::isBound).forEach(this::runOnceBound);
    }

    private boolean isKnownToAll(GroupPlan group, String topic) {
        return Stream.concat(
                        Stream.of(cluster.controller().image()),
                        cluster.nodes().stream().filter(NodeView::running).map(NodeView::applied))
                .allMatch(image -> image.groupConfigs().containsKey(group.name())
                        && image.topics().named(topic).isPresent());
    }

    private void runOnceBound(GroupPlan queue) {
        if (killed) {
            return;
        }
        if (filterOperator.orElseThrow().exists(queue) && isKnownToAll(queue, queue.name())) {
            context.world().trace().say("queues", "%s", queue);
            run(PollingWorker::new, queue, lastHost() - checker.groups.indexOf(queue));
        } else {
            context.world().at(SETUP_NANOS, () -> runOnceBound(queue));
        }
    }

    /** Gives LevelEnforced a call to check. Its topic does not exist, so it takes no record if it arrives late. */
    private void receiveBelowLevel() {
        int level = cluster.controller().image().featureLevel();
        if (level > 0 && level < FeatureRange.SHARE_GROUPS) {
            var request = ReceiveRequest.newBuilder()
                    .setGroup("early")
                    .addTopics("absent")
                    .build();
            producer.calls
                    .rpc(Optional.empty(), StreamServiceGrpc.getReceiveMethod(), request)
                    .send(response -> {}, error -> {});
        }
    }

    private WorkerProcess.Setup setup(GroupPlan group, int host) {
        return new WorkerProcess.Setup(context, checker, group, host, "worker-" + processes.size(), () -> healed);
    }

    private void run(Function<WorkerProcess.Setup, WorkerProcess> kind, GroupPlan group, int host) {
        WorkerProcess worker = kind.apply(setup(group, host));
        processes.add(worker);
        long lifeNanos = random.nextLong(LIFE_MS_MAX * World.MS);
        context.world()
                .at(
                        random.nextLong(lifeNanos + 1),
                        () -> worker.process.freeze(healed ? 0 : random.nextLong(4 * World.SECOND)));
        context.world().at(lifeNanos, () -> {
            if (!healed) {
                worker.client.kill();
                checker.count("workers killed");
                run(kind, group, host);
            }
        });
    }

    /** Runs a worker for a few seconds at a time, until the faults are healed. */
    private void visit(GroupPlan group, int host) {
        if (!healed) {
            WorkerProcess worker = new PollingWorker(setup(group, host));
            processes.add(worker);
            context.world().at(random.nextLong(8 * World.SECOND), () -> {
                worker.client.kill();
                context.world().at(random.nextLong(12 * World.SECOND), () -> visit(group, host));
            });
        }
    }

    private int lastHost() {
        return STUCK_HOST + 3 * checker.groups.size();
    }

    public IntStream hosts() {
        return IntStream.rangeClosed(
                queueOperator.isPresent() || filterOperator.isPresent() ? OPERATOR_HOST : PRODUCER_HOST, lastHost());
    }

    /** How many topics the bound queues have, once they exist. */
    public int boundQueueTopics() {
        return 2 * (int) checker.groups.stream().filter(GroupPlan::isBound).count();
    }

    /** From now on the workers live and accept every record, except for the stuck one. */
    public void heal() {
        healed = true;
        filterOperator.ifPresent(FilterOperator::heal);
        queueOperator.ifPresentOrElse(each -> each.enter(QueueOperator.Phase.IDLE), producer::kill);
    }

    /** Starts to compare the reported counts, which needs a stable cluster. Empty once that is done. */
    public Optional<String> uncounted() {
        queueOperator.ifPresent(each -> each.enter(QueueOperator.Phase.COUNTING));
        return queueOperator
                .filter(each -> each.needsComparisons() && isStateKnown())
                .map(each -> "DescribeQueue does not report the counts")
                .or(() -> filterOperator.flatMap(FilterOperator::uncounted).filter(missing -> isStateKnown()));
    }

    /** From now on every group has a worker, the queue gets no new jobs, and what has failed is redriven. */
    public void drain() {
        for (int i = 1; filterOperator.isPresent() && i < checker.groups.size(); i++) {
            if (!checker.groups.get(i).isBound()) {
                run(PollingWorker::new, checker.groups.get(i), lastHost() - i);
            }
        }
        filterOperator.ifPresent(FilterOperator::drain);
        redriveOperator.drain();
        queueOperator.ifPresent(each -> {
            producer.kill();
            each.enter(QueueOperator.Phase.DRAINING);
        });
    }

    /** The partitions that must drain. */
    public Stream<PartitionName> partitions() {
        return Stream.concat(
                context.names().stream(),
                checker.allGroups()
                        .filter(group -> group.isBound() || group.isOfLetters())
                        .map(group -> new PartitionName(group.name(), 0)));
    }

    /** Whether the groups' committed state is known. It is not if it was compacted before the history recorded it. */
    public boolean isStateKnown() {
        return checker.allGroups()
                .allMatch(group -> checker.logs
                        .statePartition(group)
                        .map(checker.logs.committed::isIntact)
                        .orElse(true));
    }

    /** Describes a record below the partition's end that a group has not finished, and that no stuck record blocks. */
    public Optional<String> undrained(PartitionId partition, long end) {
        List<GroupPlan> owners = checker.allGroups()
                .filter(group -> checker.logs.partitions(group.name()).contains(partition))
                .toList();
        for (GroupPlan group : owners.isEmpty() ? checker.groups : owners) {
            SharePartitionHistory queue = checker.queue(group.name(), partition);
            if (queue.nextOffset() < end) {
                return Optional.of(queue + " is scanned up to offset " + queue.nextOffset() + " of " + end);
            }
            for (var entry : queue.unfinished().entrySet()) {
                RecordHistory record = queue.record(entry.getKey());
                if (!isBlocked(record)) {
                    return Optional.of(record + " is unfinished: "
                            + TextFormat.printer().emittingSingleLine(true).printToString(entry.getValue()));
                }
            }
        }
        return Optional.empty();
    }

    private boolean isBlocked(RecordHistory record) {
        RecordHistory held = stuck.flatMap(StuckWorker::held)
                .map(delivery -> delivery.record)
                .orElse(null);
        if (held == null || held.queue != record.queue || held.offset > record.offset) {
            return false;
        }
        Optional<Integer> key = checker.logs.key(held);
        boolean sameKey =
                !checker.logs.isIntact(held.queue) || (key.isPresent() && key.equals(checker.logs.key(record)));
        return held == record || (held.queue.group.ordered() && sameKey);
    }

    public void onDrained() {
        checker.count("runs in which all had to drain");
    }

    /**
     * Kills all workers. The result describes the stuck worker's lock for as long as it is stored and its leader stays:
     * the leader must end it without any request.
     */
    public Supplier<Optional<String>> kill() {
        killed = true;
        processes.forEach(worker -> worker.client.kill());
        redriveOperator.kill();
        filterOperator.ifPresent(FilterOperator::kill);
        queueOperator.ifPresent(each -> {
            producer.kill();
            each.kill();
        });
        Delivery held = stuck.flatMap(StuckWorker::held).orElse(null);
        if (held == null) {
            return Optional::empty;
        }
        SharePartitionHistory queue = held.record.queue;
        Supplier<Optional<Integer>> leaderEpoch =
                () -> cluster.controller().partition(queue.partition).map(PartitionState::leaderEpoch);
        return () -> Optional.ofNullable(queue.unfinished().get(held.record.offset))
                .filter(run -> run.getState() == ShareState.SHARE_STATE_LOCKED
                        && leaderEpoch.get().equals(Optional.of(queue.leaderEpoch())))
                .map(run -> held + " is still locked, although its worker is dead");
    }

    /** Reports the activity counts by name. */
    public void count(ObjLongConsumer<String> counts) {
        checker.counts().forEach(counts::accept);
    }
}
