# lux9.yaml of a substation. main.ts fills in the words that begin with a dollar sign.
mesh: { listen: ["tcp!127.0.0.1!0"], discover: false }
subscriptions: [{ volume: grid, at: /grid }]
devices:
  meter:
    driver: modbus
    address: "127.0.0.1:$PORT"
    registers:
      power: { input: 0, type: f32, unit: W }
      trips: { input: 2, type: u32 }
      limit: { holding: 0, unit: W, write: true, max: 5000 }
servers:
  kv: { builtin: kv, at: /kv, openTo: [peers] }
  queue: { builtin: queue, at: /queue, openTo: [peers] }
  station:
    module: "$FOLDER/station.ts"
    at: /station
    needs: [kv, queue]
    options: { name: $NAME }
    grants:
      tree:
        - { path: /kv }
        - { path: /dev/meter, write: true }
        - { path: /queue, write: true }
        - { path: /grid, write: true }
allow:
  "srv:station": { dev: { meter: write } }
export:
  - { path: /queue, to: [control] }
  - { path: /kv, to: [control], write: true }
quotas:
  users:
    "srv:station": { priority: high }
    "node:control": { priority: high }
