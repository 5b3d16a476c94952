package io.flotilla.sim.fault;

import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.UnregisterBrokerRequest;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.settings.FileKey;
import io.flotilla.sim.world.World;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Gives each node a random file, and edits the files during the faults: a mistake in one, a rolling change or removal
 * in all, or a bare file on empty disks. A rolling edit may follow a dynamic default, and may end by unregistering the
 * last node instead of restarting it. Below feature level 17, the files are equal.
 */
public final class FileEditor {
    private static final int PAUSE_MS_MAX = 5_000;
    private static final long RETRY_NANOS = 200 * World.MS;

    private final FaultContext context;
    private final Consumer<String> count;
    private final Random random;
    /** What the operator means every file to have. */
    private final Map<String, String> intended;
    /** All but one voter. That one's file has no mistake, so the files never agree on one. */
    private final List<Node> fallible;
    /** The remaining steps of a rolling edit. */
    private final Queue<Runnable> rolling = new ArrayDeque<>();

    /**
     * Writes the first files; the nodes must not have started.
     *
     * @param count increments an activity count
     */
    public FileEditor(FaultContext context, Consumer<String> count) {
        this.context = context;
        this.count = count;
        this.random = context.env().world().random("files");
        List<Integer> voters = context.env().settings().voters();
        int sound = voters.get(random.nextInt(voters.size()));
        this.fallible =
                context.nodes().stream().filter(node -> node.id() != sound).toList();
        this.intended = new TreeMap<>(context.nodes().get(0).file());
        for (FileKey key : FileKey.values()) {
            key.set(intended, key.harmless(random));
        }
        boolean differ = context.env().metadata().initialLevel() >= FeatureRange.CLUSTER_SETTINGS;
        for (Node node : context.nodes()) {
            Map<String, String> file = new TreeMap<>(intended);
            for (FileKey key : FileKey.values()) {
                if (differ && random.nextInt(4) == 0) {
                    // A voter's value stays in force if a topic is created before the other voters have registered.
                    key.set(file, voters.contains(node.id()) ? key.harmless(random) : key.mistake());
                }
            }
            node.writeFile(file);
        }
    }

    /** Edits a file every few seconds, except while the faults are healed. */
    public void begin() {
        context.env().world().at((1 + random.nextInt(PAUSE_MS_MAX)) * World.MS, () -> {
            if (!context.isHealed() && context.image().featureLevel() >= FeatureRange.CLUSTER_SETTINGS) {
                step();
            }
            begin();
        });
    }

    private void step() {
        int kind = random.nextInt(12);
        Node victim = fallible.get(random.nextInt(fallible.size()));
        if (kind < 3) {
            Map<String, String> file = new TreeMap<>(victim.file());
            for (int i = 0; i < 4; i++) {
                FileKey key = FileKey.any(random);
                key.set(file, random.nextInt(4) == 0 ? Optional.empty() : key.mistake());
            }
            count.accept("settings: mistakes");
            restart(victim, file);
        } else if (kind == 3) {
            if (DiskReplacement.emptyAll(context, victim)) {
                count.accept("settings: bare files on empty disks");
                victim.writeFile(Map.of());
            }
        } else {
            if (rolling.isEmpty()) {
                planRollingEdit();
            }
            rolling.remove().run();
        }
    }

    /** Either replaces each file, as Helm does, or edits a few keys and leaves the mistakes in the others. */
    private void planRollingEdit() {
        count.accept("settings: rolling edits");
        Map<FileKey, Optional<String>> changes = new TreeMap<>();
        for (int i = 0; i < 3; i++) {
            FileKey key = FileKey.any(random);
            changes.put(key, key.harmless(random));
        }
        if (random.nextInt(3) == 0) {
            addSuperUsersDynamically();
            changes.put(FileKey.SUPER_USERS, FileKey.SUPER_USERS.harmless(random));
        }
        if (random.nextBoolean()) {
            List<FileKey> given = Stream.of(FileKey.values())
                    .filter(key -> key.mayBeOmitted() && key.in(intended).isPresent())
                    .toList();
            if (!given.isEmpty()) {
                changes.put(given.get(random.nextInt(given.size())), Optional.empty());
            }
        }
        changes.forEach((key, value) -> key.set(intended, value));
        boolean replaces = random.nextBoolean();
        List<Node> order = new ArrayList<>(context.nodes());
        Collections.shuffle(order, random);
        Node last = order.getLast();
        boolean removes = fallible.contains(last) && random.nextInt(4) > 0;
        order.forEach(node -> rolling.add(() -> {
            Map<String, String> file = new TreeMap<>(replaces ? intended : node.file());
            changes.forEach((key, value) -> key.set(file, value));
            if (removes && node == last && DiskReplacement.emptyAll(context, node)) {
                unregister(node, node.incarnation());
            }
            restart(node, file);
        }));
    }

    private void addSuperUsersDynamically() {
        var operation = AdministrativeOperation.newBuilder();
        var alteration = operation.getAlterConfigsBuilder().addAlterationsBuilder();
        alteration.getResourceBuilder().setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER);
        alteration
                .addChangesBuilder()
                .setKey(FileKey.SUPER_USERS.key())
                .setValue("User:ANONYMOUS;User:alice;User:carol");
        context.operator().administer(operation);
    }

    /**
     * Retries until the node starts again and joins as a new one. A frozen controller could decide after that, which
     * would lose replicas that the loss budget has not counted.
     */
    private void unregister(Node node, IncarnationId dead) {
        if (node.incarnation().equals(dead)
                && context.image().brokers().broker(node.id()).isPresent()) {
            if (context.nodes().stream().noneMatch(Node::frozen)) {
                context.operator()
                        .administer(AdministrativeOperation.newBuilder()
                                .setUnregisterBroker(
                                        UnregisterBrokerRequest.newBuilder().setBrokerId(node.id())));
            }
            context.env().world().at(RETRY_NANOS, () -> unregister(node, dead));
        }
    }

    /** A node that is down reads the file when it starts. */
    private void restart(Node node, Map<String, String> file) {
        node.writeFile(FileKey.valid(file));
        if (node.running()) {
            node.shutDown();
            context.healAfter((300 + random.nextInt(1_000)) * World.MS, () -> {
                node.kill();
                node.start();
            });
        }
    }
}
