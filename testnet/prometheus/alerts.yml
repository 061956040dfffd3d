# Alerts for operators. The label instance names the peer that observed the problem, and the
# annotation runbook links to the remedy.
#
# Peers evaluate their own health conditions (docs/metrics.md), so those need no thresholds here.
#
# A labelled counter first appears with a value above 0, which increase() does not count.
# Alerts on such counters also check for new series.
groups:
  - name: allegro
    rules:
      - alert: AllegroPeerDown
        expr: up{job="allegro"} == 0
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} serves no metrics: it is down or unreachable."
          runbook: docs/runbook.md#a-dead-member

      - alert: AllegroQuorumMarginZero
        expr: allegro_health_condition{name="quorum", severity="degraded"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} would lose its quorum with one more validator failure: some validators are unreachable or have empty sponsor accounts."
          runbook: docs/runbook.md#a-dead-member

      - alert: AllegroQuorumLost
        expr: allegro_health_condition{name="quorum", severity="down"} == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} receives votes from too few validators for a quorum: it cannot certify payments."
          runbook: docs/runbook.md#a-dead-member

      - alert: AllegroTermEnds
        expr: allegro_health_condition{name="term", severity="degraded"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no next committee, and the current epoch ends soon."
          runbook: docs/runbook.md#a-new-epoch

      - alert: AllegroTermEnded
        expr: allegro_health_condition{name="term", severity="down"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no active committee: payments can no longer be certified."
          runbook: docs/runbook.md#a-new-epoch

      - alert: AllegroValidatorSilent
        expr: allegro_health_condition{name="signing", severity="down"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Validator {{ $labels.instance }} is not signing: it is recovering or has stopped."
          runbook: docs/runbook.md#a-silent-validator

      - alert: AllegroLateQCs
        expr: allegro_qc_before_block_ratio < 0.99
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "At {{ $labels.instance }} only {{ $value | humanizePercentage }} of the QCs formed before the next block."
          runbook: docs/runbook.md#late-certificates

      - alert: AllegroGossipDrops
        expr: |
          sum by (instance, where) (increase(allegro_gossip_drop_total[5m])) > 0
          or label_replace(increase(allegro_gossip_rpc_dropped_total[5m]), "where", "rpc", "", "") > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} drops gossip messages because a queue is full ({{ $labels.where }})."
          runbook: docs/runbook.md#full-queues

      - alert: AllegroValidatorDrops
        expr: |
          sum by (instance, where) (increase(allegro_validator_dropped_total[5m])) > 0
          or sum by (instance, where) (allegro_validator_dropped_total unless allegro_validator_dropped_total offset 5m) > 0
        labels: {severity: warning}
        annotations:
          summary: "Validator {{ $labels.instance }} drops payments: its queue {{ $labels.where }} is full."
          runbook: docs/runbook.md#full-queues

      # Evicting settled payments is normal.
      - alert: AllegroBoardDrops
        expr: sum by (instance, what) (increase(allegro_board_dropped_total{what!~"settled|audit|dependencies|search"}[5m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rejects or evicts payments and votes ({{ $labels.what }}): its Board is full."
          runbook: docs/runbook.md#full-queues

      - alert: AllegroStaleHead
        expr: allegro_health_condition{name="chain", severity="down"} == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} receives no new blocks: its chain node is unreachable or has halted."
          runbook: docs/runbook.md#no-new-blocks

      # Evidence is permanent, so this fires until the peer restarts. Anybody can equivocate as a payer, which harms nobody else.
      - alert: AllegroEquivocation
        expr: allegro_equivocation_total{kind="validator"} > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} holds proof that a {{ $labels.kind }}{{ with $labels.validator }} (index {{ . }}){{ end }} signed two conflicting messages."
          runbook: docs/runbook.md#two-payments-for-one-slot

      - alert: AllegroHeadConflict
        expr: allegro_health_condition{name="fork"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} received a final block that conflicts with its own node's: the chain has forked, or a node is faulty."
          runbook: docs/runbook.md#two-final-blocks

      - alert: AllegroSponsorLow
        expr: allegro_health_condition{name="sponsor", severity="degraded"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The sponsor of {{ $labels.instance }} can pay for only a few more payments: top it up."
          runbook: docs/runbook.md#a-dry-sponsor

      - alert: AllegroSponsorDry
        expr: allegro_health_condition{name="sponsor", severity="down"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The sponsor of {{ $labels.instance }} cannot pay for a payment: the validator refuses to vote."
          runbook: docs/runbook.md#a-dry-sponsor

      - alert: AllegroSettlementLate
        expr: allegro_health_condition{name="unsettled", severity="degraded"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a certified payment whose settlement is late."
          runbook: docs/runbook.md#a-payment-that-does-not-settle

      - alert: AllegroSettlementStalled
        expr: allegro_health_condition{name="unsettled", severity="down"} == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has a certified payment that will expire unless an operator intervenes."
          runbook: docs/runbook.md#a-payment-that-does-not-settle

      - alert: AllegroCertifiedExpired
        expr: increase(allegro_certified_expired_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} saw a certified payment expire: the payee may have delivered without being paid."
          runbook: docs/runbook.md#a-certified-payment-has-expired

      - alert: AllegroBacklog
        expr: allegro_health_condition{name="backlog"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Validator {{ $labels.instance }} has more payments than the chain can settle in time, or is paying a high tip."
          runbook: docs/runbook.md#a-settlement-backlog

      - alert: AllegroNetLoss
        expr: allegro_health_condition{name="income"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Validator {{ $labels.instance }} spends more on gas than it earns in fees."
          runbook: docs/runbook.md#a-validator-loses-money

      # All other conditions, except overload, which any stranger can cause.
      - alert: AllegroDown
        expr: allegro_health_condition{name!~"quorum|term|signing|chain|fork|sponsor|unsettled|income|backlog", severity="down"} == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not working: health condition {{ $labels.name }} is down."
          runbook: docs/runbook.md#any-other-condition

      - alert: AllegroDegraded
        expr: allegro_health_condition{name!~"quorum|term|signing|fork|sponsor|unsettled|income|backlog|overload", severity="degraded"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} needs attention: health condition {{ $labels.name }} is degraded."
          runbook: docs/runbook.md#any-other-condition
