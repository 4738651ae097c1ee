# What the alert rules do with series of metrics: `promtool test rules` runs it.
rule_files:
  - ../../../ops/alerts.yml

evaluation_interval: 5m

tests:
  - name: a condition is an alert for as long as it lasts, with its severity and its cure
    interval: 5m
    input_series:
      - series: lignum_condition{code="AccountLow",severity="warning",instance="a:7710"}
        values: 0 0 1 1 0
      - series: lignum_condition{code="ClockOff",severity="warning",instance="a:7710"}
        values: 0 0 0 0 0
    alert_rule_test:
      - eval_time: 5m
        alertname: LignumAccountLow
        exp_alerts: []
      - eval_time: 15m
        alertname: LignumAccountLow
        exp_alerts:
          - exp_labels: { severity: warning, code: AccountLow, instance: "a:7710" }
            exp_annotations:
              summary: The account that pays for L1's gas can soon pay for no more updates.
              description: Send ether to ACCOUNT. The node claims its credit by itself if that pays this account, and is worth its gas.
              runbook_url: http://a:7710/
      - eval_time: 20m
        alertname: LignumAccountLow
        exp_alerts: []
      - eval_time: 15m
        alertname: LignumClockOff
        exp_alerts: []

  - name: proving is wasted when more than 30 % of its time made no proof
    interval: 10m
    input_series:
      - series: prover_proving_seconds_total{kind="block",outcome="made",instance="good"}
        values: 0+80x60
      - series: prover_proving_seconds_total{kind="block",outcome="stopped",instance="good"}
        values: 0+20x60
      - series: prover_proving_seconds_total{kind="block",outcome="made",instance="bad"}
        values: 0+60x60
      - series: prover_proving_seconds_total{kind="block",outcome="failed",instance="bad"}
        values: 0+40x60
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="ProvingWasted",alertstate="firing"})
        eval_time: 8h
        exp_samples:
          - labels: '{instance="bad"}'
            value: 1

  - name: a node alone among others is an alert after half an hour, and the only prover is none
    interval: 5m
    input_series:
      - series: lignum_peers{direction="inbound",instance="alone"}
        values: 0x20
      - series: lignum_peers{direction="outbound",instance="alone"}
        values: 0x20
      - series: lignum_registered_provers{instance="alone"}
        values: 3x20
      - series: lignum_peers{direction="inbound",instance="only"}
        values: 0x20
      - series: lignum_registered_provers{instance="only"}
        values: 1x20
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LignumAlone",alertstate="firing"})
        eval_time: 1h
        exp_samples:
          - labels: '{instance="alone"}'
            value: 1

  - name: a rollup's programs report a near revert, a past one, their blindness and their absence
    interval: 5m
    input_series:
      - series: lignum_condition{code="RevertNear",severity="blocking",job="lignum-watch"}
        values: 0 0 1 1 1
      - series: lignum_rollup_reverts_total{job="lignum-watch"}
        values: 2 2 2 3 3
      - series: lignum_rollup_read_time_seconds{job="lignum-post"}
        values: 0 300 300 300 300
      - series: up{job="lignum-validator"}
        values: 1 1 0 0 0
    promql_expr_test:
      - expr: ALERTS
        eval_time: 5m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="LignumRevertNear"}', value: 1 }
          - { labels: '{alertname="RollupReverted"}', value: 1 }
          - { labels: '{alertname="RollupUnwatched"}', value: 1 }
          - { labels: '{alertname="RollupProgramDown"}', value: 1 }

  - name: lignum rpc reports a tag that is not current, failing requests and its absence
    interval: 1m
    input_series:
      - series: lignum_rpc_tag_current{instance="forked",tag="finalized"}
        values: 1x5 0x20
      - series: lignum_rpc_tag_current{instance="well",tag="finalized"}
        values: 1x15 0 0 1x8
      - series: lignum_rpc_requests_total{instance="well",outcome="passed"}
        values: 0+100x25
      - series: lignum_rpc_requests_total{instance="well",outcome="refused"}
        values: 0+5x25
      - series: lignum_rpc_requests_total{instance="crowded",outcome="passed"}
        values: 0+100x25
      - series: lignum_rpc_requests_total{instance="crowded",outcome="refused"}
        values: 0+50x25
      - series: up{instance="away",job="lignum-rpc"}
        values: 1x5 0x20
    promql_expr_test:
      - expr: count by (alertname, instance) (count_over_time(ALERTS{alertstate="firing"}[25m]))
        eval_time: 24m
        exp_samples:
          - { labels: '{alertname="RpcTagNotCurrent",instance="forked"}', value: 1 }
          - { labels: '{alertname="RpcRequestsFailing",instance="crowded"}', value: 1 }
          - { labels: '{alertname="RollupProgramDown",instance="away"}', value: 1 }

  - name: a chain that is final seven hours late, in bursts, raises no alert, and a standstill does
    interval: 5m
    input_series:
      - series: prover_head_block{instance="late"}
        values: 0x11 60x11 120x11 180x11 240x11 300x11 360x11 420x11 480x11
      - series: prover_proven_block{instance="late"}
        values: 0x11 0+5x95
      - series: prover_settled_block{instance="late"}
        values: 0x15 0+5x91
      - series: prover_proven_lag_seconds{instance="late"}
        values: 25200x107
      - series: prover_settled_lag_seconds{instance="late"}
        values: 26400x107
      - series: prover_head_block{instance="stuck"}
        values: 1+5x107
      - series: prover_proven_block{instance="stuck"}
        values: 0x107
      - series: prover_settled_block{instance="stuck"}
        values: 0x107
    promql_expr_test:
      - expr: count by (alertname, instance) (count_over_time(ALERTS{alertstate="firing"}[9h]))
        eval_time: 8h
        exp_samples:
          - { labels: '{alertname="ProvingLate",instance="stuck"}', value: 1 }
          - { labels: '{alertname="SettlingLate",instance="stuck"}', value: 1 }
