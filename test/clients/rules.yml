# The forms and templates that public rule sets use. rule-files.test.ts compares them with promtool.
groups:
  - name: node
    rules:
      - record: instance:requests:rate
        expr: round(sum by (instance) (rate(requests_total[150s])), 0.125)
      - record: instance:errors:ratio
        expr: |
          sum by (instance) (increase(requests_total{code=~"5.."}[150s]) > bool 0)
            /
          count by (instance) (requests_total)
        labels:
          tier: web
      - record: fleet:requests:rate
        expr: sum(instance:requests:rate)
      - record: fleet:spare:ratio
        expr: (count(up == 0) or vector(0)) / scalar(count(up == 0) or vector(0))
      - record: fleet:constant
        expr: 1
      - alert: InstanceDown
        expr: up == 0
        for: 2m
        labels: &page
          severity: critical
          team: "{{ $labels.job | toUpper }}"
        annotations:
          summary: Instance {{ $labels.instance }} down
          description: "{{ $labels.instance }} of job {{ $labels.job }} is down.\n  VALUE = {{ $value }}\n  LABELS = {{ $labels }}"
          host: '{{ $labels.instance | stripPort }} {{ reReplaceAll "^([^.]*)\\.(.*):.*" "${2}/$1" $labels.instance }}'
      - alert: JobMissing
        expr: absent(up{job="batch"})
        for: 3m
        labels:
          <<: *page
          since: 1.10
      - alert: Busy
        expr: instance:requests:rate > 1
        keep_firing_for: 3m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value | printf "%.2f" }} {{ printf "%5.1f|%-7s|%d%%|%e|%q" $value "ab" 3 $value .Labels.instance }}'
          fleet: '{{ with query "fleet:requests:rate" }}{{ . | first | value | humanize }}{{ else }}none{{ end }}'
          others: |-
            {{ range $i, $sample := query "up" | sortByLabel "instance" -}}
              {{ if $i }}, {{ end }}{{ $sample | label "instance" }}={{ $sample.Value }}
            {{- end }}
      - alert: Busy
        expr: instance:requests:rate > 3
        for: 1m
        labels:
          severity: critical
      - record: alerts:firing:count
        expr: count by (alertname) (ALERTS{alertstate="firing", severity!=""})
  - name: disks
    interval: 1m
    rules:
      - alert: DiskFills
        expr: disk_free_bytes < 5e9 and predict_linear(disk_free_bytes[330s], 3600) < 0
        for: 3m
        annotations:
          summary: >-
            {{ $value }} {{ humanize $value }}B {{ humanize1024 $value }}B on {{ index $labels "mountpoint" }}
            {{- if eq $labels.mountpoint "/" "/boot" }} (system){{ else if match "^/v" $labels.mountpoint }} (data){{ end }}
          more: '{{/* a comment */}}{{ $name := $labels.none }}{{ if not $name }}{{ $name = "spare disk" }}{{ end }}{{ title $name }} {{ len $labels }}'
          link: '{{ graphLink "disk_free_bytes{a=\"b c\"}" }} {{ urlquery $labels.mountpoint }}'
      - alert: Numbers
        expr: number
        annotations:
          all: "{{ $value }} {{ humanize $value }} {{ humanize1024 $value }} {{ humanizePercentage $value }} {{ humanizeDuration $value }}"
          printf: '{{ printf "%.0f %.2f %08.3f %+.3g %g %.1e" $value $value $value $value $value $value }}'
          time: "{{ if and (gt $value 0.0) (lt $value 4e9) }}{{ humanizeTimestamp $value }}{{ end }}"
          labels: "{{ range $name, $text := $labels }}{{ $name }}:{{ $text }};{{ end }}"
