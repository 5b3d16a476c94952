package io.flotilla.gateway.consume;

import io.flotilla.broker.coordinator.group.core.request.MemberLease;
import io.flotilla.client.internal.group.GroupTransport.Lease;
import io.flotilla.client.internal.group.Membership;
import io.flotilla.gateway.cluster.GatewayContext;
import java.util.concurrent.TimeUnit;

/**
 * The time for which the coordinator has promised not to remove a member, even if this broker is fenced. It is renewed
 * only on demand, so an idle member costs nothing. Confined to the stream's loop.
 */
final class DeliveryLease {
    static final int DURATION_MS_MIN = 500;

    /** The duration doubles after a renewal that took more than this part of it, and halves after one far below. */
    private static final int SLOW_PART = 2;

    private static final int FAST_PART = 8;

    private final GatewayContext context;
    private final Membership membership;

    /** Of the next request. */
    private int durationMs = DURATION_MS_MIN;

    private boolean requested;
    private long renewNanos = Long.MIN_VALUE;
    private long endNanos = Long.MIN_VALUE;

    /** The monotonic clock stands still while a machine is suspended. */
    private long endWallMs;

    DeliveryLease(GatewayContext context, Membership membership) {
        this.context = context;
        this.membership = membership;
    }

    /**
     * Returns whether the member may deliver now, and asks for a lease if it needs one. It needs its first one even
     * without records, because that tells the coordinator its broker.
     */
    boolean check(boolean hasRecords) {
        long nowNanos = context.clock().nanos();
        long wallMs = context.clock().wallMs();
        boolean valid = nowNanos < endNanos && wallMs < endWallMs;
        if (!requested && (hasRecords || endNanos == Long.MIN_VALUE) && (!valid || nowNanos >= renewNanos)) {
            requested = true;
            membership.requestLease(
                    context.registration()
                            .map(broker -> new Lease(broker.brokerId(), broker.epoch(), durationMs))
                            .orElse(new Lease(-1, -1, durationMs)),
                    sentNanos -> onGranted(sentNanos, wallMs + TimeUnit.NANOSECONDS.toMillis(sentNanos - nowNanos)));
        }
        return valid;
    }

    private void onGranted(long sentNanos, long sentWallMs) {
        long tookMs = TimeUnit.NANOSECONDS.toMillis(context.clock().nanos() - sentNanos);
        int grantedMs = durationMs;
        if (tookMs > grantedMs / SLOW_PART) {
            durationMs = Math.min(2 * grantedMs, MemberLease.DURATION_MS_MAX);
        } else if (tookMs < grantedMs / FAST_PART) {
            durationMs = Math.max(grantedMs / 2, DURATION_MS_MIN);
        }
        // A new coordinator knows only the duration of the latest request.
        int validMs = Math.min(grantedMs, durationMs);
        requested = false;
        renewNanos = sentNanos + TimeUnit.MILLISECONDS.toNanos(validMs / 2);
        endNanos = sentNanos + TimeUnit.MILLISECONDS.toNanos(validMs);
        endWallMs = sentWallMs + validMs;
    }
}
