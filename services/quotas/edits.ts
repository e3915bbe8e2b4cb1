import { isMap, parseDocument } from "yaml";
import { unshare, withSection } from "../../node/config/mod.ts";

/** The text of a `lux9.yaml` with another limit at `path`, as `["users", "ann", "bytes"]`; undefined if it declares none there. */
export function quotaIn(
  text: string,
  path: readonly string[],
  limit: number | string | undefined,
): string | undefined {
  const document = parseDocument(text, { stringKeys: true });
  const quotas = document.get("quotas");
  if (!isMap(quotas)) return undefined;
  unshare(document, quotas, [quotas]);
  if (!document.hasIn(["quotas", ...path])) return undefined;
  document.setIn(["quotas", ...path], limit ?? "none");
  return withSection(text, document, "quotas", quotas);
}
