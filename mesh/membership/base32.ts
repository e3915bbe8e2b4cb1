/** Encodes five bits a digit, in an alphabet of 32. */
export function toDigits(bytes: Uint8Array, alphabet: string): string {
  let digits = "";
  let held = 0;
  let bits = 0;
  for (const byte of bytes) {
    held = (held << 8) | byte;
    for (bits += 8; bits >= 5; bits -= 5) digits += alphabet[(held >> (bits - 5)) & 31];
    held &= (1 << bits) - 1;
  }
  return bits > 0 ? digits + alphabet[(held << (5 - bits)) & 31] : digits;
}

/** Decodes digits. Leftover bits of the last one are dropped. */
export function fromDigits(digits: string, alphabet: string): Uint8Array {
  const bytes = new Uint8Array(Math.floor(digits.length * 5 / 8));
  let held = 0;
  let bits = 0;
  let at = 0;
  for (const digit of digits) {
    held = (held << 5) | alphabet.indexOf(digit);
    bits += 5;
    if (bits < 8) continue;
    bits -= 8;
    bytes[at++] = held >> bits;
    held &= (1 << bits) - 1;
  }
  return bytes;
}
