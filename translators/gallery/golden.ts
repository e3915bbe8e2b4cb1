/**
 * Golden cases: `cases.yaml` beside a module says what goes in, with which parameters, and what must come out.
 *
 * ```yaml
 * - name: the first line only
 *   with: {n: 1}
 *   input: "a\nb\n"           # or inputFile: a path in this folder, or inputBase64
 *   output: "a\n"             # or outputFile, outputBase64, outputSha256
 * - name: a negative number is refused
 *   with: {n: -1}
 *   input: ""
 *   fails: true               # a trap, or any exit code but 0; what came out before does not matter unless given
 *   message: whole number     # a part of what the module prints to standard error
 * - name: nothing is noted
 *   input: ""
 *   output: ""
 *   quiet: true               # the module prints nothing to standard error
 * - name: a further input is used
 *   using: {layout: page.html} # files or folders in this folder
 *   input: "a"
 *   inputName: a.md           # for a translator with `names: true`
 *   output: "<p>a</p>"
 * - name: a tree translator's whole tree
 *   input: "[a]\nb=c\n"
 *   members: {a/b: "c\n"}     # also `empty/: ""` and `link: {target: a}`; or `member: a/b` with an output
 *   companions: {-wal: f}     # files of this folder
 * - name: an inverse saves an edited view
 *   input: "a: 1\n"
 *   edit: '{"a": 2}'          # it must read back as it is, or as readsBack
 *   saved: "a: 2\n"           # the new source; or refused: a part of the message
 * ```
 *
 * Who runs the module is an argument, so the engine, V8 and a native program are judged by the same table.
 */
import { createHash } from "node:crypto";
import { isAbsolute, join, normalize } from "node:path";
import { LineCounter, parseDocument, visit } from "yaml";
import { z } from "zod";
import { NineError, reasonOf } from "../../os/mod.ts";
import type { Environment } from "../listing/mod.ts";
import { isLongNumber, type Manifest } from "../manifest/mod.ts";
import { difference } from "./difference.ts";
import { checkLaws } from "./golden_laws.ts";
import { runTreeCase, treeText } from "./golden_tree.ts";

export interface Case {
  readonly name: string;
  readonly with: Readonly<Record<string, Given>>;
  readonly input: Uint8Array;
  /** The input's file name. The caller's `run` supplies it. */
  readonly inputName?: string;
  /** The paths of its further inputs, by their keys. The caller's `run` supplies them. */
  readonly using?: Readonly<Record<string, string>>;
  readonly fails: boolean;
  readonly message?: string;
  readonly quiet?: boolean;
  /** The expected output, or its SHA-256 in hexadecimal; undefined where a case that fails does not say. */
  readonly output?: Uint8Array | string;
  /** Of a tree: the path whose contents are the output. Without it, the output is a text of the whole tree. */
  readonly member?: string;
  /** Of a tree: the files beside the input, by their suffixes. */
  readonly companions?: Readonly<Record<string, Uint8Array>>;
  /** For an inverse: the edited view. */
  readonly edit?: string;
  /** The source after that edit. */
  readonly saved?: string;
  /** The view after that edit, where the module formats it anew. */
  readonly readsBack?: string;
  /** A part of the message with which the edit is refused. */
  readonly refused?: string;
}

export type Given = string | number | boolean;

/** As much of a manifest's parameter as the arguments depend on. */
export interface ParameterDefault {
  readonly name: string;
  readonly default?: Given;
}

/** Runs a module. What it throws is a trap. A tree translator or an inverse gets `env`, and its input as a regular file. */
export type Run = (
  module: Uint8Array<ArrayBuffer>,
  args: readonly string[],
  stdin: Uint8Array,
  env?: Environment,
) => RunResult | Promise<RunResult>;

export interface RunResult {
  readonly exitCode: number;
  readonly stdout: Uint8Array;
  readonly stderr: Uint8Array;
}

const CASES = "cases.yaml";
const CASES_MAX = 10_000;
const BYTES_MAX = 64 * 1024 * 1024;
const CASES_BYTES_MAX = 1024 * 1024;

const given = z.union([z.string(), z.number(), z.boolean()]);
const path = z.string().min(1).max(4096).refine(
  (path) => !isAbsolute(path) && !normalize(path).startsWith(".."),
  { error: "must be a path inside the folder" },
);
const schema = z.array(
  z.strictObject({
    name: z.string().min(1).max(200),
    with: z.record(z.string(), given).default({}),
    input: z.string().optional(),
    inputFile: path.optional(),
    inputBase64: z.base64().optional(),
    inputName: z.string().min(1).max(4096).optional(),
    using: z.record(z.string(), path).optional(),
    output: z.string().optional(),
    outputFile: path.optional(),
    outputBase64: z.base64().optional(),
    outputSha256: z.string().regex(/^[0-9a-f]{64}$/, "must be 64 hexadecimal digits").optional(),
    members: z.record(z.string(), z.union([z.string(), z.strictObject({ target: z.string() })])).optional(),
    member: z.string().optional(),
    companions: z.record(z.string(), path).optional(),
    edit: z.string().optional(),
    saved: z.string().optional(),
    readsBack: z.string().optional(),
    refused: z.string().optional(),
    fails: z.boolean().default(false),
    message: z.string().optional(),
    quiet: z.boolean().optional(),
  }).refine(
    (one) => count(one.input, one.inputFile, one.inputBase64) === 1,
    { error: "must have one of input, inputFile and inputBase64" },
  ).refine(
    (one) => {
      const outputs = count(one.output, one.outputFile, one.outputBase64, one.outputSha256, one.members);
      return outputs === 1 || ((one.fails || one.edit !== undefined) && outputs === 0);
    },
    {
      error:
        "must have one of output, outputFile, outputBase64, outputSha256 and members, or fails and at most one of them",
    },
  ).refine(
    (one) => one.edit === undefined ? count(one.saved, one.readsBack, one.refused) === 0 : !one.fails,
    { error: "may have saved, readsBack and refused only with edit, and edit not with fails" },
  ),
).min(1, "must have a case").max(CASES_MAX);

function count(...values: readonly unknown[]): number {
  return values.filter((value) => value !== undefined).length;
}

/** The cases of a translator's folder; EINVAL with each thing that is wrong with the table. */
export async function loadCases(folder: string): Promise<readonly Case[]> {
  const file = join(folder, CASES);
  const lines = new LineCounter();
  const text = new TextDecoder().decode(await readBounded(file, CASES_BYTES_MAX));
  const document = parseDocument(text, { lineCounter: lines, prettyErrors: false });
  if (document.errors.length > 0) {
    const problems = document.errors.map(({ pos, message }) =>
      `${file}:${lines.linePos(pos[0]).line}: ${message}`
    );
    throw new NineError("EINVAL", problems.join("\n"));
  }
  visit(document, {
    Scalar(_, scalar) {
      if (typeof scalar.value === "number" && isLongNumber(scalar.source ?? "")) scalar.value = scalar.source;
    },
  });
  const result = schema.safeParse(document.toJS({ maxAliasCount: 100 }) ?? []);
  if (!result.success) {
    const problems = result.error.issues.map(({ path: [i, ...rest], message }) =>
      `${file}: ${i === undefined ? "the table" : `case ${Number(i) + 1}`}${
        rest.length > 0 ? `, ${rest.join(".")}` : ""
      }: ${message}`
    );
    throw new NineError("EINVAL", problems.join("\n"));
  }
  return await Promise.all(result.data.map(async (one) => ({
    name: one.name,
    with: one.with,
    inputName: one.inputName,
    using: one.using &&
      Object.fromEntries(Object.entries(one.using).map(([key, file]) => [key, join(folder, file)])),
    fails: one.fails,
    message: one.message,
    quiet: one.quiet,
    edit: one.edit,
    saved: one.saved,
    readsBack: one.readsBack,
    refused: one.refused,
    input: await bytesOf(folder, one.input, one.inputFile, one.inputBase64) ?? new Uint8Array(),
    member: one.member,
    companions: Object.fromEntries(
      await Promise.all(
        Object.entries(one.companions ?? {}).map(async (
          [suffix, file],
        ) => [suffix, await readBounded(join(folder, file), BYTES_MAX)]),
      ),
    ),
    output: one.members
      ? treeText(Object.entries(one.members))
      : one.outputSha256 ?? await bytesOf(folder, one.output, one.outputFile, one.outputBase64),
  })));
}

async function bytesOf(
  folder: string,
  text: string | undefined,
  file: string | undefined,
  base64: string | undefined,
): Promise<Uint8Array | undefined> {
  if (text !== undefined) return new TextEncoder().encode(text);
  if (base64 !== undefined) return Uint8Array.fromBase64(base64);
  return file === undefined ? undefined : await readBounded(join(folder, file), BYTES_MAX);
}

async function readBounded(file: string, bytesMax: number): Promise<Uint8Array> {
  try {
    const { size } = await Deno.stat(file);
    if (size > bytesMax) throw new NineError("EFBIG", `${file} has ${size} bytes; the limit is ${bytesMax}`);
    return await Deno.readFile(file);
  } catch (thrown) {
    if (!(thrown instanceof Deno.errors.NotFound)) throw thrown;
    throw new NineError("ENOENT", `${file} is missing`);
  }
}

/**
 * A module's arguments: `name=value` in the order of the manifest, with the defaults of what is not given. A parameter
 * without either is left out. EINVAL for what the manifest does not have.
 */
export function argumentsOf(
  parameters: readonly ParameterDefault[],
  given: Readonly<Record<string, Given>>,
): readonly string[] {
  const unknown = Object.keys(given).find((name) => !parameters.some((parameter) => parameter.name === name));
  if (unknown !== undefined) {
    const known = parameters.map(({ name }) => name).join(", ") || "none";
    throw new NineError("EINVAL", `There is no parameter ${JSON.stringify(unknown)}; there are: ${known}`);
  }
  return parameters.flatMap((parameter) => {
    const value = Object.hasOwn(given, parameter.name) ? given[parameter.name] : parameter.default;
    return value === undefined ? [] : [`${parameter.name}=${value}`];
  });
}

type Kind = Pick<Manifest, "tree" | "companions" | "inverse" | "names">;

/** Runs one case, and the laws of an inverse on it. Undefined where it passes; else what came and what was expected. */
export async function checkCase(
  one: Case,
  module: Uint8Array<ArrayBuffer>,
  parameters: readonly ParameterDefault[],
  run: Run,
  kind: Kind = {},
): Promise<string | undefined> {
  if (one.edit !== undefined && !kind.inverse) return "It has an edit, but manifest.yaml lacks inverse: true";
  if (one.using && (kind.tree || kind.inverse)) {
    return "It has using, which a tree translator or an inverse does not get";
  }
  if (one.inputName !== undefined && kind.tree) {
    return "It has inputName, which a tree translator does not get";
  }
  if (one.inputName !== undefined && !kind.names) {
    return "It has inputName, but manifest.yaml lacks names: true";
  }
  const problem = await checkOutput(one, module, parameters, run, kind);
  if (problem !== undefined || one.fails || !kind.inverse) return problem;
  const args = argumentsOf(parameters, one.with);
  return await checkLaws(one, kind.tree ?? false, async (stdin, env) => await run(module, args, stdin, env))
    .catch((thrown) => `The inverse trapped: ${reasonOf(thrown)}`);
}

async function checkOutput(
  one: Case,
  module: Uint8Array<ArrayBuffer>,
  parameters: readonly ParameterDefault[],
  run: Run,
  { tree, companions = [] }: Kind,
): Promise<string | undefined> {
  let result: RunResult;
  try {
    const args = argumentsOf(parameters, one.with);
    result = tree
      ? await runTreeCase(one, companions, async (stdin, env) => await run(module, args, stdin, env))
      : await run(module, args, one.input);
  } catch (thrown) {
    result = { exitCode: -1, stdout: new Uint8Array(), stderr: new TextEncoder().encode(reasonOf(thrown)) };
  }
  const { exitCode, stdout, stderr } = result;
  const said = new TextDecoder().decode(stderr).trim();
  if (one.fails !== (exitCode !== 0)) {
    const ended = exitCode === -1 ? "It trapped" : `It exited with ${exitCode}`;
    return `${ended}, expected ${one.fails ? "a failure" : "0"}; its message: ${said || "none"}`;
  }
  if (one.message !== undefined && !said.includes(one.message)) {
    return `Its message is ${JSON.stringify(said)}, expected ${JSON.stringify(one.message)} in it`;
  }
  if (one.quiet && said !== "") return `Its message is ${JSON.stringify(said)}, expected none`;
  if (typeof one.output === "string") {
    const came = createHash("sha256").update(stdout).digest("hex");
    return came === one.output
      ? undefined
      : `The output of ${stdout.length} bytes has SHA-256 ${came}, expected ${one.output}`;
  }
  return one.output === undefined ? undefined : difference(stdout, one.output);
}
