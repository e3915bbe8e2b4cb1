/**
 * The keys of lux9.yaml that tokens, agents and sandboxes can neither read nor change. `notify:` runs a command on the machine, and
 * its URLs are passwords. `outbound:` may have a password too, and decides who can read the node's requests.
 */
import { isDeepStrictEqual } from "node:util";
import type { RequestContext } from "../../9p/mod.ts";
import type { Config } from "../../node/config/mod.ts";
import { requireDirectOwner } from "../../node/users/mod.ts";

const KEYS = ["notify", "outbound"];
/** The text is searched rather than parsed: a generation may be invalid, or have the key in a comment. */
const KEY = new RegExp(`(?:^|[\\s{,#"'])(${KEYS.join("|")})["']?\\s*:`);

/** Returns a text of `lux9.yaml`, or throws EACCES. */
export function shownTo(call: RequestContext, text: string): string {
  const key = KEY.exec(text)?.[1];
  if (key) requireDirectOwner(call, `read a configuration that has ${key}:, and not by a token`);
  return text;
}

export function checkOwnerKeys(call: RequestContext, now: Config, next: Config): void {
  const key = KEYS.find((key) => !isDeepStrictEqual(Reflect.get(now, key), Reflect.get(next, key)));
  if (key) requireDirectOwner(call, `change ${key}:, and not by a token`);
}
