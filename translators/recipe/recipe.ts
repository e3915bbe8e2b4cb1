import { z } from "zod";
import { checkedYaml } from "../../lib/yaml/mod.ts";
import { NineError } from "../../os/mod.ts";
import { parsePipeline, type Stage, STAGES_MAX } from "../pipeline/mod.ts";

/** The longest text of a recipe. It is parsed on the main isolate, where what is wrong with it takes 0.1 s. */
export const RECIPE_BYTES_MAX = 32 * 1024;
const SOURCES_MAX = 1000;

const path = z.string().min(1).max(4096);
const withName = z.strictObject({
  name: z.string().max(64),
  with: z.record(z.string().max(64), z.union([z.string().max(4096), z.number(), z.boolean()])).default({}),
});
const pipe = z.union([
  z.string().max(65536),
  z.array(z.union([z.string().max(65536), withName])).min(1).max(STAGES_MAX),
]);

const schema = z.strictObject({
  from: z.union([path, z.array(path).min(1).max(SOURCES_MAX)]).optional(),
  each: path.regex(/[*?[]/, "must be a glob, as photos/**/*.jpg")
    .refine(
      (glob) => !glob.slice(glob.search(/[*?]/)).split("/").includes(".."),
      "must not have .. after a wildcard",
    ).optional(),
  text: z.string().max(RECIPE_BYTES_MAX).optional(),
  pipe,
}).refine(({ from, each, text }) => [from, each, text].filter((one) => one !== undefined).length === 1, {
  error: "must have from (a path, a list of paths, or a glob) or text or each (a glob), and only one of them",
});

/** How a file is made from others. */
export interface Recipe {
  /** Paths and globs, in order; relative ones start at the recipe's folder. Undefined with `text` or `each`. */
  readonly from: readonly string[] | undefined;
  readonly text: string | undefined;
  /** A glob: the output is a directory, with one file for each match. */
  readonly each?: string;
  readonly stages: readonly Stage[];
}

/** Reads the text of a recipe; EINVAL with file, line and column of each thing that is wrong. */
export function parseRecipe(source: string | Uint8Array, file: string): Recipe {
  const { value, place } = checkedYaml(schema, source, file, RECIPE_BYTES_MAX);
  const { from, each, text } = value;
  const written = typeof value.pipe === "string" ? [value.pipe] : value.pipe;
  const stages = written.flatMap((one, i) => {
    const where = place(typeof value.pipe === "string" ? ["pipe"] : ["pipe", i]);
    try {
      return typeof one === "string" ? parsePipeline(one) : [stageOf(one)];
    } catch (thrown) {
      throw new NineError("EINVAL", `${where}: ${(thrown as Error).message}`);
    }
  });
  if (stages.length > STAGES_MAX) {
    throw new NineError("EINVAL", `${place(["pipe"])}: ${stages.length} stages; the limit is ${STAGES_MAX}`);
  }
  return { from: typeof from === "string" ? [from] : from, text, ...each !== undefined && { each }, stages };
}

function stageOf({ name, with: given }: z.infer<typeof withName>): Stage {
  // Through the same door as a path's, so that one place knows what a name is.
  const [{ name: checked }] = parsePipeline(name);
  return { name: checked, args: Object.entries(given).map(([key, value]) => `${key}=${value}`) };
}
