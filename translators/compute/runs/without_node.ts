/** Gives further inputs to a run that has no node, exactly as a recipe would. */
import { hash } from "node:crypto";
import type { RunRequest } from "../../engine/mod.ts";
import { textInput } from "../inputs/input.ts";
import { standardInput } from "../inputs/standard_input.ts";
import { keyOf } from "../key.ts";
import { furtherOf, NO_LABELS, withLabels } from "./labels.ts";
import type { Step } from "./steps.ts";

export type { Step as LabelledStep };

export interface FurtherFile {
  /** `KEY` for a single file, and `KEY/PATH` for a file of a folder. */
  readonly label: string;
  readonly bytes: Uint8Array;
}

/** The steps as a node labels them. Throws if no module takes one of the further inputs. `names` are those of the ordinary inputs. */
export function labelled(
  steps: readonly Pick<Step, "module" | "argv">[],
  further: readonly FurtherFile[],
  names: readonly string[],
): Step[] {
  const plain = steps.map((step) => ({ ...step, labels: NO_LABELS }) as Step);
  return withLabels(plain, { names, using: further.map(({ label }) => label) });
}

/** The input, the environment and the random numbers that a node gives this step. */
export async function withFurther(
  step: Step,
  further: readonly FurtherFile[],
  input: Uint8Array,
): Promise<Pick<RunRequest, "stdin" | "env" | "seed">> {
  const all = [...furtherOf(step, further).map(({ bytes }) => bytes), input];
  const inputs = all.map((bytes) => ({
    ...textInput("", "a local file", 0),
    size: bytes.length,
    whole: () => bytes,
    read(offset: number, into: Uint8Array): number {
      const piece = bytes.subarray(offset, offset + into.length);
      into.set(piece);
      return piece.length;
    },
  }));
  const { size, read, env = [] } = await standardInput(inputs, step.module.manifest, false);
  return {
    stdin: { kind: "stream", size, read },
    env: [...step.env ?? [], ...env],
    seed: Uint8Array.fromHex(keyOf({ ...step, inputs: all.map((bytes) => hash("sha256", bytes)) })),
  };
}
