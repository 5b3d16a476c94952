package io.flotilla.broker.storage.cleaner;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.LogModel;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.LogSettings;
import java.util.Map;
import java.util.Random;

/** Adapts {@link ModelledCompactedLog} to the tests of whole directories. */
public final class ModelledCompactedReplica implements LogModel {
    private static final long DELETE_RETENTION_MS = 5_000;

    private final PartitionId id;
    private final LogSettings settings;
    private final ModelledCompactedLog content;

    private PartitionLog log;

    /** The durable end offset of the previously opened log; everything below must survive a power loss. */
    private long promised;

    /** Offsets below this must survive a kill. */
    private long written;

    /** Offsets below this were committed. */
    private long committed;

    /** The truncation removes committed records, so earlier records of their keys may already be compacted away. */
    private boolean truncatesCommitted;

    public ModelledCompactedReplica(PartitionId id, String policy, ProducerLimits limits) {
        this.id = id;
        this.settings = LogSettings.of(Map.of(
                "cleanup.policy",
                policy,
                "min.cleanable.dirty.ratio",
                "0.2",
                "delete.retention.ms",
                Long.toString(DELETE_RETENTION_MS),
                "retention.bytes",
                "12000",
                "file.delete.delay.ms",
                "0"));
        this.content = new ModelledCompactedLog(DELETE_RETENTION_MS, limits);
    }

    @Override
    public PartitionId id() {
        return id;
    }

    @Override
    public LogSettings settings() {
        return settings;
    }

    @Override
    public void opened(PartitionLog opened) {
        promised = log == null ? 0 : log.durableEnd();
        log = opened;
    }

    @Override
    public void append(int epoch, long nowMs, Random random) {
        content.append(log, epoch, nowMs, random);
        written = log.logEnd();
    }

    @Override
    public void truncateTo(long offset) {
        truncatesCommitted = offset < committed;
        written = 0;
        assertThat(log.truncateTo(offset)).isLessThanOrEqualTo(offset);
        changed();
    }

    @Override
    public void restartAt(long offset) {
        truncatesCommitted = true;
        written = 0;
        log.truncateFullyAndStartAt(offset);
        content.forgetFrom(0);
        changed();
    }

    private void changed() {
        written = log.logEnd();
        committed = Math.min(committed, log.logEnd());
        content.forgetFrom(log.logEnd());
        if (truncatesCommitted) {
            truncatesCommitted = false;
            content.adopt(log);
        }
    }

    @Override
    public void advanceLogStart(long nowMs, Random random) {
        long wanted = log.retentionStartOffset(log.highWatermark(), nowMs);
        if (!settings.compaction().policy().orElseThrow().deletes()) {
            assertThat(wanted).isEqualTo(log.logStart());
        }
        long some = log.logStart() + random.nextLong(Math.max(0, log.highWatermark() - log.logStart()) / 3 + 1);
        log.advanceLogStart(random.nextBoolean() ? wanted : some);
    }

    @Override
    public void onStartCheckpointed(long offset) {
        content.forgetBelow(offset);
    }

    @Override
    public void promise(long durableEnd) {
        assertThat(log.durableEnd()).isGreaterThanOrEqualTo(durableEnd);
    }

    @Override
    public void beginCleaning() {
        log.updateHighWatermark(Math.max(log.highWatermark(), log.durableEnd()));
        committed = Math.max(committed, log.highWatermark());
        content.mayBeCleanedBelow(committed);
        log.compaction().advanceMarkerCleanup(log.compaction().cleanedOffset());
    }

    @Override
    public void beginDeletion() {
        truncatesCommitted = true;
        written = 0;
    }

    @Override
    public void deleted() {
        content.forgetFrom(0);
        content.forgetBelow(Long.MAX_VALUE);
        truncatesCommitted = false;
        log = null;
    }

    @Override
    public void check(long nowMs) {
        assertThat(log.durableEnd()).isLessThanOrEqualTo(log.logEnd());
        content.check(log, nowMs);
    }

    @Override
    public void checkAfterRestart(boolean everything, long nowMs) {
        if (!truncatesCommitted) {
            assertThat(log.logEnd()).isGreaterThanOrEqualTo(everything ? Math.max(written, promised) : promised);
        }
        assertThat(log.durableEnd()).isEqualTo(log.logEnd());
        changed();
        content.found(log);
        check(nowMs);
    }

    @Override
    public int lastEpoch() {
        return Math.max(0, log.lastEpoch());
    }
}
