import { z } from "zod";
import { parseDuration, parseSize } from "../../lib/amounts.ts";
import { checkedYaml } from "../../lib/yaml/mod.ts";
import { sizeSchema, timeSchema } from "./amounts.ts";
import { isLongNumber } from "./long_number.ts";
import { NAME } from "./name.ts";

const MANIFEST_CHARS_MAX = 64 * 1024;
const PARAMETERS_MAX = 64;

const MIB = 1024 * 1024;

/** The limits of a module whose manifest sets none. */
export const LIMITS_DEFAULT = {
  memory: 256 * MIB,
  /** Of the clock on the wall, ms. */
  time: 30_000,
  output: 1024 * MIB,
} as const;

/** Upper bounds for any manifest, as modules are untrusted. */
const LIMITS_MAX = { fuel: 1e15, memory: 2048 * MIB, time: 3_600_000, output: 64 * 1024 * MIB } as const;

const text = z.string().max(1000);
const value = z.union([z.string().max(4096), z.number(), z.boolean()]);

/** The name of a parameter, or of a further input. */
export const KEY = z.string().regex(/^[a-z][a-z0-9_-]{0,31}$/, "must be lower-case letters, digits, - and _");
/** How many further inputs a recipe may give. */
export const USING_MAX = 16;
/** How many files those may have together. */
export const USING_FILES_MAX = 1000;

const parameter = z.strictObject({
  name: KEY,
  type: z.enum(["string", "integer", "number", "boolean"]).default("string"),
  default: value.optional(),
  values: z.array(value).min(1).max(100).optional().describe("the allowed values"),
  plain: z.boolean().optional()
    .describe("a plain text, not code: in a pipeline it loses the quotes around it, and may contain colons"),
  secret: z.boolean().optional().describe(
    "its value never goes to another node; by default, the name decides",
  ),
  description: text.optional(),
});

const limits = z.strictObject({
  fuel: z.number().int().positive().max(LIMITS_MAX.fuel).optional()
    .describe("about as many instructions"),
  memory: sizeSchema(LIMITS_MAX.memory).optional().describe("as 64MiB"),
  time: timeSchema(LIMITS_MAX.time).optional().describe("wall-clock time, as 10s or 500ms"),
  output: sizeSchema(LIMITS_MAX.output).optional().describe("as 1GiB"),
});

const capability = z.strictObject({
  read: z.string().startsWith("/", "must be an absolute path in the tree, as /data").max(4096).describe(
    "a folder or file of the tree that the module needs to read",
  ),
});

/** The schema of `manifest.yaml`, also published as JSON Schema for editors. */
const manifestSchema = z.strictObject({
  name: z.string().regex(NAME, "must be lower-case letters, digits and -, at most 32"),
  version: z.string().min(1).max(64).default("0.0.0"),
  description: text.default(""),
  input: z.array(z.string().max(255)).max(64).default([]).describe("media types that it reads"),
  output: z.string().max(255).optional().describe("the media type that it writes"),
  tree: z.boolean().optional().describe("whether it shows its input as a directory"),
  companions: z.array(z.string().regex(/^[^/\0]{1,32}$/, "must be the end of a file name, as -wal")).max(4)
    .optional()
    .describe("for a tree: suffixes of the files beside its input that belong to it"),
  inverse: z.boolean().optional()
    .describe(
      "whether it can make a new source from the old one and an edited view, so that its views can be saved",
    ),
  names: z.union([z.boolean(), KEY]).optional()
    .describe("whether it gets the names of its inputs, or the parameter that turns this on"),
  using: z.union([z.boolean(), z.array(KEY).max(USING_MAX)]).optional()
    .describe("the further inputs that it takes from a recipe, or true for all"),
  parameters: z.array(parameter).max(PARAMETERS_MAX).default([])
    .describe("in order; an argument without a name is for the first"),
  clock: z.enum(["real", "fixed"]).optional().describe(
    "fixed: the date is 2000-01-01 and all random bytes are simulated, so that every result can be cached; a module in Go must choose",
  ),
  requires: z.array(z.enum(["components", "exceptions", "files"])).max(3).optional()
    .describe("added by install, so that a node whose engine lacks these features refuses the module"),
  limits: limits.default({}),
  capabilities: z.array(capability).max(16).default([])
    .describe("the permissions that the module requests beyond its input; the owner of a node grants them"),
}).refine(
  ({ names, parameters }) => typeof names !== "string" || parameters.some(({ name }) => name === names),
  {
    path: ["names"],
    error: "must be true, false or the name of a parameter",
  },
);

export type Parameter = z.infer<typeof parameter>;
export type Capability = z.infer<typeof capability>;

export interface Limits {
  /** About as many instructions; undefined: not counted, which is faster, and the time bounds it all the same. */
  readonly fuel: number | undefined;
  /** Bytes. */
  readonly memory: number;
  /** Milliseconds. */
  readonly time: number;
  /** Bytes. */
  readonly output: number;
}

export interface Manifest extends Omit<z.infer<typeof manifestSchema>, "limits"> {
  readonly limits: Limits;
}

/** Reads a `manifest.yaml`; EINVAL with file, line and column of each thing that is wrong. */
export function parseManifest(source: string | Uint8Array, file = "manifest.yaml"): Manifest {
  const { value, written } = checkedYaml(manifestSchema, source, file, MANIFEST_CHARS_MAX);
  // YAML reads `1.10` as a number, which a text parameter must get as it was typed. It also rounds long numbers.
  for (const [i, one] of value.parameters.entries()) {
    const typed = (...path: (string | number)[]) => {
      const text = written(["parameters", i, ...path]);
      return one.type === "string" || isLongNumber(text ?? "") ? text : undefined;
    };
    if (one.default !== undefined) one.default = typed("default") ?? one.default;
    one.values &&= one.values.map((allowed, j) => typed("values", j) ?? allowed);
  }
  const { fuel, memory, time, output } = value.limits;
  return {
    ...value,
    limits: {
      fuel,
      memory: memory === undefined ? LIMITS_DEFAULT.memory : parseSize(String(memory)),
      time: time === undefined ? LIMITS_DEFAULT.time : parseDuration(time),
      output: output === undefined ? LIMITS_DEFAULT.output : parseSize(String(output)),
    },
  };
}

/** For a module that has no manifest: no parameters that are known, no capabilities, safe limits. */
export function defaultManifest(name: string): Manifest {
  return {
    name,
    version: "0.0.0",
    description: "",
    input: [],
    parameters: [],
    limits: { fuel: undefined, ...LIMITS_DEFAULT },
    capabilities: [],
  };
}

/** Whether the manifest names text types only. Such a module gets a line end between files that lack one. */
export function readsText({ input }: Manifest): boolean {
  return input.length > 0 && input.every((type) => /^text\/|(json|yaml)$/.test(type));
}

/** The JSON Schema of `manifest.yaml`, draft 2020-12. */
export function manifestJsonSchema(): Record<string, unknown> {
  const { $schema, ...rest } = z.toJSONSchema(manifestSchema, { io: "input" }) as Record<string, unknown>;
  return { $schema, title: "Lux9 translator manifest", ...rest };
}
