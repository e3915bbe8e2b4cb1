/**
 * Requests that can be abandoned without effect, so a flush does not wait for them to end. The exception is a
 * read that may consume data, as from a queue.
 */
export const HARMLESS: ReadonlySet<string> = new Set([
  "Tread",
  "Tpread",
  "Tstat",
  "Tgetattr",
  "Treaddir",
  "Treadlink",
  "Tstatfs",
  "Tgetlock",
  "Tnews",
  // A walk that ends after its flush binds no fid.
  "Twalk",
  // A lock is taken only at the moment of its reply.
  "Tlock",
]);

/** Whether a request of that name, such as `Tstat`, can be abandoned without effect. */
export function isHarmless(request: string): boolean {
  return HARMLESS.has(request);
}
