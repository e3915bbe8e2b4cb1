import { parseDocument, type YAMLMap } from "yaml";
import { withSection } from "./edit_list.ts";

/** The text of a `lux9.yaml` with another limit at `path`, as `["users", "ann", "bytes"]`; undefined if it declares none there. */
export function quotaIn(
  text: string,
  path: readonly string[],
  limit: number | undefined,
): string | undefined {
  const document = parseDocument(text, { stringKeys: true });
  if (!document.hasIn(["quotas", ...path])) return undefined;
  document.setIn(["quotas", ...path], limit ?? "none");
  return withSection(text, document, "quotas", document.get("quotas") as YAMLMap);
}
