import type { MaybePromise } from "../../../9p/mod.ts";
import { type Manifest, readsText } from "../../manifest/mod.ts";
import { Slice } from "../../../lib/async/turns.ts";
import { type Concatenated, concatenated, type Input, type Part, textInput } from "./input.ts";

/** A module's input, and the environment that tells it where each file is. */
export interface StandardInput extends Concatenated {
  readonly env?: readonly (readonly [string, string])[];
}

/** Files one behind the other, with the line ends that were added between them. */
interface Layout {
  readonly count: number;
  readonly parts: readonly Part[];
  /** As in `LUX9_INPUTS`. */
  readonly ranges: string;
  readonly size: number;
}

interface Joined {
  readonly inputs: readonly Input[];
  readonly endsLines: boolean;
  readonly layout: Promise<Layout>;
}

const NO_FILES: Layout = { count: 0, parts: [], ranges: "", size: 0 };
const joinedByBatch = new WeakMap<object, Joined[]>();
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
  const { batch } = inputs[0];
  const sharedCount = batch ? inputs.findIndex((input) => input.batch !== batch) : 0;
  const layout = batch && sharedCount > 0
    ? await sharedLayout(batch, inputs.slice(0, sharedCount), endsLines)
    : NO_FILES;
  const { parts, ranges } = await withFiles(layout, inputs.slice(layout.count), endsLines, false);
  return { ...await concatenated(parts), env: [["LUX9_INPUTS", ranges]] };
}

/** The further inputs at the start of a run's inputs, as one part. Stages that take different ones each have their own. */
function sharedLayout(batch: object, inputs: readonly Input[], endsLines: boolean): Promise<Layout> {
  const known = joinedByBatch.getOrInsertComputed(batch, () => []);
  const found = known.find((one) =>
    one.endsLines === endsLines && one.inputs.length === inputs.length &&
    one.inputs.every((input, i) => input === inputs[i])
  );
  if (found) return found.layout;
  const layout = withFiles(NO_FILES, inputs, endsLines, true).then(async (files) => {
    const { size, bytes, read } = await concatenated(files.parts);
    return { ...files, parts: [{ size, read, whole: () => bytes }] };
  });
  known.push({ inputs, endsLines, layout });
  return layout;
}

/** `isFollowed` says that more files come after these. The very last file gets no line end. */
async function withFiles(
  before: Layout,
  inputs: readonly Input[],
  endsLines: boolean,
  isFollowed: boolean,
): Promise<Layout> {
  const parts = [...before.parts];
  const ranges = before.count > 0 ? [before.ranges] : [];
  const slice = new Slice();
  let { size } = before;
  for (const [i, input] of inputs.entries()) {
    parts.push(input);
    ranges.push(`${size}-${size + input.size}`);
    size += input.size;
    if (endsLines && (isFollowed || i < inputs.length - 1) && await lacksLineEnd(input)) {
      parts.push(LINE_END);
      size += LINE_END.size;
    }
    await slice.yieldIfDue();
  }
  return { count: before.count + inputs.length, parts, ranges: ranges.join(","), size };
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
