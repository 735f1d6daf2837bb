# The values of `gossamer init`. They are no defaults, because recovery adds an argument to events.
config:
  connection_state_recovery: true
drain:
  timeSeconds: 5
