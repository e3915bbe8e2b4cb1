/** Writes all the bytes to a file or stream, whose `write` may take only some of them. */
export async function writeAll(
  target: { write(bytes: Uint8Array): number | Promise<number> },
  bytes: Uint8Array,
): Promise<void> {
  for (let done = 0; done < bytes.length;) done += await target.write(bytes.subarray(done));
}

/** The same for a target that writes synchronously. */
export function writeAllSync(target: { writeSync(bytes: Uint8Array): number }, bytes: Uint8Array): void {
  for (let done = 0; done < bytes.length;) done += target.writeSync(bytes.subarray(done));
}
