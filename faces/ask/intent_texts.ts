import { nameOf } from "./intents/intent.ts";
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
