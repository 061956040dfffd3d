# Cases in which each alert fires or stays silent: promtool test rules alerts_test.yml.
# A case without exp_alerts expects no alert.
rule_files: [rules.yml, alerts.yml]
evaluation_interval: 5s

tests:
  - name: a peer that is down
    interval: 5s
    input_series:
      - series: up{job="allegro", instance="dave"}
        values: 1x5 0x20
    alert_rule_test:
      - alertname: AllegroPeerDown
        eval_time: 50s # down since 30 s
      - alertname: AllegroPeerDown
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: warning, job: allegro, instance: dave}
            exp_annotations:
              summary: "dave serves no metrics: it is down or unreachable."
              runbook: docs/runbook.md#a-dead-member

  - name: validators that fail one after another
    interval: 15s
    input_series:
      - series: allegro_health_condition{instance="alice", name="quorum", severity="degraded"}
        values: 0x3 1x10 0x10
      - series: allegro_health_condition{instance="alice", name="quorum", severity="down"}
        values: 0x14 1x10
    alert_rule_test:
      - alertname: AllegroQuorumMarginZero
        eval_time: 45s
      - alertname: AllegroQuorumMarginZero
        eval_time: 2m15s
        exp_alerts:
          - exp_labels: {severity: warning, instance: alice, name: quorum}
            exp_annotations:
              summary: "alice would lose its quorum with one more validator failure: some validators are unreachable or have empty sponsor accounts."
              runbook: docs/runbook.md#a-dead-member
      - alertname: AllegroQuorumLost
        eval_time: 2m15s
      - alertname: AllegroQuorumLost
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, instance: alice, name: quorum}
            exp_annotations:
              summary: "alice receives votes from too few validators for a quorum: it cannot certify payments."
              runbook: docs/runbook.md#a-dead-member

  - name: a committee without a next one
    interval: 15s
    input_series:
      - series: allegro_health_condition{instance="alice", name="term", severity="degraded"}
        values: 0x3 1x10 0x10
      - series: allegro_health_condition{instance="alice", name="term", severity="down"}
        values: 0x14 1x10
    alert_rule_test:
      - alertname: AllegroTermEnds
        eval_time: 45s
      - alertname: AllegroTermEnds
        eval_time: 2m15s
        exp_alerts:
          - exp_labels: {severity: warning, instance: alice, name: term}
            exp_annotations:
              summary: "alice has no next committee, and the current epoch ends soon."
              runbook: docs/runbook.md#a-new-epoch
      - alertname: AllegroTermEnded
        eval_time: 2m15s
      - alertname: AllegroTermEnded
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, instance: alice, name: term}
            exp_annotations:
              summary: "alice has no active committee: payments can no longer be certified."
              runbook: docs/runbook.md#a-new-epoch

  - name: conditions without their own alert
    interval: 15s
    input_series:
      - series: allegro_health_condition{instance="dave", name="space", severity="down"}
        values: 0x3 1x30
      - series: allegro_health_condition{instance="alice", name="gossip", severity="degraded"}
        values: 0x3 1x30
      - series: allegro_health_condition{instance="bob", name="quorum", severity="degraded"}
        values: 1x33
      - series: allegro_health_condition{instance="carol", name="quorum", severity="down"}
        values: 1x33
    alert_rule_test:
      - alertname: AllegroDown
        eval_time: 45s
      - alertname: AllegroDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, instance: dave, name: space}
            exp_annotations:
              summary: "dave is not working: health condition space is down."
              runbook: docs/runbook.md#any-other-condition
      - alertname: AllegroDegraded
        eval_time: 5m
      - alertname: AllegroDegraded
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, instance: alice, name: gossip}
            exp_annotations:
              summary: "alice needs attention: health condition gossip is degraded."
              runbook: docs/runbook.md#any-other-condition

  - name: a chain node that lags
    interval: 15s
    input_series:
      - series: allegro_health_condition{instance="alice", name="chain", severity="degraded"}
        values: 1x30
    alert_rule_test:
      - alertname: AllegroDegraded
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, instance: alice, name: chain}
            exp_annotations:
              summary: "alice needs attention: health condition chain is degraded."
              runbook: docs/runbook.md#any-other-condition

  - name: a validator that recovers, and one that does not
    interval: 15s
    input_series:
      - series: allegro_health_condition{instance="dave", name="signing", severity="down"}
        values: 1x2 0x20
      - series: allegro_health_condition{instance="edgar", name="signing", severity="down"}
        values: 0x4 1x20
    alert_rule_test:
      - alertname: AllegroValidatorSilent
        eval_time: 1m
      - alertname: AllegroValidatorSilent
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, instance: edgar, name: signing}
            exp_annotations:
              summary: "Validator edgar is not signing: it is recovering or has stopped."
              runbook: docs/runbook.md#a-silent-validator

  - name: QCs of which a tenth come after the block
    interval: 15s
    input_series:
      - series: allegro_qc_lead_seconds_bucket{instance="carol", le="0"}
        values: 0+1x40
      - series: allegro_qc_lead_seconds_count{instance="carol"}
        values: 0+10x40
      - series: allegro_qc_lead_seconds_bucket{instance="bob", le="0.0"}
        values: 0x40
      - series: allegro_qc_lead_seconds_count{instance="bob"}
        values: 0+10x40
      # frank sees no payments.
      - series: allegro_qc_lead_seconds_bucket{instance="frank", le="0"}
        values: 3x40
      - series: allegro_qc_lead_seconds_count{instance="frank"}
        values: 30x40
    promql_expr_test:
      - expr: allegro_qc_before_block_ratio
        eval_time: 6m
        exp_samples:
          - labels: allegro_qc_before_block_ratio{instance="carol"}
            value: 0.9
          - labels: allegro_qc_before_block_ratio{instance="bob"}
            value: 1
    alert_rule_test:
      - alertname: AllegroLateQCs
        eval_time: 30s # too early to fire
      - alertname: AllegroLateQCs
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, instance: carol}
            exp_annotations:
              summary: "At carol only 90% of the QCs formed before the next block."
              runbook: docs/runbook.md#late-certificates

  - name: full queues
    interval: 15s
    input_series:
      - series: allegro_gossip_drop_total{instance="dave", where="validate"}
        values: 5x8 8x40
      - series: allegro_gossip_drop_total{instance="dave", where="throttle"}
        values: 7x48
      - series: allegro_gossip_rpc_dropped_total{instance="edgar"}
        values: 0x8 1x40
      - series: allegro_validator_dropped_total{instance="dave", where="intake"}
        values: _x8 2x40
      - series: allegro_validator_dropped_total{instance="edgar", where="read"}
        values: 2x8 4x40
      - series: allegro_validator_dropped_total{instance="frank", where="pool"}
        values: 9x48
      - series: allegro_board_dropped_total{instance="olivia", what="payment"}
        values: 0x8 3x40
      - series: allegro_board_dropped_total{instance="olivia", what="settled"}
        values: 0+10x48
    alert_rule_test:
      - alertname: AllegroGossipDrops
        eval_time: 1m
      - alertname: AllegroGossipDrops
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, instance: dave, where: validate}
            exp_annotations:
              summary: "dave drops gossip messages because a queue is full (validate)."
              runbook: docs/runbook.md#full-queues
          - exp_labels: {severity: warning, instance: edgar, where: rpc}
            exp_annotations:
              summary: "edgar drops gossip messages because a queue is full (rpc)."
              runbook: docs/runbook.md#full-queues
      - alertname: AllegroGossipDrops
        eval_time: 11m # no recent drops
      - alertname: AllegroValidatorDrops
        eval_time: 5m15s # frank's series is old by now; dave's appeared at 2m15s
        exp_alerts:
          - exp_labels: {severity: warning, instance: dave, where: intake}
            exp_annotations:
              summary: "Validator dave drops payments: its queue intake is full."
              runbook: docs/runbook.md#full-queues
          - exp_labels: {severity: warning, instance: edgar, where: read}
            exp_annotations:
              summary: "Validator edgar drops payments: its queue read is full."
              runbook: docs/runbook.md#full-queues
      - alertname: AllegroValidatorDrops
        eval_time: 11m
      - alertname: AllegroBoardDrops
        eval_time: 1m
      - alertname: AllegroBoardDrops
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, instance: olivia, what: payment}
            exp_annotations:
              summary: "olivia rejects or evicts payments and votes (payment): its Board is full."
              runbook: docs/runbook.md#full-queues

  - name: a chain node that has halted
    interval: 15s
    input_series:
      - series: allegro_health_condition{instance="alice", name="chain", severity="down"}
        values: 0 1 0x8 1x10
    alert_rule_test:
      - alertname: AllegroStaleHead
        eval_time: 30s
      - alertname: AllegroStaleHead
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical, instance: alice, name: chain}
            exp_annotations:
              summary: "alice receives no new blocks: its chain node is unreachable or has halted."
              runbook: docs/runbook.md#no-new-blocks

  - name: evidence and a fork
    interval: 15s
    input_series:
      - series: allegro_equivocation_total{instance="olivia", kind="payer"}
        values: _x4 1x40
      - series: allegro_equivocation_total{instance="olivia", kind="validator", validator="2"}
        values: _x8 1x40
      - series: allegro_health_condition{instance="olivia", name="fork", severity="down"}
        values: 0x4 1x40
    alert_rule_test:
      - alertname: AllegroEquivocation
        eval_time: 45s
      - alertname: AllegroEquivocation
        eval_time: 10m # still firing
        exp_alerts:
          - exp_labels: {severity: critical, instance: olivia, kind: validator, validator: 2}
            exp_annotations:
              summary: "olivia holds proof that a validator (index 2) signed two conflicting messages."
              runbook: docs/runbook.md#two-payments-for-one-slot
      - alertname: AllegroHeadConflict
        eval_time: 45s
      - alertname: AllegroHeadConflict
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, instance: olivia, name: fork}
            exp_annotations:
              summary: "olivia received a final block that conflicts with its own node's: the chain has forked, or a node is faulty."
              runbook: docs/runbook.md#two-final-blocks

  - name: a sponsor that runs out of funds
    interval: 15s
    input_series:
      - series: allegro_health_condition{instance="dave", name="sponsor", severity="degraded"}
        values: 0x6 1x13 0x40
      - series: allegro_health_condition{instance="dave", name="sponsor", severity="down"}
        values: 0x19 1x40
    alert_rule_test:
      - alertname: AllegroSponsorLow
        eval_time: 1m30s
      - alertname: AllegroSponsorLow
        eval_time: 4m30s
        exp_alerts:
          - exp_labels: {severity: warning, instance: dave, name: sponsor}
            exp_annotations:
              summary: "The sponsor of dave can pay for only a few more payments: top it up."
              runbook: docs/runbook.md#a-dry-sponsor
      - alertname: AllegroSponsorDry
        eval_time: 4m30s
      - alertname: AllegroSponsorDry
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, instance: dave, name: sponsor}
            exp_annotations:
              summary: "The sponsor of dave cannot pay for a payment: the validator refuses to vote."
              runbook: docs/runbook.md#a-dry-sponsor

  - name: a certified payment that no block includes
    interval: 15s
    input_series:
      - series: allegro_health_condition{instance="dave", name="unsettled", severity="degraded"}
        values: 0x3 1x10 0x10
      - series: allegro_health_condition{instance="dave", name="unsettled", severity="down"}
        values: 0x14 1x10
    alert_rule_test:
      - alertname: AllegroSettlementLate
        eval_time: 1m30s
      - alertname: AllegroSettlementLate
        eval_time: 2m15s
        exp_alerts:
          - exp_labels: {severity: warning, instance: dave, name: unsettled}
            exp_annotations:
              summary: "dave has a certified payment whose settlement is late."
              runbook: docs/runbook.md#a-payment-that-does-not-settle
      - alertname: AllegroSettlementStalled
        eval_time: 2m15s
      - alertname: AllegroSettlementStalled
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, instance: dave, name: unsettled}
            exp_annotations:
              summary: "dave has a certified payment that will expire unless an operator intervenes."
              runbook: docs/runbook.md#a-payment-that-does-not-settle
      - alertname: AllegroDown
        eval_time: 5m # it has an alert of its own

  - name: a certified payment that expires
    interval: 1m
    input_series:
      - series: allegro_certified_expired_total{instance="dave"}
        values: 0x4 1x70
    alert_rule_test:
      - alertname: AllegroCertifiedExpired
        eval_time: 4m
      - alertname: AllegroCertifiedExpired
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, instance: dave}
            exp_annotations:
              summary: "dave saw a certified payment expire: the payee may have delivered without being paid."
              runbook: docs/runbook.md#a-certified-payment-has-expired
      - alertname: AllegroCertifiedExpired
        eval_time: 70m

  - name: a backlog that lasts
    interval: 15s
    input_series:
      - series: allegro_health_condition{instance="dave", name="backlog", severity="degraded"}
        values: 0 1 1 0 1x30
    alert_rule_test:
      - alertname: AllegroBacklog
        eval_time: 40s # a burst
      - alertname: AllegroBacklog
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, instance: dave, name: backlog}
            exp_annotations:
              summary: "Validator dave has more payments than the chain can settle in time, or is paying a high tip."
              runbook: docs/runbook.md#a-settlement-backlog
      - alertname: AllegroDegraded
        eval_time: 7m

  - name: a validator that loses money
    interval: 1m
    input_series:
      - series: allegro_health_condition{instance="dave", name="income", severity="degraded"}
        values: 0 1x10
    alert_rule_test:
      - alertname: AllegroNetLoss
        eval_time: 4m
      - alertname: AllegroNetLoss
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, instance: dave, name: income}
            exp_annotations:
              summary: "Validator dave spends more on gas than it earns in fees."
              runbook: docs/runbook.md#a-validator-loses-money
      - alertname: AllegroDegraded
        eval_time: 8m
