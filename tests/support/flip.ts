/** Damages the byte at this offset of a file. */
export function flip(path: string, at: number): void {
  using file = Deno.openSync(path, { read: true, write: true });
  const byte = new Uint8Array(1);
  file.seekSync(at, Deno.SeekMode.Start);
  file.readSync(byte);
  byte[0] ^= 4;
  file.seekSync(at, Deno.SeekMode.Start);
  file.writeSync(byte);
}
