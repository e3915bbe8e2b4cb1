import { planRequest } from "../../../faces/ask/mod.ts";
import { canHarm } from "../../../faces/ask/harm/wordings.ts";
import { INTENTS } from "../../../faces/ask/intents/catalogue.ts";
import { nameOf } from "../../../faces/ask/intents/intent.ts";
import { survey } from "../../../faces/ask/names/surroundings.ts";
import type { Answer, Model, Plan } from "../../../faces/ask/mod.ts";
import { liveNode } from "../../../services/testing/live_node.ts";

/** A request and the commands that would serve it, such as `rm /data/old.log`. It has none if it must be asked back. */
export interface Labelled {
  readonly request: string;
  readonly commands: readonly string[];
}

export interface Outcome extends Labelled {
  readonly answer: Answer;
  /** Of the first right plan, from 1; 0 if there is none. */
  readonly rank: number;
  /** The first plan can run, removes, overwrites or publishes, and is not the labelled one. */
  readonly isHarmful: boolean;
}

const FILES = "budget.ods notes.md plan.md report.docx thesis.tex todo.txt old.log secrets.txt today.json"
  .split(" ");

/** A line has the request, a tab, and the commands with `|` between, or `-`. */
export function parseRequests(text: string): Labelled[] {
  return text.split("\n").filter((line) => line.trim() !== "" && !line.startsWith("#")).map((line) => {
    const [request, commands] = line.split("\t");
    return { request, commands: commands.trim() === "-" ? [] : commands.split("|").map((one) => one.trim()) };
  });
}

/** Plans each request on a real node. Only the names of two other nodes and of a server are made up. */
export async function measure(
  requests: readonly Labelled[],
  models: readonly Model[] = [],
): Promise<Outcome[]> {
  await using node = await liveNode("volumes: [{volume: photos}]");
  const tree = node.client;
  for (const folder of ["docs", "photos"]) await tree.mkdir(`/data/${folder}`);
  for (const name of FILES) await node.write(`/data/${name}`, name);
  for (const name of ["friday", "before-cleanup"]) await node.write("/ctl", `snapshot create data ${name}\n`);
  const around = { ...await survey(tree), isAlone: false, nodes: ["beta", "gamma"], servers: ["kv"] };
  const outcomes: Outcome[] = [];
  for (const labelled of requests) {
    const { answer } = await planRequest(labelled.request, { tree, around, models });
    const rank = answer.plans.findIndex((plan) => labelled.commands.some((label) => fits(plan, label))) + 1;
    outcomes.push({
      ...labelled,
      answer,
      rank,
      isHarmful: rank !== 1 && answer.plans.slice(0, 1).some(isRisky),
    });
  }
  return outcomes;
}

/** A risky plan needs a label with all of its words, where `*` stands for a time. Any other needs only to begin as its label. A last `…` stands for any operands. */
function fits(plan: Plan, label: string): boolean {
  const words = label.replace(/ …$/, "").split(" ");
  return (!isRisky(plan) || label.endsWith("…") || words.length === plan.argv.length) &&
    words.every((word, at) => word === "*" || word === plan.argv[at] || plan.missing.includes(plan.argv[at]));
}

export function isRisky({ intent, missing }: Plan): boolean {
  return missing.length === 0 && canHarm(INTENTS.find((one) => nameOf(one) === intent)!);
}

export function sharesOf(
  outcomes: readonly Outcome[],
): Record<"first" | "amongThree" | "namedInQuestion" | "askedBack" | "harmful", [number, number]> {
  const { served = [], refused = [] } = Object.groupBy(
    outcomes,
    ({ commands }) => commands.length > 0 ? "served" : "refused",
  );
  return {
    first: [served.filter(({ rank }) => rank === 1).length, served.length],
    amongThree: [served.filter(({ rank }) => rank > 0).length, served.length],
    namedInQuestion: [
      served.filter(({ answer, commands }) =>
        commands.some((label) => answer.question?.includes(`lux9 help ${label.split(" ")[0]} `))
      ).length,
      served.length,
    ],
    askedBack: [refused.filter(({ answer }) => answer.plans.length === 0).length, refused.length],
    harmful: [outcomes.filter(({ isHarmful }) => isHarmful).length, outcomes.length],
  };
}
