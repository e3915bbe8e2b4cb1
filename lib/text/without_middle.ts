/** Shortens a long message to its beginning and its end. The beginning says where something failed, and the end often says why. */
export function withoutMiddle(text: string, lengthMax: number): string {
  if (text.length <= lengthMax) return text;
  const half = Math.max(0, Math.floor((lengthMax - 1) / 2));
  return `${text.slice(0, half)}…${text.slice(text.length - half)}`.toWellFormed();
}
