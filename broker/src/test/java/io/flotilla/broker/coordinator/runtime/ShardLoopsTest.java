package io.flotilla.broker.coordinator.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.group.GroupCoordinatorService;
import io.flotilla.broker.coordinator.group.core.GroupQuota;
import io.flotilla.broker.coordinator.group.core.GroupSettings;
import io.flotilla.broker.coordinator.group.core.assignor.UniformAssignor;
import io.flotilla.broker.coordinator.group.core.request.GroupDescription;
import io.flotilla.broker.loop.LoopSettings;
import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.model.coordinator.QuotaUsage;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.testsupport.ManualClock;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A runtime with two loops. A loop that the test does not run stands for one that is blocked. */
class ShardLoopsTest {
    private static final TopicId TOPIC_ID = new TopicId(new UUID(7, 7));

    private final ManualClock clock = new ManualClock();
    private final MetadataChange created = Cluster.change(
            Cluster.threeBrokers(),
            Cluster.topic(InternalTopic.OFFSETS.name(), TOPIC_ID, Cluster.led(1, 0, 0), Cluster.led(1, 0, 0)));
    private final CoordinatorRuntime.Ports ports = ports(2);
    private final GroupQuota quota =
            GroupQuota.of(1, 1, 1, CoordinatorRuntime::newCounter, CoordinatorRuntime::newUsage);
    private final GroupCoordinatorService groups =
            new GroupCoordinatorService(ports, GroupSettings::defaults, List.of(new UniformAssignor()), quota, null);

    @BeforeEach
    void load() {
        groups.onChange(created);
        run(0);
        run(1);
    }

    @Test
    void loopsShareOneQueueLimitOfWhichABlockedLoopCannotTakeAll() {
        int blocked = fillQueue(0);
        int other = fillQueue(1);

        assertThat(other).isPositive();
        assertThat(blocked + other).isEqualTo(LoopSettings.defaults().queueTasksMax());
        run(1);
        var response = describe(1);
        run(1);
        assertThat(response.error().code()).isEqualTo(ErrorCode.GROUP_ID_NOT_FOUND);
    }

    @Test
    void listingWaitsForEveryLoopAndIsOrderedByPartition() {
        var calls = new AtomicInteger();
        List<Integer> listed = new ArrayList<>();
        groups.<Integer>queryShares(
                (shares, now) -> List.of(calls.incrementAndGet()), (all, errors) -> listed.addAll(all));

        run(1);
        assertThat(listed).isEmpty();
        run(0);
        assertThat(listed).containsExactly(2, 1);
    }

    @Test
    void listingThatOneLoopRejectsCompletesOnce() {
        fillQueue(1);
        List<List<FlotillaError>> completions = new ArrayList<>();
        groups.queryShares((shares, now) -> List.of(), (all, errors) -> completions.add(errors));
        run(0);
        run(1);

        assertThat(completions).hasSize(1);
        assertThat(completions.get(0)).extracting(FlotillaError::code).containsExactly(ErrorCode.OVERLOADED);
    }

    @Test
    void shardResignsWhileAnotherLoopIsBlocked() {
        groups.onChange(
                Cluster.change(created.after(), new MetadataRecord.PartitionSet(TOPIC_ID, 1, Cluster.led(2, 1, 1))));
        var response = describe(1);
        run(1);

        assertThat(response.error().code()).isEqualTo(ErrorCode.NOT_COORDINATOR);
    }

    @Test
    void everyNthPartitionSpreadsOverNLoops() {
        for (int n = 2; n <= 5; n++) {
            int brokers = n;
            assertThat(IntStream.range(0, 50)
                            .filter(partition -> partition % brokers == 0)
                            .mapToObj(ports(n)::loopOf)
                            .distinct())
                    .hasSize(n);
        }
    }

    @Test
    void quotaLosesNoUpdateOfSimultaneousLoops() throws InterruptedException {
        Runnable charge = () ->
                IntStream.range(0, 1_000_000).forEach(i -> quota.offsetBytes().add(QuotaUsage.NO_OWNER, 1));
        var other = new Thread(charge);
        other.start();
        charge.run();
        other.join();

        assertThat(quota.offsetBytes().used()).isEqualTo(2_000_000);
    }

    private CoordinatorRuntime.Ports ports(int loops) {
        return new CoordinatorRuntime.Ports(
                1,
                Stream.generate(() -> new PartitionLoop(LoopSettings.defaults(), clock))
                        .limit(loops)
                        .toList(),
                clock,
                (partition, epoch) -> new ScriptedLog(),
                new CoordinatorLocator(InternalTopic.OFFSETS, created::after, (broker, listener) -> ""));
    }

    /** Returns the number of requests that were accepted. */
    private int fillQueue(int partition) {
        int accepted = 0;
        while (describe(partition).isPending()) {
            accepted++;
        }
        return accepted;
    }

    /** Groups "0" and "1" hash to those partitions. */
    private Response<GroupDescription> describe(int partition) {
        var response = new Response<GroupDescription>();
        groups.describe(Integer.toString(partition), response);
        return response;
    }

    private void run(int partition) {
        PartitionLoop loop = ports.loopOf(partition);
        while (loop.queued() > 0) {
            loop.runOne();
        }
    }
}
