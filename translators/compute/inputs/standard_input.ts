import type { MaybePromise } from "../../../9p/mod.ts";
import { type Manifest, readsText } from "../../manifest/mod.ts";
import { Slice } from "../../../lib/async/turns.ts";
import { type Concatenated, concatenated, type Input, textInput } from "./input.ts";

/** A module's input, and the environment that tells it where each file is. */
export interface StandardInput extends Concatenated {
  readonly env?: readonly (readonly [string, string])[];
}

const LINE_END = textInput("\n", "a line end", 0);
const LF = 0x0a;

/** Joins the inputs. With several, `LUX9_INPUTS` has their byte ranges, as `0-8,9-15`, without the added line ends. */
export function standardInput(
  inputs: readonly Input[],
  manifest: Manifest,
  isSeekable: boolean,
): MaybePromise<StandardInput> {
  return inputs.length > 1 ? joinFiles(inputs, readsText(manifest) && !isSeekable) : concatenated(inputs);
}

async function joinFiles(inputs: readonly Input[], endsLines: boolean): Promise<StandardInput> {
  const parts: Input[] = [];
  const ranges: string[] = [];
  const slice = new Slice();
  let offset = 0;
  for (const [i, input] of inputs.entries()) {
    parts.push(input);
    ranges.push(`${offset}-${offset + input.size}`);
    offset += input.size;
    if (endsLines && i < inputs.length - 1 && await lacksLineEnd(input)) {
      parts.push(LINE_END);
      offset += LINE_END.size;
    }
    await slice.yieldIfDue();
  }
  return { ...await concatenated(parts), env: [["LUX9_INPUTS", ranges.join(",")]] };
}

/** False where a zero byte shows UTF-16: one byte more would shift all that follows. */
async function lacksLineEnd(input: Input): Promise<boolean> {
  if (input.size === 0) return false;
  const end = new Uint8Array(Math.min(2, input.size));
  await input.read(input.size - end.length, end);
  // A stored input is verified by what was read from its start on, so the look at its end must not be the last read.
  await input.read(0, new Uint8Array(1));
  return end.at(-1) !== LF && !end.includes(0);
}
