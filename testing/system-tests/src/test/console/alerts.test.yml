# Alerts that take too long to provoke on a live cluster. Run with: promtool test rules alerts.test.yml
rule_files: [../../../../../monitoring/alerts.yml]
tests:
  - name: a node that is down for four minutes
    interval: 1m
    input_series:
      - {series: 'up{job="flotilla",instance="a"}', values: 1 0x3 1x3}
    alert_rule_test:
      - {eval_time: 1m, alertname: FlotillaNodeDown, exp_alerts: []}
      - eval_time: 2m
        alertname: FlotillaNodeDown
        exp_alerts:
          - exp_labels: {severity: critical, job: flotilla, instance: a}
            exp_annotations:
              summary: a is unreachable
              runbook: docs/operate/monitoring.md#node-down
      - {eval_time: 6m, alertname: FlotillaNodeDown, exp_alerts: []}
  - name: a voter that is down for 10 minutes, across a controller failover
    interval: 1m
    input_series:
      - {series: 'flotilla_quorum_voter_count{job="flotilla",instance="a"}', values: 3x2 stale}
      - {series: 'flotilla_quorum_live_voter_count{job="flotilla",instance="a"}', values: 2x2 stale}
      - {series: 'flotilla_quorum_voter_count{job="flotilla",instance="b"}', values: _x3 3x10}
      - {series: 'flotilla_quorum_live_voter_count{job="flotilla",instance="b"}', values: _x3 2x6 3x3}
    alert_rule_test:
      - {eval_time: 4m, alertname: FlotillaVoterDown, exp_alerts: []}
      - eval_time: 6m
        alertname: FlotillaVoterDown
        exp_alerts:
          - exp_labels: {severity: warning, job: flotilla}
            exp_annotations:
              summary: 1 voters do not respond; another failure may stop the metadata quorum
              runbook: docs/operate/monitoring.md#voter-down
      - {eval_time: 11m, alertname: FlotillaVoterDown, exp_alerts: []}
  - name: a file that differs for longer than a rolling edit takes
    interval: 1m
    input_series:
      - series: flotilla_config_drift{instance="a",keys="log.cleanup.policy"}
        values: 1x35 stale
    alert_rule_test:
      - {eval_time: 29m, alertname: FlotillaConfigDrift, exp_alerts: []}
      - eval_time: 31m
        alertname: FlotillaConfigDrift
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, keys: log.cleanup.policy}
            exp_annotations:
              summary: a has another value than the cluster for log.cleanup.policy
              runbook: docs/operate/cluster-settings.md#drift
      - {eval_time: 37m, alertname: FlotillaConfigDrift, exp_alerts: []}
  - name: a transaction that stays open for 20 minutes
    interval: 1m
    input_series:
      - series: flotilla_oldest_transaction_age_seconds{instance="a"}
        values: 0+60x20 0x5
    alert_rule_test:
      - {eval_time: 15m, alertname: FlotillaOldTransaction, exp_alerts: []}
      - eval_time: 17m
        alertname: FlotillaOldTransaction
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: A transaction on a has blocked read_committed consumers for over 15 minutes
              runbook: docs/operate/monitoring.md#old-transaction
      - {eval_time: 21m, alertname: FlotillaOldTransaction, exp_alerts: []}
  - name: a queue record that stays unfinished for 30 minutes in one partition
    interval: 1m
    input_series:
      - series: flotilla_share_group_oldest_age_seconds{group="g",topic="t",partition="0"}
        values: 0+60x30 0x5
      - series: flotilla_share_group_oldest_age_seconds{group="g",topic="t",partition="1"}
        values: 0x36
    alert_rule_test:
      - {eval_time: 25m, alertname: FlotillaOldQueueRecord, exp_alerts: []}
      - eval_time: 27m
        alertname: FlotillaOldQueueRecord
        exp_alerts:
          - exp_labels: {severity: warning, group: g, topic: t}
            exp_annotations:
              summary: Share group g has not finished a record of t for over 15 minutes
              runbook: docs/operate/monitoring.md#old-queue-record
      - {eval_time: 31m, alertname: FlotillaOldQueueRecord, exp_alerts: []}
  - name: a bound queue is paused for 70 minutes, and then does not catch up with its source
    interval: 1m
    input_series:
      - series: flotilla_share_group_oldest_age_seconds{group="eu",topic="orders",partition="0"}
        values: 0+60x90
      - series: flotilla_share_group_paused{group="eu",topic="orders",partition="0"}
        values: 1x70 0x20
      - series: flotilla_share_group_paused{group="eu",topic="eu",partition="0"}
        values: 1x70 0x20
      - series: flotilla_share_group_paused{group="other",topic="orders",partition="0"}
        values: 0x70 1x20
    alert_rule_test:
      - {eval_time: 59m, alertname: FlotillaQueuePaused, exp_alerts: []}
      - eval_time: 61m
        alertname: FlotillaQueuePaused
        exp_alerts:
          - exp_labels: {severity: warning, group: eu}
            exp_annotations:
              summary: Share group eu has been paused for over an hour
              runbook: docs/operate/monitoring.md#paused-queue
      - {eval_time: 72m, alertname: FlotillaQueuePaused, exp_alerts: []}
      - {eval_time: 70m, alertname: FlotillaOldQueueRecord, exp_alerts: []}
      - {eval_time: 80m, alertname: FlotillaOldQueueRecord, exp_alerts: []}
      - eval_time: 82m
        alertname: FlotillaOldQueueRecord
        exp_alerts:
          - exp_labels: {severity: warning, group: eu, topic: orders}
            exp_annotations:
              summary: Share group eu has not finished a record of orders for over 15 minutes
              runbook: docs/operate/monitoring.md#old-queue-record
  - name: an old group and a new one meet unreadable records, and the coordinator of a third moves
    interval: 1m
    input_series:
      - series: flotilla_share_group_unreadable_total{group="old",topic="t"}
        values: 0x70 1x70
      - series: flotilla_share_group_unreadable_total{group="new",topic="t"}
        values: _x71 3x70
      - series: flotilla_share_group_unreadable_total{group="moved",topic="t",instance="a"}
        values: 7x70
      - series: flotilla_share_group_unreadable_total{group="moved",topic="t",instance="b"}
        values: _x71 7x70
    alert_rule_test:
      - {eval_time: 70m, alertname: FlotillaUnreadableRecords, exp_alerts: []}
      - eval_time: 75m
        alertname: FlotillaUnreadableRecords
        exp_alerts:
          - exp_labels: {severity: warning, group: old, topic: t}
            exp_annotations:
              summary: The filter of share group old could not read records of t
              runbook: docs/operate/monitoring.md#unreadable-records
          - exp_labels: {severity: warning, group: new, topic: t}
            exp_annotations:
              summary: The filter of share group new could not read records of t
              runbook: docs/operate/monitoring.md#unreadable-records
      - {eval_time: 135m, alertname: FlotillaUnreadableRecords, exp_alerts: []}
  - name: a queue fills up, and is purged
    interval: 1m
    input_series:
      - series: flotilla_partition_max_bytes_ratio{topic="t"}
        values: 0.5x4 0.9x4 0.5x4
    alert_rule_test:
      - eval_time: 7m
        alertname: FlotillaQueueFilling
        exp_alerts:
          - exp_labels: {severity: warning, topic: t}
            exp_annotations:
              summary: A partition of t is 90% full; at 100% it rejects new records
              runbook: docs/operate/monitoring.md#full-queue
      - {eval_time: 11m, alertname: FlotillaQueueFilling, exp_alerts: []}
  - name: a dead-letter topic is missing, and then too small for a record
    interval: 1m
    input_series:
      - series: flotilla_share_group_dead_letters_blocked{group="g",topic="t"}
        values: 1x5 0x15
      - series: flotilla_share_group_dead_lettering{group="g",topic="t"}
        values: 0x5 1x7 0x7
    alert_rule_test:
      - eval_time: 11m
        alertname: FlotillaDeadLettersStuck
        exp_alerts:
          - exp_labels: {severity: warning, group: g, topic: t}
            exp_annotations:
              summary: Share group g cannot dead-letter records of t; those that fail wait for a fix or a redrive
              runbook: docs/operate/monitoring.md#stuck-dead-letters
      - {eval_time: 15m, alertname: FlotillaDeadLettersStuck, exp_alerts: []}
  - name: one group loses a record, one drops a record, and the coordinator of a third moves
    interval: 1m
    input_series:
      - series: flotilla_share_group_lost_total{group="slow",topic="t"}
        values: 0x5 1x70
      - series: flotilla_share_group_dropped_total{group="failing",topic="t"}
        values: 0x5 1x70
      - series: flotilla_share_group_dropped_total{group="moved",topic="t",instance="a"}
        values: 7x5
      - series: flotilla_share_group_dropped_total{group="moved",topic="t",instance="b"}
        values: _x6 7x70
    alert_rule_test:
      - {eval_time: 5m, alertname: FlotillaQueueRecordsDiscarded, exp_alerts: []}
      - eval_time: 10m
        alertname: FlotillaQueueRecordsDiscarded
        exp_alerts:
          - exp_labels: {severity: warning, group: slow, topic: t}
            exp_annotations:
              summary: Share group slow has lost or dropped records of t
              runbook: docs/operate/monitoring.md#discarded-queue-records
          - exp_labels: {severity: warning, group: failing, topic: t}
            exp_annotations:
              summary: Share group failing has lost or dropped records of t
              runbook: docs/operate/monitoring.md#discarded-queue-records
      - {eval_time: 70m, alertname: FlotillaQueueRecordsDiscarded, exp_alerts: []}
  - name: a key-value store fills up, changes its leader and is cleaned up, and another is never used
    interval: 1m
    input_series:
      - series: flotilla_kv_bytes{job="used",instance="a"}
        values: 800x9 900x2 0x12
      - series: flotilla_kv_limit_bytes{job="used",instance="a"}
        values: 1000x12 0x12
      - series: flotilla_kv_bytes{job="used",instance="b"}
        values: 0x12 900x6 100x5
      - series: flotilla_kv_limit_bytes{job="used",instance="b"}
        values: 0x12 1000x12
      - series: flotilla_kv_bytes{job="unused",instance="c"}
        values: 0x25
      - series: flotilla_kv_limit_bytes{job="unused",instance="c"}
        values: 0x25
    alert_rule_test:
      - {eval_time: 14m, alertname: FlotillaKeyValueStoreFilling, exp_alerts: []}
      - eval_time: 15m
        alertname: FlotillaKeyValueStoreFilling
        exp_alerts:
          - exp_labels: {severity: warning, job: used}
            exp_annotations:
              summary: The key-value store is 90% full; at 100% it rejects new keys and locks
              runbook: docs/operate/monitoring.md#full-key-value-store
      - {eval_time: 20m, alertname: FlotillaKeyValueStoreFilling, exp_alerts: []}
  - name: a mirror's partitions fail, change their leader and recover
    interval: 1m
    input_series:
      - series: flotilla_mirror_stopped_partitions{mirror="old",instance="a"}
        values: 0x4 2x2 0x12
      - series: flotilla_mirror_stopped_partitions{mirror="old",instance="b"}
        values: 0x7 2x6 0x5
      - series: flotilla_mirror_failing_partitions{mirror="old",instance="a"}
        values: 0x4 2x2 0x12
      - series: flotilla_mirror_failing_partitions{mirror="old",instance="b"}
        values: 0x7 2x6 0x5
      - series: flotilla_mirror_blocked_resources{mirror="old",instance="a"}
        values: 0x4 2x9 0x5
      - series: flotilla_mirror_lag_seconds{mirror="old",instance="a"}
        values: 300x4 302x2 0x12
      - series: flotilla_mirror_lag_seconds{mirror="old",instance="b"}
        values: 300x7 302x6 0x5
      - series: flotilla_mirror_tombstone_risk_partitions{mirror="old",instance="a"}
        values: 0x4 2x2 0x12
      - series: flotilla_mirror_tombstone_risk_partitions{mirror="old",instance="b"}
        values: 0x7 2x6 0x5
    alert_rule_test:
      - {eval_time: 4m, alertname: FlotillaMirrorStopped, exp_alerts: []}
      - eval_time: 5m
        alertname: FlotillaMirrorStopped
        exp_alerts:
          - exp_labels: {severity: critical, mirror: old}
            exp_annotations:
              summary: Mirror old has stopped copying 2 partitions
              runbook: docs/operate/mirrors.md#stopped-partitions
      - {eval_time: 15m, alertname: FlotillaMirrorStopped, exp_alerts: []}
      - {eval_time: 9m, alertname: FlotillaMirrorFailing, exp_alerts: []}
      - eval_time: 10m
        alertname: FlotillaMirrorFailing
        exp_alerts:
          - exp_labels: {severity: warning, mirror: old}
            exp_annotations:
              summary: Mirror old cannot copy 2 partitions
              runbook: docs/operate/mirrors.md#lag
      - {eval_time: 15m, alertname: FlotillaMirrorFailing, exp_alerts: []}
      - {eval_time: 9m, alertname: FlotillaMirrorLag, exp_alerts: []}
      - eval_time: 10m
        alertname: FlotillaMirrorLag
        exp_alerts:
          - exp_labels: {severity: warning, mirror: old}
            exp_annotations:
              summary: Mirror old is over 5 minutes behind its source
              runbook: docs/operate/mirrors.md#lag
      - {eval_time: 15m, alertname: FlotillaMirrorLag, exp_alerts: []}
      - {eval_time: 4m, alertname: FlotillaMirrorTombstonesAtRisk, exp_alerts: []}
      - eval_time: 5m
        alertname: FlotillaMirrorTombstonesAtRisk
        exp_alerts:
          - exp_labels: {severity: warning, mirror: old}
            exp_annotations:
              summary: Mirror old may miss tombstones in 2 compacted partitions
              runbook: docs/operate/mirrors.md#lag
      - {eval_time: 15m, alertname: FlotillaMirrorTombstonesAtRisk, exp_alerts: []}
      - {eval_time: 9m, alertname: FlotillaMirrorIncomplete, exp_alerts: []}
      - eval_time: 10m
        alertname: FlotillaMirrorIncomplete
        exp_alerts:
          - exp_labels: {severity: warning, mirror: old}
            exp_annotations:
              summary: Mirror old cannot copy 2 topics or groups
              runbook: docs/operate/mirrors.md#lag
      - {eval_time: 15m, alertname: FlotillaMirrorIncomplete, exp_alerts: []}
  - name: a store that loses objects, in a restored cluster
    interval: 1m
    input_series:
      - {series: 'flotilla_remote_store_agreed{instance="a"}', values: 1 0x20}
      - {series: 'flotilla_remote_damaged_objects{instance="a",topic="t"}', values: 0 1x20}
      - {series: 'flotilla_remote_replaced_objects_total{instance="a"}', values: 0 1x20}
      - {series: 'flotilla_backup_damaged_objects_total{instance="a"}', values: 0 1x20}
      - {series: 'flotilla_backup_unrepaired_objects{instance="a"}', values: 0 1x20}
      - {series: 'flotilla_restore_expiry_held{instance="a"}', values: 0 1x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: FlotillaRemoteStoreDisagreement, exp_alerts: []}
      - eval_time: 20m
        alertname: FlotillaRemoteStoreDisagreement
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "Nothing is uploaded: a broker has another store, an outdated copy, or no access"
              runbook: docs/operate/tiered-storage.md#move-to-another-bucket
      - {eval_time: 0m, alertname: FlotillaTieredObjectLost, exp_alerts: []}
      - eval_time: 20m
        alertname: FlotillaTieredObjectLost
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "Tiered records are unreadable, because an object is missing or corrupt"
              runbook: docs/operate/tiered-storage.md#lost-and-corrupt-objects
      - {eval_time: 0m, alertname: FlotillaTieredObjectReplaced, exp_alerts: []}
      - eval_time: 20m
        alertname: FlotillaTieredObjectReplaced
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "A tiered object was missing or corrupt, and was uploaded again; check the store"
              runbook: docs/operate/tiered-storage.md#lost-and-corrupt-objects
      - {eval_time: 0m, alertname: FlotillaBackupObjectDamaged, exp_alerts: []}
      - eval_time: 20m
        alertname: FlotillaBackupObjectDamaged
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "A backup object was missing or corrupt, so earlier checkpoints may not restore whole"
              runbook: docs/operate/backup.md#corrupt-objects
      - {eval_time: 0m, alertname: FlotillaBackupObjectUnrepaired, exp_alerts: []}
      - eval_time: 20m
        alertname: FlotillaBackupObjectUnrepaired
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "New checkpoints name a damaged object; recover or delete its stale partition"
              runbook: docs/operate/backup.md#corrupt-objects
      - {eval_time: 0m, alertname: FlotillaRestoreNotAdopted, exp_alerts: []}
      - eval_time: 20m
        alertname: FlotillaRestoreNotAdopted
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "Nothing expires, because the cluster was restored and has not been adopted"
              runbook: docs/operate/backup.md#adopt
  - name: a bucket that is down for 20 minutes
    interval: 1m
    input_series:
      - {series: 'flotilla_remote_upload_lag_seconds{instance="a"}', values: 0+60x20 0x2}
      - {series: 'flotilla_backup_checkpoint_age_seconds{instance="a"}', values: 0+60x20 30x2}
      - {series: 'flotilla_backup_stale_partitions{instance="a"}', values: 0x20 2 0}
      - {series: 'flotilla_remote_manifest_memory_percent{instance="a"}', values: 80x19 81 80x2}
    alert_rule_test:
      - {eval_time: 10m, alertname: FlotillaRemoteUploadLag, exp_alerts: []}
      - eval_time: 11m
        alertname: FlotillaRemoteUploadLag
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: a has records that have waited over 10 minutes for their upload
              runbook: docs/operate/tiered-storage.md#when-the-bucket-fails
      - {eval_time: 22m, alertname: FlotillaRemoteUploadLag, exp_alerts: []}
      - {eval_time: 15m, alertname: FlotillaCheckpointOld, exp_alerts: []}
      - eval_time: 16m
        alertname: FlotillaCheckpointOld
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: The newest checkpoint is over 15 minutes old
              runbook: docs/operate/tiered-storage.md#when-the-bucket-fails
      - {eval_time: 22m, alertname: FlotillaCheckpointOld, exp_alerts: []}
      - eval_time: 21m
        alertname: FlotillaCheckpointPartial
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: Checkpoints lack recent records of 2 partitions
              runbook: docs/operate/backup.md#partial-checkpoints
      - {eval_time: 22m, alertname: FlotillaCheckpointPartial, exp_alerts: []}
      - eval_time: 20m
        alertname: FlotillaManifestsNearlyFull
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: Uploads will stop; give the brokers more heap, or lower the retention of tiered topics
              runbook: docs/reference/limits.md#remote-storage
      - {eval_time: 22m, alertname: FlotillaManifestsNearlyFull, exp_alerts: []}
