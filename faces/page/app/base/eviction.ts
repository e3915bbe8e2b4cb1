/** A warning about edits that exist only here, unless the browser has promised to keep the site's data. */
export async function evictionWarning(): Promise<string | undefined> {
  if (await navigator.storage?.persisted?.()) return undefined;
  return "This browser may delete offline edits when its disk is full, so download a copy of important ones.";
}
