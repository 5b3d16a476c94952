package io.flotilla.broker.replication.partition;

import static io.flotilla.broker.replication.partition.PartitionFixture.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.FetchParams;
import io.flotilla.broker.replication.partition.request.FetchResult;
import io.flotilla.broker.request.api.TopicReference;
import io.flotilla.broker.request.api.data.DataPath;
import io.flotilla.broker.request.api.data.FetchApi;
import io.flotilla.broker.request.api.data.MetadataPartitionResolver;
import io.flotilla.broker.request.api.data.PartitionWatch;
import io.flotilla.broker.request.api.data.PollParams;
import io.flotilla.broker.request.api.data.StreamLimits;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.MetadataImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Polls of {@link FetchApi} that bypass the partition loop, and those that need it. The test runs the loop. */
class PollTest implements FetchApi.PollCallback {
    private final PartitionFixture leader = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
    private final List<String> events = new ArrayList<>();
    private final PartitionWatch watch = new PartitionWatch(() -> events.add("changed"));
    private MetadataImage image = image(1, EPOCH);

    @Test
    void aLeaderIsPolledWithoutItsLoop() {
        poll(false);
        leader.produce(Acks.ALL, 1);
        poll(false);
        assertThat(events).containsExactly("at 0", "changed", "readable up to 1");
        assertThat(leader.loop.queued()).isZero();
    }

    @Test
    void aCancelledWatchReportsNothing() {
        poll(false);
        watch.cancel();
        leader.produce(Acks.ALL, 1);
        assertThat(events).containsExactly("at 0");
    }

    @Test
    void deposedLeaderWithAStalledLoopDoesNotReturnAnEmptyResult() {
        image = image(2, EPOCH + 1);
        poll(false);
        assertThat(events).isEmpty();
    }

    @Test
    void theLoopLeavesAColdReadToThePollerUnlessItsReadHasFailed() {
        leader.produce(Acks.ALL, 1);
        leader.after(61_000);
        poll(true);
        leader.settle();
        assertThat(events).containsExactly("readable up to 1");

        poll(true, true);
        leader.settle();
        assertThat(events).containsExactly("readable up to 1", "at 1");
    }

    @Test
    void theLoopRejectsAPollAtTheEndOfAnIsolatedLeadersLog() {
        leader.leadsWith(EPOCH + 1, 1, 2, 1, 2).after(10_000);
        image = image(1, EPOCH + 1);
        poll(true);
        leader.settle();
        assertThat(events).containsExactly("NOT_LEADER_OR_FOLLOWER");
    }

    private void poll(boolean onLoop) {
        poll(onLoop, false);
    }

    private void poll(boolean onLoop, boolean readFailed) {
        var partitions = new MetadataPartitionResolver(
                1, () -> image, id -> Optional.of(leader.partition), (id, listener) -> "");
        var path = new DataPath(partitions, null, leader.clock, leader.readers, StreamLimits.defaults(), "CLIENT");
        var topic = new TopicReference("orders", Optional.empty());
        var caller = new CallContext(CallContext.ANONYMOUS, "", "", "CLIENT", Long.MAX_VALUE, "");
        var params = new PollParams(topic, 0, Partition.ANY_EPOCH, 0, -1, 1 << 20, onLoop, readFailed, false, "");
        new FetchApi(path).poll(params, caller, leader.clock.nanos(), watch, this);
    }

    private static MetadataImage image(int leaderId, int leaderEpoch) {
        return Cluster.change(Cluster.threeBrokers(), Cluster.orders(Cluster.led(leaderId, leaderEpoch, 0)))
                .after();
    }

    @Override
    public void onDiverged(EpochEnd end, FetchResult offsets) {
        events.add("diverged at " + end.endOffset());
    }

    @Override
    public void onReadable(CommittedLog log, FetchParams params) {
        events.add("readable up to " + log.highWatermark());
    }

    @Override
    public void onResult(FetchResult result) {
        events.add("at " + result.highWatermark());
    }

    @Override
    public void onFailure(FlotillaError error) {
        events.add(error.code().name());
    }
}
