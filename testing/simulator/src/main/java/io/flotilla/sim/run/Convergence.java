package io.flotilla.sim.run;

import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.Violation;
import io.flotilla.sim.gateway.GatewayClients;
import io.flotilla.sim.group.Groups;
import io.flotilla.sim.invariant.Liveness;
import io.flotilla.sim.kv.SimulatedKv;
import io.flotilla.sim.node.NodeWiring;
import io.flotilla.sim.queue.Queues;
import io.flotilla.sim.remote.RemoteChecker;
import io.flotilla.sim.remote.RemoteLoad;
import io.flotilla.sim.schema.SimulatedSchemas;
import io.flotilla.sim.transaction.Transactions;
import io.flotilla.sim.trash.SimulatedTrash;
import io.flotilla.sim.upgrade.Upgrade;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Checks that the cluster recovers after the faults are healed. All brokers and replicas must return to service and
 * stay stable under load. In some runs an isolated follower must then leave the ISR. Every partition must accept
 * records from old and new producers, the logs must converge, and a new consumer must read everything.
 */
final class Convergence {
    private static final long SERVICE_NANOS_MAX = 60 * World.SECOND;
    private static final long STABLE_NANOS = 10 * World.SECOND;
    private static final long FINAL_RECORDS_NANOS_MAX = 90 * World.SECOND;
    private static final long RESPONSE_NANOS_MAX = 90 * World.SECOND;
    private static final long GROUP_NANOS_MAX = 60 * World.SECOND;
    private static final long TRANSACTION_NANOS_MAX = 60 * World.SECOND;
    private static final long PROMOTION_NANOS_MAX = 120 * World.SECOND;
    private static final long DRAIN_NANOS_MAX = 90 * World.SECOND;
    /** Longer than the delay of any request. */
    private static final long QUIET_NANOS = 10 * World.SECOND;

    private static final long READING_NANOS_MAX = 60 * World.SECOND;
    private static final long RELEASE_NANOS_MAX = 60 * World.SECOND;

    private final Cluster cluster;
    private final Clients clients;
    private final LongConsumer passUntil;
    private final List<Integer> core;
    private final Liveness liveness;
    private final long healedNanos;
    private boolean transactionsMayHang;

    /**
     * Call this when the faults are healed: some timeouts count from construction.
     *
     * @param passUntil runs the simulation up to the given time
     * @param core the nodes that were healed
     */
    Convergence(Cluster cluster, Clients clients, LongConsumer passUntil, List<Integer> core) {
        this.cluster = cluster;
        this.clients = clients;
        this.passUntil = passUntil;
        this.core = List.copyOf(core);
        this.liveness = new Liveness(core);
        this.healedNanos = cluster.nowNanos();
    }

    /** Waits until the healed brokers are unfenced and their replicas are in sync; throws on timeout. */
    void awaitService() {
        await("Liveness", SERVICE_NANOS_MAX, this::unserved);
    }

    /** Waits for an upgrade that the faults have delayed; throws on timeout. */
    void awaitUpgrade(Upgrade upgrade) {
        await(upgrade.name(), SERVICE_NANOS_MAX, upgrade::unfinished);
    }

    /** Waits until the cluster is stable and all records are acknowledged and replicated; throws on timeout. */
    void await() {
        clients.trash().ifPresent(trash -> await("Liveness", SERVICE_NANOS_MAX, trash.deleteTopics()));
        awaitStable();
        if (cluster.env().world().random("stragglers").nextInt(3) == 0) {
            Straggler.drawn(cluster, cluster.env().world().random("straggler")).ifPresent(this::await);
        }
        clients.transactions().ifPresent(this::await);
        clients.mirror().ifPresent(this::await);
        clients.remote().map(RemoteLoad::checker).ifPresent(this::await);
        clients.writeFinalRecords(names(liveness.expected(cluster)));
        await("Acknowledged", FINAL_RECORDS_NANOS_MAX, clients::unacknowledged);
        clients.queues().ifPresent(this::await);
        clients.kv().ifPresent(this::await);
        clients.schemas().ifPresent(this::await);
        clients.trash().ifPresent(this::await);
        await("Liveness", RESPONSE_NANOS_MAX, () -> clients.inFlight().or(() -> liveness.missing(cluster)));
    }

    /**
     * Every transactional producer must commit again. They are then killed, and the transactions that they leave behind
     * must end. Neither is required while a partition is allowed to be offline, and is, because its markers cannot be
     * written.
     */
    private void await(Transactions transactions) {
        if (isAvailable()) {
            transactions.expectCommits();
            await("TransactionsEnd", TRANSACTION_NANOS_MAX, transactions::uncommitted);
            transactions.kill();
            await("TransactionsEnd", TRANSACTION_NANOS_MAX, transactions::unfinished);
            transactions.onAllEnded();
        } else {
            transactions.kill();
            passUntil.accept(cluster.nowNanos() + QUIET_NANOS);
            transactionsMayHang = true;
        }
    }

    /**
     * Unless a partition is allowed to be offline, every queue must drain, and a dead worker's lock must then expire.
     */
    private void await(Queues queues) {
        if (!isAvailable() || transactionsMayHang || !queues.isStateKnown()) {
            var unused = queues.kill();
            return;
        }
        await("CountsAgree", SERVICE_NANOS_MAX, () -> queues.uncounted().filter(missing -> isAvailable()));
        queues.drain();
        await(
                "QueuesDrain",
                DRAIN_NANOS_MAX,
                () -> queues.partitions()
                        .flatMap(name -> id(name).stream())
                        .flatMap(partition -> queues.undrained(partition, highWatermark(partition)).stream())
                        .filter(missing -> isAvailable() && queues.isStateKnown())
                        .findFirst());
        queues.onDrained();
        await("QueuesDrain", Queues.LOCK_NANOS_MAX + QUIET_NANOS, queues.kill());
    }

    /**
     * Unless a partition is allowed to be offline, the store must accept writes, and dead clients' leases must expire.
     */
    private void await(SimulatedKv kv) {
        long sinceNanos = cluster.nowNanos();
        await("KvAvailable", SERVICE_NANOS_MAX, () -> kv.unwritten(sinceNanos).filter(missing -> isAvailable()));
        kv.checkHistory(false); // before a timeout can hide its cause
        kv.kill();
        passUntil.accept(cluster.nowNanos() + QUIET_NANOS);
        await("KvLeaseEnds", SERVICE_NANOS_MAX, () -> kv.unexpired().filter(missing -> isAvailable()));
        kv.checkHistory(isAvailable());
    }

    /** Unless a partition is allowed to be offline, the registry must accept schemas. */
    private void await(SimulatedSchemas schemas) {
        long sinceNanos = cluster.nowNanos();
        await(
                "SchemasAvailable",
                SERVICE_NANOS_MAX,
                () -> schemas.unwritten(sinceNanos).filter(missing -> isAvailable()));
        schemas.kill();
        passUntil.accept(cluster.nowNanos() + QUIET_NANOS);
    }

    /**
     * Every broker's trash must be readable, and its entries must expire. Unless a partition is allowed to be offline,
     * a purge must then succeed, and leave nothing.
     */
    private void await(SimulatedTrash trash) {
        await("TrashKept", SERVICE_NANOS_MAX, trash.expectListings());
        await("TrashBounded", SERVICE_NANOS_MAX, trash::unexpired);
        if (isAvailable()) {
            await("PurgeErases", SERVICE_NANOS_MAX, trash.purgeAll());
            await("TrashBounded", QUIET_NANOS, trash::leftOver);
        }
        trash.kill();
    }

    /** The mirror must catch up with its idle source, and its topic must accept writes after the promotion. */
    private void await(MirrorLoad mirror) {
        mirror.stopSource();
        await("MirrorCatchesUp", SERVICE_NANOS_MAX, () -> mirror.uncopied(liveness.expected(cluster)));
        await("MirrorPromotes", PROMOTION_NANOS_MAX, mirror.promote(core, isAvailable()));
        passUntil.accept(cluster.nowNanos() + QUIET_NANOS);
        await("Acknowledged", FINAL_RECORDS_NANOS_MAX, mirror.writeFinalRecords(liveness.expected(cluster)));
    }

    /**
     * Unless a partition is allowed to be offline, uploads and checkpoints must resume, and garbage must be deleted.
     */
    private void await(RemoteChecker remote) {
        Supplier<Optional<String>> unsaved = remote.expectUploads();
        Supplier<Optional<String>> undeleted = remote.expectDeletions();
        await(
                "UploadsResume",
                DRAIN_NANOS_MAX,
                () -> unsaved.get().filter(missing -> isAvailable() && !transactionsMayHang));
        await("GarbageDeleted", DRAIN_NANOS_MAX, () -> undeleted.get().filter(missing -> isAvailable()));
    }

    private boolean isAvailable() {
        List<PartitionId> expected = liveness.expected(cluster);
        boolean available = true;
        for (PartitionId partition : cluster.partitions()) {
            PartitionState state = cluster.partition(partition).orElseThrow();
            boolean recovered = core.containsAll(state.isr())
                    && state.isr().size() >= cluster.minIsr(partition)
                    && !cluster.budget().mayServeCorruption(partition);
            available &= expected.contains(partition) || recovered;
        }
        return available;
    }

    private boolean hasOpenTransaction(PartitionId partition) {
        return cluster.replicas(partition).stream()
                .flatMap(replica -> replica.log().stream())
                .anyMatch(log -> !log.producers().openTransactions().isEmpty());
    }

    private void await(Straggler straggler) {
        straggler.mustLeave(passUntil);
        if (cluster.env().world().random("restarted stragglers").nextBoolean() && isRestartHarmless()) {
            straggler.restartWhileRejoining(passUntil);
        }
        await("Liveness", SERVICE_NANOS_MAX, this::unserved);
    }

    /** A restart must not cost the quorum, or count as a loss, which would suspend the partition's final checks. */
    private boolean isRestartHarmless() {
        var topics = cluster.controller().image().topics();
        return core.containsAll(cluster.env().settings().voters())
                && cluster.partitions().stream()
                        .flatMap(partition -> topics.withId(partition.topic()).stream())
                        .allMatch(topic -> topic.settings().durability() == Durability.SYNCED);
    }

    /** Runs the final reads, after the invariants have checked the healed cluster. */
    void read() {
        liveness.healed(cluster);
        boolean scrub = cluster.env().settings().scrub();
        List<PartitionId> expected = liveness.expected(cluster).stream()
                .filter(partition -> scrub || !cluster.budget().mayServeCorruption(partition))
                .filter(partition -> !transactionsMayHang || !hasOpenTransaction(partition))
                .toList();
        readAll(names(expected));
        clients.groups()
                .ifPresent(groups -> await(
                        "GroupConverges", GROUP_NANOS_MAX, () -> groups.unsettled(expected, this::highWatermark)));
        clients.gateway()
                .ifPresent(stubs -> await(
                        "ReadInOrder",
                        READING_NANOS_MAX,
                        () -> stubs.unread(names(expected), name -> highWatermark(id(name).orElseThrow()))));
    }

    /** Kills the gateway's clients; the brokers must then release all memory held for them. */
    void disconnect(GatewayClients stubs) {
        stubs.kill();
        clients.groups().ifPresent(Groups::kill);
        awaitRelease();
    }

    void awaitRelease() {
        await(
                NodeWiring.MEMORY_RELEASED,
                RELEASE_NANOS_MAX,
                () -> cluster.machines().stream()
                        .flatMap(node -> Stream.ofNullable(node.run()))
                        .flatMap(run -> run.heldMemory().stream())
                        .findFirst());
    }

    private void readAll(List<PartitionName> names) {
        List<PartitionId> all =
                names.stream().map(this::id).flatMap(Optional::stream).toList();
        if (all.isEmpty()) {
            return;
        }
        FinalReading reading = clients.finalReading(names, all);
        await(
                "FinalReading",
                READING_NANOS_MAX,
                () -> all.stream()
                        .map(partition -> reading.missing(partition, highWatermark(partition)))
                        .flatMap(Optional::stream)
                        .findFirst());
        for (PartitionId partition : all) {
            boolean kept = cluster.losses().mustKeep(partition);
            reading.verify(partition, cluster.histories().of(partition), kept ? 0 : healedNanos);
        }
    }

    // ---- stability --------------------------------------------------------------------------------------------------

    /** Waits until everything is in service, and no leader, ISR or broker epoch has changed for a while under load. */
    private void awaitStable() {
        Map<String, Object> seen = new TreeMap<>();
        long sinceNanos = healedNanos;
        Optional<String> missing = unserved();
        while (missing.isPresent() || cluster.nowNanos() - sinceNanos < STABLE_NANOS) {
            if (missing.isPresent() && cluster.nowNanos() - healedNanos >= SERVICE_NANOS_MAX) {
                throw late("Liveness", missing.get(), healedNanos);
            }
            passUntil.accept(cluster.nowNanos() + World.SECOND);
            missing = unserved();
            Map<String, Object> now = roles();
            if (missing.isPresent() || !now.equals(seen)) {
                if (sinceNanos - healedNanos >= SERVICE_NANOS_MAX) {
                    throw late("Liveness", "still changing: " + seen + ", then " + now, healedNanos);
                }
                sinceNanos = cluster.nowNanos();
                seen = now;
            }
        }
    }

    private Optional<String> unserved() {
        return clients.names().stream()
                .filter(name -> id(name).isEmpty())
                .map(name -> "there is no partition " + name)
                .findFirst()
                .or(() -> liveness.brokersAndReplicas(cluster));
    }

    /** The current leaders, ISRs and broker epochs. */
    private Map<String, Object> roles() {
        Map<String, Object> roles = new TreeMap<>();
        for (PartitionId partition : liveness.expected(cluster)) {
            PartitionState state = cluster.controller().partition(partition).orElseThrow();
            roles.put(partition.toString(), List.of(state.leader(), state.leaderEpoch(), state.isr()));
        }
        for (int id : core) {
            cluster.image()
                    .brokers()
                    .broker(id)
                    .map(BrokerRegistration::epoch)
                    .ifPresent(epoch -> roles.put("broker " + id, epoch));
        }
        return roles;
    }

    // ---- helpers -------------------------------------------------------------------------------------------------

    private void await(String predicate, long nanosMax, Supplier<Optional<String>> what) {
        long startNanos = cluster.nowNanos();
        Optional<String> missing = what.get();
        while (missing.isPresent()) {
            if (cluster.nowNanos() - startNanos >= nanosMax) {
                throw late(predicate, missing.get(), startNanos);
            }
            passUntil.accept(cluster.nowNanos() + World.SECOND);
            missing = what.get();
        }
    }

    private Violation late(String predicate, String missing, long sinceNanos) {
        return new Violation(
                predicate,
                "%s, after waiting %d s, %d s after the faults were healed"
                        .formatted(
                                missing,
                                (cluster.nowNanos() - sinceNanos) / World.SECOND,
                                (cluster.nowNanos() - healedNanos) / World.SECOND));
    }

    private Optional<PartitionId> id(PartitionName name) {
        return cluster.image()
                .topics()
                .named(name.topic())
                .map(TopicImage::id)
                .map(id -> new PartitionId(id, name.partition()));
    }

    private List<PartitionName> names(List<PartitionId> partitions) {
        List<PartitionName> names = new ArrayList<>();
        for (PartitionName name : clients.names()) {
            if (id(name).filter(partitions::contains).isPresent()) {
                names.add(name);
            }
        }
        return names;
    }

    private long highWatermark(PartitionId partition) {
        return cluster.replicas(partition).stream()
                .filter(ReplicaView::leadsByController)
                .map(ReplicaView::status)
                .flatMap(Optional::stream)
                .mapToLong(PartitionStatus::highWatermark)
                .max()
                .orElse(Long.MAX_VALUE);
    }
}
