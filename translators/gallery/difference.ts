const EXCERPT_BYTES = 40;

/** Where a module's output first differs from the expected one; undefined if nowhere. */
export function difference(came: Uint8Array, expected: Uint8Array): string | undefined {
  const length = Math.max(came.length, expected.length);
  let at = 0;
  while (at < length && came[at] === expected[at]) at++;
  if (at === length) return undefined;
  return `The output of ${came.length} bytes differs from the expected ${expected.length} at byte ${at}: ` +
    `${excerpt(came, at)}, expected ${excerpt(expected, at)}`;
}

function excerpt(bytes: Uint8Array, at: number): string {
  if (at >= bytes.length) return "the end";
  const from = Math.max(0, at - EXCERPT_BYTES / 2);
  const part = bytes.subarray(from, at + EXCERPT_BYTES);
  return JSON.stringify(new TextDecoder().decode(part));
}
