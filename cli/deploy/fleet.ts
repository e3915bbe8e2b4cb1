import { dirname, resolve } from "node:path";
import { z } from "zod";
import { type Checked, checkedYaml } from "../../lib/yaml/mod.ts";
import { withUserFolder } from "../../node/users/mod.ts";
import { contentsOf } from "../configuration/request.ts";
import { Exit } from "../base/exit.ts";
import { configIn } from "../init/declaration.ts";
import { NAME } from "../init/questions.ts";

export const ROLES = ["admin", "member", "reader", "relay", "vault"] as const;
const FILE_BYTES_MAX = 1024 * 1024;

const ENTRY = z.strictObject({
  host: z.string().regex(/^[^\s-]\S{0,299}$/, "must be a destination of ssh, as ann@pi"),
  name: z.string().regex(NAME, "must be at most 64 letters, digits, dots, dashes and underscores").optional(),
  role: z.enum(ROLES).optional(),
  config: z.string().min(1).max(4096).optional(),
});
const FLEET = z.strictObject({ hosts: z.array(ENTRY).min(1).max(1000) });

export type Entry = z.output<typeof ENTRY>;

export interface Host extends Pick<Entry, "host" | "role"> {
  readonly name: string;
  /** The text of its `lux9.yaml`. */
  readonly yaml?: string;
}

/** The hosts of a fleet file, or the one host that `target` names. Everything is checked before any host is asked. */
export async function hostsOf(target: string, flags: Omit<Entry, "host">): Promise<Host[]> {
  if (!isFleetFile(target)) {
    const { data, error } = ENTRY.safeParse({ host: target, ...flags });
    if (error) throw new Exit("usage", `The ${error.issues[0].path.join()} ${error.issues[0].message}`);
    return [await hostOf(data, ".")];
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
  return hosts;
}

export function isFleetFile(target: string): boolean {
  return /\.ya?ml$/i.test(target);
}

/** A fleet file may list a node under a name that it had before `lux9 mesh rename`. */
export function isNodeOf(host: Host, node: { name: string; formerNames?: readonly string[] }): boolean {
  return node.name === host.name || node.formerNames?.includes(host.name) === true;
}

export function parseFleet(text: string | Uint8Array, file: string): Checked<{ hosts: Entry[] }> {
  return checkedYaml(FLEET, text, file, FILE_BYTES_MAX);
}

async function hostOf({ host, name, role, config }: Entry, folder: string): Promise<Host> {
  const machine = host.replace(/^(ssh:\/\/)?(.*@)?|:\d+$/g, "");
  name ??= /^[\d.]+$/.test(machine) ? machine : machine.split(".")[0];
  if (!NAME.test(name)) throw new Exit("usage", `${host} makes no name for a node: give it one`);
  return { host, name, role, yaml: config && await configIn(resolve(folder, withUserFolder(config))) };
}
