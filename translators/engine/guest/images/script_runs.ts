import { bytesText } from "../../../../lib/text/bytes_text.ts";
import type { ComponentOptions } from "../../../wasi/preview2/mod.ts";
import { type GuestEnd, type GuestTask, MappedMemory, type MemoryImage } from "../../../wasmtime/mod.ts";
import type { RunOrder } from "../../protocol/messages.ts";
import type { ChangingInputs } from "../changing_inputs.ts";
import type { FurtherInputs } from "../files/further_inputs.ts";
import { contentsOf, nodeAt } from "../files/read_only_tree.ts";
import type { RunNotes } from "../run_notes.ts";
import { RunStop } from "../stop.ts";
import { ImageCache, IMAGES_BYTES_MAX, type Load, type ScriptImage } from "./image_cache.ts";
import { isShared, Loading } from "./loading.ts";
import { withPythonLoader, withPythonRun } from "./python_loader.ts";

const SIZE_RULE = `an image may have ${bytesText(IMAGES_BYTES_MAX)}`;

/** One run of a mapped interpreter. */
export interface ScriptRun {
  readonly order: RunOrder;
  /** Their random bytes are the simulated ones. */
  readonly options: ComponentOptions;
  readonly changing: ChangingInputs;
  readonly notes: RunNotes;
  readonly further: FurtherInputs | undefined;
  /** The interpreter's memory before it has seen a script. */
  readonly initial: MemoryImage;
  /** Creates a fresh instance with that memory, runs it, and deletes it. */
  enter(memory: MappedMemory, options: ComponentOptions, task: GuestTask): GuestEnd;
}

export interface ScriptEnd extends GuestEnd {
  readonly whyNoImage?: string | undefined;
}

/**
 * Runs scripts in two instances: one loads the script, and the next goes on with its memory and translates. An image is a copy
 * of the memory between the two. A run that has one skips the first instance, and a run that has none gets the same bytes from
 * it. So no result depends on which images a process happens to have.
 */
export class ScriptRuns {
  readonly #cache = new ImageCache();

  run(run: ScriptRun): ScriptEnd {
    const { order, initial, further } = run;
    const has = (variable: string) => order.env.some(([name]) => name === variable);
    const isOneLiner = !order.script && !has("LUX9_SCRIPT");
    if (isOneLiner || order.isWithoutImage || has("LUX9_LOAD_ONLY") || has("LUX9_COMPILE")) {
      return inOneInstance(run);
    }
    if (initial.size === 0 || !(order.script ?? order.packed)) {
      return inOneInstance(run, "its interpreter is too old: build it again");
    }
    const hashes = new Map<string, string>();
    const hashOf = (path: string) =>
      hashes.getOrInsertComputed(
        path,
        () => sha256(contentsOf(nodeAt(further!.root, namesIn(path))!)),
      );
    const key = keyOf(run);
    const known = this.#cache.find(key, hashOf);
    if (known?.dependence) return inOneInstance(run, known.dependence);
    if (!known?.image) return this.#load(run, key, hashOf, known);
    restore(run, known.image);
    using memory = new MappedMemory(known.image.memory);
    return translate(run, memory);
  }

  #load(run: ScriptRun, key: string, hashOf: (path: string) => string, known: Load | undefined): ScriptEnd {
    const { order, options } = run;
    const atStart = save(run);
    const loading = new Loading(options, run.further?.root, order.date !== undefined);
    using memory = new MappedMemory(run.initial);
    const end = order.script
      ? run.enter(memory, loading.options, { load: order.script.text })
      : run.enter(memory, withPythonLoader(loading, options), "start");
    // A time-out or an unreadable input says nothing about the script.
    if (!loading.dependence && end.stopped instanceof RunStop) return end;
    const reads = [...loading.reads].map((path) => ({ path, hash: hashOf(path) }));
    if (end.left || end.stopped) {
      const dependence = `it ${loading.dependence ?? "fails"} while it loads`;
      // Without a trap or an exit, the machine had no room for the instance, which may pass.
      if (end.stopped || end.left?.code) this.#cache.add({ key, reads, dependence }, known);
      memory[Symbol.dispose]();
      restore(run, atStart);
      return inOneInstance(run, dependence);
    }
    const whyNoImage = memory.size > IMAGES_BYTES_MAX
      ? `it has ${bytesText(memory.size)} of memory after loading, and ${SIZE_RULE}`
      : undefined;
    // Copying the memory takes as long as several runs, so a script that runs only once is spared that.
    const image = known && !whyNoImage ? imageOf(run, memory) : undefined;
    this.#cache.add({ key, reads, image }, known);
    return { ...translate(run, memory), whyNoImage };
  }
}

function translate({ order, options, changing, enter }: ScriptRun, memory: MappedMemory): GuestEnd {
  const own = order.script
    ? { ...options, random: changing.random(options.random) }
    : { ...withPythonRun(options), random: changing.secure(options.random) };
  return enter(memory, own, "start");
}

function inOneInstance(run: ScriptRun, whyNoImage?: string): ScriptEnd {
  using memory = new MappedMemory(run.initial);
  const task = run.order.isLoadOnly ? "instantiate" : "start";
  return { ...run.enter(memory, forOneInstance(run), task), whyNoImage };
}

/** The options for a run without an image. The module js then loads its script by itself. */
export function forOneInstance(
  { order: { script }, options, changing }: Pick<ScriptRun, "order" | "options" | "changing">,
): ComponentOptions {
  const env = script ? [...options.env, ["LUX9_SCRIPT", script.text] as const] : options.env;
  return { ...options, env, random: changing.random(options.random) };
}

function keyOf(
  { order: { module, script, packed, args, limits, date }, options, further }: ScriptRun,
): string {
  const parts = [
    [module.key, (script ?? packed)!.hash, args[0], date === undefined],
    // A loading that reaches a limit may end differently under another.
    [limits.memoryBytes, limits.tableElements, limits.stderrBytes],
    options.env.filter(isShared),
    options.preopens.map(({ guestPath, writable }) => [guestPath, writable]),
    further?.sizes,
  ];
  return sha256(JSON.stringify(parts));
}

function namesIn(path: string): string[] {
  return path.split("/").filter((name) => name !== "");
}

/** Undefined if the machine has no room for it. The run needs none. */
function imageOf(run: ScriptRun, memory: MappedMemory): ScriptImage | undefined {
  try {
    return { ...save(run), memory: memory.takeImage() };
  } catch {
    return undefined;
  }
}

/** The host's part of an image. */
function save({ changing: { clock }, notes }: ScriptRun): Omit<ScriptImage, "memory"> {
  return { times: clock.times, notes: notes.save() };
}

function restore({ changing: { clock }, notes }: ScriptRun, saved: Omit<ScriptImage, "memory">): void {
  clock.times = saved.times;
  notes.restore(saved.notes);
}

function sha256(data: Uint8Array | string): string {
  return process.getBuiltinModule("node:crypto").hash("sha256", data);
}
