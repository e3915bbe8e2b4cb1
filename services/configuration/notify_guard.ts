/** `notify:` runs a command on the machine, and its URLs are passwords. Tokens, agents and sandboxes get at neither. */
import { isDeepStrictEqual } from "node:util";
import type { Call } from "../../9p/mod.ts";
import type { Config } from "../../node/config/mod.ts";
import { requireDirectOwner } from "../../node/users/mod.ts";

/** The text is searched rather than parsed: a generation may be invalid, or have the key in a comment. */
const KEY = /(^|[\s{,#"'])notify["']?\s*:/;

/** Returns a text of `lux9.yaml`, or throws EACCES. */
export function shownTo(call: Call, text: string): string {
  if (KEY.test(text)) requireDirectOwner(call, "read a configuration that has notify:, and not by a token");
  return text;
}

export function checkNotifyChange(call: Call, now: Config, next: Config): void {
  const notifyOf = (config: Config) => "notify" in config ? config.notify : undefined;
  if (!isDeepStrictEqual(notifyOf(now), notifyOf(next))) {
    requireDirectOwner(call, "change notify:, and not by a token");
  }
}
