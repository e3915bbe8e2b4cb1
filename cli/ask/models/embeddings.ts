import { createHash } from "node:crypto";
import { describeIntents, type Model } from "../../../faces/ask/mod.ts";
import { ignoreErrno, joinPath, NineError, replaceFile } from "../../../os/mod.ts";
import type { Models } from "./runtime.ts";

const DIMENSIONS = 384;
const WEIGHT = 7.5;
/** Sentences that have nothing to do with each other are about so alike. */
const UNRELATED = 0.35;

export type Embed = (sentences: readonly string[]) => Promise<Float32Array[]>;

export function embedder(models: Models): Embed {
  return async (sentences) => {
    const bytes = await models.run("embeddings", new TextEncoder().encode(JSON.stringify(sentences)));
    const vectors = vectorsIn(bytes, sentences.length);
    if (vectors) return vectors;
    throw new NineError("EIO", `The model gave ${bytes.length} bytes for ${sentences.length} sentences`);
  };
}

/** Scores each intent by how near a request is to its examples: half to the nearest one, half to their mean. */
export async function embeddingModel(models: Models, embed: Embed = embedder(models)): Promise<Model> {
  const intents = describeIntents();
  const vectors = await exampleVectors(models, intents.flatMap(({ sentences }) => sentences));
  const known = intents.map(({ name, sentences }) => {
    const each = vectors.splice(0, sentences.length);
    const sum = each.reduce((sum, vector) => sum.map((value, i) => value + vector[i]));
    const length = Math.sqrt(dot(sum, sum));
    return { name, each, mean: sum.map((value) => value / length) };
  });
  return async (_, sentence) => {
    const [vector] = await embed([sentence]);
    return new Map(known.map(({ name, each, mean }) => {
      const likeness = (Math.max(...each.map((example) => dot(example, vector))) + dot(mean, vector)) / 2;
      return [name, WEIGHT * (likeness - UNRELATED)];
    }));
  };
}

/** They take seconds to compute, so they are kept until a release brings other examples. */
async function exampleVectors(models: Models, sentences: readonly string[]): Promise<Float32Array[]> {
  const hash = createHash("sha256").update(sentences.join("\n")).digest("hex").slice(0, 16);
  const path = joinPath(models.folderOf("embeddings"), `examples-${hash}`);
  const kept = vectorsIn(
    await ignoreErrno(["ENOENT"], Deno.readFile(path)) ?? new Uint8Array(),
    sentences.length,
  );
  if (kept) return kept;
  const vectors = await embedder(models)(sentences);
  await replaceFile(path, new Uint8Array(vectors[0].buffer));
  return vectors;
}

/** Views of one new buffer. */
function vectorsIn(bytes: Uint8Array, count: number): Float32Array[] | undefined {
  if (bytes.length !== count * DIMENSIONS * Float32Array.BYTES_PER_ELEMENT) return undefined;
  const all = new Float32Array(bytes.slice().buffer);
  return Array.from({ length: count }, (_, i) => all.subarray(i * DIMENSIONS, (i + 1) * DIMENSIONS));
}

function dot(a: Float32Array, b: Float32Array): number {
  let sum = 0;
  for (let i = 0; i < a.length; i++) sum += a[i] * b[i];
  return sum;
}
