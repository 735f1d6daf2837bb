# The values of `gossamer init`. They are no defaults, because recovery adds an argument to events, and the minimum needs three pods.
config:
  connection_state_recovery: true
  cluster_members_min: 2  # This is a majority of three pods. Raise it when you add pods.
drain:
  timeSeconds: 5
