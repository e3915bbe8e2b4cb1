import { type Phrase, phrasesIn } from "./language/concepts.ts";
import { LEXICON } from "./language/lexicon.ts";
import { spanIn } from "./language/times.ts";
import { FILLERS, stemOf, type Word, wordsOf } from "./language/words.ts";
import { ADDRESS, type Mention } from "./names/mentions.ts";
import { isKnown } from "./vocabulary.ts";

/** The parsed request, before any command is chosen. */
export interface Reading {
  /** As typed, names included. */
  readonly words: readonly Word[];
  /** The same, with an empty stem and spelling in place of each name. */
  readonly plain: readonly Word[];
  readonly mentions: readonly Mention[];
  readonly phrases: readonly Phrase[];
  /** With weights around 1: `concept`, `.stem`, `=spelling`, `^first` word, `^?` for the form of a question, `@kind` and `asks`. */
  readonly features: ReadonlyMap<string, number>;
}

/** The first word of an order is its verb. */
const LEADING_WEIGHT = 1.3;
export const SIZE = /\b(\d+(?:\.\d+)?) ?([kmgt])(?:i?b|ig|eg|igabyte|egabyte|erabyte|ilobyte)?s?\b/i;
export const INVITATION = /^lux9[a-z0-9]{20,}$/i;
export const RELEASE = /^v?\d+\.\d+(\.\d+)?(-[\w.]+)?$/;
/** "What is…" asks about the state. "How do I…" and "can you…" ask for an action. */
const QUESTION =
  /^((hey|hi|ok|so|and|please|um|lux9?) )*(what|which|who|whose|where|when|why|is|are|am|was|were|does|did|has|have|any|anything|do (i|we|you)|how (?!(do|can|could|would|should) (i|we|you|one)|to|about))\b/;

export function readingOf(words: readonly Word[], mentions: readonly Mention[]): Reading {
  const named = (at: number) => mentions.some(({ start, end, isWeak }) => !isWeak && start <= at && at < end);
  const plain = words.map((word, at) => named(at) ? { ...word, stem: "", spelling: "" } : word);
  const phrases = phrasesIn(plain);
  const features = new Map<string, number>();
  const add = (feature: string, weight = 1) =>
    features.set(feature, Math.max(weight, features.get(feature) ?? 0));
  const first = plain.findIndex(({ stem }) => !FILLERS.has(stem));
  for (const { concept, places } of phrases) add(concept, places[0] <= first ? LEADING_WEIGHT : 1);
  if (first >= 0) add(`^${plain[first].spelling}`);
  // "garbage-collect"
  for (const { spelling } of plain.filter(({ stem }) => stem.includes("-") && !isKnown(stem))) {
    for (const { concept } of phrasesIn(wordsOf(spelling.replaceAll("-", " ")))) add(concept);
  }
  for (const { stem, spelling } of plain.filter(({ stem }) => stem !== "")) {
    add(`.${stem}`);
    add(`=${spelling}`);
    if (!isKnown(stem)) add("@other");
  }
  for (const mention of mentions) for (const kind of kindsOf(mention)) add(kind, mention.isWeak ? 0.6 : 1);

  const paths = mentions.filter((one) => !one.isWeak && (one.entries ?? one.isUnknown ?? one.local));
  const text = plain.map(({ spelling }) => spelling || "it").join(" ");
  const has = (pattern: RegExp) => words.some(({ text }) => pattern.test(text));
  const marks = {
    "@paths": paths.filter((one) => one.entries ?? one.isUnknown).length > 1,
    "@localfirst": paths[0]?.local !== undefined && paths[0].entries === undefined,
    "@quoted": words.some(({ isQuoted }, at) => isQuoted && !named(at)),
    "@address": has(ADDRESS),
    "@invitation": has(INVITATION),
    "@release": has(RELEASE),
    "@number": has(/^\d+$/),
    "@dotfile": has(/(^|\/)\.(\w+rc|config|gitconfig|profile|ssh|tmux|emacs)/),
    "@archive": has(/\.(tar|tgz|tar\.gz)$/),
    "@size": SIZE.test(text),
    "@span": spanIn(plain.filter(({ stem }) => stem !== "")) !== undefined,
    "conflict": has(/\.conflict-/),
    "^?": QUESTION.test(text) || /^(should|shall) /.test(text),
    "asks": QUESTION.test(text) || features.has("show"),
  };
  for (const [feature, isSet] of Object.entries(marks)) if (isSet) add(feature);
  return { words, plain, mentions, phrases, features };
}

/** The feature that a term of a cue stands for. */
export function featureOf(term: string): string {
  return /^[@=^]|^asks$/.test(term) || Object.hasOwn(LEXICON, term) ? term : `.${stemOf(term)}`;
}

/** The features by which two requests are alike. */
export function traitsOf({ features }: Reading): string[] {
  return [...features.keys()].filter((one) =>
    !/^[=^]/.test(one) && !(one.startsWith(".") && FILLERS.has(one.slice(1)))
  );
}

/** The request with plain words in place of its names, which is what a model of sentences can compare. */
export function sentenceOf({ words, mentions }: Reading): string {
  return words.flatMap((word, at) => {
    const mention = mentions.find(({ start, end, isWeak }) => !isWeak && start <= at && at < end);
    if (mention === undefined) return word.spelling || word.text;
    return at === mention.start
      ? STAND_INS.find(([kind]) => kindsOf(mention).includes(kind))?.[1] ?? "it"
      : [];
  }).join(" ");
}

const STAND_INS = [
  ["@time", "yesterday"],
  ["@snapshot", "the snapshot"],
  ["@node", "the other machine"],
  ["@server", "the server"],
  ["@volume", "the volume"],
  ["@folder", "the folder"],
  ["@local", "my local folder"],
  ["@path", "the file"],
];

function kindsOf({ entries, isUnknown, local, text, ...rest }: Mention): string[] {
  const isFolder = entries?.[0].isFolder ?? !/\.\w+$/.test(text);
  const isLocal = local !== undefined && entries === undefined;
  return [
    ...(entries ?? isUnknown) && !isLocal ? ["@path", isFolder ? "@folder" : "@file"] : [],
    ...entries?.[0].isGone ? ["@gone"] : [],
    ...isUnknown ? ["@unknown"] : [],
    ...isLocal ? ["@local"] : [],
    ...local?.type === "folder" ? ["@localfolder"] : [],
    ...(["volume", "node", "server", "snapshot", "time"] as const).filter((kind) => rest[kind]).map((kind) =>
      `@${kind}`
    ),
  ];
}
