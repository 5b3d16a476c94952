package io.flotilla.server.diagnostics;

import io.flotilla.model.disk.Inodes;
import io.flotilla.server.metrics.Readings;
import java.util.Map;

/** Finds a broker's problems in its own gauges, with the thresholds of monitoring/alerts.yml where those have one. */
record BrokerGauges(Readings readings, Findings findings) {
    private static final int CHECKPOINT_AGE_SECONDS_MAX = 900;
    private static final int UPLOAD_LAG_SECONDS_MAX = 600;
    private static final int MIRROR_LAG_SECONDS_MAX = 300;

    /** A disk is nearly full once its logs take this many times its free space, which is 90% of both. */
    private static final int USED_PER_FREE_MAX = 9;

    void checkDisks(long freeBytesMin) {
        above("log_directory_offline", 0, Problem.DISK_FAILED, "{} is offline");
        above("log_directory_stalled", 0, Problem.DISK_STALLED, "{} does not complete writes");
        above("log_directory_damaged_logs", 0, Problem.LOGS_CORRUPT, "{} has corrupt logs: #");
        Map<String, Double> free = readings.gauges("log_directory_free_bytes");
        Map<String, Double> inodes = readings.gauges("log_directory_inodes");
        Map<String, Double> freeInodes = readings.gauges("log_directory_free_inodes");
        readings.gauges("log_directory_bytes").forEach((directory, used) -> {
            Double left = free.get(directory);
            if (left == null) {
                findings.add(Problem.DISK_NOT_CHECKED, "the free space of " + directory + " is unknown");
            } else {
                checkSpace(findings, directory, left.longValue(), used.longValue(), freeBytesMin);
            }
        });
        inodes.forEach((directory, total) -> {
            if (free.getOrDefault(directory, 0.0) >= Math.max(1, freeBytesMin)) { // or it is reported already
                long left = freeInodes.getOrDefault(directory, total).longValue();
                checkInodes(directory, new Inodes(total.longValue(), left), freeBytesMin > 0);
            }
        });
    }

    private void checkInodes(String directory, Inodes inodes, boolean reserved) {
        long freeMin = reserved ? inodes.reserve() : 0;
        String detail = directory + " has " + inodes.free() + " inodes free, and writes stop at " + freeMin;
        if (inodes.free() < Math.max(1, freeMin)) {
            findings.add(Problem.DISK_FULL, detail);
        } else if (inodes.free() / 2 < freeMin
                || inodes.free() < (inodes.total() - inodes.free()) / USED_PER_FREE_MAX) {
            findings.add(Problem.DISK_FILLING, detail);
        }
    }

    static void checkSpace(Findings findings, String directory, long free, long used, long freeMin) {
        String detail = directory + " has " + free + " bytes free, and writes stop at " + freeMin;
        if (free < Math.max(1, freeMin)) {
            findings.add(Problem.DISK_FULL, detail);
        } else if (free / 2 < freeMin || free < used / USED_PER_FREE_MAX) {
            findings.add(Problem.DISK_FILLING, detail);
        }
    }

    void checkBackups(long intervalMs) {
        zero("remote_ready", "it has not found the cluster's folder in the bucket");
        zero("remote_store_agreed", "it uploads nothing until all brokers use the same bucket");
        above(
                "backup_checkpoint_age_seconds",
                Math.max(CHECKPOINT_AGE_SECONDS_MAX, 3.0 * intervalMs / 1_000),
                Problem.CHECKPOINT_OLD,
                "it knows of no checkpoint in the last # s");
        above("backup_stale_partitions", 0, Problem.CHECKPOINT_PARTIAL, "partitions without their recent records: #");
        above("backup_unrepaired_objects", 0, Problem.BACKUP_DAMAGED, "missing or corrupt objects: #");
        above("restore_expiry_held", 0, Problem.RESTORE_NOT_ADOPTED, "nothing expires");
        above("remote_damaged_objects", 0, Problem.TIERED_OBJECTS_LOST, "missing or corrupt objects of {}: #");
        above("remote_manifest_pages_lost", 0, Problem.TIERED_OBJECTS_LOST, "missing or corrupt manifest pages: #");
        above("remote_upload_lag_seconds", UPLOAD_LAG_SECONDS_MAX, Problem.UPLOADS_BEHIND, "{} has waited for # s");
    }

    void checkMirrors() {
        above("mirror_stopped_partitions", 0, Problem.MIRROR_STOPPED, "stopped partitions of mirror {}: #");
        above("mirror_failing_partitions", 0, Problem.MIRROR_FAILING, "failing partitions of mirror {}: #");
        above("mirror_blocked_resources", 0, Problem.MIRROR_FAILING, "topics and groups that {} cannot copy: #");
        above("mirror_lag_seconds", MIRROR_LAG_SECONDS_MAX, Problem.MIRROR_BEHIND, "mirror {} is # s behind");
        above("mirror_tombstone_risk_partitions", 0, Problem.MIRROR_BEHIND, "mirror {} may miss tombstones");
    }

    void checkOthers() {
        above("clock_expiry_paused", 0, Problem.CLOCK_NOT_TRUSTED, "nothing expires until other brokers confirm it");
        above("partition_max_bytes_ratio", Math.nextDown(1.0), Problem.QUEUE_FULL, "{} rejects new records");
        above(FailedRecordGauges.WAITING, 0, Problem.FAILED_RECORDS_WAITING, "failed or unreadable records of {}: #");
        above(FailedRecordGauges.INCOMPLETE, 0, Problem.SHARE_GROUPS_NOT_CHECKED, "its coordinator is loading or busy");
    }

    /** @param detail {} stands for the label, and # for the value */
    void above(String gauge, double limit, Problem problem, String detail) {
        readings.gauges(gauge).forEach((label, value) -> {
            if (value > limit) {
                findings.add(
                        problem,
                        detail.replace("#", Long.toString(value.longValue())).replace("{}", label));
            }
        });
    }

    private void zero(String gauge, String detail) {
        if (readings.gauges(gauge).containsValue(0.0)) {
            findings.add(Problem.BUCKET_UNUSABLE, detail);
        }
    }
}
