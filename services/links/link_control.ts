/** The lines of `/links.ctl`. Each is answered with JSON. */
import { isWithin, NineError } from "../../os/mod.ts";
import { splitWords } from "../../lib/text/words.ts";
import { type Configuration, EditedList } from "../../node/config/mod.ts";
import { userFolder, withUserFolder } from "../../node/users/mod.ts";
import type { Link } from "./link.ts";
import { pathsOf } from "./link_paths.ts";
import type { Links } from "./links.ts";
import { DOTFILES, type LinkConfig, LINKS } from "./settings.ts";
import { MACHINE, treeSide } from "./sides.ts";

const USAGE =
  "add FILE [from=PATH | recipe=PATH] [trusted=on|off], rm FILE, review FILE or approve FILE TOKEN";

export async function answerLinks(
  links: Links,
  configuration: Configuration,
  line: string,
): Promise<unknown> {
  const [verb, given, ...rest] = splitWords(line);
  const wrong = new NineError("EINVAL", `${JSON.stringify(line)}: write ${USAGE}`);
  if (given === undefined) throw wrong;
  const find = () => links.all.find(({ paths }) => paths.file === withUserFolder(given));
  const linked = (): Link => {
    const link = find();
    if (!link) throw new NineError("ENOENT", `${given} is not linked: lux9 link ls shows the links`);
    return link;
  };
  if (verb === "add" && rest.every((word) => /^((from|recipe)=|trusted=(on|off)$)/.test(word))) {
    const option = (name: string) => rest.find((word) => word.startsWith(`${name}=`))?.slice(name.length + 1);
    const [from, recipe, trusted] = ["from", "recipe", "trusted"].map(option);
    const before = find()?.config;
    const source = from === undefined && recipe === undefined ? before : { from, recipe };
    await add(links, configuration, {
      file: before?.file ?? portable(withUserFolder(given)),
      from: source?.from,
      recipe: source?.recipe,
      trusted: (trusted === undefined ? before?.trusted : trusted === "on") || undefined,
    });
    if (recipe !== undefined) await linked().approveRecipe();
    await linked().refresh();
  } else if (verb === "rm" && rest.length === 0) {
    const { file } = linked().config;
    await configuration.edit(`link rm ${file}`, (text) => {
      const list = new EditedList(text, "links");
      list.remove(list.where("file", file));
      return list.text();
    });
    return { file };
  } else if (verb === "review" && rest.length === 0) return await linked().review();
  else if (verb === "approve" && rest.length === 1) await linked().approve(rest[0]);
  else throw wrong;
  return await linked().status();
}

async function add(links: Links, configuration: Configuration, link: LinkConfig): Promise<void> {
  const problem = LINKS.safeParse([link]).error?.issues[0];
  if (problem) {
    throw new NineError(
      "EINVAL",
      `The link ${link.file}: ${problem.path[1]?.toString() ?? "it"} ${problem.message}`,
    );
  }
  const { name, source } = pathsOf(link);
  if (!links.all.some(({ paths }) => paths.name === name)) await checkNew(links, link);
  await configuration.edit(`link ${link.file}`, (text) => {
    const list = new EditedList(text, "links");
    const [entry] = list.where("file", link.file);
    if (!entry) list.add(link);
    for (const key of ["from", "recipe", "trusted"] as const) {
      if (link[key] === undefined) entry?.delete(key);
      else entry?.set(key, link[key]);
    }
    // With the subscription, a copy of the file is enough for another machine.
    const subscriptions = new EditedList(list.text(), "subscriptions");
    const isDeclared = ["volume", "as"].some((field) => subscriptions.where(field, DOTFILES).length > 0);
    if (isDeclared || !isWithin(source, `/vol/${DOTFILES}`)) return subscriptions.before;
    subscriptions.add({ volume: DOTFILES });
    return subscriptions.text();
  });
}

/** Catches the mistakes of a command line. `lux9.yaml` may name files that come later. */
async function checkNew(links: Links, link: LinkConfig): Promise<void> {
  const { file, source } = pathsOf(link);
  if (!links.hasSource(link) || await treeSide(await links.tree()).find(source)) return;
  if (link.recipe !== undefined) throw new NineError("ENOENT", `There is no recipe ${link.recipe}`);
  const kind = (await MACHINE.find(file))?.kind;
  if (kind === undefined) throw new NineError("ENOENT", `Neither ${file} nor ${source} exists`);
  if (kind === "symlink") {
    throw new NineError(
      "EINVAL",
      `${file} is a symlink: link its target, or put a copy of the target in its place`,
    );
  }
  if (kind === "special") throw new NineError("EINVAL", `${file} is neither a file nor a folder`);
}

/** With `~`, the same entry works for a user who has another folder on another machine. */
function portable(file: string): string {
  const folder = userFolder()?.replace(/\/+$/, "");
  return folder && file.startsWith(`${folder}/`) ? `~${file.slice(folder.length)}` : file;
}
