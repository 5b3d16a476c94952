package io.flotilla.broker.coordinator.group.core;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Bounds the heap used by all groups that one broker coordinates. Only growth is rejected: state loaded from the log is
 * counted even if it exceeds a limit. Members and offsets have separate limits, so that stored offsets never keep a
 * consumer from rejoining. Thread-safe. A check reserves nothing, so simultaneous requests can exceed a limit by one
 * request per loop.
 */
public record GroupQuota(Resource groups, Resource memberBytes, Resource offsetBytes) {
    /** An unused quota with these limits. */
    public static GroupQuota of(long groupsMax, long memberBytesMax, long offsetBytesMax) {
        return new GroupQuota(
                new Resource("group.coordinator.max.groups", groupsMax, "groups", "delete unused groups"),
                new Resource(
                        "group.coordinator.members.max.bytes",
                        memberBytesMax,
                        "bytes of members and assignments",
                        "stop unused consumers, subscribe to fewer topics"),
                new Resource(
                        "group.coordinator.offsets.max.bytes",
                        offsetBytesMax,
                        "bytes of committed offsets",
                        "delete unused groups, commit less metadata"));
    }

    public static GroupQuota unlimited() {
        return of(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE);
    }

    /** One limit and its current usage. */
    public static final class Resource {
        private final String key;
        private final long limit;
        private final String unit;
        private final String remedy;
        private final AtomicLong used = new AtomicLong();
        private final AtomicLong rejections = new AtomicLong();
        private final AtomicLong overflows = new AtomicLong();

        private Resource(String key, long limit, String unit, String remedy) {
            this.key = key;
            this.limit = limit;
            this.unit = unit;
            this.remedy = remedy;
        }

        public long limit() {
            return limit;
        }

        public long used() {
            return used.get();
        }

        /** How often growth was rejected. */
        public long rejections() {
            return rejections.get();
        }

        /** How often loading a group left the usage over the limit. */
        long overflows() {
            return overflows.get();
        }

        void onLoad() {
            if (used() > limit) {
                overflows.incrementAndGet();
            }
        }

        public void add(long amount) {
            used.addAndGet(amount);
        }

        public Optional<FlotillaError> check(long growth) {
            long total = used() + growth;
            if (growth <= 0 || total <= limit) {
                return Optional.empty();
            }
            rejections.incrementAndGet();
            return Optional.of(FlotillaError.notApplied(
                    ErrorCode.POLICY_VIOLATION,
                    "the coordinator would hold " + total + " " + unit + ", over " + key + "=" + limit + "; " + remedy
                            + " or raise the limit"));
        }
    }
}
