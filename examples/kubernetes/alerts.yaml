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
          for: 15m
          annotations:
            summary: No Broker exports the counters of orders/billing. Check detailedQueueMetrics and maxDetailedMetricSeries.
