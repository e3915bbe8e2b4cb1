/** Whether YAML may round a number that is written so. A parameter must then get the text, with all its digits. */
export function isLongNumber(written: string): boolean {
  return written.length > 15 && /^-?\d+(\.\d+)?(e[-+]?\d+)?$/i.test(written);
}
