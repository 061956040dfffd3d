# What an operator must know of. Each alert names the peer that sees it as instance, and
# what to do about it as runbook.
#
# What a peer judges itself is a condition (docs/metrics.md), and has no threshold here.
#
# Counters start with the first thing they count, so a growth from nothing is told apart:
# it is no increase for Prometheus.
groups:
  - name: allegro
    rules:
      - alert: AllegroPeerDown
        expr: up{job="allegro"} == 0
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} serves no metrics: it is down or cut off."
          runbook: docs/runbook.md#a-dead-member

      - alert: AllegroQuorumMarginZero
        expr: allegro_health_condition{name="quorum", severity="degraded"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lacks members, or their sponsors are empty, and the committee can spare nobody any more."
          runbook: docs/runbook.md#a-dead-member

      - alert: AllegroQuorumLost
        expr: allegro_health_condition{name="quorum", severity="down"} == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} gets votes of too few members for a quorum: nothing certifies there."
          runbook: docs/runbook.md#a-dead-member

      - alert: AllegroTermEnds
        expr: allegro_health_condition{name="term", severity="degraded"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} knows no committee after the one in office, whose term ends soon."
          runbook: docs/runbook.md#a-new-epoch

      - alert: AllegroTermEnded
        expr: allegro_health_condition{name="term", severity="down"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} knows no committee in office: nothing certifies any more."
          runbook: docs/runbook.md#a-new-epoch

      - alert: AllegroValidatorSilent
        expr: allegro_health_condition{name="signing", severity="down"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Validator {{ $labels.instance }} does not sign: it recovers or has stopped."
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
          summary: "{{ $labels.instance }} loses gossip in full queues ({{ $labels.where }})."
          runbook: docs/runbook.md#full-queues

      - alert: AllegroValidatorDrops
        expr: |
          sum by (instance, where) (increase(allegro_validator_dropped_total[5m])) > 0
          or sum by (instance, where) (allegro_validator_dropped_total unless allegro_validator_dropped_total offset 5m) > 0
        labels: {severity: warning}
        annotations:
          summary: "Validator {{ $labels.instance }} drops payments: its queue {{ $labels.where }} is full."
          runbook: docs/runbook.md#full-queues

      # Settled payments make room as they should.
      - alert: AllegroBoardDrops
        expr: sum by (instance, what) (increase(allegro_board_dropped_total{what!="settled"}[5m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses or evicts payments and votes ({{ $labels.what }}): its Board is full."
          runbook: docs/runbook.md#full-queues

      - alert: AllegroStaleHead
        expr: allegro_health_condition{name="chain", severity="down"} == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} sees no new block: its chain node is gone or stands still."
          runbook: docs/runbook.md#no-new-blocks

      # Evidence does not go away: it fires until the peer starts again.
      - alert: AllegroEquivocation
        expr: allegro_equivocation_total > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} holds proof that a {{ $labels.kind }}{{ with $labels.validator }} (member {{ . }}){{ end }} signed two things that exclude each other."
          runbook: docs/runbook.md#two-payments-for-one-slot

      - alert: AllegroHeadConflict
        expr: allegro_health_condition{name="fork"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} hears of another final block than its node's: a fork of the chain, or a node that lies."
          runbook: docs/runbook.md#two-final-blocks

      - alert: AllegroSponsorLow
        expr: allegro_health_condition{name="sponsor", severity="degraded"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The sponsor of {{ $labels.instance }} can pay for few more payments: fill it up."
          runbook: docs/runbook.md#a-dry-sponsor

      - alert: AllegroSponsorDry
        expr: allegro_health_condition{name="sponsor", severity="down"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The sponsor of {{ $labels.instance }} cannot pay for a payment: other members must settle."
          runbook: docs/runbook.md#a-dry-sponsor

      - alert: AllegroSettlementLate
        expr: allegro_health_condition{name="unsettled", severity="degraded"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} holds a certified payment that is late for its block."
          runbook: docs/runbook.md#a-payment-that-does-not-settle

      - alert: AllegroSettlementStalled
        expr: allegro_health_condition{name="unsettled", severity="down"} == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} holds a certified payment that will expire unless somebody acts."
          runbook: docs/runbook.md#a-payment-that-does-not-settle

      - alert: AllegroCertifiedExpired
        expr: increase(allegro_certified_expired_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} saw a certified payment expire: its payee may have delivered and is not paid."
          runbook: docs/runbook.md#a-certified-payment-has-expired

      - alert: AllegroBacklog
        expr: allegro_health_condition{name="backlog"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Validator {{ $labels.instance }} has more payments than the chain settles in time, or pays a high tip."
          runbook: docs/runbook.md#a-settlement-backlog

      - alert: AllegroNetLoss
        expr: allegro_health_condition{name="income"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Validator {{ $labels.instance }} spends more on gas than it earns in fees."
          runbook: docs/runbook.md#a-validator-loses-money

      # All other conditions.
      - alert: AllegroDown
        expr: allegro_health_condition{name!~"quorum|term|signing|chain|fork|sponsor|unsettled|income|backlog", severity="down"} == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not do its work: its condition {{ $labels.name }} is down."
          runbook: docs/runbook.md#any-other-condition

      - alert: AllegroDegraded
        expr: allegro_health_condition{name!~"quorum|term|signing|chain|fork|sponsor|unsettled|income|backlog", severity="degraded"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Somebody should look at {{ $labels.instance }}: its condition {{ $labels.name }} is degraded."
          runbook: docs/runbook.md#any-other-condition
