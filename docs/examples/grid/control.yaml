# lux9.yaml of the control room.
mesh: { listen: ["tcp!127.0.0.1!0"], discover: false }
mounts: [{ at: /grid, volume: grid }]
servers:
  desk:
    module: "$FOLDER/desk.ts"
    at: /desk
    options: { stations: [north, south] }
    grants:
      tree: [{ path: /n }]
quotas:
  users:
    "srv:desk": { priority: high }
