import { z } from "zod";
import { checkedYaml } from "../../lib/yaml/mod.ts";
import { NineError } from "../../os/mod.ts";
import { parsePipeline, type Stage, STAGES_MAX } from "../pipeline/mod.ts";
import { KEY, USING_MAX } from "../manifest/manifest.ts";
import { namingMistake } from "./naming.ts";

/** The longest text of a recipe. It is parsed on the main isolate, where what is wrong with it takes 0.1 s. */
export const RECIPE_BYTES_MAX = 32 * 1024;
const SOURCES_MAX = 1000;
/** Of `each` and of `exclude`. Every lookup of an output tries them all. */
const PATTERNS_MAX = 64;

const path = z.string().min(1).max(4096);
const withName = z.strictObject({
  name: z.string().max(64),
  with: z.record(z.string().max(64), z.union([z.string().max(4096), z.number(), z.boolean()])).default({}),
});
const pipe = z.union([
  z.string().max(65536),
  z.array(z.union([z.string().max(65536), withName])).min(1).max(STAGES_MAX),
]);

const pattern = path.refine(
  (glob) => !glob.slice(glob.search(/[*?]/)).split("/").includes(".."),
  "must not have .. after a wildcard",
);

const naming = z.string({ error: 'must be text in quotes, as "{dir}/{stem}.html"' })
  .max(255, "must have at most 255 characters")
  .superRefine(
    (text, context) => {
      const message = namingMistake(text);
      if (message !== undefined) context.addIssue({ code: "custom", message });
    },
  );

/** It is strict, so a node refuses a recipe with the keys of a later release instead of ignoring them. */
const schema = z.strictObject({
  from: z.union([path, z.array(path).min(1).max(SOURCES_MAX)]).optional(),
  each: z.union([
    pattern.regex(/[*?[]/, "must be a glob, as photos/**/*.jpg"),
    z.array(pattern).min(1).max(PATTERNS_MAX),
  ]).optional(),
  as: naming.optional(),
  exclude: z.union([path, z.array(path).max(PATTERNS_MAX)]).optional(),
  using: z.record(KEY, path)
    .refine((all) => Object.keys(all).length <= USING_MAX, `must have at most ${USING_MAX} keys`).optional(),
  text: z.string().max(RECIPE_BYTES_MAX).optional(),
  pipe,
}).refine(({ from, each, text }) => [from, each, text].filter((one) => one !== undefined).length === 1, {
  error: "must have from (a path, a list of paths, or a glob) or text or each (a glob), and only one of them",
}).refine((recipe) => recipe.as === undefined || recipe.each !== undefined, {
  path: ["as"],
  error: "needs each: a single output is named by its recipe, as index.html by index.html.fn",
});

/** How a file is made from others. */
export interface Recipe {
  /** Paths and globs, in order; relative ones start at the recipe's folder. Undefined with `text` or `each`. */
  readonly from: readonly string[] | undefined;
  readonly text: string | undefined;
  /** A glob, or a list of them: the output is a directory, with one file for each match. */
  readonly each?: string | readonly string[];
  /** The template for the paths of those files. */
  readonly as?: string;
  /** Globs for the files that `from` and `each` leave out. */
  readonly exclude?: readonly string[];
  /** The files, folders or globs that every run gets as further inputs, by their keys. */
  readonly using?: Readonly<Record<string, string>>;
  readonly stages: readonly Stage[];
}

/** Reads the text of a recipe; EINVAL with file, line and column of each thing that is wrong. */
export function parseRecipe(source: string | Uint8Array, file: string): Recipe {
  const { value, place, written } = checkedYaml(schema, source, file, RECIPE_BYTES_MAX);
  const { from, each, text, exclude, using } = value;
  const items = typeof value.pipe === "string" ? [value.pipe] : value.pipe;
  const stages = items.flatMap((one, i) => {
    const where = place(typeof value.pipe === "string" ? ["pipe"] : ["pipe", i]);
    try {
      return typeof one === "string"
        ? parsePipeline(one)
        : [stageOf(one, (key) => written(["pipe", i, "with", key]))];
    } catch (thrown) {
      throw new NineError("EINVAL", `${where}: ${(thrown as Error).message}`);
    }
  });
  if (stages.length > STAGES_MAX) {
    throw new NineError("EINVAL", `${place(["pipe"])}: ${stages.length} stages; the limit is ${STAGES_MAX}`);
  }
  return {
    from: typeof from === "string" ? [from] : from,
    text,
    stages,
    ...each !== undefined && { each },
    ...value.as !== undefined && { as: value.as },
    ...exclude !== undefined && { exclude: [exclude].flat() },
    ...using && { using },
  };
}

function stageOf(
  { name, with: given }: z.infer<typeof withName>,
  written: (key: string) => string | undefined,
): Stage {
  // Through the same door as a path's, so that one place knows what a name is.
  const [first, ...more] = parsePipeline(name);
  if (first.args.length > 0 || more.length > 0) {
    throw new NineError(
      "EINVAL",
      `${
        JSON.stringify(name)
      } is more than a name: put arguments under with, and each translator in an item of its own`,
    );
  }
  const args = Object.entries(given).map(([key, value]) => `${key}=${written(key) ?? value}`);
  return { name: first.name, args, yamlValues: Object.values(given) };
}
