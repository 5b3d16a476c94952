package io.flotilla.broker.coordinator.group.core;

import io.flotilla.model.coordinator.QuotaCounter;
import io.flotilla.model.coordinator.QuotaUsage;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.util.Optional;
import java.util.function.LongFunction;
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
        return of(groupsMax, memberBytesMax, offsetBytesMax, QuotaCounter::singleThreaded, QuotaUsage::singleThreaded);
    }

    public static GroupQuota of(
            long groupsMax,
            long memberBytesMax,
            long offsetBytesMax,
            Supplier<QuotaCounter> counters,
            LongFunction<QuotaUsage<Long>> usages) {
        return new GroupQuota(
                new Resource(
                        counters,
                        "group.coordinator.max.groups",
                        usages.apply(groupsMax),
                        "groups",
                        "delete unused groups"),
                new Resource(
                        counters,
                        "group.coordinator.members.max.bytes",
                        usages.apply(memberBytesMax),
                        "bytes of members and assignments",
                        "stop unused consumers, subscribe to fewer topics"),
                new Resource(
                        counters,
                        "group.coordinator.offsets.max.bytes",
                        usages.apply(offsetBytesMax),
                        "bytes of committed offsets",
                        "delete unused groups, commit less metadata"));
    }

    public static GroupQuota unlimited() {
        return of(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE);
    }

    /** One limit and its current usage. */
    public static final class Resource {
        private final String key;
        private final String unit;
        private final String remedy;
        private final QuotaUsage<Long> usage;
        private final QuotaCounter rejections;
        private final QuotaCounter overflows;

        private Resource(
                Supplier<QuotaCounter> counters, String key, QuotaUsage<Long> usage, String unit, String remedy) {
            this.usage = usage;
            this.rejections = counters.get();
            this.overflows = counters.get();
            this.key = key;
            this.unit = unit;
            this.remedy = remedy;
        }

        public long limit() {
            return usage.limit();
        }

        public long used() {
            return usage.total();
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
            if (used() > limit()) {
                overflows.add(1);
            }
        }

        public void add(long owner, long amount) {
            usage.add(owner, amount);
        }

        boolean isExceededBy(long owner) {
            return !usage.admits(owner, 0);
        }

        Optional<FlotillaError> check(long owner, long growth) {
            long total = used() + growth;
            if (growth <= 0 || usage.admits(owner, growth)) {
                return Optional.empty();
            }
            rejections.add(1);
            return Optional.of(FlotillaError.notApplied(
                    ErrorCode.POLICY_VIOLATION,
                    "the coordinator would hold " + total + " " + unit + ", over " + key + "=" + limit() + "; " + remedy
                            + " or raise the limit"));
        }
    }
}
