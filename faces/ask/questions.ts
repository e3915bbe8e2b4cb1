/** Requests that are asked back. Similarity cannot refuse: "do not restore it" is as near to a restore as any request. */
import { canHarm } from "./harm/wordings.ts";
import type { Intent } from "./intents/intent.ts";
import { FILLERS, type Word } from "./language/words.ts";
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
  /\b(do not (know|understand|remember|recall|see|think|have|care|mind|get|trust|like|recognize|use|seem|work|need (?!to|you)|want)|(if|whether) .*or not)/g;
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
const ACTIONS =
  /^(make|remove|restore|undo|copy|move|upload|download|stop|shutdown|start|restart|pause|resume|share|subscribe|sync|allow|revoke|invite|mount|purge|update|apply|encrypt)$/;
const EXCEPTION =
  /\b(except|but not|other than|apart from|excluding|besides|(all|everything|anything) but)\b/;
const CONDITION = /\b(unless|only if|tomorrow|next (week|month|year)|every (day|night|hour|week|morning))\b/;
const EVERYTHING =
  /\b(everything|anything|the lot|(all|every|each)( of)?( my| the| our)? (files?|folders?|data|volumes?|stuff|of it))\b/;
const ALL_HISTORY = /\b(all|every|entire|whole)( of)?( the| my)? (history|versions?)\b/;
const MANY = /\b(all|every|each|everything|everyone|everybody|anything|whatever|any (?!more|longer))/;
/** "All versions of plan.md" is about one file. */
const OF_ONE =
  /\b(all|every|each|any)( of)?( the| its| my)?( old| older| past| previous| earlier)? (versions?|traces?|history|copy|copies|revisions?|records?|changes|edits|access)\b|\b(and|with) (all|everything)\b.*|\bat all\b|\bon (all|every) \w+/g;
const SOME_ACTION =
  /^(please |just |can you |could you )*(do (something|anything)|make it (work|better|faster|nice)|(do|fix|handle|solve|sort|clean|tidy|change|improve|deal with|take care of|help me with) (it|this|that|them|(the |my |some )?(stuff|things?|files))( up| out| please| for me| now)*$)/;
const POINTING =
  /\b(it|that|this|them|those|these|stuff|things?|something|whatever|somewhere|someone|somebody|usual|ones?|some)\b/;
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
  if (isProhibition(reading, plan)) return NEGATED;
  if (plan.changes && EXCEPTION.test(text)) return EXCEPTED;
  if (
    plan.changes && CONDITION.test(text) && !plan.argv.includes("--expires") && !HARMLESS.test(intent.run)
  ) return CONDITIONAL;
  if (isSweeping(reading, intent, plan)) return SWEEPING;
  if (isVague(reading, intent, plan)) return VAGUE;
}

export function isSweeping(reading: Reading, { destroys, run }: Intent, plan: Plan): boolean {
  if (
    plan.changes && reading.features.has("remove") && ALL_HISTORY.test(textOf(reading)) &&
    !reading.features.has("@path")
  ) return true;
  // One folder goes back as a whole, and a snapshot comes first.
  if (run.startsWith("snapshot restore") && / in NAME/.test(textOf(reading)) && plan.missing.length === 0) {
    return false;
  }
  if (run === "undo" && EVERYTHING.test(textOf(reading))) return true;
  if (!plan.changes || HARMLESS.test(run) && !reading.features.has("remove")) return false;
  const hasObject = reading.mentions.some((one) => !one.isWeak && one.time === undefined);
  const text = hasObject ? textOf(reading).replace(OF_ONE, "") : textOf(reading);
  if (
    EVERYTHING.test(text) &&
    (destroys || !hasObject || reading.features.has("remove") || /^(share|mesh allow)/.test(run))
  ) return true;
  if (!destroys && !/\b(rm|revoke|unshare|unsubscribe|resolve)\b/.test(run)) return false;
  return MANY.test(text) || /^(please )?(empty|clear)\b/.test(text) && run.startsWith("rm") ||
    !hasObject && /\b(whole|entire)\b/.test(text) ||
    reading.words.some(({ text }) => text.includes("*")) ||
    // The root of the tree or of a volume.
    /^(rm|mv|volume purge)\b/.test(run) &&
      plan.paths.slice(0, run.startsWith("mv") ? -1 : undefined).some(isRoot);
}

function isProhibition(reading: Reading, { changes }: Plan): boolean {
  const text = textOf(reading);
  // "I do not want to share it any more" asks to stop.
  if (/\b(not|no longer)\b.* any (more|longer)\b/.test(text)) return false;
  if (PROHIBITION.test(text.replace(NO_PROHIBITION, ""))) return true;
  const { plain, phrases } = reading;
  // An action soon after a "not" that belongs to no phrase: "I would prefer that you did not delete it".
  return changes &&
    plain.some(({ spelling }, at) =>
      /^(not|never)$/.test(spelling) &&
      !phrases.some(({ concept, places }) => places.includes(at) && concept !== "unwanted") &&
      phrases.some(({ concept, places: [first] }) =>
        ACTIONS.test(concept) && first > at && isNear(plain.slice(at + 1, first))
      )
    );
}

function isNear(between: readonly Word[]): boolean {
  return between.every(({ stem }) =>
    FILLERS.has(stem) || /^(ask|asked|told|said|ever|going|try|wish|intend)$/.test(stem)
  );
}

function isVague(reading: Reading, intent: Intent, plan: Plan): boolean {
  const { destroys, run } = intent;
  const { features, mentions, phrases } = reading;
  const isPointing = POINTING.test(textOf(reading));
  // An unknown word may be the name of a file, unless the object is "it".
  const mayName = features.has("@other") && !(isPointing && /^(rm|mv|volume purge)/.test(run));
  const hasName = mentions.some((one) => !one.isWeak) || mayName || features.has("@quoted");
  if (!hasName && SOME_ACTION.test(textOf(reading))) return true;
  if (!hasName && isPointing && /^(get|cat|cp|put)\b/.test(run)) return true;
  if (!hasName && destroys && isPointing && !/^(mesh|snapshot|volume rm|server)/.test(run)) return true;
  if (reading.words.length === 1 && plan.changes && plan.missing.length > 0 && run.startsWith("share")) {
    return true;
  }
  if (hasName || /^how (do|can|would|to)\b/.test(textOf(reading))) return false;
  if (destroys && plan.missing.length > 0 && !features.has("@path")) {
    // "My laptop was stolen" is clear enough to show the command.
    return !/^(mesh|snapshot rm|volume rm|server)/.test(run);
  }
  if (!canHarm(intent) && plan.missing.length === 0) return false;
  const concepts = new Set(phrases.map(({ places }) => places[0]));
  return run !== "undo" && concepts.size <= 1 &&
    (POINTING.test(textOf(reading)) || !plan.missing.includes("NAME") && destroys === true);
}

function isRoot(path: string): boolean {
  return /^\/(data|vol(\/[^/]+)?)?$/.test(path);
}

function textOf({ plain }: Reading): string {
  return plain.map(({ spelling }) => spelling || "NAME").join(" ");
}
