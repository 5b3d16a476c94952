package io.flotilla.sim.run;

import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.client.LeaderAckProducer;
import io.flotilla.sim.client.Operator;
import io.flotilla.sim.client.SimulatedConsumer;
import io.flotilla.sim.client.SimulatedProducer;
import io.flotilla.sim.gateway.GatewayClients;
import io.flotilla.sim.group.Groups;
import io.flotilla.sim.kv.SimulatedKv;
import io.flotilla.sim.queue.Queues;
import io.flotilla.sim.remote.RemoteChecker;
import io.flotilla.sim.remote.RemoteLoad;
import io.flotilla.sim.schema.SimulatedSchemas;
import io.flotilla.sim.transaction.Transactions;
import io.flotilla.sim.trash.SimulatedTrash;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The clients of a run: producers, a consumer, a final consumer, and those of its {@link Workload}. */
final class Clients {
    private static final int WRITERS_MAX = 3;
    private static final int HOST = 100;

    private final ClientContext context;
    private final List<SimulatedProducer> writers = new ArrayList<>();
    private final List<LeaderAckProducer> leaderAckWriters = new ArrayList<>();
    private final List<SimulatedConsumer> readers = new ArrayList<>();
    private final Optional<Groups> groups;
    private final Optional<GatewayClients> gateway;
    private final Optional<Transactions> transactions;
    private final Optional<Queues> queues;
    private final Optional<SimulatedKv> kv;
    private final Optional<MirrorLoad> mirror;
    private Optional<RemoteLoad> remote = Optional.empty();
    private Optional<SimulatedSchemas> schemas = Optional.empty();
    private Optional<SimulatedTrash> trash = Optional.empty();
    private int hosts;

    /** @param groups empty in a run without consumer groups */
    Clients(
            ClientContext context,
            Random random,
            Optional<Groups> groups,
            Optional<GatewayClients> gateway,
            Optional<Transactions> transactions,
            Optional<Queues> queues,
            Optional<SimulatedKv> kv,
            Optional<MirrorLoad> mirror) {
        this.mirror = mirror;
        this.kv = kv;
        this.queues = queues;
        this.transactions = transactions;
        this.gateway = gateway;
        this.groups = groups;
        this.context = context;
        int count = gateway.isPresent()
                        || transactions.isPresent()
                        || queues.isPresent()
                        || kv.isPresent()
                        || mirror.isPresent()
                ? 1
                : 1 + random.nextInt(WRITERS_MAX);
        for (int i = 0; i < count; i++) {
            writers.add(new SimulatedProducer(context, nextHost()));
        }
        if (queues.isPresent() || kv.isPresent() || mirror.isPresent()) {
            writers.forEach(SimulatedProducer::slowDown);
        }
        reads(context);
    }

    /** Adds a producer with acks=1 for each of the first partitions. */
    void addLeaderAcks(Cluster cluster) {
        context.names().stream()
                .limit(WRITERS_MAX)
                .forEach(name -> leaderAckWriters.add(new LeaderAckProducer(context, cluster, name, nextHost())));
    }

    /** Adds the load of a run with remote storage, on a host of its own. */
    RemoteLoad addRemote(Cluster cluster, Operator operator) {
        writers.forEach(SimulatedProducer::slowDown);
        var checker =
                new RemoteChecker(cluster, cluster.env().bucket().orElseThrow(), context.world(), cluster.machines());
        var load = new RemoteLoad(context, checker, operator, nextHost());
        remote = Optional.of(load);
        return load;
    }

    Optional<RemoteLoad> remote() {
        return remote;
    }

    /** Adds the clients of the schema registry. */
    SimulatedSchemas addSchemas(Cluster cluster, Operator operator) {
        writers.forEach(SimulatedProducer::slowDown);
        var load = new SimulatedSchemas(context, cluster, operator);
        schemas = Optional.of(load);
        return load;
    }

    Optional<SimulatedSchemas> schemas() {
        return schemas;
    }

    /** Adds the clients that fill, read and purge the trash. */
    SimulatedTrash addTrash(Cluster cluster, Operator operator) {
        writers.forEach(SimulatedProducer::slowDown);
        var load = new SimulatedTrash(context, cluster, cluster.machines(), operator);
        trash = Optional.of(load);
        return load;
    }

    Optional<SimulatedTrash> trash() {
        return trash;
    }

    private int nextHost() {
        return HOST + hosts++;
    }

    private void reads(ClientContext what) {
        readers.add(new SimulatedConsumer(what, nextHost()));
    }

    /** The host ids of all clients. */
    int[] machines() {
        return Stream.of(
                        IntStream.range(HOST, HOST + hosts),
                        groups.map(Groups::hosts).stream().flatMapToInt(IntStream::of),
                        gateway.stream().flatMapToInt(GatewayClients::hosts),
                        transactions.stream().flatMapToInt(Transactions::hosts),
                        queues.stream().flatMapToInt(Queues::hosts),
                        kv.stream().flatMapToInt(SimulatedKv::hosts),
                        schemas.stream().flatMapToInt(SimulatedSchemas::hosts),
                        trash.stream().flatMapToInt(SimulatedTrash::hosts),
                        mirror.stream().flatMapToInt(MirrorLoad::hosts))
                .flatMapToInt(some -> some)
                .toArray();
    }

    Optional<Groups> groups() {
        return groups;
    }

    Optional<GatewayClients> gateway() {
        return gateway;
    }

    Optional<Transactions> transactions() {
        return transactions;
    }

    Optional<Queues> queues() {
        return queues;
    }

    Optional<SimulatedKv> kv() {
        return kv;
    }

    Optional<MirrorLoad> mirror() {
        return mirror;
    }

    /** The partitions that the clients use. */
    List<PartitionName> names() {
        return context.names();
    }

    /** Makes each producer, and one new one, write a final record to each of the partitions. */
    void writeFinalRecords(List<PartitionName> names) {
        leaderAckWriters.forEach(LeaderAckProducer::kill);
        writers.add(new SimulatedProducer(context, nextHost()));
        writers.forEach(writer -> writer.writeFinalRecords(names));
        gateway.ifPresent(stubs -> stubs.finish(names));
    }

    /** Describes a final record that is not acknowledged, if any. */
    Optional<String> unacknowledged() {
        return writers.stream()
                .map(SimulatedProducer::unacknowledged)
                .flatMap(Optional::stream)
                .findFirst()
                .or(() -> gateway.flatMap(GatewayClients::unpublished));
    }

    /** Starts a new consumer that reads the partitions from their beginning. */
    FinalReading finalReading(List<PartitionName> names, List<PartitionId> ids) {
        FinalReading reading =
                new FinalReading(context.checks().observer(), context.checks().histories(), ids);
        reads(context.of(names, reading));
        return reading;
    }

    Optional<String> inFlight() {
        long inFlight = writers.stream().mapToLong(SimulatedProducer::inFlight).sum();
        return inFlight == 0 ? Optional.empty() : Optional.of(inFlight + " records have no response");
    }

    /** The number of responses that failed their checksum. */
    long corruptResponses() {
        return readers.stream().mapToLong(SimulatedConsumer::corruptResponses).sum();
    }

    long kafkaBatchesRead() {
        return readers.stream().mapToLong(SimulatedConsumer::kafkaBatches).sum();
    }

    /** The number of records that failed. */
    long failed() {
        return writers.stream().mapToLong(SimulatedProducer::failed).sum();
    }
}
