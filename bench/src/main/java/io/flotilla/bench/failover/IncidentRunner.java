package io.flotilla.bench.failover;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Driver;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.runner.Topics;
import java.io.IOException;
import java.util.Arrays;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A three-node cluster under steady load, into which incidents are injected. Used by one thread. */
final class IncidentRunner implements AutoCloseable {
    static final int NODES = 3;
    private static final int PARTITIONS = 12;
    private static final int WARM_UP_ACKS = 500;

    private static final int KV_WARM_UP_SECONDS = 40;

    /** Covers the warm-up of an incident, and the time for which it is watched. */
    private static final int KV_LOAD_SECONDS = 10;

    private final Cluster cluster;
    private final Driver admin;
    private final SteadyLoad load;
    private @Nullable Driver kv;

    IncidentRunner(Cluster cluster) throws IOException {
        this.cluster = cluster;
        cluster.start();
        cluster.useVariant(cluster.usesKafkaClient() ? Variant.KAFKA : Variant.SYNCED);
        this.admin = cluster.drive("admin", Topics.NAME, "--partitions=" + PARTITIONS, "--replication-factor=" + NODES);
        admin.request("create");
        this.load = new SteadyLoad(cluster.drive("steady-load", Topics.NAME));
        awaitFullIsr();
    }

    /** Starts a driver of key-value writes, and warms it up. */
    void startKvWriters(int writers) throws IOException {
        kv = cluster.launch("kv", "--service=flotilla", "--endpoints=" + cluster.bootstrap(), "--writers=" + writers);
        kv.await("ready");
        kv.writeLine("put " + KV_WARM_UP_SECONDS);
        awaitKvLoad();
    }

    /** Saturates the key-value store for the next incident. */
    void startKvLoad() throws IOException {
        Objects.requireNonNull(kv).writeLine("put " + KV_LOAD_SECONDS);
    }

    /** Returns the number of confirmed writes. */
    long awaitKvLoad() throws IOException {
        return Long.parseLong(Objects.requireNonNull(kv).await("put"));
    }

    /** Injects the incident once, then waits until all replicas are in sync again. */
    SteadyLoad.Gaps run(Incident incident) throws IOException {
        return incident.victim == Incident.Victim.EACH_IN_TURN ? roll(incident) : inject(incident);
    }

    private SteadyLoad.Gaps roll(Incident incident) throws IOException {
        load.warmUp(0, WARM_UP_ACKS);
        load.watch();
        for (int node = 1; node <= NODES; node++) {
            incident.fault.inject(cluster, node);
            incident.fault.recover(cluster, node);
            awaitFullIsr();
        }
        return load.gaps();
    }

    private SteadyLoad.Gaps inject(Incident incident) throws IOException {
        int partition = chosen(incident.victim);
        load.warmUp(partition, WARM_UP_ACKS);
        int victim = victim(incident.victim, partition);
        Outage.cause(cluster, incident.fault, victim, load);
        SteadyLoad.Gaps gaps = load.gaps();
        incident.fault.recover(cluster, victim);
        awaitFullIsr();
        return gaps;
    }

    /** Picks a partition that the active controller leads or does not lead, as the victim requires. */
    private int chosen(Incident.Victim victim) throws IOException {
        int[] leaders = leaders();
        int controller = controller();
        IntPredicate fits = victim == Incident.Victim.LEADER_AND_CONTROLLER
                ? partition -> leaders[partition] == controller
                : partition -> leaders[partition] != controller;
        OptionalInt found = IntStream.range(0, PARTITIONS).filter(fits).findFirst();
        return found.orElseThrow(() -> new IOException(
                "no partition for " + victim + ": controller " + controller + ", leaders " + Arrays.toString(leaders)));
    }

    private int victim(Incident.Victim victim, int partition) throws IOException {
        int leader = leaders()[partition];
        int controller = controller();
        return victim == Incident.Victim.FOLLOWER
                ? IntStream.rangeClosed(1, NODES)
                        .filter(node -> node != leader && node != controller)
                        .findFirst()
                        .orElseThrow()
                : leader;
    }

    private int[] leaders() throws IOException {
        return Arrays.stream(admin.request("leaders").split(" "))
                .mapToInt(Integer::parseInt)
                .toArray();
    }

    private int controller() throws IOException {
        return Integer.parseInt(admin.request("controller"));
    }

    private void awaitFullIsr() throws IOException {
        Outage.await("every replica is in sync", () -> admin.request("in-sync").equals("true"));
    }

    @Override
    public void close() {
        if (kv != null) {
            kv.close();
        }
        load.close();
        admin.close();
    }
}
