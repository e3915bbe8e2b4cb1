import { basename, dirname, resolve } from "node:path";
import { z } from "zod";
import { type Checked, checkedYaml } from "../../lib/yaml/mod.ts";
import { withUserFolder } from "../../node/users/mod.ts";
import { parsePolicy } from "../../policies/text/mod.ts";
import { contentsOf } from "../configuration/request.ts";
import { Exit } from "../base/exit.ts";
import { configIn } from "../init/declaration.ts";
import { NAME } from "../init/questions.ts";
import { draftsOf, type TextDraft } from "../policies/ask.ts";

export const ROLES = ["admin", "member", "reader", "relay", "vault"] as const;
const FILE_BYTES_MAX = 1024 * 1024;

const NODE = z.string().regex(NAME, "must be at most 64 letters, digits, dots, dashes and underscores");
const PATH = z.string().min(1).max(4096);
const POLICIES = z.array(
  PATH.regex(
    /(^|\/)\w[\w.-]*\.yaml$/,
    "must name a file that ends in .yaml, and has only letters, digits, dots and dashes before that",
  ),
).max(100).refine(
  (paths) => new Set(paths.map((path) => basename(path))).size === paths.length,
  "must have files with different names",
);
const ENTRY = z.strictObject({
  host: z.string().regex(/^[^\s-]\S{0,299}$/, "must be a destination of ssh, as ann@pi"),
  name: NODE.optional(),
  role: z.enum(ROLES).optional(),
  config: PATH.optional(),
  policies: POLICIES.optional(),
});
const FLEET = z.strictObject({
  hosts: z.array(ENTRY).min(1).max(1000),
  voters: z.array(NODE).min(1).max(100).optional(),
  policies: POLICIES.optional(),
  translators: z.array(PATH).max(100).optional(),
});

export type Entry = z.output<typeof ENTRY>;

export interface Host extends Pick<Entry, "host" | "role"> {
  readonly name: string;
  /** The text of its `lux9.yaml`. */
  readonly yaml?: string;
  readonly policies: readonly TextDraft[];
}

export interface Fleet {
  readonly hosts: readonly Host[];
  /** Undefined leaves the voters as they are. */
  readonly voters?: readonly string[];
  readonly policies: readonly TextDraft[];
  /** Paths of this machine. */
  readonly translators: readonly string[];
}

/** A fleet file, or the one host that `target` names. Everything is checked before any host is asked. */
export async function fleetOf(target: string, flags: Omit<Entry, "host">): Promise<Fleet> {
  if (!isFleetFile(target)) {
    const { data, error } = ENTRY.safeParse({ host: target, ...flags });
    if (error) throw new Exit("usage", `The ${error.issues[0].path.join()} ${error.issues[0].message}`);
    return { hosts: [await hostOf(data, ".")], policies: [], translators: [] };
  }
  if (Object.values(flags).some((value) => value !== undefined)) {
    throw new Exit("usage", `--name, --role and --config are for one host: write them into ${target}`);
  }
  const { value, place } = parseFleet(await contentsOf(target), target);
  const hosts: Host[] = [];
  for (const [i, entry] of value.hosts.entries()) {
    const next = await hostOf(entry, dirname(target));
    if (hosts.some(({ host, name }) => host === next.host || name === next.name)) {
      throw new Exit(
        "failed",
        `${place(["hosts", i])}: an earlier entry has the host ${next.host} or the name ${next.name}`,
      );
    }
    hosts.push(next);
  }
  const { voters, policies = [], translators = [] } = value;
  for (const [i, voter] of voters?.entries() ?? []) {
    const role = hosts.find(({ name }) => name === voter)?.role;
    if (role === "relay" || role === "vault") {
      throw new Exit(
        "failed",
        `${place(["voters", i])}: ${voter} is a ${role}, and cannot vote: choose a member`,
      );
    }
  }
  const inFolder = (path: string) => pathIn(dirname(target), path);
  return {
    hosts,
    voters: voters && [...new Set(voters)],
    policies: draftsOf(policies.map(inFolder), { agreed: true }),
    translators: translators.map(inFolder),
  };
}

export function isFleetFile(target: string): boolean {
  return /\.ya?ml$/i.test(target);
}

/** A fleet file may list a node under a name that it had before `lux9 mesh rename`. */
export function isNodeOf(
  host: Pick<Host, "name">,
  node: { name: string; formerNames?: readonly string[] },
): boolean {
  return node.name === host.name || node.formerNames?.includes(host.name) === true;
}

export function parseFleet(text: string | Uint8Array, file: string): Checked<z.output<typeof FLEET>> {
  return checkedYaml(FLEET, text, file, FILE_BYTES_MAX);
}

async function hostOf({ host, name, role, config, policies = [] }: Entry, folder: string): Promise<Host> {
  const machine = host.replace(/^(ssh:\/\/)?(.*@)?|:\d+$/g, "");
  name ??= /^[\d.]+$/.test(machine) ? machine : machine.split(".")[0];
  if (!NAME.test(name)) throw new Exit("usage", `${host} makes no name for a node: give it one`);
  const drafts = draftsOf(policies.map((path) => pathIn(folder, path)), {});
  // Only the host can check the names in them.
  for (const { label, text } of drafts) parsePolicy(label, text);
  return {
    host,
    name,
    role,
    yaml: config && await configIn(pathIn(folder, config)),
    policies: drafts,
  };
}

function pathIn(folder: string, path: string): string {
  return resolve(folder, withUserFolder(path));
}
