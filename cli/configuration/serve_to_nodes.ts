/** `lux9 serve --allow`: serves a folder, and exports it to other nodes of the mesh. */
import { refuseReader } from "../../mesh/membership/mod.ts";
import type { Answer } from "../../services/configuration/requests.ts";
import { meshStatusOf } from "../../services/jobs/mesh/order_mesh.ts";
import type { ConnectOptions } from "../base/connect.ts";
import { Exit } from "../base/exit.ts";
import { allow } from "../mesh/subcommands/allow.ts";
import { withMesh } from "../mesh/with_mesh.ts";
import { note, print, shellWord, visible } from "../base/output.ts";
import { printAnswer } from "./print_answer.ts";

interface Wanted {
  readonly path: string;
  readonly nodes: readonly string[];
  readonly write?: boolean;
  readonly compute?: boolean;
  readonly json?: boolean;
}

/** The export comes last, so that a path which is taken by something else is never opened to the nodes. */
export async function serveToNodes(
  mount: () => Promise<Answer>,
  { path, nodes, write, compute, json }: Wanted,
  where: ConnectOptions,
): Promise<void> {
  const { members } = await withMesh(where, meshStatusOf);
  const others = members.filter(({ way, role }) => way !== "self" && role !== "relay" && role !== "vault")
    .map(({ name }) => name);
  const unknown = nodes.find((node) => !others.includes(node));
  if (unknown !== undefined) {
    const step = others.length > 0 ? `Choose from: ${others.join(", ")}` : "To add a machine: lux9 invite";
    throw new Exit("failed", visible(`${unknown} is no other node of the mesh that can get files. ${step}`));
  }
  if (write) members.filter(({ name }) => nodes.includes(name)).forEach(refuseReader);
  printAnswer(await mount(), json, []);
  // The standard output of --json holds only JSON.
  const say = json ? note : print;
  for (const node of nodes) await allow(node, path, { ...where, write, compute }, say);
  const self = members.find(({ way }) => way === "self")!.name;
  say(visible(`To mount it there: lux9 mount ${shellWord(`${self}:${path}`)} FOLDER`));
}
