package io.flotilla.broker.coordinator.group.core;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.util.Optional;

/**
 * Bounds the heap used by all groups that one broker coordinates. Only growth is rejected: state loaded from the log is
 * counted even if it exceeds a limit. Members and offsets have separate limits, so that stored offsets never keep a
 * consumer from rejoining. Written by the coordinator loop; any thread may read.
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
    @SuppressWarnings("NonAtomicVolatileUpdate") // single writer
    public static final class Resource {
        private final String key;
        private final long limit;
        private final String unit;
        private final String remedy;
        private volatile long used;
        private volatile long rejections;
        private long overflows;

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
            return used;
        }

        /** How often growth was rejected. */
        public long rejections() {
            return rejections;
        }

        /** How often loading a group left the usage over the limit. Coordinator loop only. */
        long overflows() {
            return overflows;
        }

        void onLoad() {
            if (used > limit) {
                overflows++;
            }
        }

        public void add(long amount) {
            used += amount;
        }

        public Optional<FlotillaError> check(long growth) {
            if (growth <= 0 || used + growth <= limit) {
                return Optional.empty();
            }
            rejections++;
            return Optional.of(FlotillaError.notApplied(
                    ErrorCode.POLICY_VIOLATION,
                    "the coordinator would hold " + (used + growth) + " " + unit + ", over " + key + "=" + limit + "; "
                            + remedy + " or raise the limit"));
        }
    }
}
