/** The flags by which a script says how the node is to be. */
import { parseConfig } from "../../node/config/mod.ts";
import { SERVICE_KEYS } from "../../services/mod.ts";
import { yamlText } from "../../lib/yaml/mod.ts";
import { contentsOf } from "../configuration/request.ts";
import { Exit } from "../base/exit.ts";
import { checkRemovalHolds, meshOf, unusedText, usesInvitation } from "../mesh/joining.ts";
import { usualNodeName } from "../../services/jobs/mesh/node_name.ts";
import { choicesOf, type InitChoices, NAME } from "./questions.ts";
import type { Report } from "./steps.ts";
import type { Survey } from "./survey.ts";

export interface Flags {
  readonly name?: string;
  readonly found?: string;
  readonly join?: string;
  readonly config?: string;
  readonly wait?: number;
}

interface Declaration extends Pick<Flags, "name" | "found" | "wait"> {
  readonly invitation?: string;
  readonly yaml?: string;
}

const WAIT_SEC = 600;

/** Reads and checks the files. Undefined without such flags. */
export async function declarationOf(
  { name, found, join, config, wait }: Flags,
): Promise<Declaration | undefined> {
  if (found !== undefined && join !== undefined) throw new Exit("usage", "Give --found or --join, not both");
  if (name !== undefined && (found ?? join) === undefined) {
    throw new Exit("usage", "--name is the node's name in a mesh: add --found MESH or --join FILE");
  }
  for (const one of [name, found]) {
    if (one === undefined || NAME.test(one)) continue;
    throw new Exit(
      "usage",
      `${JSON.stringify(one)} is no name: write at most 64 letters, digits, dots, dashes and underscores`,
    );
  }
  if (join === "-" && config === "-") throw new Exit("usage", "Only one of --join and --config can be -");
  if (/^lux9\w{60,}$/i.test(join ?? "")) {
    throw new Exit(
      "usage",
      "--join takes a file with the invitation, or -, since other users can read a command line",
    );
  }
  if ((found ?? join ?? config) === undefined) return undefined;
  const invitation = join === undefined ? undefined : new TextDecoder().decode(await contentsOf(join));
  if (invitation !== undefined) meshOf(invitation);
  return { name, found, wait, invitation, yaml: config === undefined ? undefined : await configIn(config) };
}

/** The text of a valid `lux9.yaml`. */
export async function configIn(file: string): Promise<string> {
  const text = yamlText(await contentsOf(file));
  parseConfig(text, file, SERVICE_KEYS);
  return text;
}

/** The parts that are missing. A server gets no folder and no page that its configuration does not name. */
export function declaredChoices(found: Survey, declaration: Declaration, report: Report): InitChoices {
  const { yaml } = declaration;
  return {
    serve: [],
    sync: [],
    page: false,
    phone: false,
    login: choicesOf(found, () => "").login,
    mesh: meshChoice(found, declaration, report),
    config: yaml !== found.yaml || found.isEdited ? yaml : undefined,
  };
}

function meshChoice(
  { home, standing }: Survey,
  { name, found, invitation, wait = WAIT_SEC }: Declaration,
  report: Report,
): InitChoices["mesh"] {
  const node = name ?? usualNodeName();
  if (invitation !== undefined) {
    checkRemovalHolds(home, standing, invitation);
    if (!standing || usesInvitation(standing, invitation, node)) return { invitation, node, waitSec: wait };
    if (standing.id !== meshOf(invitation)) throw new Exit("failed", unusedText(standing, invitation));
    report.invitation = "unused";
    report.notes.push(unusedText(standing, invitation));
  } else if (found !== undefined) {
    if (!standing) return { found, node };
    if (standing.mesh !== found || standing.isExpelled) {
      throw new Exit(
        "failed",
        `This node ${
          standing.isExpelled ? "was removed from" : "is in"
        } the mesh ${standing.mesh}: to found a new one, run lux9 mesh leave first`,
      );
    }
    if (name && name !== standing.node) report.notes.push(`This node keeps the name ${standing.node}`);
  }
}
