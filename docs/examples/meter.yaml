id: 1
registers:
  power: { input: 0, type: f32, unit: W }
  voltage: { input: 2, scale: 0.1, unit: V }
  limit: { holding: 0, unit: W, write: true, max: 5000 }
  relay: { coil: 0, write: true }
