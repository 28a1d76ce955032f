# A team's alerts for its Channel orders/billing. Add the labels by which your Prometheus selects rules.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: billing
  namespace: prod
spec:
  groups:
    - name: billing
      rules:
        - alert: BillingIsLate
          expr: |
            max(rustqueue_channel_oldest_waiting_age_seconds{namespace="prod",topic="orders",channel="billing"}) > 600
          for: 1m
          annotations:
            summary: A job of orders/billing has waited for ten minutes. Run `rustqueuectl doctor`.
        - alert: BillingIsStuck
          expr: |
            max(rustqueue_channel_oldest_waiting_age_seconds{namespace="prod",topic="orders",channel="billing"}) > 0
            unless sum(rate(rustqueue_channel_finished_messages_total{namespace="prod",topic="orders",channel="billing"}[5m])) > 0
          # Keep this longer than your longest job, because busy workers finish nothing either. A lease ends after 15m by default.
          for: 20m
          annotations:
            summary: Jobs of orders/billing wait, and none is finished. Workers are gone, hung or refused. Run `rustqueuectl doctor`.
        - alert: BillingFails
          expr: |
            sum(rate(rustqueue_channel_requeued_messages_total{namespace="prod",topic="orders",channel="billing"}[5m])
              + rate(rustqueue_channel_timed_out_messages_total[5m]))
            > sum(rate(rustqueue_channel_finished_messages_total{namespace="prod",topic="orders",channel="billing"}[5m])) / 10
          for: 10m
          annotations:
            summary: More than one delivery of orders/billing fails for every ten that are finished. Workers requeue, hang or die.
        - alert: BillingHasNewDeadLetters
          expr: |
            sum(increase(rustqueue_channel_dead_letter_messages_total{namespace="prod",topic="orders",channel="billing"}[15m])) > 0
          annotations:
            summary: The Broker has given up on messages. Run `rustqueuectl dead-letters list orders billing`.
        - alert: BillingIsNotWatched
          expr: |
            absent(rustqueue_channel_finished_messages_total{namespace="prod",topic="orders",channel="billing"})
            or absent(rustqueue_channel_oldest_waiting_age_seconds{namespace="prod",topic="orders",channel="billing"})
          for: 15m
          annotations:
            summary: No Broker exports all series of orders/billing. Check detailedQueueMetrics and maxDetailedMetricSeries.
