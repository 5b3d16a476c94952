package io.flotilla.sim.trash;

import com.google.protobuf.ByteString;
import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.TrashCause;
import io.flotilla.proto.v1.TrashEntry;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.client.Operator;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.invariant.PublishedOnce;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.world.World;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;

/**
 * Makes the mistakes that the trash exists for. It creates topics, writes to them, tightens the retention of some, and
 * deletes them while they are written. Beside that, it empties one topic again and again, as Kafka Streams does.
 */
final class TrashOperator {
    static final String TRASH_RETENTION = "trash.retention.ms";
    static final long DAY_MS = 86_400_000;
    static final long BRIEF_MS = 15_000;

    private static final String ROUTINE = "transient";
    private static final String PREFIX = "trashed-";
    private static final List<Map<String, String>> TIGHTENINGS =
            List.of(Map.of("retention.ms", "1000"), Map.of("retention.bytes", "1"));
    private static final int TOPICS_AT_ONCE = 3;
    private static final int POLL_MS_MAX = 600;
    private static final int VALUE_BYTES_MAX = 300;

    /** What the operator does besides changing topics. */
    interface Listener {
        /** Called just before a topic is deleted. */
        void onDeleting();

        /** Purges the topic from the trash of every broker. */
        void purge(String name);
    }

    private final TrashClient client;
    private final Random random;
    private final ClusterView cluster;
    private final List<Node> nodes;
    private final Operator operator;
    private final Listener listener;
    private final boolean onByDefault;

    /** The topics that are written. All others of the operator are deleted, also if a late write creates one again. */
    private final Set<String> wanted = new TreeSet<>();

    private int created;
    private long nextValue = PublishedOnce.FIRST_VALUE;
    private boolean stopped;

    /** @param onByDefault false in an upgraded cluster, where each topic must turn the trash on */
    TrashOperator(
            TrashClient client,
            ClusterView cluster,
            List<Node> nodes,
            Operator operator,
            Listener listener,
            boolean onByDefault) {
        this.client = client;
        this.random = client.stub().random();
        this.cluster = cluster;
        this.nodes = nodes;
        this.operator = operator;
        this.listener = listener;
        this.onByDefault = onByDefault;
    }

    static boolean owns(String name) {
        return name.startsWith(PREFIX) || name.equals(ROUTINE);
    }

    /** Whether the entry comes from emptying the topic that is emptied again and again. */
    static boolean isRoutine(TrashEntry entry) {
        return entry.getCause() == TrashCause.TRASH_CAUSE_DELETE_RECORDS
                && entry.getTopic().getName().equals(ROUTINE);
    }

    static boolean isTightened(TopicImage topic) {
        return TIGHTENINGS.stream().anyMatch(tight -> topic.configs().entrySet().containsAll(tight.entrySet()));
    }

    void begin() {
        if (stopped) {
            return; // the upgrade has outlasted the faults
        }
        create(ROUTINE, DAY_MS);
        emptyForever();
        deleteUnwantedForever();
        for (int i = 0; i < TOPICS_AT_ONCE; i++) {
            client.stub().within(3_000, this::createNext);
        }
    }

    /** Deletes all of its topics, and purges no more. */
    void stop() {
        stopped = true;
        wanted.clear();
    }

    /** One of its topics that still exists. */
    Optional<String> remaining() {
        return cluster.controller().image().topics().byName().keySet().stream()
                .filter(TrashOperator::owns)
                .findFirst();
    }

    private void createNext() {
        if (stopped) {
            return;
        }
        String name = PREFIX + created++;
        int kind = random.nextInt(8);
        create(name, kind == 0 ? 0 : kind <= 2 ? BRIEF_MS : DAY_MS);
        boolean tightens = random.nextInt(3) == 0;
        await(
                name,
                true,
                () -> after(tightens ? 5_000 : 500, 10_000, () -> {
                    if (tightens) {
                        tighten(name);
                    } else {
                        delete(name);
                    }
                }));
    }

    private void create(String name, long trashRetentionMs) {
        wanted.add(name);
        if (trashRetentionMs != DAY_MS || !onByDefault) {
            operator.override(name, Map.of(TRASH_RETENTION, Long.toString(trashRetentionMs)));
        }
        operator.want(new TopicPlan(name, 1 + random.nextInt(2), 3, 2, Durability.SYNCED));
        writeWhileWanted(name);
    }

    private void tighten(String name) {
        operator.override(name, TIGHTENINGS.get(random.nextInt(TIGHTENINGS.size())));
        after(6_000, 14_000, () -> {
            if (random.nextInt(4) == 0 && !stopped) {
                listener.purge(name);
            }
            after(0, 2_000, () -> delete(name));
        });
    }

    private void delete(String name) {
        wanted.remove(name);
        listener.onDeleting();
        operator.discard(name);
        await(name, false, () -> {
            if (random.nextInt(3) == 0) {
                after(0, random.nextBoolean() ? 100 : 8_000, () -> {
                    if (!stopped) {
                        listener.purge(name);
                    }
                });
            }
            createNext();
        });
    }

    private void deleteUnwantedForever() {
        cluster.controller().image().topics().byName().keySet().stream()
                .filter(name -> owns(name) && !wanted.contains(name))
                .forEach(operator::discard);
        client.stub().within(POLL_MS_MAX, this::deleteUnwantedForever);
    }

    private void writeWhileWanted(String name) {
        if (!wanted.contains(name)) {
            operator.discard(name);
            return;
        }
        Runnable next = () -> client.stub().within(POLL_MS_MAX, () -> writeWhileWanted(name));
        topic(name).ifPresentOrElse(topic -> client.publish(records(topic), next), next);
    }

    private PublishRequest records(TopicImage topic) {
        var request = PublishRequest.newBuilder().setTopic(topic.name());
        for (int left = random.nextInt(3); left >= 0; left--) {
            var value = ByteBuffer.allocate(Long.BYTES + random.nextInt(VALUE_BYTES_MAX))
                    .putLong(0, nextValue++);
            request.addRecords(PublishRecord.newBuilder()
                    .setPartition(random.nextInt(topic.partitions().size()))
                    .setValue(ByteString.copyFrom(value)));
        }
        return request.build();
    }

    private void emptyForever() {
        topic(ROUTINE).ifPresent(topic -> {
            var partition = new PartitionId(
                    topic.id(), random.nextInt(topic.partitions().size()));
            for (Node node : nodes) {
                node.replica(partition)
                        .filter(ReplicaView::leadsByController)
                        .flatMap(ReplicaView::status)
                        .map(PartitionStatus::highWatermark)
                        .ifPresent(end -> node.deleteRecords(partition, end, 5 * World.SECOND));
            }
        });
        client.stub().within(2 * POLL_MS_MAX, this::emptyForever);
    }

    private Optional<TopicImage> topic(String name) {
        return cluster.controller().image().topics().named(name);
    }

    private void await(String name, boolean exists, Runnable then) {
        if (topic(name).isPresent() == exists) {
            then.run();
        } else if (!stopped) {
            client.stub().within(POLL_MS_MAX / 10, () -> await(name, exists, then));
        }
    }

    private void after(int minMs, int maxMs, Runnable task) {
        client.stub().process().at(random.nextInt(minMs, maxMs) * World.MS, task);
    }
}
