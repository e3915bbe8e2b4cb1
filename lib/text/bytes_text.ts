const UNITS = ["B", "kB", "MB", "GB", "TB", "PB"];

/** `12.3 MB` */
export function bytesText(bytes: number): string {
  const [count, power] = scaled(bytes, 1000);
  return `${power === 0 ? count : count.toFixed(1)} ${UNITS[power]}`;
}

/** A size as `ls -h` writes it: `340`, `1.2K`, `45M`. Units are of 1,024, rounded up. */
export function shortSize(bytes: number): string {
  const [count, power] = scaled(bytes, 1024);
  if (power === 0) return String(count);
  const tenths = Math.ceil(count * 10) / 10;
  return `${tenths < 10 ? tenths.toFixed(1) : Math.ceil(count)}${UNITS[power][0].toUpperCase()}`;
}

function scaled(count: number, base: number): [count: number, power: number] {
  let power = 0;
  for (; count >= base && power < UNITS.length - 1; power++) count /= base;
  return [count, power];
}
