import { INTENTS } from "./intents/catalogue.ts";
import { commandOf, examplesOf, type Intent } from "./intents/intent.ts";
import { wordsOf } from "./language/words.ts";
import type { Mention } from "./names/mentions.ts";
import { featureOf, type Reading, readingOf, traitsOf } from "./reading.ts";

/** A term of a cue: any of its features, or none of them. */
interface Term {
  readonly features: readonly string[];
  readonly isAbsent: boolean;
}

/** Of length 1. */
type Vector = ReadonlyMap<string, number>;

/** Names and question words are in many requests, so they say less than a keyword. */
const LIGHT_WEIGHT = 0.5;
const SIGN_WEIGHT = 0.5;
const SECOND_CUE_WEIGHT = 0.15;

const EXAMPLE_NAMES: Readonly<Record<string, Partial<Mention>>> = {
  FILE: { entries: [{ path: "/file", isFolder: false }] },
  FOLDER: { entries: [{ path: "/folder", isFolder: true }] },
  LOCAL: { local: { path: "/local" } },
  VOLUME: { volume: "volume" },
  NODE: { node: "node" },
  SERVER: { server: "server" },
  SNAPSHOT: { snapshot: "snapshot" },
  TIME: { time: new Date(0) },
};
const EXAMPLE_VALUES: Readonly<Record<string, string>> = {
  SPAN: "30 days",
  SIZE: "5GB",
  NUMBER: "8080",
  ADDRESS: "host:564",
};

/** The examples of each intent, read as a request is. */
export const EXAMPLES: ReadonlyMap<Intent, readonly Reading[]> = new Map(
  INTENTS.map((intent) => [intent, [...examplesOf(intent), commandOf(intent)].map(readExample)]),
);

const CUES = new Map(
  INTENTS.map((intent) => [intent, [...intent.cues.split(","), ownWordsOf(intent)].map(parseCue)]),
);
const INTENTS_WITH = Map.groupBy(
  [...EXAMPLES.values()].flatMap((all) => [...new Set(all.flatMap(traitsOf))]),
  String,
);
const VECTORS = new Map([...EXAMPLES].map(([intent, readings]) => {
  const each = readings.map((reading) => vectorOf(traitsOf(reading)));
  return [intent, { each, mean: vectorOf(readings.flatMap(traitsOf)) }];
}));

/** How well the keywords of an intent fit: 0 for none, about 1 for a single word, 3 for a verb with its object. */
export function cueScore(intent: Intent, { features }: Reading): number {
  const [best = 0, second = 0] = CUES.get(intent)!.map(({ terms, bonus }) => {
    let sum = bonus;
    for (const term of terms) {
      const weight = Math.max(...term.features.map((one) => (features.get(one) ?? 0) * weightOf(one)));
      if (term.isAbsent ? term.features.some((one) => (features.get(one) ?? 0) >= 1) : weight === 0) return 0;
      if (!term.isAbsent) sum += weight;
    }
    return sum;
  }).sort((a, b) => b - a);
  return best + SECOND_CUE_WEIGHT * second;
}

/** How much a request is like the examples of an intent, from 0 to 1: half the nearest one, half their mean. */
export function likeness(intent: Intent, request: Vector): number {
  const { each, mean } = VECTORS.get(intent)!;
  return (Math.max(...each.map((example) => cosine(request, example))) + cosine(request, mean)) / 2;
}

/** TF-IDF, with the intents as documents. */
export function vectorOf(traits: readonly string[]): Vector {
  const weights = [...Map.groupBy(traits, String)].map(([trait, { length }]) => {
    const rarity = Math.log(INTENTS.length / (INTENTS_WITH.get(trait)?.length ?? 4));
    return [trait, Math.sqrt(length) * rarity] as const;
  });
  const length = Math.hypot(...weights.map(([, weight]) => weight));
  return new Map(weights.map(([trait, weight]) => [trait, weight / length]));
}

export function cosine(a: Vector, b: Vector): number {
  let sum = 0;
  for (const [trait, weight] of a) sum += weight * (b.get(trait) ?? 0);
  return sum;
}

function weightOf(feature: string): number {
  return feature.startsWith("@") || feature === "asks" ? LIGHT_WEIGHT : 1;
}

/** The cue for somebody who types the command itself. */
function ownWordsOf(intent: Intent): string {
  const [first, ...rest] = commandOf(intent).split(" ");
  return [`^${first}`, ...rest.map((word) => `=${word}`), ...rest.length > 0 ? ["+"] : []].join(" ");
}

function parseCue(cue: string): { terms: Term[]; bonus: number } {
  const parts = cue.trim().split(/\s+/);
  const signs = /^[+-]+$/.test(parts.at(-1)!) ? parts.pop()! : "";
  return {
    terms: parts.map((part) => ({
      isAbsent: part[0] === "!",
      features: part.replace("!", "").split("|").map(featureOf),
    })),
    bonus: signs.length * (signs[0] === "-" ? -SIGN_WEIGHT : SIGN_WEIGHT),
  };
}

function readExample(example: string): Reading {
  const words = wordsOf(example.replace(/[A-Z]{4,}/g, (name) => EXAMPLE_VALUES[name] ?? name));
  const mentions = words.flatMap(({ text }, start) =>
    Object.hasOwn(EXAMPLE_NAMES, text) ? { start, end: start + 1, text, ...EXAMPLE_NAMES[text] } : []
  );
  return readingOf(words, mentions);
}
