/** Where the files of a request are. */
import { NineError, type RequestContext } from "../../9p/mod.ts";
import { type Location, locationOf } from "../aliases.ts";
import type { Use } from "../borrow_gate.ts";
import { attempt } from "../../lib/async/maybe_promise.ts";

export function locationsOf({ file, places = [] }: Use): Location[] {
  return [...file ? [file] : [], ...places].map((one) =>
    "store" in one ? one : locationOf(one.mount, one.inner, (one as { name?: string }).name)
  );
}

/**
 * A request that has waited was meant for a path, where the holder may have put another file. A write to the old one would be
 * lost. Throws ESTALE, upon which a kernel looks the path up again.
 */
export function checkUnmoved(
  use: Use,
  before: readonly Location[],
  call: RequestContext,
): Promise<void> | void {
  const stale = (): never => {
    throw new NineError(
      "ESTALE",
      "The file was replaced, moved or removed while the request waited for a borrow",
    );
  };
  if (locationsOf(use).some(({ names }, i) => names.join("/") !== before[i].names.join("/"))) stale();
  const file = use.file ?? use.places?.[0];
  if (!file || "store" in file) return;
  const { mount: { server }, inner } = file;
  const dir = server.parent(inner);
  if (dir === inner) return;
  return attempt(
    () => server.walk(dir, server.name(inner), call),
    (found) => void (found === inner || stale()),
    stale,
  );
}
