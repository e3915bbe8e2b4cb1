registers:
  power: { input: 0, type: f32, unit: W }
  cold: { input: 2, type: i16, scale: 0.1, unit: °C }
  energy: { input: 3, type: u64, unit: Wh }
  door: { discrete: 1 }
  relay: { coil: 2, write: true }
  limit: { holding: 0, write: true }
  ratio: { holding: 2, type: f32, words: little, write: true }
  west/power: { id: 2, input: 0, type: f32, unit: W }
  absent: { input: 500 }
