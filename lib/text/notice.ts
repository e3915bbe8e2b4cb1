/**
 * A *notice* is a note about a result that may well be right, such as that a script has read the simulated clock. It is
 * shown like any note, but `compute --strict` accepts it. The mark is part of the text, so caches and peers pass it on.
 */
export function notice(text: string): string {
  return `Notice: ${text}`;
}

/** The note may begin with the name of its translator, or the path of its recipe. */
export function isNotice(note: string): boolean {
  return /^([\w-]+: |\/.*?\.fn: )?Notice: /.test(note);
}
