streams:
  - name: ORDERS
    subjects: [orders.>]
    max_age: 30d
    replicas: 3
    consumers:
      - name: BILLING
buckets:
  - name: RATES
    replicas: 3
    keys: { EUR: "1.00", USD: "0.92" }
