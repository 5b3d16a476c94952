# Prometheus alert rules. Scrape each cluster as one job whose name starts with "flotilla".
# Each runbook is a section of the manual, relative to the checkout or package.
groups:
  - name: flotilla
    rules:
      - alert: FlotillaNodeDown
        expr: up{job=~"flotilla.*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is unreachable"
          runbook: docs/operate/monitoring.md#node-down
      - alert: FlotillaNoActiveController
        expr: sum by (job) (flotilla_active_controller_count) != 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No metadata changes or leader elections are possible"
          runbook: docs/operate/monitoring.md#no-active-controller
      - alert: FlotillaVoterDown
        expr: max by (job) (flotilla_quorum_voter_count - flotilla_quorum_live_voter_count) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} voters do not respond; another failure may stop the metadata quorum"
          runbook: docs/operate/monitoring.md#voter-down
      - alert: FlotillaOfflinePartitions
        expr: sum by (job) (flotilla_offline_partitions_count) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions have no leader"
          runbook: docs/operate/recovery.md#unclean-leader-election
      - alert: FlotillaUnderMinIsr
        expr: sum by (job) (flotilla_global_under_min_isr_partition_count) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions reject acks=all"
          runbook: docs/operate/monitoring.md#finding-the-partition
      - alert: FlotillaUnderReplicated
        expr: sum by (job) (flotilla_global_under_replicated_partitions) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions are under-replicated; another failure may stop writes"
          runbook: docs/operate/monitoring.md#finding-the-partition
      - alert: FlotillaBrokerFenced
        expr: sum by (job) (flotilla_fenced_broker_count) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} brokers are fenced"
          runbook: docs/operate/monitoring.md#node-down
      - alert: FlotillaUncleanLeaderElection
        expr: increase(flotilla_unclean_leader_elections_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "Acknowledged records may be lost"
          runbook: docs/operate/recovery.md#unclean-leader-election
      - alert: FlotillaLogDirectoryOffline
        expr: flotilla_log_directory_offline > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.directory }} on {{ $labels.instance }} has failed"
          runbook: docs/operate/recovery.md#failed-log-directory
      - alert: FlotillaLogDirectoryStalled
        expr: flotilla_log_directory_stalled > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.directory }} on {{ $labels.instance }} does not complete writes"
          runbook: docs/operate/recovery.md#stalled-disk-or-unreachable-broker
      - alert: FlotillaCorruptLog
        expr: flotilla_log_directory_damaged_logs > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.directory }} on {{ $labels.instance }} has a corrupt log"
          runbook: docs/operate/recovery.md#corrupt-logs
      - alert: FlotillaDiskFilling
        expr: flotilla_log_directory_free_bytes < 5e9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.directory }} on {{ $labels.instance }} has less than 5 GB free"
          runbook: docs/operate/recovery.md#full-disk
      - alert: FlotillaMetadataLag
        expr: flotilla_metadata_apply_lag > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A broker lags behind the metadata"
          runbook: docs/operate/recovery.md#stalled-disk-or-unreachable-broker
      - alert: FlotillaClockNotTrusted
        expr: flotilla_clock_expiry_paused > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The clock of {{ $labels.instance }} has jumped or other brokers do not confirm it; nothing expires there"
          runbook: docs/operate/monitoring.md#wrong-clock
      - alert: FlotillaConfigDrift
        expr: flotilla_config_drift > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has another value than the cluster for {{ $labels.keys }}"
          runbook: docs/operate/cluster-settings.md#drift
      - alert: FlotillaConsumerLag
        expr: flotilla_consumer_group_lag_seconds > 900
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} is over 15 minutes behind on {{ $labels.topic }}"
          runbook: docs/operate/monitoring.md#consumer-lag
      - alert: FlotillaOldQueueRecord
        expr: >-
          max by (job, group, topic) (flotilla_share_group_oldest_age_seconds) > 900
          unless on (job, group) flotilla_share_group_paused > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Share group {{ $labels.group }} has not finished a record of {{ $labels.topic }} for over 15 minutes"
          runbook: docs/operate/monitoring.md#old-queue-record
      - alert: FlotillaQueuePaused
        expr: max by (job, group) (flotilla_share_group_paused) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Share group {{ $labels.group }} has been paused for over an hour"
          runbook: docs/operate/monitoring.md#paused-queue
      - alert: FlotillaDeadLettersStuck
        expr: max by (job, group, topic) (flotilla_share_group_dead_letters_blocked + flotilla_share_group_dead_lettering) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Share group {{ $labels.group }} cannot dead-letter records of {{ $labels.topic }}; those that fail wait for a fix or a redrive"
          runbook: docs/operate/monitoring.md#stuck-dead-letters
      - alert: FlotillaUnreadableRecords
        # A new group can count records before its first scrape, which increase() does not see.
        expr: >-
          sum by (job, group, topic) (increase(flotilla_share_group_unreadable_total[1h])) > 0
          or (sum by (job, group, topic) (flotilla_share_group_unreadable_total) > 0
          unless on (job, group, topic) last_over_time(flotilla_share_group_unreadable_total[1h] offset 1h))
        labels: {severity: warning}
        annotations:
          summary: "The filter of share group {{ $labels.group }} could not read records of {{ $labels.topic }}"
          runbook: docs/operate/monitoring.md#unreadable-records
      - alert: FlotillaQueueRecordsDiscarded
        expr: >-
          sum by (job, group, topic) (increase(flotilla_share_group_lost_total[1h])) > 0
          or sum by (job, group, topic) (increase(flotilla_share_group_dropped_total[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Share group {{ $labels.group }} has lost or dropped records of {{ $labels.topic }}"
          runbook: docs/operate/monitoring.md#discarded-queue-records
      - alert: FlotillaQueueFilling
        expr: max by (job, topic) (flotilla_partition_max_bytes_ratio) > 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A partition of {{ $labels.topic }} is {{ $value | humanizePercentage }} full; at 100% it rejects new records"
          runbook: docs/operate/monitoring.md#full-queue
      - alert: FlotillaOldTransaction
        expr: flotilla_oldest_transaction_age_seconds > 900
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A transaction on {{ $labels.instance }} has blocked read_committed consumers for over 15 minutes"
          runbook: docs/operate/monitoring.md#old-transaction
      - alert: FlotillaKeyValueStoreFilling
        expr: max by (job) (flotilla_kv_bytes) / max by (job) (flotilla_kv_limit_bytes) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The key-value store is {{ $value | humanizePercentage }} full; at 100% it rejects new keys and locks"
          runbook: docs/operate/monitoring.md#full-key-value-store
      - alert: FlotillaRemoteUploadLag
        expr: max by (job, instance) (flotilla_remote_upload_lag_seconds) > 600
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has records that have waited over 10 minutes for their upload"
          runbook: docs/operate/tiered-storage.md#when-the-bucket-fails
      - alert: FlotillaManifestsNearlyFull
        expr: max by (job) (flotilla_remote_manifest_memory_percent) > 80
        labels: {severity: warning}
        annotations:
          summary: "Uploads will stop; give the brokers more heap, or lower the retention of tiered topics"
          runbook: docs/reference/limits.md#remote-storage
      - alert: FlotillaCheckpointOld
        expr: max by (job) (flotilla_backup_checkpoint_age_seconds) > 900
        labels: {severity: warning}
        annotations:
          summary: "The newest checkpoint is over 15 minutes old"
          runbook: docs/operate/tiered-storage.md#when-the-bucket-fails
      - alert: FlotillaCheckpointPartial
        expr: max by (job) (flotilla_backup_stale_partitions) > 0
        labels: {severity: warning}
        annotations:
          summary: "Checkpoints lack recent records of {{ $value }} partitions"
          runbook: docs/operate/backup.md#partial-checkpoints
      - alert: FlotillaRestoreNotAdopted
        expr: max by (job) (flotilla_restore_expiry_held) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Nothing expires, because the cluster was restored and has not been adopted"
          runbook: docs/operate/backup.md#adopt
      - alert: FlotillaRemoteStoreDisagreement
        expr: min by (job) (flotilla_remote_store_agreed) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Nothing is uploaded: a broker has another store, an outdated copy, or no access"
          runbook: docs/operate/tiered-storage.md#move-to-another-bucket
      - alert: FlotillaTieredObjectLost
        expr: max by (job) (flotilla_remote_damaged_objects or flotilla_remote_manifest_pages_lost) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Tiered records are unreadable, because an object is missing or corrupt"
          runbook: docs/operate/tiered-storage.md#lost-and-corrupt-objects
      - alert: FlotillaTieredObjectReplaced
        expr: sum by (job) (increase(flotilla_remote_replaced_objects_total[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "A tiered object was missing or corrupt, and was uploaded again; check the store"
          runbook: docs/operate/tiered-storage.md#lost-and-corrupt-objects
      - alert: FlotillaBackupObjectDamaged
        expr: sum by (job) (increase(flotilla_backup_damaged_objects_total[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "A backup object was missing or corrupt, so earlier checkpoints may not restore whole"
          runbook: docs/operate/backup.md#corrupt-objects
      - alert: FlotillaBackupObjectUnrepaired
        expr: max by (job) (flotilla_backup_unrepaired_objects) > 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "New checkpoints name a damaged object; recover or delete its stale partition"
          runbook: docs/operate/backup.md#corrupt-objects
      - alert: FlotillaMirrorStopped
        expr: sum by (job, mirror) (flotilla_mirror_stopped_partitions) > 0
        labels: {severity: critical}
        annotations:
          summary: "Mirror {{ $labels.mirror }} has stopped copying {{ $value }} partitions"
          runbook: docs/operate/mirrors.md#stopped-partitions
      - alert: FlotillaMirrorFailing
        expr: sum by (job, mirror) (flotilla_mirror_failing_partitions) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Mirror {{ $labels.mirror }} cannot copy {{ $value }} partitions"
          runbook: docs/operate/mirrors.md#lag
      - alert: FlotillaMirrorIncomplete
        expr: max by (job, mirror) (flotilla_mirror_blocked_resources) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Mirror {{ $labels.mirror }} cannot copy {{ $value }} topics or groups"
          runbook: docs/operate/mirrors.md#lag
      - alert: FlotillaMirrorLag
        expr: max by (job, mirror) (flotilla_mirror_lag_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Mirror {{ $labels.mirror }} is over 5 minutes behind its source"
          runbook: docs/operate/mirrors.md#lag
      - alert: FlotillaMirrorTombstonesAtRisk
        expr: sum by (job, mirror) (flotilla_mirror_tombstone_risk_partitions) > 0
        labels: {severity: warning}
        annotations:
          summary: "Mirror {{ $labels.mirror }} may miss tombstones in {{ $value }} compacted partitions"
          runbook: docs/operate/mirrors.md#lag
      - alert: FlotillaCertificateExpiring
        expr: flotilla_tls_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires within 30 days"
          runbook: docs/operate/security.md#rotation
      - alert: FlotillaTlsReloadFailing
        expr: flotilla_tls_reload_failing > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses its earlier certificates, and would fail to restart"
          runbook: docs/operate/security.md#rotation
      - alert: FlotillaJwksRefreshFailing
        expr: flotilla_jwks_refresh_failing > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot fetch the JWKS, and checks tokens against its earlier keys"
          runbook: docs/operate/security.md#jwt
