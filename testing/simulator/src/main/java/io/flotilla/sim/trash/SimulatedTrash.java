package io.flotilla.sim.trash;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.proto.v1.Error;
import io.flotilla.proto.v1.PurgeTrashResponse;
import io.flotilla.proto.v1.TrashEntry;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.RunObserver;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.client.Operator;
import io.flotilla.sim.invariant.Predicate;
import io.flotilla.sim.node.ClockHistory;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.rpc.StubClient;
import io.flotilla.sim.upgrade.UpgradePlan;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Runs the operator and the readers of the trash in a simulation, and passes what they see to the invariants. */
public final class SimulatedTrash implements Predicate, RunObserver {
    /** Name of the count of times that a deleted topic's log had to be in a broker's trash, and was. */
    public static final String DELETED_LOGS = "trash: deleted logs found";

    /** Name of the count of comparisons between a batch of the trash and the committed one. */
    public static final String BATCHES = "trash: batches compared";

    /** Name of the count of confirmed purges after which a node's files were searched. */
    public static final String PURGES = "trash: purges checked";

    private static final int FIRST_HOST = 900;
    private static final int RETRY_MS_MAX = 2_000;

    private final ClientContext context;
    private final ClusterView cluster;
    private final List<Node> nodes;
    private final List<StubClient> processes = new ArrayList<>();
    private final Map<String, Long> counts = new TreeMap<>();
    private final Map<Integer, Listing> latest = new TreeMap<>();
    private final TrashBounded bounded = new TrashBounded();
    private final ClockHistory clocks;
    private final Removals removals;
    private final PurgeErases purgeErases;
    private final TrashClient client;
    private final TrashOperator operator;
    private final List<TrashReader> readers = new ArrayList<>();
    private Consumer<Node> crashSoon = node -> {};

    public SimulatedTrash(ClientContext context, ClusterView cluster, List<Node> nodes, Operator admin) {
        this.context = context;
        this.cluster = cluster;
        this.nodes = List.copyOf(nodes);
        boolean onByDefault = UpgradePlan.initialLevel(context.world().seed()) >= FeatureRange.TRASH;
        this.clocks = new ClockHistory(context.world(), this.nodes);
        this.removals = new Removals(cluster, this.nodes, clocks, onByDefault ? TrashOperator.DAY_MS : 0);
        this.purgeErases = new PurgeErases(cluster, removals, this::increment);
        this.client = newClient("trash-operator");
        this.operator = new TrashOperator(client, cluster, this.nodes, admin, new Actions(), onByDefault);
        TrashClient reader = newClient("trash-reader");
        nodes.forEach(node -> readers.add(new TrashReader(reader, node, removals, this::onListing)));
    }

    private TrashClient newClient(String name) {
        var process = new StubClient(context.wire(), context.bootstrap(), FIRST_HOST + processes.size(), name);
        processes.add(process);
        return new TrashClient(process, name);
    }

    public IntStream hosts() {
        return processes.stream().mapToInt(process -> process.process().node());
    }

    /**
     * Starts the load, as soon as the cluster's feature level has a trash.
     *
     * @param crash may crash a node that is about to delete a topic, or has just confirmed a purge
     */
    public void begin(Consumer<Node> crash) {
        crashSoon = crash;
        if (cluster.controller().image().featureLevel() < FeatureRange.TRASH) {
            client.stub().within(RETRY_MS_MAX, () -> begin(crash));
            return;
        }
        operator.begin();
        readers.forEach(TrashReader::readForever);
    }

    private final class Actions implements TrashOperator.Listener {
        @Override
        public void onDeleting() {
            crashSoon.accept(nodes.get(client.stub().random().nextInt(nodes.size())));
        }

        @Override
        public void purge(String name) {
            nodes.forEach(node -> purgeBroker(node, name, () -> crashSoon.accept(node)));
        }
    }

    /**
     * Repeats the purge until the broker confirms it, or reports files of a faulty disk that only an operator deletes.
     */
    private void purgeBroker(Node node, String name, Runnable then) {
        PurgeErases.Purge purge = purgeErases.onRequest(node, name);
        client.purge(node.id(), name, response -> {
            Optional<Error> error = response.map(PurgeTrashResponse::getError);
            String reason = error.map(Error::getReason).orElse("no response");
            context.world()
                    .trace()
                    .say(
                            "trash",
                            "purge of '%s' on %s: %s %s",
                            name,
                            node,
                            reason,
                            error.map(Error::getMessage).orElse(""));
            if (error.filter(TrashClient::isNone).isPresent()) {
                purgeErases.onConfirmed(purge);
                then.run();
            } else if (reason.equals(ErrorCode.KAFKA_STORAGE_ERROR.name()) && hasHadFaults(node)) {
                increment("trash: purges refused for a disk");
                then.run();
            } else {
                client.stub().within(RETRY_MS_MAX, () -> purgeBroker(node, name, then));
            }
        });
    }

    private static boolean hasHadFaults(Node node) {
        return node.drives().stream().anyMatch(drive -> drive.faultChanges() > 0);
    }

    private void onListing(Listing listing) {
        Listing before = latest.put(listing.broker(), listing);
        new TrashMatchesLog(cluster, this::increment).check(listing);
        new TrashKept(cluster, removals, this::increment).check(listing, latest);
        if (before != null) {
            new MistakesOutlastPurges(this::increment).check(before, listing);
        }
        bounded.check(listing, cluster.node(listing.broker()).incarnation());
        purgeErases.onServing(listing.broker());
    }

    @Override
    public void afterEvent(ClusterView view, EventChanges changed) {
        removals.pollDisks();
        if (changed.controller()) {
            removals.onMetadata();
        }
    }

    @Override
    public void deleting(PartitionId partition, long below) {
        removals.onDeleteRecords(partition, below);
    }

    // ---- after the faults ------------------------------------------------------------------------------------------

    /** Deletes the operator's topics. The result describes one that is left. */
    public Supplier<Optional<String>> deleteTopics() {
        operator.stop();
        return () -> operator.remaining().map(name -> "topic " + name + " is not deleted");
    }

    /** The result describes a broker whose whole trash has not been read since this call. */
    public Supplier<Optional<String>> expectListings() {
        long sinceNanos = cluster.nowNanos();
        return () -> nodes.stream()
                .filter(node ->
                        !latest.containsKey(node.id()) || latest.get(node.id()).startNanos() < sinceNanos)
                .map(node -> "the trash of " + node + " cannot be read")
                .findFirst();
    }

    /** Describes an entry with a brief retention, unless the clocks have jumped so far that it may stay for long. */
    public Optional<String> unexpired() {
        if (clocks.errorMsSince(0) > TrashOperator.BRIEF_MS) {
            return Optional.empty();
        }
        for (Listing listing : latest.values()) {
            for (TrashEntry entry : listing.entries()) {
                if (removals.topic(Listing.topicOf(entry))
                        .filter(topic -> topic.trashRetentionMs <= TrashOperator.BRIEF_MS)
                        .isPresent()) {
                    return Optional.of("entry %s of topic %s has not expired on broker %d"
                            .formatted(entry.getId(), entry.getTopic().getName(), listing.broker()));
                }
            }
        }
        increment("trash: runs in which entries had to expire");
        return Optional.empty();
    }

    /** Purges the whole trash. The result describes a broker that has yet to finish it. */
    public Supplier<Optional<String>> purgeAll() {
        Set<Integer> unconfirmed = new TreeSet<>();
        for (Node node : nodes) {
            unconfirmed.add(node.id());
            purgeBroker(node, "", () -> unconfirmed.remove(node.id()));
        }
        return () -> unconfirmed.stream()
                .map(broker -> "broker " + broker + " does not confirm a purge")
                .findFirst();
    }

    /** Describes a file of an entry. None may be left after {@link #purgeAll}. */
    public Optional<String> leftOver() {
        return nodes.stream()
                .flatMap(NodeFiles::ofEntries)
                .map(file -> file + " is left after a purge of the whole trash")
                .findFirst();
    }

    public void kill() {
        processes.forEach(StubClient::kill);
    }

    private void increment(String name) {
        counts.merge(name, 1L, Long::sum);
    }

    public void count(BiConsumer<String, Long> count) {
        counts.forEach(count);
    }
}
