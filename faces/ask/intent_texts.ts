import { INTENTS } from "./intents/catalogue.ts";
import { examplesOf, nameOf } from "./intents/intent.ts";
import { EXAMPLES } from "./ranking.ts";
import { sentenceOf } from "./reading.ts";

/** The intents as a model gets them: the name, what the command does, and the examples as plain sentences. */
export function describeIntents(): { name: string; says: string; sentences: string[] }[] {
  return [...EXAMPLES].map(([intent, readings]) => ({
    name: nameOf(intent),
    says: intent.says.replace(/[[\]]/g, ""),
    sentences: readings.map(sentenceOf),
  }));
}

/** The summaries, examples and cues of a command's intents, without slots and excluded words. */
export function intentWords(command: string): string[] {
  return INTENTS.filter(({ run }) => run.split(" ")[0] === command)
    .flatMap((intent) => [intent.says, intent.cues, ...examplesOf(intent)])
    .map((text) => text.replace(/[A-Z]{4,}|[!@]\S+/g, ""));
}
