package io.flotilla.server.metrics;

import io.flotilla.broker.coordinator.group.core.GroupQuota;

/** The usage and limits of this broker's group coordinator. Thread-safe. */
public final class GroupQuotaMetrics implements MetricGroup {
    private final GroupQuota quota;

    public GroupQuotaMetrics(GroupQuota quota) {
        this.quota = quota;
    }

    @Override
    public void read(Readings readings) {
        readings.gauge(
                "group_count",
                "Groups coordinated by this broker.",
                quota.groups().used());
        readings.gauge(
                "group_limit",
                "Maximum groups that this broker may coordinate.",
                quota.groups().limit());
        readings.gauge(
                "group_members_bytes",
                "Estimated heap of members and assignments.",
                quota.memberBytes().used());
        readings.gauge(
                "group_members_limit_bytes",
                "Heap limit for members and assignments.",
                quota.memberBytes().limit());
        readings.gauge(
                "group_offsets_bytes",
                "Estimated heap of committed offsets.",
                quota.offsetBytes().used());
        readings.gauge(
                "group_offsets_limit_bytes",
                "Heap limit for committed offsets.",
                quota.offsetBytes().limit());
        readings.counter(
                "group_limit_rejections_total",
                "Joins and offsets rejected, and assignments postponed, by a limit of the coordinator.",
                quota.groups().rejections()
                        + quota.memberBytes().rejections()
                        + quota.offsetBytes().rejections());
    }
}
