package io.flotilla.broker.coordinator.group.core;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.record.QuotaCounter;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Bounds the heap used by all groups that one broker coordinates. Only growth is rejected: state loaded from the log is
 * counted even if it exceeds a limit. Members and offsets have separate limits, so that stored offsets never keep a
 * consumer from rejoining. Thread-safe if its counters are. A check reserves nothing, so simultaneous requests can
 * exceed a limit by one request per loop.
 */
public record GroupQuota(Resource groups, Resource memberBytes, Resource offsetBytes) {
    /** An unused quota for one thread. */
    public static GroupQuota of(long groupsMax, long memberBytesMax, long offsetBytesMax) {
        return of(groupsMax, memberBytesMax, offsetBytesMax, QuotaCounter::singleThreaded);
    }

    public static GroupQuota of(
            long groupsMax, long memberBytesMax, long offsetBytesMax, Supplier<QuotaCounter> counters) {
        return new GroupQuota(
                new Resource(counters, "group.coordinator.max.groups", groupsMax, "groups", "delete unused groups"),
                new Resource(
                        counters,
                        "group.coordinator.members.max.bytes",
                        memberBytesMax,
                        "bytes of members and assignments",
                        "stop unused consumers, subscribe to fewer topics"),
                new Resource(
                        counters,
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
        private final QuotaCounter used;
        private final QuotaCounter rejections;
        private final QuotaCounter overflows;

        private Resource(Supplier<QuotaCounter> counters, String key, long limit, String unit, String remedy) {
            this.used = counters.get();
            this.rejections = counters.get();
            this.overflows = counters.get();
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
                overflows.add(1);
            }
        }

        public void add(long amount) {
            used.add(amount);
        }

        public Optional<FlotillaError> check(long growth) {
            long total = used() + growth;
            if (growth <= 0 || total <= limit) {
                return Optional.empty();
            }
            rejections.add(1);
            return Optional.of(FlotillaError.notApplied(
                    ErrorCode.POLICY_VIOLATION,
                    "the coordinator would hold " + total + " " + unit + ", over " + key + "=" + limit + "; " + remedy
                            + " or raise the limit"));
        }
    }
}
