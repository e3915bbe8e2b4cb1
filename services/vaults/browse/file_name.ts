/** Whether a directory can list this name. A vault's names may come from a thief. */
export function isFileName(name: string): boolean {
  return /^(?!\.\.?$)[^/\0]+$/.test(name);
}
