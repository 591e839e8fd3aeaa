ACHGateway:
  Sharding:
    Shards:
      - name: live
        uploadAgent: bank
        cutoffs: {timezone: America/New_York, windows: ["16:20"]}
