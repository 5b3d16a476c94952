package io.flotilla.sim.queue;

import io.flotilla.model.id.PartitionId;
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

/**
 * Creates the topic of orders and registers their schema. During the faults it sets, changes and removes the groups'
 * filters, and changes the ordering and the delay of all groups but the first. Afterwards it gives each a filter, and
 * describes those that have no worker.
 */
final class FilterOperator {
    private static final long STEP_NANOS = 500 * World.MS;

    private final QueueChecker checker;
    private final DeliveredOrSkipped orders;
    private final Operator operator;
    private final StubClient client;
    private final Random random;
    private final BrokerCalls calls;
    private final boolean retained;

    /** By group, how its last description differs from the committed state, until one agrees. */
    private final Map<String, String> differences = new TreeMap<>();

    private boolean started;
    private boolean healed;
    private boolean counting;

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
        this.retained = random.nextInt(5) > 0;
        operator.want(TopicPlan.orders(context.names().size()));
        if (retained) {
            operator.override(TopicPlan.ORDERS, retention());
        }
        checker.groups.stream().skip(1).forEach(group -> differences.put(group.name(), "there is no description"));
        client.process().every(STEP_NANOS, this::step);
    }

    private Map<String, String> retention() {
        return new TreeMap<>(Map.of(
                "retention.share.groups",
                checker.groups.stream().map(GroupPlan::name).collect(Collectors.joining(",")),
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

    /** Starts to describe the groups. Empty once each has had a true description. */
    Optional<String> uncounted() {
        counting = true;
        return differences.entrySet().stream()
                .filter(entry -> isComparable(entry.getKey()))
                .map(entry -> "group " + entry.getKey() + " has no worker, and " + entry.getValue())
                .findFirst();
    }

    /** Nothing sweeps a topic for a group that has never read it, unless it is retained for that group. */
    private boolean isComparable(String group) {
        return queues(group).stream().allMatch(checker.logs::isIntact)
                && (retained || queues(group).stream().anyMatch(queue -> queue.stateEpoch() > 0));
    }

    private List<SharePartitionHistory> queues(String group) {
        List<PartitionId> partitions = checker.logs.partitions(TopicPlan.ORDERS);
        return partitions.stream().map(id -> checker.queue(group, id)).toList();
    }

    void kill() {
        client.kill();
    }

    private void step() {
        MetadataImage image = checker.logs.committed.image();
        // The controller refuses a filter until the upgrade.
        started |=
                checker.groups.stream().allMatch(group -> image.groupConfigs().containsKey(group.name()));
        for (GroupPlan group : started ? checker.groups : List.<GroupPlan>of()) {
            boolean unfiltered = image.groupOverrides(group.name())
                    .getOrDefault(OrderFilter.KEY, "")
                    .isEmpty();
            if (unfiltered && (healed || random.nextInt(4) == 0)) {
                set(group, OrderFilter.KEY, OrderFilter.drawn(random).text());
            } else if (!healed) {
                disturb(group, random.nextInt(60));
            }
        }
        if (orders.schemaId == 0 && !healed) {
            register();
        }
        if (counting) {
            differences.keySet().forEach(this::describe);
        }
    }

    private void disturb(GroupPlan group, int kind) {
        boolean first = group.equals(checker.groups.get(0));
        if (kind < 4) {
            set(group, OrderFilter.KEY, OrderFilter.drawn(random).text());
        } else if (kind == 4) {
            client.process().world().trace().say("filter operator", "removes the filter of %s", group.name());
            operator.resetGroupConfig(group.name(), OrderFilter.KEY);
        } else if (kind < 8 && !first) {
            set(group, GroupPlan.ORDERING, random.nextBoolean() ? "key" : "none");
        } else if (kind < 11 && !first) {
            set(group, GroupPlan.DELAY, Integer.toString(random.nextInt(3) * 1_000));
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
