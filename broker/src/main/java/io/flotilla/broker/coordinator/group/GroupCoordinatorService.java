package io.flotilla.broker.coordinator.group;

import io.flotilla.broker.coordinator.group.core.Decision;
import io.flotilla.broker.coordinator.group.core.Decision.Nothing;
import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.broker.coordinator.group.core.GroupCore;
import io.flotilla.broker.coordinator.group.core.GroupQuota;
import io.flotilla.broker.coordinator.group.core.GroupSettings;
import io.flotilla.broker.coordinator.group.core.GroupTopics;
import io.flotilla.broker.coordinator.group.core.RecentTopics;
import io.flotilla.broker.coordinator.group.core.assignor.Assignor;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse;
import io.flotilla.broker.coordinator.group.core.request.FetchedOffset;
import io.flotilla.broker.coordinator.group.core.request.GroupDescription;
import io.flotilla.broker.coordinator.group.core.request.GroupOffsets;
import io.flotilla.broker.coordinator.group.core.request.GroupState;
import io.flotilla.broker.coordinator.group.core.request.Heartbeat;
import io.flotilla.broker.coordinator.group.core.request.JoinParams;
import io.flotilla.broker.coordinator.group.core.request.MemberStreamId;
import io.flotilla.broker.coordinator.group.core.request.NamedPartitions;
import io.flotilla.broker.coordinator.group.core.request.OffsetCommit;
import io.flotilla.broker.coordinator.group.core.request.OffsetResult;
import io.flotilla.broker.coordinator.group.core.request.TransactionRef;
import io.flotilla.broker.coordinator.runtime.Coordinator;
import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.coordinator.runtime.CoordinatorResult;
import io.flotilla.broker.coordinator.runtime.CoordinatorRuntime;
import io.flotilla.broker.coordinator.share.core.ShareDecision;
import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.replication.partition.request.TransactionClient;
import io.flotilla.broker.storage.directory.SpaceUse;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataDelta;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import io.flotilla.model.transaction.Enlistment;
import io.flotilla.model.transaction.OpenWrites;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import io.flotilla.model.wire.StatusErrors;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Coordinates the groups of the offsets partitions that this broker leads, on a {@link CoordinatorRuntime}. Any thread
 * may call it; callbacks and streams are called on their shard's loop, or on the caller's thread if its queue is full.
 * A request that can create a group names the principal that the group then counts against.
 */
public final class GroupCoordinatorService implements Coordinator {
    private static final Logger LOG = LoggerFactory.getLogger(GroupCoordinatorService.class);

    private static final long RETRY_AFTER_MS = 50;

    private final CoordinatorRuntime<GroupStateMachine> runtime;
    private final CoordinatorLocator locator;
    private final TransactionClient transactions;
    private final Clock clock;

    /** Shared by the shards, because updating it for a new image compares all topics. Guarded by this. */
    private GroupTopics topics = GroupTopics.NONE;

    /** Kept up to date even without a shard, for the groups that fail over here. Only the metadata thread writes it. */
    private volatile RecentTopics recent = RecentTopics.NONE;

    /** @param assignors one or more with different names; the first is the default */
    public GroupCoordinatorService(
            CoordinatorRuntime.Ports ports,
            Supplier<GroupSettings> settings,
            List<Assignor> assignors,
            GroupQuota quota,
            TransactionClient transactions) {
        this.locator = ports.locator();
        this.transactions = transactions;
        this.clock = ports.clock();
        this.runtime = new CoordinatorRuntime<>(
                ports,
                () -> new GroupStateMachine(
                        (accounts, isShareGroup) -> new GroupCore(settings.get(), assignors, accounts, isShareGroup),
                        settings,
                        quota,
                        ports.clock(),
                        this::topicsOf,
                        this::resolve),
                TopicChanges::affectGroups);
    }

    @Override
    public void onChange(MetadataChange change) {
        for (MetadataRecord record : change.delta().map(MetadataDelta::records).orElse(List.of())) {
            if (record instanceof MetadataRecord.TopicCreated created) {
                recent = recent.plus(created.id(), change.after().revision(), clock.wallMs());
            }
        }
        runtime.onChange(change);
    }

    /** Loops may pass images out of order. A shard then at worst looks for topic changes and finds none. */
    private synchronized GroupTopics topicsOf(MetadataImage image) {
        topics = topics.next(image, recent);
        return topics;
    }

    @Override
    public CoordinatorRuntime<?> runtime() {
        return runtime;
    }

    // ---- member streams ------------------------------------------------------------------------------------------

    /** Adds a new member, or attaches the stream to a member that reconnects. */
    public void join(JoinParams join, String principal, MemberStream stream) {
        runtime.withShard(
                join.group(),
                shard -> MemberRequests.join(shard, join, locator.ownerOf(principal), stream),
                stream::end);
    }

    public void heartbeat(Heartbeat heartbeat, MemberStream stream) {
        runtime.withShard(
                heartbeat.stream().group(), shard -> MemberRequests.heartbeat(shard, heartbeat, stream), stream::end);
    }

    public void leave(MemberStreamId id, boolean releaseInstanceId, MemberStream stream) {
        runtime.withShard(id.group(), shard -> MemberRequests.leave(shard, id, releaseInstanceId, stream), stream::end);
    }

    /** Reports a stream that closed without a leave request. */
    public void disconnected(MemberStreamId id) {
        runtime.notifyShard(id.group(), shard -> MemberRequests.disconnected(shard, id));
    }

    // ---- requests ------------------------------------------------------------------------------------------------

    /** Commits offsets, with one result for each. */
    public void commit(OffsetCommit commit, String principal, ResultCallback<List<OffsetResult>> callback) {
        submitCommit(commit.group(), principal, (core, now) -> core.commit(commit, now), callback);
    }

    private <R> void submitCommit(
            String group,
            String principal,
            BiFunction<GroupCore, EventTime, Decision<R>> operation,
            ResultCallback<R> callback) {
        runtime.withShard(
                group,
                shard -> shard.checkSpace(SpaceUse.OFFSET_COMMIT)
                        .ifPresentOrElse(callback::onFailure, () -> shard.submit(as(principal, operation), callback)),
                callback::onFailure);
    }

    /** Adds the group to a transaction, and commits offsets that take effect when the transaction does. */
    public void commit(
            OffsetCommit commit, String principal, Enlistment enlistment, ResultCallback<List<OffsetResult>> callback) {
        ProducerIdAndEpoch producer = enlistment.producer();
        var number = new CompletableFuture<Long>();
        var written = new CompletableFuture<Runnable>();
        var submitted = number.thenAccept(known -> submitCommit(
                commit.group(),
                principal,
                (core, now) -> core.commit(commit, new TransactionRef(producer.id(), producer.epoch(), known), now),
                ResultCallback.of(
                        results -> written.complete(() -> callback.onResult(results)),
                        error -> written.complete(() -> callback.onFailure(error)))));
        CompletableFutures.logFailure(submitted, LOG, "writing transactional offsets of group", commit.group());
        var failed = new AtomicBoolean();
        Consumer<FlotillaError> fail = error -> {
            if (failed.compareAndSet(false, true)) {
                callback.onFailure(error);
            }
        };
        // An isolated coordinator (R13) does not wait for the enlistment to time out. Cancelling prevents the write.
        runtime.notifyShard(
                commit.group(),
                shard -> shard.ifIsolated(error -> {
                    if (number.cancel(false)) {
                        fail.accept(error);
                    }
                }));
        // The two writes overlap, and the response waits for both.
        transactions.enlist(
                enlistment,
                number::complete,
                ResultCallback.of(
                        confirmed -> {
                            number.complete(confirmed);
                            var responded = submitted
                                    .thenCompose(none -> written)
                                    .exceptionally(failure -> () -> {
                                        if (!number.isCancelled()) {
                                            fail.accept(StatusErrors.ofFailure(failure));
                                        }
                                    })
                                    .thenAccept(Runnable::run);
                            CompletableFutures.logFailure(
                                    responded, LOG, "responding to an offset commit of group", commit.group());
                        },
                        error -> onNotEnlisted(commit.group(), error, fail)));
    }

    /**
     * Hides that the transaction coordinator is unavailable, or the client would look for another group coordinator.
     * That keeps the client here, so this broker first confirms that it still coordinates the group (R15).
     */
    private void onNotEnlisted(String group, FlotillaError cause, Consumer<FlotillaError> fail) {
        if (!cause.code().mayPass()) {
            fail.accept(cause);
            return;
        }
        FlotillaError retry = FlotillaError.notApplied(
                        ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
                        "the group could not join the transaction: " + cause.message())
                .withRetryAfterMs(RETRY_AFTER_MS);
        runtime.withShard(
                group,
                shard -> shard.afterConfirmation(ResultCallback.of(none -> {}, fail))
                        .onFailure(retry),
                fail);
    }

    /**
     * Discards pending offsets whose transaction the coordinator does not know. A failure is retried by the next scan.
     */
    private void resolve(String group, TransactionRef transaction) {
        var writes = new OpenWrites(
                new ProducerIdAndEpoch(transaction.producerId(), transaction.producerEpoch()),
                transaction.number(),
                Participants.ofGroup(group));
        transactions.resolve(
                writes,
                ResultCallback.of(
                        abort -> {
                            if (abort) {
                                submit(
                                        group,
                                        (core, now) -> core.endTransaction(group, transaction, false),
                                        ResultCallback.of(done -> {}, error -> {}));
                            }
                        },
                        error -> {}));
    }

    /** @param partitions empty means all */
    public void fetchOffsets(
            String group,
            List<NamedPartitions> partitions,
            boolean renew,
            ResultCallback<List<FetchedOffset>> callback) {
        submit(
                group,
                (core, now) -> renew ? core.renewOffsets(group, partitions, now) : core.fetchOffsets(group, partitions),
                callback);
    }

    public void describe(String group, ResultCallback<GroupDescription> callback) {
        submit(group, (core, now) -> core.describe(group), callback);
    }

    /** Deletes a group that has no members. */
    public void delete(String group, ResultCallback<Nothing> callback) {
        submit(group, (core, now) -> core.delete(group), callback);
    }

    /** Atomically sets or deletes offsets of a group that has no members. */
    public void reset(
            String group,
            String principal,
            List<OffsetCommit.Entry> offsets,
            ResultCallback<List<OffsetResult>> callback) {
        submit(group, principal, (core, now) -> core.reset(group, offsets, now), callback);
    }

    /**
     * Lists the groups that this broker coordinates.
     *
     * @param states only groups in these; empty means all
     */
    public void list(Set<GroupState> states, ResultCallback<GroupListing> callback) {
        runtime.submitToAll(
                shard -> shard.run((core, now) -> core.list(states)),
                (groups, errors) -> callback.onResult(new GroupListing(groups, errors)),
                callback::onFailure);
    }

    /** Returns the committed offsets of all groups on this broker, except those of shards that are loading. */
    public void offsets(ResultCallback<List<GroupOffsets>> callback) {
        runtime.submitToAll(
                shard -> shard.run((core, now) -> core.offsets()),
                (groups, errors) -> callback.onResult(groups),
                callback::onFailure);
    }

    /**
     * Queries the share groups of each offsets partition that this broker leads.
     *
     * @param onComplete gets the results, and an error for each partition that has none, such as one that is loading
     */
    public <T> void queryShares(
            BiFunction<ShareGroups, EventTime, List<T>> query, BiConsumer<List<T>, List<FlotillaError>> onComplete) {
        runtime.submitToAll(
                shard ->
                        shard.runShare((groups, now) -> new ShareDecision<>(List.of(), query.apply(groups, now), null)),
                onComplete,
                error -> onComplete.accept(List.of(), List.of(error)));
    }

    /** Runs an operation on the group's core, and responds once the state that it saw is committed. */
    public <R> void submit(
            String group, BiFunction<GroupCore, EventTime, Decision<R>> operation, ResultCallback<R> callback) {
        runtime.submit(group, groups -> groups.run(operation), callback);
    }

    public <R> void submit(
            String group,
            String principal,
            BiFunction<GroupCore, EventTime, Decision<R>> operation,
            ResultCallback<R> callback) {
        runtime.submit(group, as(principal, operation), callback);
    }

    private <R> Function<GroupStateMachine, CoordinatorResult<R>> as(
            String principal, BiFunction<GroupCore, EventTime, Decision<R>> operation) {
        return groups -> groups.as(locator.ownerOf(principal)).run(operation);
    }

    /** Like {@link #submit}, for a share group. */
    public <R> void submitShare(
            String group, BiFunction<ShareGroups, EventTime, ShareDecision<R>> operation, ResultCallback<R> callback) {
        runtime.submit(group, groups -> groups.runShare(operation), callback);
    }

    public <R> void submitShare(
            String group,
            String principal,
            BiFunction<ShareGroups, EventTime, ShareDecision<R>> operation,
            ResultCallback<R> callback) {
        runtime.submit(group, groups -> groups.as(locator.ownerOf(principal)).runShare(operation), callback);
    }

    /** Like {@link #submit}, for a JoinGroup or SyncGroup request, which a later operation may complete. */
    public void submitParked(
            String group,
            String principal,
            long requestId,
            BiFunction<GroupCore, EventTime, Decision<Optional<ClassicResponse>>> operation,
            ResultCallback<ClassicResponse> callback) {
        runtime.withShard(
                group,
                shard -> shard.ifLoaded(
                        groups -> shard.submit(as(principal, operation), groups.parked.park(requestId, callback)),
                        callback::onFailure),
                callback::onFailure);
    }

    /**
     * Like {@link #submit}, for a classic Heartbeat. As in Kafka, it succeeds while the groups are loading: the member
     * gets a full session afterwards. Leadership is still confirmed (R15), because an isolated leader never finishes
     * loading.
     */
    public void submitHeartbeat(
            String group,
            BiFunction<GroupCore, EventTime, Decision<Nothing>> operation,
            ResultCallback<Nothing> callback) {
        runtime.withShard(
                group,
                shard -> shard.submitHeartbeat(groups -> groups.run(operation), new ResultCallback<>() {
                    @Override
                    public void onResult(Nothing nothing) {
                        callback.onResult(nothing);
                    }

                    @Override
                    public void onFailure(FlotillaError error) {
                        if (error.code() == ErrorCode.COORDINATOR_LOAD_IN_PROGRESS) {
                            shard.afterConfirmation(callback).onResult(Nothing.NOTHING);
                        } else {
                            callback.onFailure(error);
                        }
                    }
                }),
                callback::onFailure);
    }
}
