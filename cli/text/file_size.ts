export { bytesText } from "../../lib/bytes_text.ts";

const UNITS = ["", "K", "M", "G", "T", "P"];

/** A size as `ls -h` writes it: `340`, `1.2K`, `45M`. Units are of 1,024, rounded up. */
export function shortSize(bytes: number): string {
  let size = bytes;
  let unit = 0;
  while (size >= 1024 && unit < UNITS.length - 1) {
    size /= 1024;
    unit++;
  }
  if (unit === 0) return String(size);
  const tenths = Math.ceil(size * 10) / 10;
  return `${tenths < 10 ? tenths.toFixed(1) : Math.ceil(size)}${UNITS[unit]}`;
}
