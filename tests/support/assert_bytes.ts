import { Buffer } from "node:buffer";

/**
 * Throws where bytes differ, and says where. For more than a few kilobytes use this, not `assert.deepEqual`: its diff grows
 * with the square of the length (1.6 GB for 16 KB), so a failing test is killed before it says why.
 */
export function assertBytes(actual: Uint8Array, expected: Uint8Array, what = "The bytes"): void {
  if (Buffer.compare(actual, expected) === 0) return;
  let at = 0;
  while (actual[at] === expected[at]) at++;
  const from = (bytes: Uint8Array) => bytes.subarray(at, at + 16).toHex() || "the end";
  throw new Error(
    `${what} differ at ${at} of ${actual.length}: ${from(actual)}; ` +
      `expected ${from(expected)}, of ${expected.length}`,
  );
}
