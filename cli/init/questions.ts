import { resolve } from "node:path";
import { withUserFolder } from "../../node/users/mod.ts";
import { isWithin, statIfThere } from "../../os/mod.ts";
import { Exit } from "../base/exit.ts";
import { usualNodeName } from "../../services/jobs/mesh/node_name.ts";
import { print, visible } from "../base/output.ts";
import { shortPath } from "./short_path.ts";
import type { Survey } from "./survey.ts";

export interface InitChoices {
  readonly serve: readonly string[];
  readonly sync: readonly string[];
  /** The folder in which the synced folders are backed up. */
  readonly vault?: string;
  readonly mesh?:
    | { readonly found: string; readonly node: string }
    | { readonly invitation: string; readonly node: string; readonly waitSec?: number };
  /** The next text of `lux9.yaml`. */
  readonly config?: string;
  readonly page: boolean;
  readonly phone: boolean;
  readonly login: boolean;
}

type FolderUse = "serve" | "sync" | "skip";

/** Returns the typed line; "" takes the default. */
export type Ask = (question: string) => string;

export const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/;

export function askAtTerminal(question: string): string {
  const answer = prompt(question);
  if (answer === null) throw new Exit("failed", "Nothing was changed");
  return answer.trim();
}

/** Leaves out the questions that the survey has answered. With an `ask` that answers "", this gives the defaults. */
export function choicesOf(found: Survey, ask: Ask, defaultUse: FolderUse = "serve"): InitChoices {
  const folders = askFolders(found, ask, defaultUse);
  const vault = folders.sync.length > 0 ? askVault(found, folders.sync, ask) : undefined;
  const mesh = found.isInMesh ? undefined : askMesh(ask);
  const hasPage = found.listeners.some(({ tls }) => tls.by === "nobody");
  return {
    ...folders,
    vault,
    mesh,
    page: !hasPage && agrees(ask, "Serve the web UI to this machine?", true),
    login: found.unit !== undefined && !(found.unit.isEnabled && found.unit.text === undefined) &&
      agrees(ask, "Start the node at boot?", true),
    phone: found.address !== undefined && agrees(ask, "Link a phone in this network by a QR code?", false),
  };
}

export function agrees(ask: Ask, question: string, usual: boolean): boolean {
  return choose(ask, question, ["yes", "no"], usual ? "yes" : "no") === "yes";
}

function askFolders(
  { folders, knownFolders, home }: Survey,
  ask: Ask,
  defaultUse: FolderUse,
): Pick<InitChoices, "serve" | "sync"> {
  const chosen = { serve: [] as string[], sync: [] as string[], skip: [] as string[] };
  const askUse = (folder: string) =>
    chosen[choose(ask, `${visible(shortPath(folder))}:`, ["serve", "sync", "skip"], defaultUse)].push(folder);
  const holdsHome = (folder: string) => isWithin(home, folder) || isWithin(folder, home);
  folders.filter((folder) => !holdsHome(folder)).forEach(askUse);
  for (let typed; (typed = ask("A folder to add (Enter for no more):")) !== "";) {
    const folder = resolve(withUserFolder(typed));
    if (!statIfThere(folder)?.isDirectory) print(`There is no folder ${visible(shortPath(folder))}`);
    else if (holdsHome(folder)) print(`That overlaps the node's own files in ${visible(shortPath(home))}`);
    else if ([...knownFolders, ...chosen.serve, ...chosen.sync].includes(folder)) {
      print("That is added already");
    } else askUse(folder);
  }
  return { serve: chosen.serve, sync: chosen.sync };
}

function askVault({ home }: Survey, synced: readonly string[], ask: Ask): string | undefined {
  for (;;) {
    const typed = ask("Back up the synced folders to which disk or folder? (Enter for none)");
    if (typed === "") return undefined;
    const vault = resolve(withUserFolder(typed));
    const parent = [home, ...synced].find((folder) => isWithin(vault, folder));
    if (parent !== undefined) print(`The backup must be outside ${visible(shortPath(parent))}`);
    else if (statIfThere(vault)?.isDirectory) return vault;
    else print(`There is no folder ${visible(shortPath(vault))}: mount the disk, or create the folder`);
  }
}

function askMesh(ask: Ask): InitChoices["mesh"] {
  // The flag for this is --found, so that word is accepted too.
  const askHow: Ask = (question) => ask(question).replace(/^f(ound)?$/i, "create");
  const how = choose(askHow, "A mesh with your other machines:", ["create", "join", "none"], "none");
  if (how === "none") return undefined;
  const askNode = () => askName(ask, "The name of this node", usualNodeName());
  if (how === "create") return { found: askName(ask, "The name of the mesh", "home"), node: askNode() };
  for (;;) {
    const typed = ask("The invitation that lux9 invite printed there (Enter for no mesh):");
    if (typed === "") return undefined;
    const invitation = typed.replace(/^lux9 join /, "").replace(/\s+/g, "");
    if (/^lux9\w{20,}$/i.test(invitation)) return { invitation, node: askNode() };
    print("An invitation is one long word that begins with lux9");
  }
}

function askName(ask: Ask, question: string, usual: string): string {
  for (;;) {
    const name = ask(`${question} [${usual}]:`) || usual;
    if (NAME.test(name)) return name;
    print("Write at most 64 letters, digits, dots, dashes and underscores");
  }
}

/** A beginning that fits one choice is enough. */
function choose<Choice extends string>(ask: Ask, question: string, choices: Choice[], usual: Choice): Choice {
  for (;;) {
    const typed = ask(`${question} ${choices.join("/")} [${usual}]`).toLowerCase() || usual;
    const fitting = choices.filter((choice) => choice.startsWith(typed));
    if (fitting.length === 1) return fitting[0];
    print(`Write one of ${choices.join(", ")}`);
  }
}
