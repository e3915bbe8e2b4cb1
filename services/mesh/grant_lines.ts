import { NineError } from "../../9p/mod.ts";
import type { ControlLine } from "../../mesh/control/mod.ts";
import type { Member } from "../../mesh/membership/mod.ts";
import {
  ADDRESS_RANGE_PROBLEM,
  type Allowance,
  type Config,
  type Configuration,
  type ExportConfig,
  grantedIn,
  parseAddressRange,
  withdrawnIn,
} from "../../node/config/mod.ts";

/** A row of `/mesh/allowed`: all that one node may use of this one. */
export interface AllowedNode extends Allowance {
  readonly node: string;
  readonly paths: readonly Omit<ExportConfig, "to">[];
}

/** Runs a line `grant` or `withdraw` of `/mesh/ctl`. `written` are the names under which lux9.yaml has the node's rights. */
export async function runGrantLine(
  line: ControlLine,
  configuration: Configuration,
  written: readonly string[],
  present: Allowance | undefined,
): Promise<void> {
  const node = line.at(0);
  const [net, listen, dev] = ["net", "listen", "dev"].map((kind) => line.list(kind));
  const cpu = line.has("cpu");
  const kinds = ["net", "listen", "cpu", "dev"].filter((kind) => line.has(kind));
  const isGrant = line.verb === "grant";
  if (kinds.length === 0 || isGrant && [net, listen, dev].some((list) => list?.length === 0)) {
    throw new NineError("EINVAL", "Name a right: net=HOST:PORT, listen=HOST:PORT, cpu or dev=NAME");
  }
  const wrong = [...net ?? [], ...listen ?? []].find((range) => !parseAddressRange(range));
  if (wrong !== undefined) throw new NineError("EINVAL", `${JSON.stringify(wrong)} ${ADDRESS_RANGE_PROBLEM}`);
  const rightTo = (name: string): "read" | "write" =>
    (line.setting("write") ?? present?.dev?.[name] === "write") ? "write" : "read";
  const devices = Object.fromEntries(dev?.map((name) => [name, rightTo(name)]) ?? []);
  const words = kinds.map((kind) => `--${kind} ${line.option(kind)}`.trimEnd());
  await configuration.edit(
    `mesh ${isGrant ? "allow" : "deny"} ${node} ${words.join(" ")}`,
    (text) =>
      isGrant ? grantedIn(text, written.at(-1)!, { net, listen, cpu, dev: devices }) : written.reduce(
        (rest, name) =>
          withdrawnIn(
            rest,
            name,
            { net, listen, cpu, dev },
            written.length === 1 && text === configuration.text,
          ),
        text,
      ),
  );
}

/** The rights in force: entries for a name that no member has give none, and a relay gets no files. */
export function allowedNodes(
  { export: exports = [], allow = {} }: Config,
  members: readonly Member[],
): AllowedNode[] {
  return members.flatMap(({ name: node, role }) => {
    const paths = exports.filter(({ to }) => role !== "relay" && to.includes(node)).map((
      { to: _, ...rights },
    ) => rights);
    const allowance = Object.hasOwn(allow, node) ? allow[node] : undefined;
    return paths.length > 0 || allowance ? [{ node, paths, ...allowance }] : [];
  }).sort((a, b) => a.node < b.node ? -1 : 1);
}
