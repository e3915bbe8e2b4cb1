import { namesOf, pathOf } from "../../../9p/mod.ts";
import { timesIn } from "../language/times.ts";
import { FILLERS, slipsBetween, slipsMax, stemOf, stemsOf, type Word } from "../language/words.ts";
import { isKnown } from "../vocabulary.ts";
import { type Entry, nameIn } from "./entries.ts";
import type { Surroundings } from "./surroundings.ts";

/** Words of a request that name something. `photos` may name a volume and a folder at once. */
export interface Mention {
  /** The words from `start` up to `end`. */
  readonly start: number;
  readonly end: number;
  readonly text: string;
  /** The words may also be meant as plain words, as `data` or `plan`. */
  readonly isWeak?: boolean;
  /** No name is spelled so, and this is the nearest. */
  readonly isGuess?: boolean;
  /** The likeliest first. */
  readonly entries?: readonly Entry[];
  /** It looks like a file's name or path, and the tree has none such. */
  readonly isUnknown?: boolean;
  readonly local?: LocalPath;
  readonly volume?: string;
  readonly node?: string;
  readonly server?: string;
  readonly snapshot?: string;
  readonly time?: Date;
}

/** A path on the asker's machine. */
export interface LocalPath {
  readonly path: string;
  /** Absent if nothing is there. */
  readonly type?: "file" | "folder";
}

export type FindLocal = (text: string) => LocalPath;

const FILE_NAME = /^[^/\s]*[^/\s\d.][^/\s]*\.[a-z][\w-]{0,24}$|^\d+\.[a-z]\w*$|^\.[a-z][\w.-]*$/i;
const LOCAL_PATH = /^(~|\.\.?)(\/|$)|^\/(home|root|mnt|media|tmp|srv|etc|var|opt|usr|run|dev\/(tty|sd))/;
export const ADDRESS = /^(tcp|unix)!\S+$|^[\w.-]+:\d{2,5}$/;
const NAME_WORDS_MAX = 5;
/** Misspelled names are compared with every name, so few words get that. */
const GUESSED_WORDS_MAX = 6;
/** Nouns that tell which of several things with one name is meant. */
const NOUNS = {
  volume: stemsOf("volume vol"),
  entries: stemsOf("file folder directory dir document spreadsheet"),
  node: stemsOf("node machine peer"),
  server: stemsOf("server service"),
  snapshot: stemsOf("snapshot snap checkpoint"),
} as const;
const BEFORE_NOUN = stemsOf("my the our of in to from into on with under inside for");
const BEFORE_NEW_NAME = stemsOf("called named call name labelled labeled titled");

/** The names in a request, in its order. */
export function mentionsIn(
  words: readonly Word[],
  around: Surroundings,
  now: Date,
  findLocal: FindLocal,
): Mention[] {
  const names = new Names(around);
  const times = timesIn(words, now);
  const mentions: Mention[] = [];
  let guesses = 0;
  for (let start = 0; start < words.length; start = Math.max(start + 1, mentions.at(-1)?.end ?? 0)) {
    const time = times.find((one) => one.start === start);
    const word = words[start];
    const named = longestName(words, start, names);
    const single = { start, end: start + 1, text: word.text };
    if (time && !(named && (named.end > time.end || named.end === time.end && named.snapshot))) {
      // In "last friday's snapshot" and "from friday", the snapshot of that name comes first.
      const { snapshot } = time.end - start === 2 ? names.exact(words[start + 1].text) ?? {} : {};
      mentions.push({ ...single, end: time.end, ...snapshot ? { snapshot } : { time: time.time } });
    } else if (named) {
      mentions.push(FILE_NAME.test(word.text) ? { ...named, local: existing(findLocal(word.text)) } : named);
    } else if (ADDRESS.test(word.text) || /:\/\/|^lux9\.yaml$|^(read|and)\//.test(word.text)) {
      continue;
    } else if (
      /^~|\//.test(word.text) && !(word.isQuoted && /^\w+ /.test(word.text)) || /^\.\.?$/.test(word.text)
    ) {
      mentions.push({ ...single, ...byPath(word.text, around, findLocal) });
    } else {
      const local = FILE_NAME.test(word.text) ? existing(findLocal(word.text)) : undefined;
      const isNew = isNewName(words, start) ||
        FILE_NAME.test(word.text) && mentions.some((one) => !one.isWeak && one.entries);
      const mayGuess = !local && !isNew && !word.isQuoted && !isKnown(stemOf(word.text)) &&
        guesses++ < GUESSED_WORDS_MAX;
      // A typo of a plain word is likelier than one of a name.
      const guess = mayGuess && word.spelling === word.text.toLowerCase() ? names.near(word.text) : undefined;
      if (guess) mentions.push({ ...single, ...guess, isGuess: true });
      else if (FILE_NAME.test(word.text)) mentions.push({ ...single, isUnknown: true, local });
    }
  }
  return mentions;
}

function longestName(words: readonly Word[], start: number, names: Names): Mention | undefined {
  for (let end = Math.min(words.length, start + NAME_WORDS_MAX); end > start; end--) {
    const span = words.slice(start, end);
    const text = span.map((word) => word.text).join(" ");
    const found = names.exact(text);
    if (!found || span.every(({ stem }) => FILLERS.has(stem))) continue;
    const neighbours = [words[end]?.stem, words[start - 1]?.stem];
    const kind = (Object.keys(NOUNS) as (keyof typeof NOUNS)[])
      .find((kind) => found[kind] && neighbours.some((stem) => NOUNS[kind].has(stem)));
    if (isNewName(words, start) && !FILE_NAME.test(text) && !found.snapshot) continue;
    if (kind) {
      return {
        start,
        end,
        text,
        [kind]: found[kind],
        ...kind === "volume" && { entries: names.rootOf(text) },
      };
    }
    const before = words[start - 1]?.spelling ?? "";
    const isPlace = found.isWhole &&
      (/^(in|into|from|under|inside)$/.test(before) || before === "to" && end === words.length);
    const isWeak = !isPlace && span.every(({ text }) => isKnown(stemOf(text))) && !found.snapshot &&
      !found.node &&
      !found.server;
    // "plan the change" does not name plan.md, and "my plan" does.
    const isNoun = BEFORE_NOUN.has(words[start - 1]?.stem) || start > 0 && found.isWhole;
    if (isWeak && /^(mobile|cellular)$/.test(before)) continue;
    if (!isWeak || isNoun) return { start, end, text, isWeak, ...found };
  }
}

function isNewName(words: readonly Word[], at: number): boolean {
  const before = words[at - 1]?.stem === "it" ? at - 2 : at - 1;
  return before > 0 && BEFORE_NEW_NAME.has(words[before].stem) &&
    words.slice(0, before).some(({ stem }) => /^(mak|creat|new|tak|snapshot|add|start)$/.test(stem));
}

function existing(local: LocalPath): LocalPath | undefined {
  return local.type && local;
}

function byPath(text: string, { entries }: Surroundings, findLocal: FindLocal): Partial<Mention> {
  if (/^(~|\.\.?)(\/|$)/.test(text)) return { local: findLocal(text) };
  const path = pathOf(namesOf(text));
  if (path === "/") return { entries: [{ path, isFolder: true }] };
  const found = entries.filter((one) => text.startsWith("/") ? one.path === path : one.path.endsWith(path));
  if (found.length > 0) return { entries: found };
  const local = findLocal(text);
  return local.type || LOCAL_PATH.test(text) ? { local } : { isUnknown: true };
}

type Named = Pick<Mention, "entries" | "volume" | "node" | "server" | "snapshot"> & {
  readonly isWhole?: boolean;
};

/** The names of the surroundings, whatever their case and separators: "tax return" finds Tax_Return.pdf. */
class Names {
  readonly #whole: Map<string, Entry[]>;
  readonly #bare: Map<string, Entry[]>;
  readonly #others = new Map<string, Named>();

  constructor(readonly around: Surroundings) {
    const { volumes, offered, nodes, servers, entries } = around;
    const roots = volumes.flatMap(({ at }) => at);
    // A folder with a volume's name comes before that volume's root.
    const ordered = [
      ...entries.filter(({ path }) => !roots.includes(path)),
      ...entries.filter(({ path }) => roots.includes(path)),
    ];
    this.#whole = Map.groupBy(ordered, ({ path }) => keyOf(nameIn(path)));
    this.#bare = Map.groupBy(ordered, ({ path }) => keyOf(nameIn(path).replace(/(?<=.)\.[^.]*$/, "")));
    const kinds = {
      volume: [...volumes.map(({ name }) => name), ...offered],
      node: nodes,
      server: servers,
      snapshot: volumes.flatMap(({ snapshots }) => snapshots.map(({ name }) => name)),
    };
    for (const [kind, names] of Object.entries(kinds)) {
      // A name that begins with a dash would be an option in a plan.
      for (const name of names.filter((name) => !name.startsWith("-"))) {
        this.#others.set(keyOf(name), { ...this.#others.get(keyOf(name)), [kind]: name });
      }
    }
  }

  exact(text: string): Named | undefined {
    return this.#byKey(keyOf(text), text);
  }

  /** For a misspelled name, or for one word of a longer name. */
  near(text: string): Named | undefined {
    const key = keyOf(text);
    const bound = slipsMax(key);
    if (bound === 0) return undefined;
    let best = { slips: bound + 1, key };
    for (const other of [...this.#others.keys(), ...this.#whole.keys(), ...this.#bare.keys()]) {
      // Names that differ in a digit are different files.
      if (other[0] !== key[0] || other.replace(/\D/g, "") !== key.replace(/\D/g, "")) continue;
      const slips = slipsBetween(key, other, bound);
      if (slips < best.slips) best = { slips, key: other };
    }
    if (best.slips <= bound) return this.#byKey(best.key, text);
    const entries = this.around.entries.filter(({ path }) =>
      nameIn(path).toLowerCase().split(/[\s_.-]+/).slice(0, -1).includes(key)
    );
    return entries.length > 0 ? { entries } : undefined;
  }

  rootOf(text: string): Entry[] | undefined {
    const [path] = this.around.volumes.find(({ name }) => keyOf(name) === keyOf(text))?.at ?? [];
    return path === undefined ? undefined : [{ path, isFolder: true }];
  }

  #byKey(key: string, text: string): Named | undefined {
    const other = this.#others.get(key);
    const whole = this.#whole.get(key) ?? this.rootOf(key);
    const entries = whole ?? (other ? undefined : this.#bare.get(key));
    const asTyped = (entry: Entry) => Number(nameIn(entry.path) === text);
    if (!entries && !other) return undefined;
    return {
      ...other,
      entries: entries?.toSorted((a, b) => asTyped(b) - asTyped(a)),
      isWhole: Boolean(whole ?? other),
    };
  }
}

function keyOf(name: string): string {
  return name.normalize("NFC").toLowerCase().replace(/(?<=.)[\s_.-]+/g, "");
}
