package io.flotilla.server.diagnostics;

import static io.flotilla.proto.v1.HealthStatus.HEALTH_STATUS_DEGRADED;
import static io.flotilla.proto.v1.HealthStatus.HEALTH_STATUS_HEALTHY;
import static io.flotilla.proto.v1.HealthStatus.HEALTH_STATUS_UNAVAILABLE;
import static io.flotilla.proto.v1.HealthStatus.HEALTH_STATUS_UNKNOWN;

import io.flotilla.proto.v1.HealthFinding;
import io.flotilla.proto.v1.HealthStatus;
import java.util.Locale;

/** The kinds of problem, in the order in which they are shown. Programs match their codes, so never rename one. */
public enum Problem {
    NO_ACTIVE_CONTROLLER(
            Check.QUORUM,
            HEALTH_STATUS_UNAVAILABLE,
            "no active controller reachable",
            "Start the controllers that are down. A majority must run and reach each other",
            "monitoring.md#no-active-controller"),
    PARTITION_OFFLINE(
            Check.REPLICAS,
            HEALTH_STATUS_UNAVAILABLE,
            "# partition(s) offline",
            "Start the brokers that have the replicas",
            "recovery.md#unclean-leader-election"),
    PARTITION_UNDER_MIN_ISR(
            Check.REPLICAS,
            HEALTH_STATUS_UNAVAILABLE,
            "# partition(s) below min.insync.replicas",
            "Writes with acks=all fail. Start the missing brokers, or check their disks and network",
            "monitoring.md#finding-the-partition"),
    DISK_FULL(
            Check.DISKS,
            HEALTH_STATUS_UNAVAILABLE,
            "# disk(s) full",
            "Free space on the file system, or delete records",
            "recovery.md#full-disk"),
    CERTIFICATE_INVALID(
            Check.CERTIFICATES,
            HEALTH_STATUS_UNAVAILABLE,
            "# certificate(s) expired or not yet valid",
            "Replace the certificate, or correct the clock",
            "security.md#rotation"),
    TIERED_OBJECTS_LOST(
            Check.BACKUPS,
            HEALTH_STATUS_UNAVAILABLE,
            "tiered records unreadable",
            "Restore the objects in the bucket",
            "tiered-storage.md#lost-and-corrupt-objects"),
    BROKER_DOWN(
            Check.NODES,
            HEALTH_STATUS_DEGRADED,
            "# broker(s) down",
            "Start the broker, or decommission it if it will not return",
            "monitoring.md#node-down"),
    VOTER_DOWN(
            Check.QUORUM,
            HEALTH_STATUS_DEGRADED,
            "# controller(s) down",
            "Start the controller, or make its Raft port reachable",
            "monitoring.md#voter-down"),
    VOTER_BEHIND(
            Check.QUORUM,
            HEALTH_STATUS_DEGRADED,
            "# controller(s) behind",
            "Wait, or check the controller's disk and network",
            "monitoring.md#voter-down"),
    NODE_NOT_READY(
            Check.NODES,
            HEALTH_STATUS_DEGRADED,
            "# node(s) not ready",
            "Fix what the node is waiting for. A restart does not help",
            "monitoring.md#node-down"),
    CLOCK_NOT_TRUSTED(
            Check.NODES,
            HEALTH_STATUS_DEGRADED,
            "# clock(s) not trusted",
            "Compare date -u on all hosts, and fix time synchronization",
            "monitoring.md#wrong-clock"),
    PARTITION_UNDER_REPLICATED(
            Check.REPLICAS,
            HEALTH_STATUS_DEGRADED,
            "# partition(s) under-replicated",
            "Start the missing brokers, or check their disks and network",
            "monitoring.md#finding-the-partition"),
    TOO_FEW_REPLICAS(
            Check.REPLICAS,
            HEALTH_STATUS_DEGRADED,
            "# topic(s) with too few replicas",
            "Run 'flotilla topics --alter --topic NAMES --replication-factor N', or set"
                    + " min.insync.replicas=1 on a topic that needs no more",
            "scaling.md#change-a-replication-factor"),
    DISK_FAILED(
            Check.DISKS,
            HEALTH_STATUS_DEGRADED,
            "# log dir(s) failed",
            "Repair or replace the disk, and restart the broker",
            "recovery.md#failed-log-directory"),
    DISK_STALLED(
            Check.DISKS,
            HEALTH_STATUS_DEGRADED,
            "# disk(s) stalled",
            "Check the disk and the kernel's log",
            "recovery.md#stalled-disk-or-unreachable-broker"),
    DISK_FILLING(
            Check.DISKS,
            HEALTH_STATUS_DEGRADED,
            "# disk(s) nearly full",
            "Add space or brokers, or lower the retention",
            "recovery.md#full-disk"),
    LOGS_CORRUPT(
            Check.DISKS,
            HEALTH_STATUS_DEGRADED,
            "corrupt logs",
            "Read the broker's log, which names each partition",
            "recovery.md#corrupt-logs"),
    CERTIFICATE_EXPIRING(
            Check.CERTIFICATES,
            HEALTH_STATUS_DEGRADED,
            "# certificate(s) about to expire",
            "Renew the certificate. The node reloads it without a restart",
            "security.md#rotation"),
    TLS_RELOAD_FAILING(
            Check.CERTIFICATES,
            HEALTH_STATUS_DEGRADED,
            "new certificates rejected",
            "Fix the files before the node restarts. Its log has the reason",
            "security.md#rotation"),
    JWKS_REFRESH_FAILING(
            Check.CERTIFICATES,
            HEALTH_STATUS_DEGRADED,
            "token keys not refreshed",
            "Make sasl.oauthbearer.jwks.endpoint.url reachable",
            "security.md#jwt"),
    BUCKET_UNUSABLE(
            Check.BACKUPS,
            HEALTH_STATUS_DEGRADED,
            "bucket not usable",
            "Give every broker the same remote.storage.uri, and access to it",
            "tiered-storage.md#when-the-bucket-fails"),
    UPLOADS_BEHIND(
            Check.BACKUPS,
            HEALTH_STATUS_DEGRADED,
            "tiered uploads behind",
            "Check the bucket and the upload rate limit",
            "tiered-storage.md#when-the-bucket-fails"),
    CHECKPOINT_OLD(
            Check.BACKUPS,
            HEALTH_STATUS_DEGRADED,
            "no recent checkpoint seen",
            "Check the bucket. The brokers' logs say why checkpoints fail",
            "tiered-storage.md#when-the-bucket-fails"),
    CHECKPOINT_PARTIAL(
            Check.BACKUPS,
            HEALTH_STATUS_DEGRADED,
            "newest checkpoint partial",
            "Bring the unavailable partitions back",
            "backup.md#partial-checkpoints"),
    BACKUP_DAMAGED(
            Check.BACKUPS,
            HEALTH_STATUS_DEGRADED,
            "backup objects damaged",
            "Recover or delete the partitions that the broker's log names",
            "backup.md#corrupt-objects"),
    RESTORE_NOT_ADOPTED(
            Check.BACKUPS,
            HEALTH_STATUS_DEGRADED,
            "restore not adopted",
            "Check the restored data, then run 'flotilla backup adopt'",
            "backup.md#adopt"),
    MIRROR_STOPPED(
            Check.MIRRORS,
            HEALTH_STATUS_DEGRADED,
            "mirrored partitions stopped",
            "Run 'flotilla mirror --describe' for the cause",
            "mirrors.md#stopped-partitions"),
    MIRROR_FAILING(
            Check.MIRRORS,
            HEALTH_STATUS_DEGRADED,
            "mirror failing",
            "Run 'flotilla mirror --describe' for the cause",
            "mirrors.md#lag"),
    MIRROR_BEHIND(
            Check.MIRRORS,
            HEALTH_STATUS_DEGRADED,
            "mirror behind",
            "Resume the mirror, raise its throttle, or check the link to its source",
            "mirrors.md#lag"),
    QUEUE_FULL(
            Check.QUEUES,
            HEALTH_STATUS_DEGRADED,
            "# queue(s) full",
            "Add workers, or raise partition.max.bytes",
            "monitoring.md#full-queue"),
    UNSAFE_SETTING(
            Check.DRIFT,
            HEALTH_STATUS_DEGRADED,
            "# cluster setting(s) less safe than the files",
            "The value in force may grant or delete more than intended. A rolling edit ends this at its last restart",
            "cluster-settings.md#drift"),
    CONFIG_DRIFT(
            Check.DRIFT,
            HEALTH_STATUS_DEGRADED,
            "# node setting(s) unlike the cluster's",
            "This is normal during a rolling edit of the files",
            "cluster-settings.md#drift"),
    FILES_DISAGREE(
            Check.DRIFT,
            HEALTH_STATUS_DEGRADED,
            "# cluster key(s) on which the files disagree",
            "Each node uses its own value. Give the key one value in all files, and restart those nodes",
            "cluster-settings.md#upgrading"),
    QUORUM_NOT_CHECKED(
            Check.QUORUM,
            HEALTH_STATUS_UNKNOWN,
            "quorum not checked",
            "Repeat this, or ask another broker. Check that the controllers run, and that this broker reaches them",
            "monitoring.md#no-active-controller"),
    NODE_NOT_CHECKED(
            Check.NODES,
            HEALTH_STATUS_UNKNOWN,
            "# node(s) not checked",
            "Start the node, or make its INTERNAL listener reachable",
            "monitoring.md#node-down"),
    METADATA_STALE(
            Check.REPLICAS,
            HEALTH_STATUS_UNKNOWN,
            "replicas not confirmed",
            "Ask another broker, or repeat this once the active controller responds",
            "monitoring.md#no-active-controller"),
    DISK_NOT_CHECKED(
            Check.DISKS,
            HEALTH_STATUS_UNKNOWN,
            "# disk(s) not checked",
            "Check the disk and the kernel's log",
            "recovery.md#failed-log-directory"),
    NO_CHECKPOINT_YET(
            Check.BACKUPS,
            HEALTH_STATUS_UNKNOWN,
            "no checkpoint seen yet",
            "Wait for twice backup.interval.ms, or run 'flotilla backup list'",
            "backup.md#checkpoints"),
    QUEUE_PAUSED(
            Check.QUEUES,
            HEALTH_STATUS_HEALTHY,
            "# queue(s) or share group(s) paused",
            "Workers get no jobs. Run 'flotilla queues --resume --queue NAME', or set a share group's"
                    + " share.paused=false",
            "monitoring.md#paused-queue"),
    FAILED_RECORDS_WAITING(
            Check.QUEUES,
            HEALTH_STATUS_HEALTHY,
            "# share group(s) with failed records that wait",
            "Fix the cause and run 'flotilla share-groups --redrive --execute --group NAME', or give the group a"
                    + " working dead-letter topic",
            "monitoring.md#stuck-dead-letters"),
    SHARE_GROUPS_NOT_CHECKED(
            Check.QUEUES,
            HEALTH_STATUS_HEALTHY,
            "share groups of # broker(s) not checked for failed records",
            "Repeat this in a few seconds",
            "monitoring.md#stuck-dead-letters"),
    RESTORE_INCOMPLETE(
            Check.REPLICAS,
            HEALTH_STATUS_HEALTHY,
            "# topic(s) with an incomplete restore",
            "Such a topic lacks records, and its consumer groups wait",
            "restore-topic.md#while-it-runs"),
    FEW_REPLICAS_BY_CHOICE(
            Check.REPLICAS,
            HEALTH_STATUS_HEALTHY,
            "# topic(s) with few replicas and min.insync.replicas=1",
            "If their records must survive the loss of a disk, raise the replication factor",
            "scaling.md#change-a-replication-factor"),
    FILE_OVERRIDDEN(
            Check.DRIFT,
            HEALTH_STATUS_HEALTHY,
            "# setting(s) in which a dynamic config overrides the files",
            "Update the files. For a security key, their next edit replaces the dynamic default",
            "cluster-settings.md#drift"),
    SETTING_IN_FEW_FILES(
            Check.DRIFT,
            HEALTH_STATUS_HEALTHY,
            "# cluster setting(s) that most files omit",
            "The cluster keeps these values. Check that they are intended",
            "cluster-settings.md#values-that-most-files-omit"),
    OTHER_CERTIFICATE(
            Check.CERTIFICATES,
            HEALTH_STATUS_HEALTHY,
            "# other CA certificate(s) outside or near the end of their dates",
            "Remove the certificate, or renew it if clients depend on it",
            "security.md#rotation");

    /** The subjects into which the verdict is divided. */
    enum Check {
        NODES,
        QUORUM,
        REPLICAS,
        DISKS,
        CERTIFICATES,
        BACKUPS,
        MIRRORS,
        QUEUES,
        DRIFT;

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final Check check;
    private final HealthStatus status;
    private final String summary;
    private final String remedy;

    /** @param summary # stands for the number of cases */
    Problem(Check check, HealthStatus status, String summary, String remedy, String page) {
        this.check = check;
        this.status = status;
        this.summary = summary;
        this.remedy = remedy + ". See docs/operate/" + page;
    }

    public String code() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** A finding without cases. */
    HealthFinding.Builder finding() {
        return HealthFinding.newBuilder()
                .setCheck(check.label())
                .setCode(code())
                .setStatus(status)
                .setRemedy(remedy);
    }

    String summary(int count) {
        return summary.replace("#", Integer.toString(count)).replace("(s)", count == 1 ? "" : "s");
    }
}
