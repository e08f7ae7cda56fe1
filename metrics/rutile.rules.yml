# Alerts for a cluster that prometheus.yml scrapes. Alerts with severity "page" need immediate attention.
groups:
  - name: cluster
    rules:
      - alert: MemberDown
        expr: up{job=~"pd|tikv"} == 0
        for: 1m
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} is down or cannot be scraped."}
      - alert: NoPdLeader
        expr: (sum(etcd_server_is_leader{}) or vector(0)) == 0
        for: 1m
        labels: {severity: page}
        annotations: {summary: "PD has no leader, so TSO requests and transactions fail."}
      - alert: RegionsMissPeers
        expr: max(pd_regions_status{type="miss-peer-region-count"}) > 0
        for: 30m
        labels: {severity: ticket}
        annotations: {summary: "{{ $value }} regions are missing replicas, and PD has not replaced them."}
      - alert: StoreDown
        expr: max(pd_cluster_status{type="store_down_count"}) > 0
        labels: {severity: ticket}
        annotations: {summary: "{{ $value }} stores are down, and PD is replacing their replicas."}
      - alert: Restarted
        expr: changes(process_start_time_seconds{job=~"pd|tikv"}[5m]) > 0
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.instance }} has restarted."}
  - name: stores
    rules:
      - alert: LowSpace
        expr: tikv_store_size_bytes{type="available"} / ignoring (type) tikv_store_size_bytes{type="capacity"} < 0.2
        for: 5m
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of its disk space left."}
      - alert: SlowDisk
        expr: tikv_raftstore_slow_score{} > 50
        for: 5m
        labels: {severity: page}
        annotations: {summary: "The disk of {{ $labels.instance }} is slow."}
      - alert: SlowCommits
        expr: histogram_quantile(0.99, sum by (le, instance) (rate(tikv_raftstore_commit_log_duration_seconds_bucket{}[5m]))) > 1
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "The p99 Raft commit log duration on {{ $labels.instance }} is above one second."}
      - alert: ApplyBusy
        expr: max by (instance) (rate(tikv_thread_cpu_seconds_total{name=~"apply_.*"}[1m])) > 0.9
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "An apply thread on {{ $labels.instance }} is above 90% CPU. Raise raftstore.apply-pool-size."}
      - alert: CompactionBehind
        expr: max by (instance) (tikv_engine_num_files_at_level{level="0"}) > 20
        for: 10m
        labels: {severity: ticket}
        annotations: {summary: "Compaction on {{ $labels.instance }} is falling behind: more than 20 L0 files, so writes may be throttled."}
      - alert: LogBackupFailed
        expr: max by (task) (tikv_log_backup_task_status{}) == 2
        for: 2m
        labels: {severity: page}
        annotations: {summary: "Log backup {{ $labels.task }} is failing or has stopped with an error, so new writes are not protected. Run rutile log-backup status."}
      - alert: LogBackupPaused
        expr: max by (task) (tikv_log_backup_task_status{}) == 1
        for: 2h
        labels: {severity: ticket}
        annotations: {summary: "Log backup {{ $labels.task }} has been paused for two hours. Resume it before its GC safe point expires."}
      - alert: LogBackupBehind
        expr: time() - tikv_log_backup_store_last_checkpoint_ts{} / 262144000 > 1800 and tikv_log_backup_observed_region{} > 0
        for: 5m
        labels: {severity: page}
        annotations: {summary: "The log backup checkpoint of {{ $labels.instance }} lags by more than 30 minutes. Run rutile log-backup status."}
      - alert: Errors
        expr: sum by (instance, type) (rate(tikv_critical_error_total{}[5m])) > 0
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} reports critical errors: {{ $labels.type }}."}
      - alert: DataCorrupt
        expr: sum by (instance) (increase(rutile_corruption_found_total{}[1h])) > 0
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.instance }} has found corrupt data, which PD replaces from other stores. Check its disk."}
      - alert: CorruptionNotRepaired
        expr: rutile_corruptions{} > 0
        for: 10m
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} has corrupt data that is not being repaired. See the findings on the dashboard."}
      - alert: ReplicasDiffer
        expr: delta(rutile_replica_mismatches{}[1h]) > 0
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} has seen the replicas of a region differ twice. One that a majority outvotes is replaced; the log names the region."}
      - alert: LateCommit
        expr: increase(rutile_late_commits_total{}[1h]) > 0
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} applied a commit below its resolved ts, which changefeeds, log backup and stale reads may have missed. Take a full backup."}
      - alert: ScrubOverdue
        expr: time() - rutile_scrub_finished_timestamp_seconds{} > 14 * 86400 and on (instance) time() - process_start_time_seconds{job="tikv"} > 7 * 86400
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.instance }} has not finished a scrub for two weeks. Check raftstore.scrub-interval and GET /scrub."}
      - alert: GarbageStays
        expr: >-
          sum(increase(tikv_gc_compaction_filter_perform{}[1d])) + sum(increase(tikv_gcworker_gc_tasks_vec{task="gc"}[1d])) == 0
          and on () count(process_start_time_seconds{job="tikv"} offset 1d) > 0
        for: 1h
        labels: {severity: ticket}
        annotations: {summary: "GC has not run for a day. Check that the GC safe point is advancing."}
