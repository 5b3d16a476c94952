package io.flotilla.client;

import io.flotilla.client.internal.group.GroupPartition;
import io.flotilla.client.internal.group.GroupTransport.Offsets;
import io.flotilla.client.internal.group.GroupTransport.ResponseListener;
import io.flotilla.model.error.FlotillaError;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the committed offsets of manually assigned partitions from expiring while the application polls. Such a
 * consumer is not a member, so the coordinator has no other sign that the offsets are in use. Committing them again
 * instead could overwrite a newer commit. For the application's thread.
 */
final class OffsetRenewal implements ResponseListener<Offsets> {
    private static final Logger LOG = LoggerFactory.getLogger(OffsetRenewal.class);

    /** A quarter of the lowest offsets.retention.minutes. */
    private static final long INTERVAL_MS = 15_000;

    private final ConsumerCore core;
    private final Positions positions;
    private long nextNanos;

    OffsetRenewal(ConsumerCore core, Positions positions) {
        this.core = core;
        this.positions = positions;
        this.nextNanos = core.clock().nanos();
    }

    /** Sends a renewal if one is due; returns nanoseconds until the next. */
    long maybeRenew() {
        if (core.group().isEmpty() || positions.all().isEmpty()) {
            return Long.MAX_VALUE;
        }
        long now = core.clock().nanos();
        if (now - nextNanos >= 0) {
            nextNanos = now + TimeUnit.MILLISECONDS.toNanos(INTERVAL_MS);
            List<GroupPartition> partitions =
                    positions.all().stream().map(AssignedPartition::identity).toList();
            core.loop().execute(() -> core.requireGroup().offsets().renew(partitions, INTERVAL_MS, this));
        }
        return nextNanos - now;
    }

    @Override
    public void onResponse(Offsets offsets) {
        LOG.trace("Renewed {} committed offsets", offsets.committed().size());
    }

    @Override
    public void failed(FlotillaError error) {
        LOG.debug("Renewal of committed offsets failed and will be retried: {}", error);
    }
}
