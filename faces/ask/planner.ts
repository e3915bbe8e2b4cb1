import { NineError, type Tree } from "../../9p/mod.ts";
import type { Choice } from "./choices.ts";
import { type Draft, Drafter } from "./draft.ts";
import { doubtAbout } from "./harm/doubt.ts";
import { extentOf } from "./harm/extent.ts";
import { canHarm } from "./harm/wordings.ts";
import { INTENTS } from "./intents/catalogue.ts";
import type { Intent } from "./intents/intent.ts";
import { wordsOf } from "./language/words.ts";
import { hasForeignWord, manualScores, placeInManual } from "./manual.ts";
import { type FindLocal, type Mention, mentionsIn } from "./names/mentions.ts";
import { goneEntries, isThere, withEarlier } from "./names/past.ts";
import { type Surroundings, survey } from "./names/surroundings.ts";
import { type Answer, type Plan, REQUEST_LENGTH_MAX } from "./plan.ts";
import { isSweeping, NOT_UNDERSTOOD, questionFor } from "./questions.ts";
import { cosine, cueScore, likeness, vectorOf } from "./ranking.ts";
import { type Reading, readingOf, sentenceOf, traitsOf } from "./reading.ts";
import type { Situation } from "./slots/slot.ts";
import { withoutTypos } from "./vocabulary.ts";

export interface PlanOptions {
  /** With the asker's rights. Absent while the node does not run. */
  readonly tree?: Tree;
  /** By default they are read from the tree. */
  readonly around?: Surroundings;
  readonly now?: Date;
  /** By default no path of the machine is looked at. */
  readonly findLocal?: FindLocal;
  /** Given to each command as `--home`. */
  readonly home?: string;
  readonly choices?: readonly Choice[];
  readonly models?: readonly Model[];
}

/** Adds to the scores of intents, by their names. It has no say in operands. */
export type Model = (request: string, sentence: string) => Promise<ReadonlyMap<string, number>>;

interface Candidate extends Draft {
  readonly intent: Intent;
  /** From the words alone. */
  readonly evidence: number;
  readonly score: number;
}

const PLANS_MAX = 3;
const LIKENESS_WEIGHT = 3.5;
/** Enough to bring any plan that was shown to the front. */
const CHOICE_WEIGHT = 7.5;
/** A choice counts for requests that are at least so alike. */
const CHOICE_LIKENESS_MIN = 0.6;
const REPEAT_COST = 2.5;
const OPEN_SLOT_COST = 0.3;
const UNUSED_NAME_COST = 1;
/** A question is seldom an order. */
const CHANGE_FOR_QUESTION_COST = 0.8;
/** Less evidence than this for the best plan means that the request is about something else. */
const EVIDENCE_MIN = { usually: 2.1, foreignOrHarmful: 3.5 };
/** A plan that is so far behind the best one is not shown. */
const LEAD_MAX = 7;

/** Understands a request, and returns up to three plans or a question. It only reads. `traits` are for remembering a choice. */
export async function planRequest(
  request: string,
  options: PlanOptions,
): Promise<{ answer: Answer; traits: string[] }> {
  if (request.length > REQUEST_LENGTH_MAX) {
    throw new NineError(
      "E2BIG",
      `The request has ${request.length} characters, and ${REQUEST_LENGTH_MAX} are allowed: shorten it`,
    );
  }
  if (/[^\P{Cc}\s]/u.test(request)) {
    throw new NineError("EINVAL", "The request has control characters: remove them");
  }
  const { answer, traits } = await plansFor(request, options);
  return { answer: { ...answer, ...placeInManual(request, answer.plans.length > 0) }, traits };
}

async function plansFor(request: string, options: PlanOptions): ReturnType<typeof planRequest> {
  const situation = await situationOf(request, options);
  const traits = traitsOf(situation);
  if (traits.length === 0) return { answer: { request, question: NOT_UNDERSTOOD, plans: [] }, traits };
  const drafter = new Drafter(situation, options.home);
  const questionOf = ({ intent, plan }: Candidate) => questionFor(request, situation, intent, plan);
  const candidates = candidatesOf(drafter);
  // The words alone are judged first, so that no model or earlier choice can talk a request past the rules.
  const refusal = questionOf(rank(candidates, [])[0]);
  if (refusal !== undefined) return { answer: { request, question: refusal, plans: [] }, traits };

  const extras = await Promise.all(
    (options.models ?? []).map((model) => model(request, sentenceOf(situation))),
  );
  const ranked = rank(candidates, [...extras, choiceScores(traits, options.choices ?? [])]);
  const [best] = ranked;
  const question = questionOf(best) ??
    (isUnderstood(situation, best, extras.some(({ size }) => size > 0)) ? undefined : NOT_UNDERSTOOD);
  if (question !== undefined) return { answer: { request, question, plans: [] }, traits };
  const doubtOf = (one: Candidate) => doubtAbout(situation, one.intent, one);
  let shown = varied(ranked).filter((one) =>
    (one === best || isWorthShowing(situation, one, best)) && !doubtOf(one)
  )
    .filter((one, i, all) => all.findIndex(({ plan }) => plan.command === one.plan.command) === i);
  if (shown[0] !== best) {
    // A weaker guess is no answer. Only a plan that accounts for every word takes the best one's place, or a report for a question.
    shown = shown.filter((one) =>
      one.plan.missing.length === 0 && !questionOf(one) &&
      (situation.features.has("^?") ? !one.plan.changes : canHarm(one.intent))
    );
    if (shown.length === 0) return { answer: { request, question: doubtOf(best), plans: [] }, traits };
  }
  const plans = await Promise.all(
    shown.slice(0, PLANS_MAX).map((one) => checked(one, situation, options.tree)),
  );
  return { answer: { request, plans }, traits };
}

async function situationOf(
  request: string,
  { tree, now = new Date(), ...options }: PlanOptions,
): Promise<Situation> {
  const findLocal = options.findLocal ?? ((path) => ({ path: path.replace(/^-/, "./-") }));
  const words = withoutTypos(wordsOf(request));
  let around = options.around ?? await survey(tree);
  let mentions = mentionsIn(words, around, now, findLocal);
  const { features } = readingOf(words, mentions);
  if (
    tree &&
    ["restore", "lost", "undo", "history", "purge", "@time", "@snapshot"].some((one) => features.has(one))
  ) {
    const unknown = mentions.filter(({ isUnknown }) => isUnknown).map(({ text }) => text).slice(0, 2);
    if (unknown.length > 0 || features.get("@path") !== 1) {
      around = { ...around, entries: [...around.entries, ...await goneEntries(tree, around, unknown)] };
      mentions = mentionsIn(words, around, now, findLocal);
    }
    mentions = await Promise.all(mentions.map(async (mention): Promise<Mention> => {
      const [first, ...others] = mention.entries ?? [];
      return first
        ? { ...mention, entries: [await withEarlier(tree, around, first, now), ...others] }
        : mention;
    }));
  }
  return { ...readingOf(words, mentions), around, now, findLocal };
}

function candidatesOf(drafter: Drafter): Candidate[] {
  const { situation } = drafter;
  const vector = vectorOf(traitsOf(situation));
  const manual = manualScores(situation);
  return INTENTS.flatMap((intent) => {
    const draft = drafter.draft(intent);
    if (draft === undefined) return [];
    const evidence = cueScore(intent, situation) + LIKENESS_WEIGHT * likeness(intent, vector) +
      (manual.get(draft.plan.argv[0]) ?? 0);
    const cost = OPEN_SLOT_COST * draft.plan.missing.length + UNUSED_NAME_COST * draft.unused.length +
      (draft.plan.changes && situation.features.has("asks") ? CHANGE_FOR_QUESTION_COST : 0);
    return {
      ...draft,
      intent,
      evidence,
      score: evidence - cost,
    };
  });
}

function rank(candidates: readonly Candidate[], extras: readonly ReadonlyMap<string, number>[]): Candidate[] {
  return candidates.map((one) => {
    const extra = extras.reduce((sum, scores) => sum + (scores.get(one.plan.intent) ?? 0), 0);
    return { ...one, evidence: one.evidence + extra, score: one.score + extra };
  }).sort((a, b) => b.score - a.score);
}

/** Keeps the first in its place. Three forms of one command would be only one guess. */
function varied(ranked: readonly Candidate[]): Candidate[] {
  const scores = new Map(ranked.map((one, at) => [
    one,
    one.score -
    REPEAT_COST * ranked.slice(0, at).filter(({ plan }) => plan.argv[0] === one.plan.argv[0]).length,
  ]));
  return [ranked[0], ...ranked.slice(1).sort((a, b) => scores.get(b)! - scores.get(a)!)];
}

/** A model knows words that the manual lacks. */
function isUnderstood(reading: Reading, { evidence, intent, plan }: Candidate, hasModel: boolean): boolean {
  return reading.mentions.some(({ isWeak, isGuess, time }) => !isWeak && !isGuess && !time) ||
    evidence >=
      EVIDENCE_MIN[
        !hasModel && hasForeignWord(reading) || canHarmAtOnce(intent, plan) ? "foreignOrHarmful" : "usually"
      ];
}

function choiceScores(traits: readonly string[], choices: readonly Choice[]): Map<string, number> {
  const vector = vectorOf(traits);
  const scores = new Map<string, number>();
  for (const choice of choices) {
    const share = (cosine(vector, vectorOf(choice.traits)) - CHOICE_LIKENESS_MIN) / (1 - CHOICE_LIKENESS_MIN);
    scores.set(choice.intent, Math.max(scores.get(choice.intent) ?? 0, share * CHOICE_WEIGHT));
  }
  return scores;
}

/** Beside the best plan, none that can do harm is offered on likeness alone. */
function isWorthShowing(
  reading: Reading,
  { intent, plan, score }: Candidate,
  best: Candidate,
): boolean {
  return score > 0 && score > best.score - LEAD_MAX && !isSweeping(reading, intent, plan) &&
    (!canHarmAtOnce(intent, plan) || cueScore(intent, reading) > 0);
}

function canHarmAtOnce(intent: Intent, plan: Plan): boolean {
  return canHarm(intent) && plan.missing.length === 0;
}

async function checked(candidate: Candidate, situation: Situation, tree: Tree | undefined): Promise<Plan> {
  const { intent, plan, expects, unused } = candidate;
  const notes = [...plan.notes];
  if (canHarmAtOnce(intent, plan)) notes.push(...await extentOf(candidate, situation, tree));
  for (const { path, otherwise } of expects) if (tree && !await isThere(tree, path)) notes.push(otherwise);
  if (plan.changes && plan.missing.length === 0 && unused.length > 0) {
    notes.push(`This leaves out ${unused.map(({ text }) => `"${text}"`).join(" and ")}.`);
  }
  return { ...plan, notes };
}
