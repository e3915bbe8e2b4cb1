/** The bytes of a size such as `256M`; NaN if the text is none. It is apart from the schema, as a server's process has no zod. */
export function bytesOf(text: string): number {
  const [, digits, prefix] = /^(\d{1,6}(?:\.\d{1,2})?) ?([MG])(?:iB)?$/i.exec(text) ?? [];
  return Math.floor(Number(digits) * 2 ** (prefix?.toUpperCase() === "G" ? 30 : 20));
}
