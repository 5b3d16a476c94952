package io.flotilla.chaos.scenario;

import static io.flotilla.chaos.fault.Target.ACTIVE_CONTROLLER;
import static io.flotilla.chaos.fault.Target.GROUP_COORDINATOR;
import static io.flotilla.chaos.fault.Target.PARTITION_LEADER;
import static io.flotilla.chaos.fault.Target.SERVING_BROKER;
import static io.flotilla.chaos.fault.Target.SHARE_COORDINATOR;
import static io.flotilla.chaos.fault.Target.TRANSACTION_COORDINATOR;

import io.flotilla.chaos.cluster.Capability;
import io.flotilla.chaos.fault.ClockJump;
import io.flotilla.chaos.fault.Corruption;
import io.flotilla.chaos.fault.Cycle;
import io.flotilla.chaos.fault.Fault;
import io.flotilla.chaos.fault.FullDisk;
import io.flotilla.chaos.fault.HungDisk;
import io.flotilla.chaos.fault.Kill;
import io.flotilla.chaos.fault.LostBroker;
import io.flotilla.chaos.fault.NetworkPartition;
import io.flotilla.chaos.fault.NetworkPartition.Shape;
import io.flotilla.chaos.fault.NoFault;
import io.flotilla.chaos.fault.Pause;
import io.flotilla.chaos.fault.PowerLoss;
import io.flotilla.chaos.fault.RandomMix;
import io.flotilla.chaos.fault.Reassignment;
import io.flotilla.chaos.fault.RollingRestart;
import io.flotilla.chaos.fault.RollingUpgrade;
import io.flotilla.chaos.fault.SlowDisks;
import io.flotilla.chaos.fault.Target;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Mop.Rule;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A named fault, with the configuration that it runs on and the evidence that it must leave in the history. */
public enum Scenario {
    KILL_LEADER("kill -9 the leader of a partition repeatedly", new Kill(PARTITION_LEADER)),
    KILL_CONTROLLER("kill -9 the active controller repeatedly", new Kill(ACTIVE_CONTROLLER)),
    KILL_COORDINATOR("kill -9 a group coordinator repeatedly", new Kill(GROUP_COORDINATOR)),
    KAFKA_CLIENTS(
            "cut a partition leader off from the other nodes, under Kafka's Java client with its defaults",
            new NetworkPartition(PARTITION_LEADER, Shape.PEERS)),
    KAFKA_KILL_LEADER(
            "kill -9 a partition leader repeatedly, under Kafka's Java client with short connect timeouts",
            new Kill(PARTITION_LEADER)),
    PAUSE_LEADER("suspend a partition leader", new Pause(PARTITION_LEADER)),
    PAUSE_CONTROLLER("suspend the active controller", new Pause(ACTIVE_CONTROLLER)),
    ISOLATE_LEADER(
            "cut a partition leader off from all nodes and clients",
            new NetworkPartition(PARTITION_LEADER, Shape.FULL)),
    ISOLATE_CONTROLLER(
            "cut the active controller off from the other nodes", new NetworkPartition(ACTIVE_CONTROLLER, Shape.PEERS)),
    ISOLATE_COORDINATOR(
            "cut a group coordinator off from the other nodes", new NetworkPartition(GROUP_COORDINATOR, Shape.PEERS)),
    PARTIAL_PARTITION(
            "cut the link between a partition leader and one other node",
            new NetworkPartition(PARTITION_LEADER, Shape.PARTIAL)),
    DROP_INBOUND(
            "drop connections to a partition leader's internal and Raft ports",
            new NetworkPartition(PARTITION_LEADER, Shape.INBOUND)),
    DROP_OUTBOUND(
            "drop a partition leader's connections to the other nodes",
            new NetworkPartition(PARTITION_LEADER, Shape.OUTBOUND)),
    HUNG_DISK_LEADER("freeze a partition leader's file system", new HungDisk(PARTITION_LEADER)),
    HUNG_DISK_CONTROLLER("freeze the active controller's file system", new HungDisk(ACTIVE_CONTROLLER)),
    SLOW_DISKS("stall the disks of all nodes; leadership must not flap", new SlowDisks()),
    LOW_DISK("leave a partition leader less space than log.free.bytes.min", new FullDisk(PARTITION_LEADER, 400)),
    FULL_DISK("fill a partition leader's file system completely", new FullDisk(PARTITION_LEADER, 0)),
    CORRUPT_SEGMENT("flip a byte in a leader's closed segment and reread it", new Corruption()),
    CLOCK_JUMP("set a partition leader's clock a year ahead; nothing may expire", new ClockJump(PARTITION_LEADER)),
    POWER_LOSS("cut the power of all nodes; a synced topic must lose nothing", new PowerLoss()),
    POWER_LOSS_REPLICATED(
            "cut the power of all nodes; the checker must report loss on a replicated topic", new PowerLoss()),
    ROLLING_RESTART("restart each node in turn, without client errors", new RollingRestart()),
    ROLLING_UPGRADE("upgrade from the last release, without errors in that release's client", new RollingUpgrade()),
    REASSIGNMENT("move all replicas off a partition leader and back", new Reassignment(PARTITION_LEADER)),
    LOST_BROKER(
            "kill -9 one of four nodes for good; the controller must restore full replication",
            new LostBroker(PARTITION_LEADER)),
    RANDOM_MIX("draw each fault and its target from the seed", new RandomMix()),
    TRANSACTIONS(
            "transfer money in transactions, through kills, a network cut, a pause and a power loss",
            new Cycle(
                    new Kill(PARTITION_LEADER),
                    new Kill(TRANSACTION_COORDINATOR),
                    new NetworkPartition(TRANSACTION_COORDINATOR, Shape.PEERS),
                    new Pause(TRANSACTION_COORDINATOR),
                    new PowerLoss())),
    QUEUES(
            "run jobs through kills of workers, their broker, a leader and a coordinator, and a power loss",
            new Cycle(
                    new Kill(SERVING_BROKER),
                    new Kill(PARTITION_LEADER),
                    new Kill(SHARE_COORDINATOR),
                    new PowerLoss())),
    KV(
            "use keys and locks through a kill, a network cut and a pause of their leader, and a power loss",
            new Cycle(
                    new Kill(Target.KV_LEADER),
                    new NetworkPartition(Target.KV_LEADER, Shape.PEERS),
                    new Pause(Target.KV_LEADER),
                    new PowerLoss())),
    NO_FAULT("inject nothing; there must be no election, and no broker may be fenced", new NoFault()),
    /** Has no single fault and no history, and runs in {@link io.flotilla.chaos.soak.SoakRun}. */
    SOAK("age a cluster by a year in 20 minutes, replace every node, then follow the runbooks", null),
    /** Runs in {@link StandbyRun}. */
    LOST_SOURCE("kill -9 leaders on both sides of a mirror, then its whole source; the standby must be a prefix", null),
    /** Runs in {@link RestoreRun}. */
    LOST_CLUSTER("destroy all disks under transactions, a queue and keys, and restore a checkpoint", null);

    static final int PARTITIONS = 6;

    /** Off for {@link Corruption}, whose victim must lead until a consumer has read the corrupt segment. */
    private static final String LEADER_REBALANCE = "FLOTILLA_AUTO_LEADER_REBALANCE_ENABLE";

    private final String description;

    @SuppressWarnings("ImmutableEnumChecker") // every fault is a record of constants
    private final @Nullable Fault fault;

    Scenario(String description, @Nullable Fault fault) {
        this.description = description;
        this.fault = fault;
    }

    public String description() {
        return description;
    }

    Fault fault() {
        return Objects.requireNonNull(fault, () -> this + " does not run in ScenarioRun");
    }

    /** Returns why this host cannot run the scenario, or empty if it can. */
    Optional<String> unsupported() {
        Set<Capability> required = switch (this) {
            case SOAK -> Set.of(Capability.LOOP_DISKS);
            case LOST_SOURCE, LOST_CLUSTER -> Set.of();
            default -> fault().requires();
        };
        return required.stream()
                .sorted()
                .flatMap(capability -> capability.missing().stream())
                .findFirst();
    }

    /** Returns false if the fault runs once, whatever the requested duration. */
    boolean repeats() {
        return this != ROLLING_UPGRADE && this != POWER_LOSS_REPLICATED && this != SLOW_DISKS && this != LOST_BROKER;
    }

    Map<String, String> topicConfigs() {
        return switch (this) {
            case POWER_LOSS_REPLICATED -> Map.of("durability", "replicated");
            case CORRUPT_SEGMENT, RANDOM_MIX -> Map.of("segment.ms", "5000");
            default -> Map.of();
        };
    }

    Map<String, String> nodeEnvironment() {
        return switch (this) {
            // The scrubber could repair the segment before a read does.
            case CORRUPT_SEGMENT -> Map.of("FLOTILLA_LOG_SCRUB_BYTES_PER_SECOND", "0", LEADER_REBALANCE, "false");
            case RANDOM_MIX -> Map.of(LEADER_REBALANCE, "false");
            case CLOCK_JUMP -> ClockJump.ENVIRONMENT;
            case LOST_BROKER -> LostBroker.ENVIRONMENT;
            default -> Map.of();
        };
    }

    /**
     * Returns the requirements for a run with at least this many faults. One fault in three may leave leadership
     * unchanged, because a role can move between the choice of a node and the fault.
     */
    public Mop.Expectation expectation(int replicas, int faults) {
        int moves = faults - faults / 3;
        return switch (this) {
            case KILL_LEADER -> new Mop.Expectation(replicas, faults, moves, 0);
            case KILL_CONTROLLER -> new Mop.Expectation(replicas, faults, 0, moves);
            case PAUSE_LEADER, ISOLATE_LEADER, DROP_INBOUND, DROP_OUTBOUND, HUNG_DISK_LEADER ->
                atLeast(replicas, faults, moves, 0);
            case PAUSE_CONTROLLER, ISOLATE_CONTROLLER, HUNG_DISK_CONTROLLER -> atLeast(replicas, faults, 0, moves);
            case KILL_COORDINATOR, ISOLATE_COORDINATOR, PARTIAL_PARTITION, POWER_LOSS, RANDOM_MIX ->
                atLeast(replicas, faults, 0, 0);
            case LOST_BROKER, LOW_DISK, FULL_DISK, CORRUPT_SEGMENT, KAFKA_CLIENTS, KAFKA_KILL_LEADER ->
                atLeast(replicas, faults, moves, 0, Rule.UNKNOWN_OUTCOMES_OPTIONAL);
            case TRANSACTIONS, QUEUES, KV -> atLeast(replicas, faults, 1, 0);
            case CLOCK_JUMP -> atLeast(replicas, faults, 0, 0, Rule.UNKNOWN_OUTCOMES_OPTIONAL);
            case POWER_LOSS_REPLICATED -> atLeast(replicas, faults, 0, 0, Rule.LOSS_EXPECTED);
            case REASSIGNMENT ->
                atLeast(replicas, faults, moves, 0, Rule.UNKNOWN_OUTCOMES_OPTIONAL, Rule.NO_CLIENT_ERRORS);
            case ROLLING_RESTART, ROLLING_UPGRADE ->
                atLeast(replicas, replicas, PARTITIONS, 1, Rule.UNKNOWN_OUTCOMES_OPTIONAL, Rule.NO_CLIENT_ERRORS);
            // Allow one change per partition and of the controller: the first node to stall cannot know that all will.
            case SLOW_DISKS -> new Mop.Expectation(replicas, 0, 0, 0, faults, PARTITIONS, 1, Set.of());
            // Every node leads a partition, so a fencing would cause an election too.
            case NO_FAULT ->
                new Mop.Expectation(
                        replicas, 0, 0, 0, faults, 0, 0, Set.of(Rule.UNKNOWN_OUTCOMES_OPTIONAL, Rule.NO_ELECTIONS));
            case SOAK, LOST_SOURCE, LOST_CLUSTER -> throw new IllegalStateException(this + " checks no history");
        };
    }

    private static Mop.Expectation atLeast(
            int replicas, int faults, int leaderChanges, int controllerChanges, Rule... rules) {
        int any = Mop.Expectation.UNLIMITED;
        return new Mop.Expectation(replicas, 0, leaderChanges, controllerChanges, faults, any, any, Set.of(rules));
    }

    public static Optional<Scenario> named(String name) {
        return Arrays.stream(values())
                .filter(scenario -> scenario.toString().equals(name))
                .findFirst();
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
