package io.flotilla.broker.coordinator.kv;

import io.flotilla.broker.coordinator.kv.core.KvCore;
import io.flotilla.broker.coordinator.kv.core.KvSettings;
import io.flotilla.broker.coordinator.runtime.CoordinatorResult;
import io.flotilla.broker.coordinator.runtime.CoordinatorStateMachine;
import io.flotilla.broker.coordinator.runtime.ShardLog;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.LeaderEpochs;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A {@link KvCore} with its waiting requests and timers, for one load of the log. Loop thread only. */
final class KvStateMachine implements CoordinatorStateMachine {
    private static final Logger LOG = LoggerFactory.getLogger(KvStateMachine.class);

    /** Few, so that a mass expiry of full leases neither fills the append queue nor blocks renewals. */
    private static final int EXPIRIES_PER_TICK_MAX = 8;

    final WaitingRequests waiting;
    final KvCore core;

    private final ShardLog log;
    private final Clock clock;
    private final LongAdder expiredLeases;

    /** Runs on the loop when a timer has been set outside an operation. */
    private final Runnable onDeadlineChanged;

    private boolean unloaded;

    KvStateMachine(
            KvSettings settings,
            ShardLog log,
            Clock clock,
            LongAdder expiredLeases,
            Runnable onDeadlineChanged,
            IntSupplier featureLevel) {
        this.waiting = new WaitingRequests(settings.waitingMax());
        this.core = new KvCore(settings, waiting::onKey, featureLevel);
        this.log = log;
        this.clock = clock;
        this.expiredLeases = expiredLeases;
        this.onDeadlineChanged = onDeadlineChanged;
    }

    @Override
    public void replay(long offset, CoordinatorRecord record) {
        core.replay(offset, record);
    }

    @Override
    public CoordinatorResult<?> onLoaded(MetadataImage image) {
        int leaderEpoch =
                InternalTopic.KV.in(image).orElseThrow().partitions().get(0).leaderEpoch();
        // A topic created after a restore starts at epoch 0 again, but clients may hold its predecessor's tokens.
        int epoch = Math.max(
                leaderEpoch, image.firstEpochSinceRecovery() + leaderEpoch % MetadataImage.EPOCHS_PER_RECOVERY);
        if (!core.loaded(epoch, clock.nanos())) {
            LOG.error(
                    "possible data loss: the log of {} has no complete snapshot, so keys may be missing",
                    InternalTopics.KV);
        }
        return onMetadata(image);
    }

    @Override
    public CoordinatorResult<?> onMetadata(MetadataImage image) {
        if (!image.mirrors().isEmpty()
                || image.topics().byName().values().stream()
                        .anyMatch(topic -> LeaderEpochs.isPromoted(
                                topic.partitions().get(0).leaderEpoch()))) {
            core.useOwnRevisions(image.historyId());
        }
        return CoordinatorResult.of(List.of(), image);
    }

    @Override
    public long nextDeadlineNanos() {
        return core.isChunkDue()
                ? clock.nanos() - TimeUnit.SECONDS.toNanos(1)
                : Math.min(core.nextExpiryNanos(), waiting.nextDeadlineNanos());
    }

    @Override
    public CoordinatorResult<?> tick() {
        long nowNanos = clock.nanos();
        waiting.expire(nowNanos, core.describe().getRevision());
        int expired = 0;
        while (expired < EXPIRIES_PER_TICK_MAX && core.expireLease(nowNanos, clock.wallMs())) {
            expired++;
        }
        int count = expired;
        boolean chunk = core.isChunkDue();
        if (chunk) {
            core.writeChunk();
        }
        return new CoordinatorResult<>(core.takeRecords(), callback -> {
            expiredLeases.add(count);
            if (chunk && !unloaded) {
                core.onChunkCommitted().ifPresent(log::deleteBefore);
                onDeadlineChanged.run();
            }
            callback.onResult(count);
        });
    }

    @Override
    public void onUnloaded(FlotillaError reason) {
        unloaded = true;
        waiting.failAll(reason);
    }

    @Override
    public int keyCount() {
        return core.describe().getKeys();
    }
}
