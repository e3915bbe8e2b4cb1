import { replaceScalars } from "../../../lib/yaml/mod.ts";
import { type Config, textOf } from "../schema/config.ts";

const PORTABLE_QUOTA = /^(limit\s+)?(\d+|\d+(\.\d\d?)? ?[kmgtp](i?b)?)(\/s)?$/i;
const PORTABLE_COMPUTE = /^(limit\s+)?(\d+|\d+(\.\d\d?)? ?(ms|s|min))(\/min)?$/;

/** The text of a configuration, with sizes and durations in spellings that the third release reads after a rollback. */
export function portableAmountsIn(config: Config): string {
  return replaceScalars(textOf(config), (path, written) => {
    const parsed = path.reduce<unknown>(
      (at, key) => (at as Record<string, unknown> | undefined)?.[key],
      config,
    );
    if (parsed === written) return undefined;
    if (path.at(-1) === "memory" && typeof parsed === "string") return parsed;
    const portable = path.at(-1) === "compute" ? PORTABLE_COMPUTE : PORTABLE_QUOTA;
    if (path[0] === "quotas" && portable.test(String(written))) return undefined;
    return typeof written === "string" && typeof parsed === "number" ? parsed : undefined;
  });
}
