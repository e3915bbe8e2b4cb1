/** Gives a stage of `lux9 run` the file name and the random numbers that a node gives it for /x/PIPELINE/FILE. */
import { createHash } from "node:crypto";
import { basename } from "node:path";
import { keyOf } from "../../../translators/compute/key.ts";
import { asksForNames } from "../../../translators/compute/runs/labels.ts";
import { needsSeed } from "../../../translators/compute/runs/needs_seed.ts";
import type { RunRequest } from "../../../translators/engine/mod.ts";
import { hasRealClock, type Module } from "../../../translators/library/mod.ts";
import { isPythonModule, isScriptModule } from "../../../translators/script/mod.ts";
import { HashedInput } from "./hashed_input.ts";
import type { ModuleFiles } from "./module_files.ts";

export interface LocalStage {
  readonly module: ModuleFiles;
  readonly argv: readonly string[];
  /** The pipeline's input, if that is a regular file with a name. */
  readonly file: string | undefined;
  readonly isFirst: boolean;
  /** Whether the pipeline's input is sure to end. */
  willEnd(): boolean;
  /** Called if the module draws random numbers, and its input's hash cannot be known yet. */
  onOtherSeed(): void;
}

export function asOnNode(request: RunRequest, stage: LocalStage): RunRequest {
  const { file } = stage;
  const hasName = file !== undefined && asksForNames(stage);
  const env = hasName ? [["LUX9_NAMES", JSON.stringify([basename(file)])] as const] : undefined;
  if (request.stdin.kind !== "stream" || !needsSeed(stage.module, stage.argv)) return { ...request, env };

  function seedFor(inputHash: string | undefined): Uint8Array {
    if (inputHash === undefined) {
      stage.onOtherSeed();
      return request.seed;
    }
    return Uint8Array.fromHex(keyOf({ ...asInstalled(stage), env, inputs: [inputHash] }));
  }

  if (stage.isFirst && file !== undefined) {
    return {
      ...request,
      env,
      lateSeed: () => hashOfFile(file).then(seedFor),
    };
  }
  const input = new HashedInput(request.stdin.read);
  return {
    ...request,
    env,
    stdin: { kind: "stream", read: (offset, into) => input.read(offset, into) },
    lateSeed: () => input.hash(stage.willEnd).then(seedFor),
  };
}

/** The stage with its module as a node knows it, without grants. */
export function asInstalled(
  { module, argv }: Pick<LocalStage, "module" | "argv">,
): { module: Module; argv: readonly string[] } {
  const isScript = isScriptModule(module.bytes) || isPythonModule(module.bytes) || undefined;
  const facts = { isScript, hasRealClock: hasRealClock(module.bytes, module.manifest) || undefined };
  return { module: { ...module, ...facts, size: module.bytes.length, grants: [] }, argv };
}

async function hashOfFile(path: string): Promise<string> {
  const hash = createHash("sha256");
  for await (const piece of (await Deno.open(path)).readable) hash.update(piece);
  return hash.digest("hex");
}
