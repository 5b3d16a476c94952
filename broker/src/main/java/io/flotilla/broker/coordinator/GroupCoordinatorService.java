package io.flotilla.broker.coordinator;

import io.flotilla.broker.group.Decision;
import io.flotilla.broker.group.Decision.Nothing;
import io.flotilla.broker.group.EventTime;
import io.flotilla.broker.group.GroupCore;
import io.flotilla.broker.group.GroupQuota;
import io.flotilla.broker.group.GroupSettings;
import io.flotilla.broker.group.GroupTopics;
import io.flotilla.broker.group.assignor.Assignor;
import io.flotilla.broker.group.classic.ClassicResponse;
import io.flotilla.broker.group.request.FetchedOffset;
import io.flotilla.broker.group.request.GroupDescription;
import io.flotilla.broker.group.request.GroupOffsets;
import io.flotilla.broker.group.request.GroupState;
import io.flotilla.broker.group.request.Heartbeat;
import io.flotilla.broker.group.request.JoinParams;
import io.flotilla.broker.group.request.MemberStreamId;
import io.flotilla.broker.group.request.NamedPartitions;
import io.flotilla.broker.group.request.OffsetCommit;
import io.flotilla.broker.group.request.OffsetResult;
import io.flotilla.broker.metadata.MetadataChange;
import io.flotilla.broker.metadata.MetadataListener;
import io.flotilla.broker.partition.loop.Loop;
import io.flotilla.broker.partition.request.ResultCallback;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * Coordinates the groups of the offsets partitions that this broker leads: loads and unloads their shards as leadership
 * changes, and routes requests to them. Any thread may call it; calls run in order on its loop, which it does not own.
 * It receives metadata before coordinator lookups do, so that no client is directed here too early.
 */
public final class GroupCoordinatorService implements MetadataListener {
    private static final long SOON_MS = 50;

    private final Ports ports;
    private final ShardContext context;
    /** By number of the partition. Loop thread only. */
    private final Map<Integer, CoordinatorShard> shards = new TreeMap<>();
    /** Of the metadata as the shards know it. Loop thread only. */
    private GroupTopics topics = GroupTopics.NONE;

    /**
     * What it works with.
     *
     * @param brokerId this broker
     * @param loop owns the shards; ticks drive their timers
     * @param logs of the shards
     * @param places who coordinates what
     */
    public record Ports(int brokerId, Loop loop, Clock clock, ShardLogs logs, OffsetsPartitions places) {}

    /** @param assignors one or more with different names; the first is the default */
    public GroupCoordinatorService(Ports ports, GroupSettings settings, List<Assignor> assignors, GroupQuota quota) {
        this.ports = ports;
        this.context = new ShardContext(
                ports.loop(), ports.clock(), AppendQueue.Limits.defaults(), settings, List.copyOf(assignors), quota);
    }

    // ---- metadata ------------------------------------------------------------------------------------------------

    @Override
    public void onChange(MetadataChange change) {
        boolean topicsMoved = TopicChanges.in(change)
                || change.before().featureLevel() != change.after().featureLevel();
        boolean leadersMoved =
                !OffsetsPartitions.topic(change.before()).equals(OffsetsPartitions.topic(change.after()));
        if (topicsMoved || leadersMoved) {
            ports.loop().execute(() -> apply(change.after(), topicsMoved));
        }
    }

    private void apply(MetadataImage image, boolean topicsMoved) {
        topics = topics.next(image);
        Map<Integer, ShardId> led = led(image);
        shards.values().removeIf(shard -> {
            boolean over = !shard.id().equals(led.get(shard.id().partition().partition()));
            if (over) {
                shard.stop(
                        ports.places().notCoordinatorOf(shard.id().partition().partition(), image));
            }
            return over;
        });
        if (topicsMoved) {
            shards.values().forEach(shard -> shard.topicsChanged(topics));
        }
        led.forEach((number, id) -> {
            if (!shards.containsKey(number)) {
                CoordinatorShard shard =
                        new CoordinatorShard(id, context, ports.logs().of(id.partition(), id.leaderEpoch()), topics);
                shards.put(number, shard);
                shard.start();
            }
        });
    }

    private Map<Integer, ShardId> led(MetadataImage image) {
        Map<Integer, ShardId> led = new TreeMap<>();
        TopicImage topic = OffsetsPartitions.topic(image).orElse(null);
        if (topic != null) {
            for (int number = 0; number < topic.partitions().size(); number++) {
                PartitionState state = topic.partitions().get(number);
                if (state.leader() == ports.brokerId()) {
                    led.put(number, new ShardId(new PartitionId(topic.id(), number), state.leaderEpoch()));
                }
            }
        }
        return led;
    }

    /** Ends all shards, for good, then runs {@code ended} on the loop; before the partitions stop. */
    public void stop(Runnable ended) {
        ports.loop().execute(() -> {
            shards.values().forEach(shard -> shard.stop(stopping()));
            shards.clear();
            ended.run();
        });
    }

    private static FlotillaError stopping() {
        return FlotillaError.notApplied(ErrorCode.COORDINATOR_NOT_AVAILABLE, "this broker is shutting down")
                .withRetryAfterMs(SOON_MS);
    }

    // ---- members -------------------------------------------------------------------------------------------------

    /** A member joins or comes back. All answers go to its stream. */
    public void join(JoinParams join, MemberStream stream) {
        with(join.group(), shard -> shard.join(join, stream), stream::end);
    }

    /** A member was heard; the answer goes to its stream. */
    public void heartbeat(Heartbeat heartbeat, MemberStream stream) {
        with(heartbeat.stream().group(), shard -> shard.heartbeat(heartbeat, stream), stream::end);
    }

    /** A member goes; the answer goes to its stream. */
    public void leave(MemberStreamId from, boolean releaseInstanceId, MemberStream stream) {
        with(from.group(), shard -> shard.leave(from, releaseInstanceId, stream), stream::end);
    }

    /** A member's stream is gone without a word. */
    public void disconnected(MemberStreamId stream) {
        ports.loop().execute(() -> find(stream.group()).ifPresent(shard -> shard.disconnected(stream)));
    }

    // ---- requests ------------------------------------------------------------------------------------------------

    /** Commits offsets; each has a result. */
    public void commit(OffsetCommit commit, ResultCallback<List<OffsetResult>> reply) {
        submit(commit.group(), (core, now) -> core.commit(commit, now), reply);
    }

    /**
     * Finds committed offsets.
     *
     * @param wanted empty means all
     */
    public void fetchOffsets(
            String group, List<NamedPartitions> wanted, boolean renew, ResultCallback<List<FetchedOffset>> reply) {
        submit(
                group,
                (core, now) -> renew ? core.renewOffsets(group, wanted, now) : core.fetchOffsets(group, wanted),
                reply);
    }

    /** Describes a group. */
    public void describe(String group, ResultCallback<GroupDescription> reply) {
        submit(group, (core, now) -> core.describe(group), reply);
    }

    /** Deletes a group that has no members. */
    public void delete(String group, ResultCallback<Nothing> reply) {
        submit(group, (core, now) -> core.delete(group), reply);
    }

    /** Sets or takes away offsets of a group that has no members, all or none. */
    public void reset(String group, List<OffsetCommit.Entry> offsets, ResultCallback<List<OffsetResult>> reply) {
        submit(group, (core, now) -> core.reset(group, offsets, now), reply);
    }

    /**
     * Lists the groups of all partitions that are led here.
     *
     * @param states only groups in these; empty means all
     */
    public void list(Set<GroupState> states, ResultCallback<GroupListing> reply) {
        gather(
                (core, now) -> core.list(states),
                (groups, errors) -> reply.onResult(new GroupListing(groups, errors)),
                reply::onFailure);
    }

    /** Finds what all groups have committed that are coordinated here; those of a shard that is read are missing. */
    public void offsets(ResultCallback<List<GroupOffsets>> reply) {
        gather((core, now) -> core.offsets(), (groups, errors) -> reply.onResult(groups), reply::onFailure);
    }

    private <T> void gather(
            BiFunction<GroupCore, EventTime, Decision<List<T>>> request,
            BiConsumer<List<T>, List<FlotillaError>> whenAll,
            Consumer<FlotillaError> refused) {
        boolean taken = ports.loop().offer(() -> {
            if (shards.isEmpty()) {
                whenAll.accept(List.of(), List.of());
                return;
            }
            ShardResponseCollector<T> all = new ShardResponseCollector<>(shards.size(), whenAll);
            shards.values().forEach(shard -> shard.submit(request, all.reply()));
        });
        if (!taken) {
            refused.accept(overloaded());
        }
    }

    /** As {@link #submit}, for a JoinGroup or SyncGroup request that a later decision may complete. */
    public void submitParked(
            String group,
            long requestId,
            BiFunction<GroupCore, EventTime, Decision<Optional<ClassicResponse>>> request,
            ResultCallback<ClassicResponse> reply) {
        with(group, shard -> shard.submitParked(requestId, request, reply), reply::onFailure);
    }

    /** As {@link #submit}, for a classic Heartbeat, which also succeeds while the group is loading. */
    public void submitHeartbeat(
            String group, BiFunction<GroupCore, EventTime, Decision<Nothing>> request, ResultCallback<Nothing> reply) {
        with(group, shard -> shard.submitHeartbeat(request, reply), reply::onFailure);
    }

    /** Has the group's core decide on a request, and replies once the decision is committed. */
    public <R> void submit(
            String group, BiFunction<GroupCore, EventTime, Decision<R>> request, ResultCallback<R> reply) {
        with(group, shard -> shard.submit(request, reply), reply::onFailure);
    }

    private void with(String group, Consumer<CoordinatorShard> task, Consumer<FlotillaError> refused) {
        boolean taken = ports.loop()
                .offer(() -> find(group)
                        .ifPresentOrElse(
                                task, () -> refused.accept(ports.places().notCoordinator(group))));
        if (!taken) {
            refused.accept(overloaded());
        }
    }

    private static FlotillaError overloaded() {
        return FlotillaError.notApplied(ErrorCode.OVERLOADED, "the queue of this broker's group coordinator is full")
                .withRetryAfterMs(SOON_MS);
    }

    /** The shard of a group, if it is here. Loop thread only. */
    private Optional<CoordinatorShard> find(String group) {
        return ports.places().locate(group).map(place -> shards.get(place.partition()));
    }
}
