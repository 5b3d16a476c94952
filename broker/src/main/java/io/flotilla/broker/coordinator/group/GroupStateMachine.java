package io.flotilla.broker.coordinator.group;

import io.flotilla.broker.coordinator.group.core.Decision;
import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.broker.coordinator.group.core.GroupAccounts;
import io.flotilla.broker.coordinator.group.core.GroupCore;
import io.flotilla.broker.coordinator.group.core.GroupQuota;
import io.flotilla.broker.coordinator.group.core.GroupSettings;
import io.flotilla.broker.coordinator.group.core.GroupTopics;
import io.flotilla.broker.coordinator.group.core.request.ListedGroup;
import io.flotilla.broker.coordinator.group.core.request.MemberStreamId;
import io.flotilla.broker.coordinator.group.core.request.TransactionRef;
import io.flotilla.broker.coordinator.runtime.CoordinatorResult;
import io.flotilla.broker.coordinator.runtime.CoordinatorStateMachine;
import io.flotilla.broker.coordinator.share.core.ShareDecision;
import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The groups of one offsets partition, with the streams and parked requests of their members. Converts each decision of
 * {@link GroupCore} into a result for the runtime. Loop thread only.
 */
final class GroupStateMachine implements CoordinatorStateMachine {
    private static final Logger LOG = LoggerFactory.getLogger(GroupStateMachine.class);
    private static final String DELETED_ON_REQUEST = "requested by a client, or the topic was deleted";

    final MemberStreams streams = new MemberStreams();
    final ParkedRequests parked = new ParkedRequests();

    private static final long RESOLVE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final GroupAccounts accounts;
    private final GroupCore core;
    private final Supplier<GroupSettings> settings;
    private final ShareGroups shares;
    private final Clock clock;
    private final Function<MetadataImage, GroupTopics> topics;

    private final BiConsumer<String, TransactionRef> resolver;
    /** The transactions that were open at the last scan, by group. */
    private Map<String, Set<TransactionRef>> openAtLastScan = Map.of();

    private long nextScanNanos;

    /** Below min ISR the shard rejects heartbeats and joins, so the groups' monotonic time stops. */
    private boolean paused;

    private long pauseStartNanos;

    /** The sum of all finished pauses, by which the groups' time is behind the clock. */
    private long pausedNanos;

    /**
     * @param cores creates the consumer groups' core, given the test for a share group's id
     * @param resolver asks the coordinator about a transaction whose offsets have been pending for a whole interval
     */
    GroupStateMachine(
            BiFunction<GroupAccounts, Predicate<String>, GroupCore> cores,
            Supplier<GroupSettings> settings,
            GroupQuota quota,
            Clock clock,
            Function<MetadataImage, GroupTopics> topics,
            BiConsumer<String, TransactionRef> resolver) {
        this.settings = settings;
        this.resolver = resolver;
        this.nextScanNanos = clock.nanos();
        this.accounts = new GroupAccounts(quota);
        this.shares = new ShareGroups(accounts, this::isConsumerGroup);
        this.core = cores.apply(accounts, shares::contains);
        this.clock = clock;
        this.topics = topics;
    }

    /** Makes the next operation one of this owner; see {@link GroupAccounts#actFor}. */
    GroupStateMachine as(long owner) {
        accounts.actFor(owner);
        return this;
    }

    <R> CoordinatorResult<R> run(BiFunction<GroupCore, EventTime, Decision<R>> operation) {
        return withOwners(toResult(operation.apply(configured(), now()), DELETED_ON_REQUEST));
    }

    <R> CoordinatorResult<R> runShare(BiFunction<ShareGroups, EventTime, ShareDecision<R>> operation) {
        ShareDecision<R> decision = operation.apply(shares, now());
        return withOwners(
                decision.error() != null
                        ? CoordinatorResult.rejected(decision.error())
                        : CoordinatorResult.of(decision.records(), Objects.requireNonNull(decision.value())));
    }

    private <R> CoordinatorResult<R> withOwners(CoordinatorResult<R> result) {
        List<CoordinatorRecord> owners = accounts.takeRecords();
        return owners.isEmpty() ? result : plus(result, owners);
    }

    private boolean isConsumerGroup(String group) {
        return core.contains(group);
    }

    private static <R> CoordinatorResult<R> plus(CoordinatorResult<R> result, List<CoordinatorRecord> more) {
        return new CoordinatorResult<>(
                Stream.concat(result.records().stream(), more.stream()).toList(), result.onCommitted());
    }

    /** Starts the member's grace period, unless its stream was already removed. Returns whether it did. */
    boolean onDisconnected(MemberStreamId stream) {
        if (!streams.remove(stream.connection())) {
            return false;
        }
        LOG.debug("Stream of member {} of group '{}' closed", stream.memberId(), stream.group());
        core.disconnected(stream, now());
        return true;
    }

    @Override
    public void replay(long offset, CoordinatorRecord record) {
        core.replay(record);
        shares.replay(record);
        accounts.replay(record);
    }

    @Override
    public CoordinatorResult<?> onLoaded(MetadataImage image) {
        return withOwners(plus(
                toResult(configured().loaded(topics.apply(image), now()), DELETED_ON_REQUEST), shares.loaded(image)));
    }

    @Override
    public CoordinatorResult<?> onMetadata(MetadataImage image) {
        return withOwners(plus(
                toResult(configured().topicsChanged(topics.apply(image), now()), DELETED_ON_REQUEST),
                shares.topicsChanged(image)));
    }

    @Override
    public void setBelowMinIsr(boolean below) {
        if (below && !paused) {
            pauseStartNanos = clock.nanos();
        } else if (!below && paused) {
            pausedNanos += clock.nanos() - pauseStartNanos;
        }
        paused = below;
    }

    @Override
    public long nextDeadlineNanos() {
        long deadlineNanos = Math.min(
                Math.min(core.nextDeadlineNanos(), shares.nextDeadlineNanos()),
                core.hasOpenTransactions() ? nextScanNanos : Long.MAX_VALUE);
        return paused || deadlineNanos == Long.MAX_VALUE ? Long.MAX_VALUE : deadlineNanos + pausedNanos;
    }

    @Override
    public CoordinatorResult<?> tick() {
        if (core.hasOpenTransactions() && nanos() - nextScanNanos >= 0) {
            Map<String, Set<TransactionRef>> open = core.openTransactions();
            open.forEach((group, transactions) -> transactions.stream()
                    .filter(openAtLastScan.getOrDefault(group, Set.of())::contains)
                    .forEach(transaction -> resolver.accept(group, transaction)));
            openAtLastScan = open;
            nextScanNanos = nanos() + RESOLVE_INTERVAL_NANOS;
        }
        shares.tick(now());
        return withOwners(toResult(configured().tick(now()), "expired"));
    }

    @Override
    public void onUnloaded(FlotillaError reason) {
        core.release();
        shares.release();
        streams.endAll(reason);
        parked.failAll(reason);
    }

    @Override
    public int keyCount() {
        return core.list(Set.of()).result() instanceof Decision.Accepted<List<ListedGroup>> all
                ? all.value().size()
                : 0;
    }

    private <R> CoordinatorResult<R> toResult(Decision<R> decision, String deletionCause) {
        return new CoordinatorResult<>(decision.records(), callback -> {
            decision.deletions().forEach(deletion -> logDeletion(deletion, deletionCause));
            if (decision.result() instanceof Decision.Accepted<R> accepted) {
                callback.onResult(accepted.value());
            } else if (decision.result() instanceof Decision.Rejected<R> rejected) {
                callback.onFailure(rejected.error());
            }
            streams.push(decision.notifications());
            parked.push(decision.notifications());
        });
    }

    private static void logDeletion(Decision.Deletion deletion, String cause) {
        if (deletion.wholeGroup()) {
            LOG.info(
                    "Deleted group '{}' and its {} committed offsets: {}", deletion.group(), deletion.offsets(), cause);
        } else {
            LOG.info("Deleted {} committed offsets of group '{}': {}", deletion.offsets(), deletion.group(), cause);
        }
    }

    private GroupCore configured() {
        core.configure(settings.get());
        return core;
    }

    private long nanos() {
        return (paused ? pauseStartNanos : clock.nanos()) - pausedNanos;
    }

    private EventTime now() {
        return new EventTime(nanos(), clock.wallMs(), clock.heldExpiryMs());
    }
}
