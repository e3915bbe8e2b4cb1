/** The rule for plans that remove, overwrite or publish: every word of the request is accounted for, with its object and direction. */
import type { Draft } from "../draft.ts";
import { type Intent, nameOf } from "../intents/intent.ts";
import { spanIn } from "../language/times.ts";
import { nameIn } from "../names/entries.ts";
import type { Mention } from "../names/mentions.ts";
import { featureOf, SIZE } from "../reading.ts";
import type { Filling, Situation } from "../slots/slot.ts";
import { canHarm, type Wording, WORDINGS } from "./wordings.ts";

const setOf = (text: string): ReadonlySet<string> => new Set(text.split(/\s+/));
const PREPOSITIONS = setOf("to into onto in inside under on at as of from with for by across between");
const ARTICLES = setOf("a an the my our its");
const COURTESY = setOf(
  "please pls plz kindly thanks thank you u just now right hey hi hello ok okay oh um yo quickly for me",
);
const AUXILIARIES = setOf(
  "i we us is are am be was were been do did have has got can could would will should want need like let lets and so then also lux9",
);
const PRONOUNS = setOf("it this that");
/** Beside a name of its kind, such a noun only says the kind again. A plural would mean things inside: "the docs files". */
const NOUNS = {
  file: setOf("file document spreadsheet picture photo"),
  folder: setOf("folder directory dir"),
  volume: setOf("volume vol"),
  snapshot: setOf("snapshot snap checkpoint"),
  node: setOf("node machine computer laptop peer device"),
  server: setOf("server service"),
};

/** A name that fills a slot. Its words, from `start` up to `end`, include its article and noun. */
interface Operand {
  readonly slot: string;
  readonly filling: Filling;
  readonly mention: Mention;
  readonly start: number;
  readonly end: number;
}

/** The question to ask in place of this plan, or undefined if it may be offered. An incomplete plan cannot run, and so may. */
export function doubtAbout(situation: Situation, intent: Intent, draft: Draft): string | undefined {
  if (!canHarm(intent) || draft.plan.missing.length > 0) return undefined;
  const wording = WORDINGS[nameOf(intent)];
  const operands = operandsOf(situation, draft);
  const reason = leftOver(situation, wording, operands, draft) ?? unclearName(situation, operands) ??
    wrongRole(situation, wording, operands) ?? notOrdered(situation, wording);
  return reason &&
    `${reason}, so nothing is planned. What exactly should be done, and to which file, folder, volume or node? lux9 help ${
      draft.plan.argv[0]
    } describes the nearest command.`;
}

function operandsOf({ words }: Situation, { fillings }: Draft): Operand[] {
  return [...fillings].flatMap(([slot, filling]) =>
    (filling.uses ?? [])
      // A folder only tells the volume: a plan for the whole volume does not account for it.
      .filter(({ volume }) => volume !== undefined || !/^(VOLUME|RETENTION)$/.test(slot))
      .map((mention) => {
        const isNoun = (at: number) => kindsOf(mention).some((kind) => NOUNS[kind].has(words[at]?.spelling));
        const isAt = (at: number, pattern: RegExp) => pattern.test(words[at]?.spelling ?? "");
        let { start, end } = mention;
        if (isAt(start - 1, /^(called|named)$/) && isNoun(start - 2)) start--;
        if (isNoun(start - 1)) start--;
        else if (isNoun(end)) end++;
        if (ARTICLES.has(words[start - 1]?.spelling) || isAt(start - 1, /^(this|that)$/)) start--;
        return { slot, filling, mention, start, end };
      })
  ).sort((a, b) => a.start - b.start);
}

function kindsOf(mention: Mention): (keyof typeof NOUNS)[] {
  const { entries, local, isUnknown } = mention;
  const kinds = (["volume", "snapshot", "node", "server"] as const).filter((kind) => mention[kind]);
  if (entries) return [...kinds, entries[0].isFolder ? "folder" : "file"];
  return local?.type ? [local.type] : local || isUnknown ? ["file", "folder"] : kinds;
}

/** The places of each phrase or word that is one of these terms, from the left, and the longest first. */
function placesOf({ plain, phrases }: Situation, terms = ""): (readonly number[])[] {
  const features = terms.trim().split(/\s+/).filter(Boolean).map(featureOf);
  return [
    ...phrases.filter(({ concept }) => features.includes(concept)).map(({ places }) => places),
    ...plain.flatMap(({ stem, spelling }, at) =>
      features.includes(`.${stem}`) || features.includes(`=${spelling}`) ? [[at]] : []
    ),
  ].sort((a, b) => a[0] - b[0] || b.length - a.length);
}

function leftOver(
  situation: Situation,
  wording: Wording,
  operands: readonly Operand[],
  draft: Draft,
): string | undefined {
  const { words } = situation;
  const isCommon = (at: number) =>
    [PREPOSITIONS, ARTICLES, COURTESY, AUXILIARIES].some((set) => set.has(words[at].spelling));
  const accounted = new Set([
    ...wording.needs.split(",").flatMap((terms) =>
      placesOf(situation, terms).find((places) => !places.every(isCommon)) ?? []
    ),
    ...placesOf(situation, wording.also).flat(),
    ...valuePlaces(situation, draft),
  ]);
  const left = words.filter(({ spelling }, at) => {
    // "Monday's copy" is a version, but "a copy" is a second file, which a restore does not make.
    if (draft.plan.intent.includes("restore") && spelling === "copy" && words[at - 1]?.spelling === "a") {
      return true;
    }
    if (accounted.has(at) || operands.some(({ start, end }) => start <= at && at < end)) return false;
    if (PRONOUNS.has(spelling)) return !operands.some(({ end }) => end <= at);
    // "Share it with me" goes the other way.
    return !isCommon(at) || /^(me|us)$/.test(spelling) && /^(with|to|from)$/.test(words[at - 1]?.spelling);
  });
  const [others] = placesOf(situation, wording.unless);
  const named = left.length > 0 ? left : others?.map((at) => words[at]);
  return named &&
    `The nearest plan has no place for ${named.slice(0, 4).map(({ text }) => `"${text}"`).join(", ")}`;
}

/** The words that stand in the plan without being a known name: a new name, a role, a length of time, a size. */
function valuePlaces({ words }: Situation, { fillings }: Draft): number[] {
  const values = [...fillings].flatMap(([slot, { words }]) =>
    /^(TARGET|NAME|OFFERED|GLOB|ID|ROLE|RELEASE|ADDRESS|OTHER)$/.test(slot) ? words.map(nameIn) : []
  );
  const places = values.map((value) =>
    words.findLastIndex(({ text }) => text === value || text === `v${value}`)
  );
  const shortest = (fits: (some: typeof words) => boolean) => {
    for (const length of [1, 2, 3]) {
      const start = words.findIndex((_, at) => fits(words.slice(at, at + length)));
      if (start >= 0) return Array.from({ length }, (_, i) => start + i);
    }
    return [];
  };
  if (fillings.has("SPAN") || fillings.has("RETENTION")) {
    places.push(...shortest((some) => spanIn(some) !== undefined));
  }
  if (fillings.has("RETENTION")) {
    places.push(...shortest((some) => SIZE.test(some.map(({ text }) => text).join(" "))));
  }
  return places;
}

function unclearName({ around }: Situation, operands: readonly Operand[]): string | undefined {
  const roots = around.volumes.flatMap(({ at }) => at);
  for (const { mention, filling } of operands) {
    if (mention.isGuess) {
      return `Nothing is named "${mention.text}" (the nearest is ${filling.words.join(" ")})`;
    }
    const rival = filling.rivals?.find((path) => !roots.includes(path));
    if (rival !== undefined) return `That could be ${filling.words.join(" ")} or ${rival}`;
  }
}

/** Each operand follows a preposition of its slot: "from docs" is no target, and "in docs" is not docs itself. */
function wrongRole(situation: Situation, wording: Wording, operands: readonly Operand[]): string | undefined {
  const { words } = situation;
  const { after = {} } = wording;
  const unclear = (start: number, end: number) =>
    `The nearest plan does not fit "${
      words.slice(Math.max(0, start), end).map(({ text }) => text).join(" ")
    }"`;
  const fits = (role: string, start: number) =>
    (after[role] ?? "-").split(" ").includes(prepositionBefore(situation, wording, start));

  for (const operand of operands) {
    const { slot, mention, start, end } = operand;
    const earlier = operands.findLast((one) => one.slot === slot && one.start < start);
    if (earlier ? !continues(situation, earlier, operand) : !fits(slot, start)) {
      return unclear(earlier?.start ?? start - 1, end);
    }
    // "Move a.txt, b.txt" lists two files, and does not put one over the other.
    const isBare = prepositionBefore(situation, wording, start) === "-";
    if (slot === "TARGET" && isBare && mention.entries) return unclear(operands[0].start, end);
    // Adding to a file does not replace it.
    const isAdding = situation.features.has(".add") && /^(TARGET|DESTINATION)$/.test(slot);
    if (isAdding && !mention.entries?.[0].isFolder) return unclear(0, end);
  }
  for (const term of Object.keys(after).filter((role) => role !== role.toUpperCase())) {
    const places = placesOf(situation, term).find(([start]) => !fits(term, start));
    if (places) return unclear(places[0] - 1, places.at(-1)! + 1);
  }
}

/** `-` if there is none, or if it ends the verb, as in "get rid of". Articles and words such as "whole" may stand between. */
function prepositionBefore(situation: Situation, { needs, also }: Wording, start: number): string {
  const verbs = needs.split(",").flatMap((terms) => placesOf(situation, terms).slice(0, 1));
  const between = placesOf(situation, also).flat().filter((at) => !verbs.flat().includes(at));
  for (let at = start - 1; at >= 0; at--) {
    const { spelling } = situation.words[at];
    if (PREPOSITIONS.has(spelling) || spelling === "and") {
      const endsVerb = verbs.some((places) => places.at(-1) === at && places.at(-2) === at - 1);
      return endsVerb && /^(of|with|for)$/.test(spelling) ? "-" : spelling;
    }
    if (!ARTICLES.has(spelling) && !between.includes(at)) break;
  }
  return "-";
}

/** A further name in one slot is the folder of the name before it, or the next of a list. "My work notes" is neither. */
function continues(
  { words }: Situation,
  earlier: Operand,
  { mention, filling, start, end }: Operand,
): boolean {
  const gap = words.slice(earlier.end, start).map(({ spelling }) => spelling).join(" ");
  if (/^(in|from|inside|under|of|on)$/.test(gap)) {
    return mention.entries?.every(({ path }) => !filling.words.includes(path)) === true;
  }
  // In "delete a.txt, b.txt I need", the second name begins another sentence.
  const next = words[end]?.spelling;
  if (mention.entries && (AUXILIARIES.has(next) && next !== "and" || next === "not")) return false;
  const { text, entries } = earlier.mention;
  return gap === "and" || gap === "" && (!entries || text.includes(".") && !entries[0].isFolder);
}

function notOrdered({ features }: Situation, { needs, unless = "" }: Wording): string | undefined {
  const has = (terms: string) =>
    terms.split(" ").filter(Boolean).some((term) => features.has(featureOf(term)));
  if (features.has("^?")) return "That is a question";
  if (!needs.split(",").every(has) || has(unless)) return "That does not say the action of the nearest plan";
}
