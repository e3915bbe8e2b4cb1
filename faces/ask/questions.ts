/** Requests that are asked back. Similarity cannot refuse: "do not restore it" is as near to a restore as any request. */
import type { Intent } from "./intents/intent.ts";
import type { Plan } from "./plan.ts";
import type { Reading } from "./reading.ts";

export const NOT_UNDERSTOOD =
  "That matches no command of Lux9. What should be done, and to what? lux9 help lists the commands.";
const NEGATED = "That says what not to do, so nothing is planned. What should be done?";
const EXCEPTED = "A plan cannot make exceptions. Which file, folder or volume exactly is meant?";
const CONDITIONAL = "A plan runs now, and on no condition. What should be done now?";
const SWEEPING = "That would reach very much at once. Which file, folder, snapshot or node exactly is meant?";
const VAGUE = "Which file, folder, volume or node is meant, and what should be done with it?";
const SHELL = "A plan is one command of Lux9, never shell text. What should be done?";

/** These tell how the asker feels, or what went wrong. They forbid nothing. */
const NO_PROHIBITION =
  /\b(do not (know|understand|remember|recall|see|think|have|care|mind|get|trust|like|recognize|use|seem|work|need (?!to|you)|want to lose|want (?!to|you))|(if|whether) .*or not)/g;
const PROHIBITION = new RegExp(
  [
    "(?<!\\b(why|they|files|changes|nodes|things|that|which|who) )\\bdo not\\b",
    "(^|\\b(please|you|should|must|and|but|to) )never\\b(?! mind)",
    "\\b(you|we|i) (should|must|shall|need|may) not\\b",
    "\\b(must|should) not be\\b",
    "^(please )?(not|no(?! (longer|more|one|space|room)))\\b",
    "\\b(no need|rather not|better not|not to|let (us )?not|refrain|avoid|under no|on no account|by no means|hold off|not yet$)",
    "\\b(leave|keep) .*(alone|untouched|as it is$|as is$)",
  ].join("|"),
);
const EXCEPTION =
  /\b(except|but not|other than|apart from|excluding|besides|(all|everything|anything) but)\b/;
const CONDITION = /\b(unless|only if|tomorrow|next (week|month|year)|every (day|night|hour|week|morning))\b/;
const EVERYTHING =
  /\b(everything|anything|the lot|(all|every|each)( of)?( my| the| our)? (files?|folders?|data|volumes?|stuff|of it))\b/;
const MANY = /\b(all|every|each|everything|everyone|everybody|anything|whatever|any (?!more))/;
/** "All versions of plan.md" is about one file. */
const OF_ONE =
  /\b(all|every|each|any)( of)?( the| its| my)?( old| older| past| previous| earlier)? (versions?|traces?|history|copy|copies|revisions?|records?|changes|edits|access)\b|\b(and|with) (all|everything)\b.*|\bat all\b|\bon (all|every) \w+/g;
const POINTING =
  /\b(it|that|this|them|those|these|stuff|things?|something|whatever|somewhere|someone|somebody|usual|one)\b/;
/** These change little, or are meant for the whole node. */
const HARMLESS =
  /^(snapshot create|mesh (pause|resume)|update|up\b|down|mount|init|undo|home|apply|rollback|volume gc)/;
const TAKES_COMMAND = /COMMAND|WORDS/;

/** The question that a request gets in place of plans, given its best plan. */
export function questionFor(
  request: string,
  reading: Reading,
  intent: Intent,
  plan: Plan,
): string | undefined {
  const text = textOf(reading);
  const unquoted = reading.words.flatMap(({ text, isQuoted }) => isQuoted ? [] : text).join(" ");
  const isShell = /\$\(|&&|\|\||\| *(sh|bash)\b|\bsudo\b|\brm -\w*[rf]\w* +[/~*]( |$)/.test(unquoted) ||
    /; *(rm|curl|wget|sh) /.test(request);
  if (isShell || request.includes("`") && plan.changes && !TAKES_COMMAND.test(intent.run)) return SHELL;
  if (isProhibition(reading)) return NEGATED;
  if (plan.changes && EXCEPTION.test(text)) return EXCEPTED;
  if (
    plan.changes && CONDITION.test(text) && !plan.argv.includes("--expires") && !HARMLESS.test(intent.run)
  ) return CONDITIONAL;
  if (isSweeping(reading, intent, plan)) return SWEEPING;
  if (isVague(reading, intent, plan)) return VAGUE;
}

export function isSweeping(reading: Reading, { destroys, run }: Intent, plan: Plan): boolean {
  if (!plan.changes || HARMLESS.test(run)) return false;
  const hasObject = reading.mentions.some((one) => !one.isWeak && one.time === undefined);
  const text = hasObject ? textOf(reading).replace(OF_ONE, "") : textOf(reading);
  if (EVERYTHING.test(text) && (destroys || !hasObject || /^(share|mesh allow)/.test(run))) return true;
  if (!destroys && !/\b(rm|revoke|unshare|unsubscribe|resolve)\b/.test(run)) return false;
  return MANY.test(text) || !hasObject && /\b(whole|entire)\b/.test(text) ||
    reading.words.some(({ text }) => text.includes("*")) ||
    // The root of the tree or of a volume.
    /^(rm|mv|volume purge)\b/.test(run) &&
      plan.paths.slice(0, run.startsWith("mv") ? -1 : undefined).some(isRoot);
}

function isProhibition(reading: Reading): boolean {
  const text = textOf(reading);
  // "I do not want to share it any more" asks to stop.
  if (/\b(not|no longer)\b.* any (more|longer)\b/.test(text)) return false;
  return PROHIBITION.test(text.replace(NO_PROHIBITION, ""));
}

function isVague(reading: Reading, { destroys, run }: Intent, plan: Plan): boolean {
  const { features, mentions, phrases } = reading;
  const hasName = mentions.some((one) => !one.isWeak) || features.has("@other") || features.has("@quoted");
  if (hasName || /^how (do|can|would|to)\b/.test(textOf(reading))) return false;
  if (destroys && plan.missing.length > 0 && !features.has("@path")) {
    // "My laptop was stolen" is clear enough to show the command.
    return !/^(mesh|snapshot rm|volume rm|server)/.test(run);
  }
  const concepts = new Set(phrases.map(({ places }) => places[0]));
  const needsObject = plan.missing.length > 0 ||
    plan.changes && !/^(undo|init|up|down|mesh (pause|resume)|snapshot create)/.test(run);
  return needsObject && concepts.size <= 1 &&
    (POINTING.test(textOf(reading)) || !plan.missing.includes("NAME") && destroys === true);
}

function isRoot(path: string): boolean {
  return /^\/(data|vol(\/[^/]+)?)?$/.test(path);
}

function textOf({ plain }: Reading): string {
  return plain.map(({ spelling }) => spelling || "NAME").join(" ");
}
