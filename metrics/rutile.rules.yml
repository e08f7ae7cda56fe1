# Alerts for a cluster that prometheus.yml scrapes. Those of severity "page" need somebody now.
groups:
  - name: cluster
    rules:
      - alert: MemberDown
        expr: up{job=~"pd|tikv"} == 0
        for: 1m
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} does not answer."}
      - alert: NoPdLeader
        expr: (sum(etcd_server_is_leader{}) or vector(0)) == 0
        for: 1m
        labels: {severity: page}
        annotations: {summary: "No PD member leads: no timestamps, no transactions."}
      - alert: RegionsMissPeers
        expr: max(pd_regions_status{type="miss-peer-region-count"}) > 0
        for: 30m
        labels: {severity: ticket}
        annotations: {summary: "{{ $value }} regions have too few replicas, and nobody makes up for it."}
      - alert: StoreDown
        expr: max(pd_cluster_status{type="store_down_count"}) > 0
        labels: {severity: ticket}
        annotations: {summary: "{{ $value }} stores are silent for so long that PD replaces their replicas."}
      - alert: Restarted
        expr: changes(process_start_time_seconds{job=~"pd|tikv"}[5m]) > 0
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.instance }} was started anew."}
  - name: stores
    rules:
      - alert: LowSpace
        expr: tikv_store_size_bytes{type="available"} / ignoring (type) tikv_store_size_bytes{type="capacity"} < 0.2
        for: 5m
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of its disk left."}
      - alert: SlowDisk
        expr: tikv_raftstore_slow_score{} > 50
        for: 5m
        labels: {severity: page}
        annotations: {summary: "The disk of {{ $labels.instance }} is slow."}
      - alert: SlowCommits
        expr: histogram_quantile(0.99, sum by (le, instance) (rate(tikv_raftstore_commit_log_duration_seconds_bucket{}[5m]))) > 1
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "Writes of {{ $labels.instance }} wait more than a second for a majority."}
      - alert: ApplyBusy
        expr: max by (instance) (rate(tikv_thread_cpu_seconds_total{name=~"apply_.*"}[1m])) > 0.9
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "A thread of {{ $labels.instance }} that applies writes has no time left: raise raftstore.apply-pool-size."}
      - alert: CompactionBehind
        expr: max by (instance) (tikv_engine_num_files_at_level{level="0"}) > 20
        for: 10m
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.instance }} compacts less than is written, and slows writes down."}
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
        annotations: {summary: "Changes of the last half hour on {{ $labels.instance }} are not in the log backup: see rutile log-backup status."}
      - alert: Errors
        expr: sum by (instance, type) (rate(tikv_critical_error_total{}[5m])) > 0
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} logs errors: {{ $labels.type }}."}
      - alert: GarbageStays
        expr: sum(increase(tikv_gc_compaction_filter_perform{}[1d])) + sum(increase(tikv_gcworker_gc_tasks_vec{task="gc"}[1d])) == 0
        for: 1h
        labels: {severity: ticket}
        annotations: {summary: "No old versions were removed for a day: does the safe point move?"}
