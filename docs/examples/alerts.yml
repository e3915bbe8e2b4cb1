# Alert rules for Prometheus. They expect the nodes in a job named lux9: see docs/reference/status.md.
groups:
  - name: lux9
    rules:
      - alert: Lux9Down
        expr: up{job="lux9"} == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is down, or refuses the token"

      # One alert for each problem of lux9 status. The node supplies the label severity.
      # max_over_time bridges the moments in which a vault or a folder tries again.
      - alert: Lux9Problem
        expr: max_over_time(lux9_problem[5m]) == 1
        for: 15m
        annotations:
          summary: "{{ $labels.id }} on {{ $labels.instance }}: see lux9 status there"

      # Only an admin has this metric. You can leave the rule out if you scrape every node.
      - alert: Lux9PeerProblem
        expr: max_over_time(lux9_mesh_peer_problem[5m]) == 1
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.id }} on {{ $labels.peer }}: see lux9 mesh status"

      # The rules below warn of what is no failure yet.
      - alert: Lux9BackupSlow
        expr: >
          lux9_vault_behind == 1 and lux9_vault_up == 1
          and time() - lux9_vault_last_backup_timestamp_seconds > 86400
        for: 6h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.volume }} has had no complete backup in {{ $labels.vault }} for a day"

      - alert: Lux9DiskLow
        expr: lux9_disk_free_bytes / lux9_disk_size_bytes < 0.1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Less than a tenth of the disk of {{ $labels.instance }} is free"

      - alert: Lux9QuorumAtRisk
        expr: lux9_quorum_voters_reached == lux9_quorum_voters_needed and lux9_quorum_voters_reached < lux9_quorum_voters
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} loses its quorum if one more voter goes"
