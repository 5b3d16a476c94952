package io.flotilla.broker.request.api.data;

import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.context.CommittedLogPublisher;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.EpochEndParams;
import io.flotilla.broker.replication.partition.request.OffsetSearchParams;
import io.flotilla.broker.replication.partition.request.OffsetSpec;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.request.api.TopicReference;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.security.AclOperation;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One stream's access to this broker's replica of a partition, in one leader epoch and without the partition's loop. It
 * reports no errors: what it does not serve is left to a {@link FetchApi#fetch fetch}, which does. Used by one thread
 * at a time, which calls {@link PartitionWatch#cancel} on its watch.
 */
public final class LocalReplica {
    private final DataPath path;
    private final PartitionId id;
    private final CallContext caller;
    private final Partition partition;
    private final CommittedLogPublisher publisher;
    private final int leaderEpoch;
    private final boolean leader;

    private LocalReplica(DataPath path, PartitionId id, CallContext caller, Partition partition, int leaderEpoch) {
        this.path = path;
        this.id = id;
        this.caller = caller;
        this.partition = partition;
        this.publisher = partition.publisher();
        this.leaderEpoch = leaderEpoch;
        this.leader = publisher.current() != null;
    }

    /** Empty if this broker has no replica of the partition. */
    public static Optional<LocalReplica> find(DataPath path, PartitionId id, CallContext caller) {
        return path.partitions()
                .findLocal(id)
                .flatMap(partition -> path.partitions()
                        .image()
                        .topics()
                        .partition(id)
                        .map(state -> new LocalReplica(path, id, caller, partition, state.leaderEpoch())));
    }

    /** Null if the replica does not serve streams, or the partition has a later leader epoch. */
    public @Nullable CommittedLog log() {
        MetadataImage image = path.partitions().image();
        CommittedLog log = leader ? publisher.current() : publisher.ofFollower();
        // A loop that is stuck in disk I/O leaves a stale snapshot, so the metadata must have the epoch too.
        boolean serves = log != null
                && log.leaderEpoch() == leaderEpoch
                && image.topics()
                        .partition(id)
                        .filter(state -> state.leaderEpoch() == leaderEpoch)
                        .isPresent()
                && (leader || path.replicas().ownFollower(image, id).isPresent());
        return serves ? log : null;
    }

    /**
     * Asks the partition for the end of its log, as ListOffsets does. Only the leader can confirm that.
     *
     * @return empty on any error; completes on any thread, but not while the partition's loop is stuck
     */
    public CompletableFuture<OptionalLong> findEnd(boolean readCommitted, long deadlineNanos) {
        var end = new CompletableFuture<OptionalLong>();
        partition.findOffset(
                new OffsetSearchParams(leaderEpoch, OffsetSpec.LATEST, 0, deadlineNanos, readCommitted),
                ResultCallback.of(
                        search -> end.complete(OptionalLong.of(search.run().offset())),
                        error -> end.complete(OptionalLong.empty())));
        return end;
    }

    /**
     * As {@link #findEnd}, for the offset at which a leader epoch ends.
     *
     * @return -1 if the epoch is older than the whole log
     */
    public CompletableFuture<OptionalLong> findEpochEnd(int epoch, long deadlineNanos) {
        var end = new CompletableFuture<OptionalLong>();
        partition.findEpochEnd(
                new EpochEndParams(leaderEpoch, epoch, deadlineNanos),
                ResultCallback.of(
                        found -> end.complete(OptionalLong.of(
                                found.end().epoch() == EpochEnd.NO_EPOCH
                                        ? -1
                                        : found.end().endOffset())),
                        error -> end.complete(OptionalLong.empty())));
        return end;
    }

    public int leaderEpoch() {
        return leaderEpoch;
    }

    public boolean isLeader() {
        return leader;
    }

    public boolean isAuthorized() {
        return path.authorizer()
                .checkTopic(caller, AclOperation.READ, "", Optional.of(id.topic()))
                .isEmpty();
    }

    /**
     * Whether a stream that has caught up should wait here. A follower's high watermark trails the leader's, so a
     * stream waits at a follower only if the leader is in another rack (KIP-392).
     */
    public boolean servesTail() {
        if (leader) {
            return true;
        }
        MetadataImage image = path.partitions().image();
        OptionalInt self = path.replicas().ownFollower(image, id);
        Optional<String> rack = self.isPresent() ? rackOf(image, self.getAsInt()) : Optional.empty();
        return rack.isPresent()
                && !rack.equals(image.topics().partition(id).flatMap(state -> rackOf(image, state.leader())));
    }

    private static Optional<String> rackOf(MetadataImage image, int brokerId) {
        return image.brokers().broker(brokerId).flatMap(BrokerRegistration::rack);
    }

    /** A caller that calls this before {@link #log} misses no change. */
    public void watch(PartitionWatch watch) {
        watch.start(publisher);
    }

    public LogReaders readers() {
        return path.readers();
    }

    /** Counts stored bytes that go to the stream. */
    public void onRead(int bytes) {
        path.events().onSent(bytes);
        path.events().onPartitionRead(new TopicReference("", Optional.of(id.topic())), bytes);
    }
}
