# Recording rules for frequent queries.
groups:
  - name: allegro
    rules:
      # The share of a peer's QCs in the last five minutes that formed before the next block.
      # There is no sample if it saw no QC. Prometheus 3 writes the bucket bound as 0.0.
      - record: allegro_qc_before_block_ratio
        expr: |
          1 - sum without (le) (increase(allegro_qc_lead_seconds_bucket{le=~"0|0[.]0"}[5m]))
            / (increase(allegro_qc_lead_seconds_count[5m]) > 0)
