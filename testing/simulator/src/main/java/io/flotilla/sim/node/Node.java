package io.flotilla.sim.node;

import io.flotilla.broker.replication.partition.request.DeleteRecordsParams;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.sim.check.NodeView;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.RunObserver;
import io.flotilla.sim.rpc.Wire;
import io.flotilla.sim.world.Delays;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** One machine: its disks, its clock and, while it is up, the node's process. Confined to the simulation's thread. */
public final class Node implements NodeView {
    private static final int INTERNAL_PORT = 9093;
    private static final int CLIENT_PORT = 9092;
    /** How long {@link #crashBetweenWrites} waits for disk operations before it crashes anyway. */
    private static final long WRITES_NANOS = 2 * World.SECOND;

    private static final IncarnationId NEVER_RAN = new IncarnationId(new UUID(0, 0));

    private final Environment env;
    private final int id;
    private final Random random;
    private final Delays delays;
    private final List<Drive> drives = new ArrayList<>();
    private final TreeMap<PartitionId, Replica> replicas = new TreeMap<>();
    private final Map<IncarnationId, Startup> startups = new HashMap<>();
    private Map<String, String> file;
    private boolean ownFile;
    private @Nullable NodeWiring run;
    private IncarnationId incarnation = NEVER_RAN;
    private long skewMs;
    private final List<Long> skewsMs = new ArrayList<>(List.of(0L));
    private long exits;
    private long cleanings;
    private boolean leaving;

    public Node(Environment env, int id) {
        this.env = env;
        this.id = id;
        this.file = new TreeMap<>(env.settings().clusterKeys());
        if (env.bucket().isPresent()) {
            long retentionMs = env.bucket().get().settings().backupRetentionMs();
            file.put("backup.retention.ms", Long.toString(retentionMs));
        }
        this.random = env.world().random("node" + id);
        this.delays = new Delays(env.world().random("delays" + id));
        for (int number = 0; number < env.settings().disks(); number++) {
            drives.add(new Drive("node" + id + "/disk" + number));
        }
    }

    /** Where brokers and controllers reach a node. */
    static Endpoint internalEndpoint(int id) {
        return Wire.endpoint(id, INTERNAL_PORT);
    }

    /** Where clients reach a node. */
    public static Endpoint clientEndpoint(int id) {
        return Wire.endpoint(id, CLIENT_PORT);
    }

    // ---- lifecycle and faults ---------------------------------------------------------------------------------------

    /** Starts the process, unless it is running or the machine is powered off. */
    public void start() {
        if (run == null && !env.network().links().isPoweredOff(id)) {
            drives.forEach(drive -> drive.used(random));
            incarnation = new IncarnationId(new UUID(random.nextLong(), random.nextLong()));
            startups.put(
                    incarnation,
                    new Startup(
                            incarnation,
                            file,
                            drives.stream().map(Drive::timesEmptied).toList(),
                            drives.stream().mapToInt(Drive::timesRolledBack).sum()));
            leaving = false;
            say("starts");
            NodeWiring started = new NodeWiring(this);
            run = started;
            started.begin();
            env.watch().changeCollector().node(this);
        }
    }

    /** Replaces the cluster keys of its server.properties. The next process reads them. */
    public void writeFile(Map<String, String> clusterKeys) {
        file = Collections.unmodifiableMap(new TreeMap<>(clusterKeys));
        ownFile = true;
        say("has the file " + file);
    }

    /** Simulates kill -9: unsynced data stays in the page cache and reaches the disks. */
    public void kill() {
        if (end(false)) {
            say("is killed");
            drives.forEach(drive -> drive.disk().kill());
            env.watch().observer().ended(this, false);
        }
    }

    /** Cuts the power: part of the unsynced data is lost, and peers get no connection reset. */
    public void powerOff() {
        boolean ran = end(true);
        env.network().links().power(id, false);
        say("has no power");
        drives.forEach(drive -> drive.disk().crash(random));
        if (ran) {
            env.watch().observer().ended(this, true);
        }
    }

    /** Crashes the machine, which reboots at once: as {@link #powerOff}, but peers get a connection reset. */
    public void crash() {
        if (end(false)) {
            say("crashes");
            drives.forEach(drive -> drive.disk().crash(random));
            env.watch().observer().ended(this, true);
        }
    }

    /**
     * Crashes the machine after this many more operations on one of its disks, or after a timeout.
     *
     * @param afterwards runs after the crash
     */
    public void crashBetweenWrites(int operations, Runnable afterwards) {
        NodeWiring present = run;
        if (present == null) {
            afterwards.run();
            return;
        }
        Runnable crash = () -> {
            if (run == present) {
                crash();
                env.world().at(0, afterwards);
            }
        };
        drives.get(random.nextInt(drives.size())).failPowerAfter(operations, crash);
        env.world().at(WRITES_NANOS, crash);
    }

    public void powerOn() {
        if (env.network().links().isPoweredOff(id)) {
            env.network().links().power(id, true);
            env.network().wire().rebooted(id);
        }
    }

    private boolean end(boolean poweredOff) {
        NodeWiring ended = run;
        if (ended == null) {
            return false;
        }
        env.watch().observer().ending(this);
        run = null;
        ended.process().end();
        if (poweredOff) {
            env.network().links().power(id, false);
        }
        env.network().wire().ended(ended.process());
        env.metadata().log().ended(id);
        env.watch().changeCollector().node(this);
        return true;
    }

    /** The process halts itself, and is restarted after a delay, as by a supervisor. */
    void exit(NodeWiring caller, String reason) {
        env.world().at(0, () -> {
            if (run == caller) {
                exits++;
                say("exits: " + reason);
                kill();
                env.world().at((500 + random.nextInt(2_000)) * World.MS, this::start);
            }
        });
    }

    /** The process has completed a graceful shutdown. */
    void stopped(NodeWiring caller) {
        if (run == caller) {
            say("has stopped");
            end(false);
            drives.forEach(drive -> drive.disk().kill());
        }
    }

    /** Requests a graceful shutdown. */
    public void shutDown() {
        NodeWiring present = run;
        if (present != null && !leaving) {
            leaving = true;
            say("is asked to stop");
            present.process().at(0, present::leave);
        }
    }

    /** Stops the process for a while, as SIGSTOP does. */
    public void freeze(long nanos) {
        NodeWiring present = run;
        if (present != null) {
            say("is frozen");
            present.process().freeze(nanos);
            env.watch().observer().paused(id, present.process().frozenUntilNanos());
        }
    }

    /** Resumes a paused process. */
    public void thaw() {
        NodeWiring present = run;
        if (present != null && present.process().isFrozen()) {
            present.process().thaw();
            env.watch().observer().paused(id, present.process().frozenUntilNanos());
        }
    }

    /** Restarts a process that has an offline log or log directory, as its error message tells the operator to. */
    public void restartIfDegraded() {
        NodeWiring present = run;
        if (present != null && present.isDegraded()) {
            kill();
            start();
        }
    }

    /** Moves the wall clock. */
    public void jumpClock(long ms) {
        skewMs += ms;
        skewsMs.add(skewMs);
    }

    /** Makes threads and disks slower by a factor, 1 for normal. */
    public void slowBy(int factor) {
        delays.slowBy(factor);
    }

    /** See {@link Delays#slowSyncs}. */
    public void slowSyncs(long nanos) {
        delays.slowSyncs(nanos);
    }

    /** Blocks or resumes the partition loops of the running process. */
    public void blockPartitionLoops(boolean block) {
        NodeWiring running = run();
        if (running != null) {
            running.blockPartitionLoops(block);
        }
    }

    private void say(String what) {
        env.world().trace().say("node " + id, what);
    }

    // ---- accessors --------------------------------------------------------------------------------------------------

    public List<Drive> drives() {
        return List.copyOf(drives);
    }

    /** The cluster keys of its server.properties. */
    public Map<String, String> file() {
        return file;
    }

    /** Whether its file may differ from those of the other nodes. */
    boolean hasOwnFile() {
        return ownFile;
    }

    public Startup startup(IncarnationId of) {
        return Objects.requireNonNull(startups.get(of));
    }

    /** Whether disk errors are expected in the current process. */
    boolean mayFailOnDisk() {
        return drives.stream().anyMatch(Drive::mayFail);
    }

    /** Whether injected faults may have corrupted or removed one of its logs. */
    public boolean mayLoseLogs() {
        return drives.stream().anyMatch(Drive::mayLoseLogs);
    }

    /** Records a violation of the named invariant, which fails the seed after the current event. */
    void reportViolation(String predicate, String what) {
        env.watch().violations().add(predicate, this + ": " + what);
    }

    /** Whether the process has opened its logs, and is serving or waiting for a controller. */
    public boolean hasOpened() {
        NodeWiring present = run;
        return present != null && present.hasOpened();
    }

    /** How often the process has halted itself. */
    public long exits() {
        return exits;
    }

    void cleaned(int logs) {
        cleanings += logs;
    }

    /** How often a log was compacted. */
    public long cleanings() {
        return cleanings;
    }

    /** The running process, or null. */
    public @Nullable NodeWiring run() {
        return run;
    }

    /**
     * Requests the deletion of a partition's records below an offset, and reports the request and its success to the
     * observer.
     */
    public boolean deleteRecords(PartitionId partition, long below, long nanos) {
        NodeWiring present = run;
        if (present == null) {
            return false;
        }
        say("is asked to delete the records below " + below + " of " + partition);
        RunObserver observer = env.watch().observer();
        observer.deleting(partition, below);
        present.deleteRecords(
                partition,
                new DeleteRecordsParams(below, present.process().clock().nanos() + nanos),
                new ResultCallback<>() {
                    @Override
                    public void onResult(Long start) {
                        observer.deleted(partition, below);
                    }

                    @Override
                    public void onFailure(FlotillaError error) {
                        env.world().trace().say("operator", "records of %s: %s", partition, error);
                    }
                });
        return true;
    }

    Environment env() {
        return env;
    }

    Delays delays() {
        return delays;
    }

    Random random() {
        return random;
    }

    public long skewMs() {
        return skewMs;
    }

    /** Every skew that its wall clock has had, in order. */
    List<Long> skewsMs() {
        return skewsMs;
    }

    // ---- the view for invariant checks ------------------------------------------------------------------------------

    /** Reports the changes of each replica after an iteration of a partition loop. */
    void reportChanges(NodeWiring caller) {
        if (run == caller) {
            caller.partitions().forEach(partition -> view(partition).reportChanges());
        }
    }

    private Replica view(PartitionId partition) {
        return replicas.computeIfAbsent(partition, found -> new Replica(this, found));
    }

    @Override
    public int id() {
        return id;
    }

    @Override
    public boolean running() {
        return run != null;
    }

    @Override
    public boolean frozen() {
        NodeWiring present = run;
        return present != null && present.process().isFrozen();
    }

    @Override
    public IncarnationId incarnation() {
        return incarnation;
    }

    @Override
    public long brokerEpoch() {
        NodeWiring present = run;
        return present == null ? -1 : present.brokerEpoch();
    }

    @Override
    public MetadataImage applied() {
        NodeWiring present = run;
        return present == null ? MetadataImage.EMPTY : present.applied();
    }

    @Override
    public List<ReplicaView> replicas() {
        TreeSet<PartitionId> held = new TreeSet<>();
        drives.forEach(drive -> held.addAll(drive.partitions()));
        NodeWiring present = run;
        if (present != null) {
            held.addAll(present.partitions());
        }
        List<ReplicaView> views = new ArrayList<>();
        held.forEach(partition -> views.add(view(partition)));
        return views;
    }

    @Override
    public Optional<ReplicaView> replica(PartitionId partition) {
        Replica view = view(partition);
        return view.exists() ? Optional.of(view) : Optional.empty();
    }

    @Override
    public String toString() {
        return "node " + id;
    }
}
