/** Slots whose words are in the request alone: new names, numbers, commands. */
import { spanIn } from "../language/times.ts";
import { FILLERS, stemOf, type Word } from "../language/words.ts";
import { ADDRESS } from "../names/mentions.ts";
import { INVITATION, RELEASE, SIZE } from "../reading.ts";
import { isKnown } from "../vocabulary.ts";
import { type Filling, type Situation, type Slot, wordSlot } from "./slot.ts";

const NAME = /^[\p{L}\d_][\p{L}\d_.-]*$/u;
const USUAL_PORTS = new Map([
  ["ssh", "22"],
  ["postgres", "5432"],
  ["mysql", "3306"],
  ["redis", "6379"],
  ["vnc", "5900"],
]);
const DAY_MS = 86_400_000;

export const VALUE_SLOTS: Readonly<Record<string, Slot>> = {
  NAME: { placeholder: "NAME", fill: (situation) => newName(situation) },
  GLOB: wordSlot(
    "FOLDER",
    (situation) => newName(situation)?.words[0] ?? matching(situation, /^(node_modules|build|target|cache)$/),
  ),
  USER: wordSlot("USER", user),
  ID: wordSlot("ID", (situation) => matching(situation, /^(?=.*\d)\w[\w-]{5,}$/)),
  NUMBER: wordSlot("NUMBER", (situation) => matching(situation, /^\d{1,9}$/)),
  ADDRESS: wordSlot("ADDRESS", (situation) => matching(situation, ADDRESS)),
  INVITATION: wordSlot("INVITATION", (situation) => matching(situation, INVITATION)),
  RELEASE: wordSlot("VERSION", (situation) => matching(situation, RELEASE)?.replace(/^v/, "")),
  PORT: wordSlot("PORT", (situation) => ports(situation).at(-1)),
  REMOTE: wordSlot(
    "HOST:PORT",
    (situation) => matching(situation, ADDRESS) ?? ports(situation)[0]?.replace(/^/, "127.0.0.1:"),
  ),
  SIZE: wordSlot("SIZE", size),
  SPAN: wordSlot("TIME", ({ words }) => spanText(spanIn(words))),
  DAYS: wordSlot(
    "DAYS",
    ({ words }) => spanIn(words) === undefined ? undefined : String(Math.ceil(spanIn(words)! / DAY_MS)),
  ),
  ROLE: wordSlot("ROLE", (situation) => {
    const { features } = situation;
    const role = matching(situation, /^(admin|administrator|reader|relay|vault)$/i)?.replace(/istrator$/, "");
    return role ??
      (features.has("readonly")
        ? "reader"
        : features.has(".promot")
        ? "admin"
        : matching(situation, /^member$/));
  }),
  ACTION: wordSlot(
    "ACTION",
    ({ features }) => features.has("remove") ? "remove" : features.has("write") ? "write" : "read",
  ),
  SHELL: wordSlot("SHELL", (situation) => matching(situation, /^(bash|zsh|fish)$/)),
  LANGUAGE: wordSlot(
    "LANGUAGE",
    (situation) => matching(situation, /^(rust|go|c|typescript)$/i)?.toLowerCase(),
  ),
  DRIVER: wordSlot("DRIVER", (situation) => matching(situation, /^(serial|modbus|sensors|block)$/)),
  WORDS: { placeholder: "WORDS", fill: searchWords },
  COMMAND: { placeholder: "COMMAND", fill: command },
  LIMITED: {
    placeholder: "USER",
    fill(situation: Situation): Filling | undefined {
      const named = situation.mentions.find(({ node, volume }) => node ?? volume);
      const words = named
        ? named.node ? [`node:${named.node}`] : ["--volume", named.volume!]
        : [user(situation) ?? []].flat();
      return words.length > 0 ? { words, uses: named && [named] } : undefined;
    },
  },
  BOUND: {
    placeholder: "--bytes=SIZE",
    fill(situation: Situation): Filling | undefined {
      const bytes = size(situation);
      const priority = matching(situation, /^(low|high)$/);
      const isRate = /bandwidth|throttle|per second|\/s\b|speed/.test(textOf(situation));
      if (bytes !== undefined) return { words: [isRate ? "--bandwidth" : "--bytes", bytes] };
      return priority === undefined ? undefined : { words: ["--priority", priority] };
    },
  },
};

/** The word after "called" or "as", a quotation, or else the last word that has no meaning here. */
export function newName(situation: Situation, pattern = NAME): Filling | undefined {
  const { words, plain, mentions } = situation;
  const introduced = words.findIndex((word, at) => {
    const before = words[at - 1]?.spelling === "it" ? words[at - 2] : words[at - 1];
    return at > 1 &&
      /^(called|named|call|name|label|labell?ed|titled|tag|tagged|as)$/.test(before.spelling) &&
      !FILLERS.has(word.stem);
  });
  const at = [
    introduced,
    words.findIndex(({ isQuoted }) => isQuoted),
    plain.findLastIndex((word) => isOwnWord(word) && word.spelling === word.text.toLowerCase()),
    // "a volume for music", "a reports folder"
    plain.findIndex(({ stem }, at) =>
      stem !== "" && !FILLERS.has(stem) &&
      !/^(new|empty|fresh|separat|another|second|creat|mak|add|up)$/.test(stem) &&
      /^(folder|directory|volume)$/.test(words[at + 1]?.spelling ?? "") &&
      /^(an?|new)$/.test(words[at - 1]?.spelling ?? "")
    ),
    /^(folder|directory|dir|mkdir|volume|mesh)$/.test(words.at(-2)?.spelling ?? "") &&
      !FILLERS.has(words.at(-1)!.stem)
      ? words.length - 1
      : -1,
  ].find((at) => at >= 0);
  const name = at === undefined
    ? undefined
    : pattern === NAME
    ? words[at].text.replaceAll(" ", "-")
    : words[at].text;
  if (name === undefined || !pattern.test(name)) return undefined;
  return { words: [name], uses: mentions.filter(({ start }) => start === at) };
}

function isOwnWord({ stem, text }: Word): boolean {
  return stem !== "" && !isKnown(stemOf(text)) && !/^[\d.]+\w{0,3}$/.test(text);
}

function matching({ words }: Situation, pattern: RegExp): string | undefined {
  return words.find(({ text }) => pattern.test(text) && !text.startsWith("-"))?.text;
}

function textOf({ words }: Situation): string {
  return words.map(({ text }) => text.toLowerCase()).join(" ");
}

function ports({ words }: Situation): string[] {
  const usual = words.flatMap(({ spelling }) => USUAL_PORTS.get(spelling) ?? []);
  return [...usual, ...words.flatMap(({ text }) => /(?:^|:)(\d{2,5})$/.exec(text)?.[1] ?? [])];
}

function size(situation: Situation): string | undefined {
  const [, count, unit] = SIZE.exec(textOf(situation)) ?? [];
  return count && `${count}${unit === "k" ? "k" : unit.toUpperCase()}B`;
}

function spanText(ms: number | undefined): string | undefined {
  if (ms === undefined) return undefined;
  const [unit, unitMs] =
    Object.entries({ d: DAY_MS, h: 3_600_000, m: 60_000 }).find(([, one]) => ms % one === 0) ?? ["s", 1000];
  return `${Math.ceil(ms / unitMs)}${unit}`;
}

function user({ plain }: Situation): string | undefined {
  const named = plain.find((word, at) =>
    word.spelling === "guest" ||
    plain[at - 1]?.spelling === "user" && !FILLERS.has(word.stem) && isOwnWord(word) ||
    isOwnWord(word) &&
      /^(for|can|may|is|does|limit|give|cap|restrict|throttle|let)$/.test(plain[at - 1]?.spelling ?? "")
  );
  return named && NAME.test(named.text) ? named.text : undefined;
}

/** A quotation, or else the words that do not belong to the asking. */
function searchWords(situation: Situation): Filling | undefined {
  const { words, mentions, phrases } = situation;
  const folder = searchedFolder(situation);
  const asking = phrases.filter(({ concept }) =>
    /^(search|show|file|folder|read|registry|translator|error)$/.test(concept)
  )
    .flatMap(({ places }) => places);
  const isWanted = ({ stem }: Word, at: number) =>
    !FILLERS.has(stem) && !asking.includes(at) && !(folder && folder.start <= at && at < folder.end) &&
    !/^(what|which|wher|go|when|all|every|anything|everything|anywher|somewher|word|writ|wrot|put|sav|saved|named|called|nam|insid|through|across|containing|not|stuff)$/
      .test(stem);
  const topic = words.findLastIndex(({ spelling }) =>
    /^(about|for|mentions?|mentioning|containing|contains?|word|phrase)$/.test(spelling)
  );
  const quoted = words.filter(({ isQuoted }) => isQuoted);
  const wanted = [
    quoted,
    words.filter((word, at) => at > topic && isWanted(word, at)),
    words.filter(isWanted),
  ]
    .find(({ length }) => length > 0);
  const found = wanted?.map(({ text }) => text.replace(/^-+/, "")).filter((text) => text !== "");
  return found?.length
    ? { words: found, uses: mentions.filter(({ start }) => wanted!.includes(words[start])) }
    : undefined;
}

export function searchedFolder({ mentions, words }: Situation): Situation["mentions"][number] | undefined {
  return mentions.find(({ entries, start, isWeak }) =>
    !isWeak && entries?.[0].isFolder &&
    words.slice(Math.max(0, start - 2), start).some(({ spelling }) =>
      /^(in|under|inside|within|search|through)$/.test(spelling)
    )
  );
}

/** A quotation, or the words between "run" and the place to run them. They are split at blanks, and no shell reads them. */
function command({ words, mentions }: Situation): Filling | undefined {
  const start = words.findIndex(({ spelling }) => /^(run|execute|exec)$/.test(spelling)) + 1;
  const end = words.findIndex(({ spelling }, at) =>
    at >= start && /^(on|in|inside|at|with|using|while|only|once|over|remotely|sandboxed)$/.test(spelling)
  );
  const quoted = words.find(({ isQuoted }) => isQuoted);
  const typed = quoted ? [quoted] : start === 0 ? [] : words.slice(start, end < 0 ? undefined : end);
  if (
    typed.length === 0 || FILLERS.has(typed[0].stem) || typed.some(({ text }) => /[|&;<>$`'"*]/.test(text))
  ) return undefined;
  return {
    words: typed.flatMap(({ text }) => text.trim().split(/\s+/)),
    uses: mentions.filter((one) => typed.includes(words[one.start])),
  };
}
