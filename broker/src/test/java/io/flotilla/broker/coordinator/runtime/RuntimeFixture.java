package io.flotilla.broker.coordinator.runtime;

import io.flotilla.broker.loop.LoopSettings;
import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.broker.loop.Workers;
import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataListener;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.testsupport.ManualClock;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Broker 1 in a cluster with a one-partition internal topic and a two-partition topic named orders. */
public final class RuntimeFixture {
    private static final TopicId TOPIC_ID = new TopicId(new UUID(7, 7));

    public final ManualClock clock = new ManualClock();
    public final ScriptedLog log = new ScriptedLog();

    private final PartitionLoop loop = new PartitionLoop(LoopSettings.defaults(), clock);
    private final InternalTopic topic;
    private MetadataListener listener = change -> {};
    private MetadataImage image = Cluster.change(
                    Cluster.threeBrokers(), Cluster.orders(Cluster.led(1, 0, 0), Cluster.led(2, 0, 0)))
            .after();
    private int leaderEpoch;
    private final Queue<WakeUp> wakeUps = new PriorityQueue<>(Comparator.comparingLong(WakeUp::atNanos));

    private record WakeUp(long atNanos, Runnable task) {}

    public RuntimeFixture(InternalTopic topic) {
        this.topic = topic;
    }

    public CoordinatorRuntime.Ports ports() {
        var locator = new CoordinatorLocator(topic, () -> image, (broker, listener) -> "client" + broker + ":9092");
        return new CoordinatorRuntime.Ports(1, List.of(loop), clock, (partition, epoch) -> log, locator);
    }

    public RuntimeFixture listen(MetadataListener coordinator) {
        listener = coordinator;
        return this;
    }

    public RuntimeFixture atFeatureLevel(int level) {
        return apply(Cluster.change(image, new MetadataRecord.FeatureLevelSet(level)));
    }

    /** Starts the next leader epoch. If broker 1 leads it, a new shard loads the same log. */
    public RuntimeFixture elect(int leader) {
        leaderEpoch++;
        PartitionState state = Cluster.led(leader, leaderEpoch, leaderEpoch);
        return apply(
                leaderEpoch == 1
                        ? Cluster.change(image, Cluster.topic(topic.name(), TOPIC_ID, state))
                        : Cluster.change(image, new MetadataRecord.PartitionSet(TOPIC_ID, 0, state)));
    }

    RuntimeFixture createTopic(String name) {
        var id = new TopicId(new UUID(8, name.hashCode()));
        return apply(Cluster.change(image, Cluster.topic(name, id, Cluster.led(2, 0, 0))));
    }

    public MetadataImage image() {
        return image;
    }

    public RuntimeFixture change(MetadataRecord record) {
        return apply(Cluster.change(image, record));
    }

    private RuntimeFixture apply(MetadataChange change) {
        image = change.after();
        listener.onChange(change);
        return runLoop();
    }

    /** Sends a request and runs the loop. */
    public <R> Response<R> call(Consumer<ResultCallback<R>> request) {
        Response<R> response = new Response<>();
        request.accept(response);
        runLoop();
        return response;
    }

    public RuntimeFixture advanceMs(long ms) {
        for (long left = ms; left > 0; left -= 50) {
            clock.passMs(Math.min(50, left));
            runLoop();
        }
        return this;
    }

    /** From now on the loop runs itself, on the test's thread, and {@link #wakeUpsInMs} fires its timer. */
    void startTimer() {
        loop.startWithSharedTimer(new Workers(Runnable::run), new ScheduledThreadPoolExecutor(0) {
            @Override
            public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
                wakeUps.add(new WakeUp(clock.nanos() + unit.toNanos(delay), task));
                return null;
            }
        });
    }

    /** Advances the clock, and returns how often the timer fired. */
    int wakeUpsInMs(long ms) {
        int count = 0;
        for (long left = ms; left > 0; left--) {
            clock.passMs(1);
            while (!wakeUps.isEmpty() && wakeUps.element().atNanos() <= clock.nanos()) {
                wakeUps.remove().task().run();
                count++;
            }
        }
        return count;
    }

    /** Runs the loop until it is idle. */
    public RuntimeFixture runLoop() {
        for (int iterations = 0; loop.runOne() > 0; iterations++) {
            if (iterations > 10_000) {
                throw new AssertionError("the loop never becomes idle");
            }
        }
        return this;
    }
}
