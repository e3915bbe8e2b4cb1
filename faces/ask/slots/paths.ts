/** Slots for paths of the tree and of the asker's machine. */
import { namesOf, pathOf } from "../../../9p/mod.ts";
import { FILLERS, stemOf } from "../language/words.ts";
import { ENTRIES_MAX, folderOf, nameIn } from "../names/entries.ts";
import { ADDRESS, type Mention } from "../names/mentions.ts";
import { isKnown } from "../vocabulary.ts";
import { type Filling, mentioning, type Situation, type Slot, wordBefore } from "./slot.ts";
import { newName, searchedFolder } from "./values.ts";

const FILE_NAME = /^(?!\.\.?$)[^/\p{Cc}]+$/u;
const TOWARDS = /^(to|into|in|under|inside|as|onto|at|called|named)$/;
/** Places of the machine for which the working directory cannot stand. */
const ELSEWHERE = /^(desktop|downloads|home|usb|external|stick)$/;
/** By the file's ending, and a word for the result. */
const TRANSLATORS: readonly (readonly [file: RegExp, result: RegExp, name: string])[] = [
  [/\.csv$/, /json/, "csv2json"],
  [/\.ya?ml$/, /json/, "yaml2json"],
  [/\.toml$/, /json/, "toml2json"],
  [/\.jsonl?$/, /csv/, "json2csv"],
  [/\.md$/, /html/, "md2html"],
  [/\.pdf$/, /text/, "pdf2text"],
  [/./, /hash|sha256|checksum/, "sha256"],
  [/./, /lines|words/, "wc"],
];

export const PATH_SLOTS: Readonly<Record<string, Slot>> = {
  PATH: { placeholder: "PATH", fill: (situation) => pathsOf(situation, objects(situation).slice(0, 1)) },
  PATHS: { placeholder: "PATH", fill: (situation) => pathsOf(situation, objects(situation)) },
  SOURCES: { placeholder: "PATH", fill: sources },
  RECURSIVE: { fill: (situation) => recursiveFor(situation, pathsOf(situation, objects(situation))) },
  DEEP: { fill: (situation) => recursiveFor(situation, sources(situation)) },
  TARGET: { placeholder: "TARGET", fill: target },
  DESTINATION: { placeholder: "PATH", fill: (situation) => destination(situation, false) },
  SYNCED: { placeholder: "PATH", fill: (situation) => destination(situation, true) },
  SEARCHED: { fill: (situation) => pathsOf(situation, [searchedFolder(situation) ?? []].flat()) },
  NEWFOLDER: { placeholder: "PATH", fill: newFolder },
  PLACE: {
    placeholder: "PLACE",
    fill(situation: Situation): Filling | undefined {
      const place = situation.mentions.findLast(({ text }, i) =>
        text.startsWith("/") && (i > 0 || situation.features.has("@address"))
      );
      const name = nameIn(localOf(situation)?.words[0] ?? "");
      return place ? tree(clean(place.text), [place]) : name ? tree(`/${name}`) : undefined;
    },
  },
  SERVED: {
    placeholder: "PLACE",
    fill: (situation) => newName(situation) && tree(`/${newName(situation)!.words[0]}`),
  },
  SCOPE: {
    fill(situation: Situation): Filling | undefined {
      const path = pathsOf(situation, objects(situation).slice(0, 1));
      const isWriting = situation.features.has("write") && !situation.features.has("readonly");
      if (!path) return situation.features.has("readonly") ? { words: ["/:read"] } : undefined;
      return { ...path, words: [`${path.words[0]}:${isWriting ? "write" : "read"}`] };
    },
  },
  CONFLICT: { placeholder: "CONFLICT-FILE", fill: conflict },
  CONFLICTED: {
    fill(situation: Situation): Filling | undefined {
      const [path] = conflict(situation)?.words ?? [];
      // The folder, since a database is resolved together with the files beside it.
      return path === undefined ? undefined : tree(folderOf(path));
    },
  },
  COMPUTED: {
    fill(situation: Situation): Filling | undefined {
      const file = pathsOf(situation, objects(situation).slice(0, 1));
      const name = file && translatorFor(situation, file.words[0]);
      return name ? { ...file, words: [`/x/${name}${file.words[0]}`] } : undefined;
    },
  },
  PIPELINE: {
    placeholder: "TRANSLATOR",
    fill(situation: Situation): Filling | undefined {
      const name = translatorFor(situation, localOf(situation)?.words[0] ?? "");
      return name ? { words: [name] } : undefined;
    },
  },
  LOCAL: { placeholder: "LOCAL-PATH", fill: localOf },
  HERE: {
    placeholder: "LOCAL-PATH",
    fill(situation: Situation): Filling | undefined {
      const [here] = mentioning(situation, ({ local, entries }) => local && !entries);
      const usual = ["Desktop", "Downloads"].filter((name) =>
        situation.features.has(`=${name.toLowerCase()}`)
      )
        .map((name) => situation.findLocal(`~/${name}`)).find(({ type }) => type === "folder");
      if (!here && !usual && situation.plain.some(({ spelling }) => ELSEWHERE.test(spelling))) {
        return undefined;
      }
      const { path, type } = here?.local ?? usual ?? situation.findLocal(".");
      const [source] = PATH_SLOTS.PATH.fill(situation)?.words ?? [];
      const copy = situation.findLocal(type === "folder" ? `${path}/${nameIn(source ?? "")}` : path);
      const notes = source && copy.type ? [`${copy.path} exists on this machine, and is overwritten.`] : [];
      return { words: [path], uses: here && [here], notes };
    },
  },
  OTHER: {
    placeholder: "OTHER",
    fill(situation: Situation): Filling | undefined {
      const address = situation.words.find(({ text }) => ADDRESS.test(text) && !text.startsWith("-"));
      return address ? { words: [address.text] } : localOf(situation);
    },
  },
  VAULT: {
    placeholder: "VAULT",
    fill(situation: Situation): Filling | undefined {
      const [named] = mentioning(situation, ({ node }) => node);
      return named ? { words: [named.node!], uses: [named] } : localOf(situation);
    },
  },
};

/** The paths that the request is about. In "plan.md in docs", docs only tells which plan.md. */
export function objects(situation: Situation, among = pathMentions(situation)): Mention[] {
  return among.flatMap((mention, i) => {
    if (i > 0 && tellsWhere(situation, mention) && among.length > 1) return [];
    const folder = among[i + 1] && tellsWhere(situation, among[i + 1]) ? among[i + 1] : undefined;
    const inside = mention.entries?.filter(({ path }) =>
      folder?.entries?.some((one) => path.startsWith(`${one.path}/`))
    );
    // A file of that name elsewhere is not the one that was asked for.
    if (folder) return { ...mention, entries: inside?.length ? inside : undefined, end: folder.end };
    return mention;
  });
}

/** Only a whole path stands in a plan without having been found. */
export function pathsOf({ around, mentions }: Situation, named: readonly Mention[]): Filling | undefined {
  const paths = named.map(({ entries, text }) =>
    entries?.[0].path ?? (text.startsWith("/") ? clean(text) : undefined)
  );
  if (paths.length === 0 || !paths.every((path) => path !== undefined)) return undefined;
  const notes = named.flatMap(({ entries = [], text }) => {
    const others = entries.slice(1, 4).map(({ path }) => path).join(", ");
    return others === "" ? [] : `"${text}" could also be ${others}${entries.length > 4 ? " and more" : ""}.`;
  });
  const unseen = named.findIndex(({ entries }) => entries === undefined);
  return {
    words: paths,
    paths,
    notes,
    rivals: named.flatMap(({ entries = [] }) => entries.slice(1).map(({ path }) => path)),
    uses: mentions.filter(({ start }) => named.some((one) => one.start <= start && start < one.end)),
    expects: unseen < 0 || around.mounts.length === 0
      ? undefined
      : { path: paths[unseen], otherwise: `${paths[unseen]} does not exist.` },
  };
}

/** Why a plan has no path although the request names one. */
export function notFound(situation: Situation): string[] {
  const where = situation.around.isComplete
    ? "in the tree"
    : `among the nearest names (at most ${ENTRIES_MAX}): give its whole path`;
  return objects(situation).filter(({ entries }) => !entries).slice(0, 1).map(({ text }) =>
    `"${text}" was not found ${where}.`
  );
}

function pathMentions(situation: Situation): Mention[] {
  return mentioning(situation, ({ entries, isUnknown }) => entries ?? isUnknown);
}

function tellsWhere(situation: Situation, { start, entries }: Mention): boolean {
  return entries?.[0].isFolder === true &&
    /^(in|from|inside|under|of|on)$/.test(wordBefore(situation, start));
}

function recursiveFor({ around, features }: Situation, filling: Filling | undefined): Filling | undefined {
  const isFolder = (path: string) =>
    around.entries.find((one) => one.path === path)?.isFolder ?? features.has("folder");
  return filling?.words.some(isFolder) ? { words: ["-r"] } : undefined;
}

function clean(path: string): string {
  return pathOf(namesOf(path));
}

function tree(path: string, uses?: readonly Mention[]): Filling {
  return { words: [path], paths: [path], uses };
}

/** The last of several paths is the target, unless only another one follows a word such as "to". */
function targetMention(situation: Situation): Mention | undefined {
  const named = pathMentions(situation);
  const weak = situation.mentions.filter((one) =>
    one.isWeak && one.entries?.[0].isFolder && one.start > named[0]?.start
  );
  const towards = [...named, ...weak].findLast(({ start }) =>
    /^(to|into|as|onto)$/.test(wordBefore(situation, start))
  );
  if (towards && named.length > Number(named.includes(towards))) return towards;
  const hasNewName = situation.words.some(({ spelling }, at) =>
    /^(to|as)$/.test(spelling) && at > (named.at(-1)?.start ?? 0)
  );
  return named.length > 1 && !hasNewName ? named.at(-1) : undefined;
}

function sources(situation: Situation): Filling | undefined {
  const last = targetMention(situation);
  return pathsOf(situation, objects(situation, pathMentions(situation).filter((one) => one !== last)));
}

function target(situation: Situation): Filling | undefined {
  const from = sources(situation);
  const named = targetMention(situation);
  const start = from?.uses?.at(-1)?.end ?? 0;
  const typed = named?.text ??
    situation.words.find((word, at) =>
      at > start && !FILLERS.has(word.stem) && TOWARDS.test(wordBefore(situation, at)) &&
      !/^(folder|directory|new|called|named|another|other|somewhere)$/.test(word.spelling)
    )?.text;
  if (typed === undefined || from === undefined) return undefined;
  const uses = situation.mentions.filter(({ text }) => text === typed);
  const folder = named?.entries?.find(({ isFolder, isGone }) => isFolder && !isGone);
  if (folder) {
    return {
      words: [folder.path],
      paths: from.words.map((path) => `${folder.path}/${nameIn(path)}`),
      uses,
      notes: replaced(situation, from.words.map((path) => `${folder.path}/${nameIn(path)}`)),
    };
  }
  if (from.words.length > 1) return undefined;
  const [first, ...rest] = typed.split("/");
  const above = rest.length === 0
    ? undefined
    : situation.around.entries.find(({ path, isFolder }) => isFolder && nameIn(path) === first);
  const path = clean(
    first === "" ? typed : above ? [above.path, ...rest].join("/") : `${folderOf(from.words[0])}/${typed}`,
  );
  const isRenaming = situation.words.some(({ stem }) => /^(renam|nam|called|named|call|as)$/.test(stem));
  // "Move it to the archive" or "to beta" means a place, and none was found.
  const meansPlace = isKnown(stemOf(typed)) || uses.length > 0 || nameIn(from.words[0]).includes(".");
  if (!isRenaming && !named && meansPlace) return undefined;
  const notes = isRenaming || named
    ? replaced(situation, [path])
    : [`There is no folder "${typed}", so this is the new name.`];
  return { ...tree(path, uses), notes };
}

function replaced({ around }: Situation, paths: readonly string[]): string[] {
  return around.entries.filter(({ path, isGone }) => !isGone && paths.includes(path)).map(({ path }) =>
    `${path} exists, and is replaced.`
  );
}

function localMention(situation: Situation): Mention | undefined {
  const { mentions, features } = situation;
  return mentions.find(({ local, entries }) => local && !entries) ??
    (features.has("upload") && !features.has("copy")
      ? mentions.find(({ entries, isUnknown, text }) =>
        (isUnknown || entries?.[0].isFolder === false) && !text.startsWith("/")
      )
      : undefined) ??
    mentions.find(({ isUnknown, text }) => isUnknown && /^\.\w/.test(text));
}

function localOf(situation: Situation): Filling | undefined {
  const named = localMention(situation);
  if (named === undefined) return undefined;
  const { path, type } = named.local ??
    situation.findLocal(/^\.\w/.test(named.text) ? `~/${named.text}` : named.text);
  return {
    words: [path],
    uses: [named],
    notes: type === undefined ? [`${path} was not found on this machine.`] : [],
  };
}

/** Where a file or folder of the machine goes in the tree. */
function destination(situation: Situation, isSynced: boolean): Filling | undefined {
  const source = localMention(situation);
  const name = nameIn(localOf(situation)?.words[0] ?? "");
  const named = pathMentions(situation).find((one) => one !== source);
  const [path] = (named ? pathsOf(situation, [named])?.words : [defaultFolder(situation)]) ?? [];
  if (path === undefined || name === "") return undefined;
  const isFolder = named === undefined || named.entries?.[0].isFolder === true;
  const isSame = isSynced && named !== undefined;
  const whole = isFolder && !isSame ? `${path}/${name}` : path;
  // Given a folder that exists, `put` copies into it. Naming the copy itself would nest it at the second time.
  const word = isFolder && !isSynced ? path : whole;
  // In a mesh, `folder add DIR` would also share the folder. It picks another path if this one is taken.
  const { isAlone, entries, mounts } = situation.around;
  const isDefault = isSynced && isAlone && !named && path === "/data" && !mounts.includes(whole) &&
    !entries.some((one) => one.path === whole);
  return {
    words: isDefault ? [] : [word],
    paths: [whole],
    uses: named && [named],
    notes: isSame ? [] : replaced(situation, [whole]),
  };
}

function defaultFolder({ around: { volumes } }: Situation): string {
  return (volumes.find(({ name }) => name === "data") ?? volumes[0])?.at[0] ?? "/data";
}

function newFolder(situation: Situation): Filling | undefined {
  const typed = situation.mentions.find(({ isUnknown, text }) => isUnknown && text.includes("/"));
  if (typed?.text.startsWith("/")) return tree(clean(typed.text), [typed]);
  const name = typed ? { words: [typed.text], uses: [typed] } : newName(situation, FILE_NAME);
  if (name === undefined) return undefined;
  const [above] = mentioning(situation, (one) => one.entries?.[0].isFolder && !name.uses?.includes(one));
  const path = clean(`${above?.entries?.[0].path ?? defaultFolder(situation)}/${name.words[0]}`);
  return tree(path, [...name.uses ?? [], ...above ? [above] : []]);
}

/** The conflict file that is named, or the only one of the file that is named, or the only one there is. */
function conflict(situation: Situation): Filling | undefined {
  const named = pathsOf(situation, objects(situation).slice(0, 1));
  const found = situation.around.entries.filter(({ path, isGone }) =>
    !isGone && nameIn(path).includes(".conflict-") && path.startsWith(named?.words[0] ?? "/")
  );
  return found.length === 1 ? tree(found[0].path, named?.uses) : undefined;
}

function translatorFor({ plain }: Situation, path: string): string | undefined {
  return TRANSLATORS.find(([file, result]) =>
    file.test(path) && plain.some(({ spelling }) => result.test(spelling))
  )?.[2];
}
