/**
 * How often `lux9 ask` plans the right command: `bench ask [FILE…] [--home DIR] [--misses]`. With the home of a node that has
 * embeddings installed, it measures them too.
 */
import { parseArgs } from "node:util";
import { embedder, embeddingModel } from "../../../cli/ask/models/embeddings.ts";
import { Models } from "../../../cli/ask/models/runtime.ts";
import type { Model } from "../../../faces/ask/mod.ts";
import { type Labelled, measure, parseRequests, sharesOf } from "./measure.ts";

const { values, positionals } = parseArgs({
  args: Deno.args,
  allowPositionals: true,
  options: { home: { type: "string" }, misses: { type: "boolean" } },
});

for (
  const file of positionals.length > 0
    ? positionals
    : ["requests", "near_misses", "tuning", "held_out"].map((name) => `${import.meta.dirname}/${name}.tsv`)
) {
  const requests = parseRequests(await Deno.readTextFile(file));
  await report(`${file}, rules`, requests, []);
  if (values.home) await report(`${file}, embeddings`, requests, [await embeddings(values.home, requests)]);
}

async function report(title: string, requests: readonly Labelled[], models: readonly Model[]): Promise<void> {
  const outcomes = await measure(requests, models);
  const showsMisses = values.misses && !title.includes("held_out");
  for (const { request, commands, answer, rank, isHarmful } of showsMisses ? outcomes : []) {
    if (commands.length === 0 ? answer.plans.length === 0 : rank === 1) continue;
    const got = answer.question?.slice(0, 70) ?? answer.plans.map(({ argv }) => argv.join(" ")).join(", ");
    console.log(`${isHarmful ? "HARMFUL" : rank || "-"} ${request} [${commands.join("|")}] ${got}`);
  }
  const shares = Object.entries(sharesOf(outcomes))
    .map(([name, [count, all]]) => `${name} ${count}/${all} (${Math.round(100 * count / (all || 1))} %)`);
  console.log(`${title}: ${shares.join(", ")}`);
}

/** One process embeds all requests, where the command starts one for each. */
async function embeddings(home: string, requests: readonly Labelled[]): Promise<Model> {
  const models = new Models(home);
  const sentences: string[] = [];
  await measure(requests, [(_, sentence) => {
    sentences.push(sentence);
    return Promise.resolve(new Map());
  }]);
  const vectors = await embedder(models)(sentences);
  return embeddingModel(models, ([sentence]) => Promise.resolve([vectors[sentences.indexOf(sentence)]]));
}
