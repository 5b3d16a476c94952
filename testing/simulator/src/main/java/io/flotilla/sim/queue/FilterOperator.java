package io.flotilla.sim.queue;

import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.v1.DescribeShareGroupRequest;
import io.flotilla.proto.v1.DescribeShareGroupResponse;
import io.flotilla.proto.v1.RegisterSchemaRequest;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaServiceGrpc;
import io.flotilla.proto.v1.ShareGroupsServiceGrpc;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.client.Operator;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.rpc.BrokerCalls;
import io.flotilla.sim.rpc.StubClient;
import io.flotilla.sim.world.World;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Creates the topic of orders and registers their schema. During the faults it sets, changes and removes the groups'
 * filters, changes the ordering and the delay of the groups without steady workers, and gives the others outages, in
 * some of which it pauses them. Afterwards it gives each a filter, and describes those that have no worker.
 */
final class FilterOperator {
    static final String RETAINED_FOR = "retention.share.groups";

    private static final long STEP_NANOS = 500 * World.MS;

    private final QueueChecker checker;
    private final DeliveredOrSkipped orders;
    private final Operator operator;
    private final StubClient client;
    private final Random random;
    private final BrokerCalls calls;
    private final boolean retained;
    private final List<BoundQueue> boundQueues;

    /** By group, how its last description differs from the committed state, until one agrees. */
    private final Map<String, String> differences = new TreeMap<>();

    private boolean started;
    private boolean healed;
    private boolean counting;
    private boolean draining;

    /** The part of a description that is compared. */
    private record Counts(int partition, long depth, long skipped, long lost) {}

    FilterOperator(ClientContext context, QueueChecker checker, Operator operator, int host) {
        this.checker = checker;
        this.orders = checker.orders.orElseThrow();
        this.operator = operator;
        this.client = new StubClient(context.wire(), context.bootstrap(), host, "filter operator");
        this.random = client.random();
        this.calls =
                new BrokerCalls(context.wire(), context.bootstrap(), client.process(), random, any -> Optional.empty());
        // A group without a dead-letter topic can drop records only in a topic that is not retained for it.
        this.retained = random.nextInt(checker.groups.get(0).deadLetters() ? 10 : 3) > 0;
        this.boundQueues = checker.groups.stream()
                .filter(GroupPlan::isBound)
                .map(group -> new BoundQueue(checker, group, calls, random))
                .toList();
        operator.want(TopicPlan.orders(context.names().size()));
        if (retained) {
            operator.override(TopicPlan.ORDERS, retention());
        }
        plainGroups().skip(1).forEach(group -> differences.put(group.name(), "there is no description"));
        client.process().every(STEP_NANOS, this::step);
    }

    private Stream<GroupPlan> plainGroups() {
        return checker.groups.stream().filter(group -> !group.isBound());
    }

    private String plainNames() {
        return plainGroups().map(GroupPlan::name).collect(Collectors.joining(","));
    }

    /** Whether CreateQueue has succeeded for the group, if it is a bound queue's. */
    boolean exists(GroupPlan group) {
        return boundQueues.stream().noneMatch(queue -> queue.group.equals(group) && !queue.isCreated());
    }

    private Map<String, String> retention() {
        return new TreeMap<>(Map.of(
                RETAINED_FOR,
                plainNames(),
                "retention.bytes",
                "8192",
                "segment.ms",
                "4000",
                "cleanup.policy",
                random.nextInt(5) == 0 ? "compact,delete" : "delete",
                "min.cleanable.dirty.ratio",
                "0.1"));
    }

    void heal() {
        healed = true;
    }

    /** From now on it redrives the bound queues, and no record stays unreadable in a group that is redriven. */
    void drain() {
        draining = true;
    }

    /** Starts to describe the groups. Empty once each has had a true description, and each queue exists. */
    Optional<String> uncounted() {
        counting = true;
        return differences.entrySet().stream()
                .filter(entry -> isComparable(entry.getKey()))
                .map(entry -> "group " + entry.getKey() + " has no worker, and " + entry.getValue())
                .findFirst()
                .or(() -> boundQueues.stream()
                        .flatMap(queue -> queue.uncreated().stream())
                        .findFirst());
    }

    /** Nothing sweeps a topic for a group that has never read it, unless it is retained for that group. */
    private boolean isComparable(String group) {
        return queues(group).stream().allMatch(checker.logs::isIntact)
                && (retained || queues(group).stream().anyMatch(queue -> queue.stateEpoch() > 0));
    }

    private List<SharePartitionHistory> queues(String group) {
        return checker.queues(group, TopicPlan.ORDERS);
    }

    void kill() {
        client.kill();
    }

    private void step() {
        MetadataImage image = checker.logs.committed.image();
        // The controller refuses a filter until the upgrade.
        started |= plainGroups().allMatch(group -> image.groupConfigs().containsKey(group.name()));
        for (GroupPlan group : started ? checker.groups : List.<GroupPlan>of()) {
            if (exists(group)) {
                step(group, image.groupOverrides(group.name()));
            }
        }
        if (image.topics().named(TopicPlan.ORDERS).isPresent()) {
            operator.stopOverriding(TopicPlan.ORDERS, RETAINED_FOR); // the controller adds the bound queues
            boundQueues.forEach(queue -> queue.step(healed, draining));
            if (retained && !healed && !boundQueues.isEmpty() && random.nextInt(30) == 0) {
                operator.configureTopic(TopicPlan.ORDERS, RETAINED_FOR, plainNames()); // must unbind no queue
            }
        }
        if (orders.schemaId == 0 && !healed) {
            register();
        }
        if (counting) {
            differences.keySet().forEach(this::describe);
        }
    }

    private void step(GroupPlan group, Map<String, String> configs) {
        String filter = configs.getOrDefault(OrderFilter.KEY, "");
        if (PauseHolds.isPaused(configs) && (healed || !checker.outages.contains(group.name()))) {
            set(group, PauseHolds.KEY, "false");
        } else if (draining && (group.isBound() || !group.deadLetters()) && filter.contains("$value")) {
            set(group, OrderFilter.KEY, OrderFilter.BY_HEADER.text());
        } else if (filter.isEmpty() && (healed || random.nextInt(4) == 0)) {
            set(group, OrderFilter.KEY, OrderFilter.drawn(random).text());
        } else if (!healed) {
            disturb(group, random.nextInt(60));
        }
    }

    private void disturb(GroupPlan group, int kind) {
        boolean steady = group.isBound() || group.equals(checker.groups.get(0));
        if (kind < 4) {
            set(group, OrderFilter.KEY, OrderFilter.drawn(random).text());
        } else if (kind == 4) {
            client.process().world().trace().say("filter operator", "removes the filter of %s", group.name());
            operator.resetGroupConfig(group.name(), OrderFilter.KEY);
        } else if (kind < 8 && !steady) {
            set(group, GroupPlan.ORDERING, random.nextBoolean() ? "key" : "none");
        } else if (kind < 11 && !steady) {
            set(group, GroupPlan.DELAY, Integer.toString(random.nextInt(3) * 1_000));
        } else if (kind < 8 && checker.outages.add(group.name())) {
            client.process().world().trace().say("filter operator", "starts an outage of %s", group.name());
            client.process().at(random.nextLong(4, 12) * World.SECOND, () -> checker.outages.remove(group.name()));
            if (random.nextInt(3) > 0) {
                client.within(3_000, () -> set(group, PauseHolds.KEY, "true"));
            }
        }
    }

    private void set(GroupPlan group, String key, String value) {
        client.process().world().trace().say("filter operator", "sets %s of %s to %s", key, group.name(), value);
        operator.configureGroup(group.name(), Map.of(key, value));
    }

    private void register() {
        var request = RegisterSchemaRequest.newBuilder()
                .setSubject(TopicPlan.ORDERS + "-value")
                .setSchema(Schema.newBuilder().setText(Order.SCHEMA))
                .build();
        calls.rpc(Optional.empty(), SchemaServiceGrpc.getRegisterSchemaMethod(), request)
                .send(response -> orders.schemaId = response.getVersion().getId(), error -> {});
    }

    private void describe(String group) {
        var request = DescribeShareGroupRequest.newBuilder().setGroup(group).build();
        calls.rpc(Optional.empty(), ShareGroupsServiceGrpc.getDescribeShareGroupMethod(), request)
                .send(response -> compare(group, response), error -> differences.replace(group, error.toString()));
    }

    /** The true depth is the number of selected records, which {@link DeliveredOrSkipped} has checked one by one. */
    private void compare(String group, DescribeShareGroupResponse response) {
        List<Counts> reported = response.getPartitionsList().stream()
                .map(each -> new Counts(
                        each.getPartition(), each.hasDepth() ? each.getDepth() : -1, each.getSkipped(), each.getLost()))
                .toList();
        List<Counts> expected = queues(group).stream()
                .map(queue -> new Counts(
                        queue.partition.partition(),
                        queue.unfinished().size(),
                        queue.progress().getSkipped(),
                        0))
                .toList();
        boolean scanned = queues(group).stream()
                .allMatch(queue ->
                        queue.nextOffset() == checker.logs.history(queue).trueHighWatermark());
        if (!scanned || !reported.equals(expected)) {
            differences.replace(group, "reports " + reported + " while its scans have found " + expected);
        } else if (differences.remove(group) != null) {
            checker.count("depths compared without a worker");
        }
    }
}
