/** For the tests of images, which are the same for JavaScript and Python. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { hash } from "node:crypto";
import { children } from "../../../lib/supervisor/mod.ts";
import { Random } from "../../../tests/fuzz/random.ts";
import type { Limits, ModuleSource, RunRequest } from "../run.ts";
import type { WasmEngine } from "../wasm_engine.ts";
import { LIMITS } from "./fixture.ts";

const IMAGE = "/memfd:lux9 image";
/** What wasmtime asks for on each side of a memory. */
const GUARD_BYTES = 32 * 1024 * 1024;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

export interface ScriptCall extends Partial<Omit<RunRequest, "limits">> {
  /** Decides the input, its name, an argument and the seed. */
  readonly number?: number;
  /** By their labels, with the files of folders first. */
  readonly using?: Readonly<Record<string, string>>;
  readonly limits?: Partial<Limits>;
}

export interface ScriptResult {
  readonly output: string;
  readonly notes: string;
  readonly failure: string | undefined;
  readonly whyNoImage: string | undefined;
}

export type RunScript = (call?: ScriptCall) => Promise<ScriptResult>;

export function scriptRunner(engine: WasmEngine, module: ModuleSource): RunScript {
  return async ({ number = 0, using = {}, limits, ...more } = {}) => {
    const labels = Object.keys(using);
    const inputs = [...Object.values(using), `input${number}`];
    let end = 0;
    const { output, stderr, failure, whyNoImage } = await engine.run({
      module,
      args: ["test", `n=${number}`],
      env: Object.entries({
        LUX9_NAMES: `["name${number}"]`,
        LUX9_USING_FILES: JSON.stringify(labels.filter((label) => label.includes("/"))),
        LUX9_USING: JSON.stringify(labels.filter((label) => !label.includes("/"))),
        LUX9_INPUTS: inputs.map(({ length }) => `${end}-${end += length}`).join(),
      }),
      limits: { ...LIMITS, tableElements: 100_000, wallMs: 600_000, ...limits },
      seed: new Uint8Array(32).fill(number),
      stdin: { kind: "bytes", bytes: encoder.encode(inputs.join("")) },
      output: { inlineBytesMax: 1024 * 1024, spool: "" },
      caller: "alice",
      ...more,
    });
    return {
      output: output.kind === "bytes" ? decoder.decode(output.bytes) : "",
      notes: decoder.decode(stderr),
      failure: failure?.reason,
      whyNoImage,
    };
  };
}

/**
 * Makes three runs, of which the first loads the script, the second takes its image and the third maps it. Each must equal a
 * run without an image. Returns the last.
 */
export async function equalWithoutImage(run: RunScript, call: ScriptCall = {}): Promise<ScriptResult> {
  let result;
  for (const number of [0, 1, 2]) {
    result = await run({ ...call, number });
    const without = await run({ ...call, number, isWithoutImage: true });
    assert.deepEqual({ ...result, whyNoImage: undefined }, without);
  }
  return result!;
}

/** The inode and size of each image in the engine's only process. The interpreter's initial memory is one of them. */
export function imagesInProcess(): Map<number, number> {
  const folder = `/proc/${processId()}/fd`;
  const paths = [...Deno.readDirSync(folder)].map(({ name }) => `${folder}/${name}`);
  const stats = paths.filter((path) => Deno.readLinkSync(path).startsWith(IMAGE)).map((path) =>
    Deno.statSync(path)
  );
  return new Map(stats.map(({ ino, size }) => [ino!, size]));
}

/** The ways in which a run can end, with the reason of its failure. */
const FATES = {
  returns: { failure: undefined, limits: {} },
  throws: { failure: "exit code", limits: {} },
  loops: { failure: "deadline", limits: { stretchMs: 500 } },
  overflows: { failure: "output", limits: { outputBytes: 100 } },
  starves: { failure: "memory", limits: {} },
  traps: { failure: "trap", limits: {} },
} as const;

/**
 * Checks that no byte of one run is visible to the next. The script gets `FATE MEGABYTES SECRET` as its input. It must spread the
 * secret, also over that much new memory, then read its input to the end, and meet its fate.
 *
 * After each such run, another is held at its first read, and all of its memory is read from outside. That must equal, byte for
 * byte, the memory of the very first run, which had no image and nothing before it.
 */
export async function checkIsolation(run: RunScript, seed: number, canTrap: boolean): Promise<void> {
  const random = new Random(seed);
  async function watchedRun(line: string, call: ScriptCall, look: (isFirstRead: boolean) => void) {
    // Longer than the first read of any script.
    const bytes = encoder.encode(`${line}\n`.padEnd(128 * 1024));
    function read(offset: number, into: Uint8Array): number {
      if (offset === 0 || offset === bytes.length) look(offset === 0);
      const piece = bytes.subarray(offset, offset + into.length);
      into.set(piece);
      return piece.length;
    }
    return await run({ ...call, stdin: { kind: "stream", read } });
  }
  async function probe(): Promise<[string, ScriptResult]> {
    let digest = "";
    const result = await watchedRun("returns 0 probe", {}, (isFirstRead) => {
      if (isFirstRead) digest = hash("sha256", guestMemory());
    });
    return [digest, result];
  }

  const first = await probe();
  assert.equal(first[1].failure, undefined, first[1].notes);
  const fates = Object.entries(FATES).filter(([name]) => canTrap || name !== "traps");
  const waiting = [...fates, ...fates];
  while (waiting.length > 0) {
    const [[fate, { failure, limits }]] = waiting.splice(random.below(waiting.length), 1);
    const secret = `secret${random.below(2 ** 30)}`;
    const line = `${fate} ${random.pick([0, 1, 9])} ${secret}`;
    let isSecretSeen = false;
    const result = await watchedRun(line, { number: 1 + random.below(255), limits }, (isFirstRead) => {
      if (!isFirstRead) isSecretSeen = guestMemory().includes(secret);
    });
    assert.equal(result.failure, failure, `seed ${seed}, ${line}: ${result.notes}`);
    assert.ok(isSecretSeen, "the test reads the guest's memory");
    assert.deepEqual(await probe(), first, `seed ${seed}, after ${line}`);
  }
  assert.equal(imagesInProcess().size, 2, "the runs came from the script's image");
}

/** All that the running guest can address in the confined process: its image or the copy of that, and what has grown behind it. */
function guestMemory(): Buffer {
  const ranges = writableRanges();
  const mapped = ranges.filter(({ isImage }) => isImage);
  // A copy has no name. It is known by the inaccessible pages around it, which reach beyond all addresses of 32 bits.
  // V8 has such a range too, but a smaller one.
  const bytesMin = Math.min(...imagesInProcess().values());
  const copied = ranges.filter(({ start, end, guardStart, guardEnd }) =>
    end - start >= bytesMin && start - guardStart >= GUARD_BYTES && guardEnd - start >= 2 ** 32 + GUARD_BYTES
  );
  const found = mapped.length > 0 ? mapped : copied;
  assert.equal(found.length, 1, "only the current run has a memory");
  const [{ start, end }] = found;
  using file = Deno.openSync(`/proc/${processId()}/mem`);
  const bytes = Buffer.alloc(end - start);
  file.seekSync(start, Deno.SeekMode.Start);
  for (let at = 0; at < bytes.length;) at += file.readSync(bytes.subarray(at))!;
  return bytes;
}

interface WritableRange {
  readonly start: number;
  end: number;
  /** Whether it begins with the mapping of an image. */
  readonly isImage: boolean;
  /** How far the inaccessible pages before and after it reach. */
  readonly guardStart: number;
  guardEnd: number;
}

/** The writable mappings of the confined process. Neighbours count as one. */
function writableRanges(): WritableRange[] {
  const ranges: WritableRange[] = [];
  let guard = { start: 0, end: 0 };
  for (const line of Deno.readTextFileSync(`/proc/${processId()}/maps`).trimEnd().split("\n")) {
    const [start, end] = line.split("-", 2).map((text) => parseInt(text, 16));
    const before = ranges.at(-1);
    if (line.includes(" ---p ")) {
      guard = { start: guard.end === start ? guard.start : start, end };
      if (before?.guardEnd === start) before.guardEnd = end;
    } else if (line.includes(" rw-p ")) {
      const isImage = line.includes(IMAGE);
      const guardStart = guard.end === start ? guard.start : start;
      if (before?.end === start) before.end = before.guardEnd = end;
      else ranges.push({ start, end, isImage, guardStart, guardEnd: end });
    }
  }
  return ranges;
}

function processId(): number {
  return children.get("translators")!.instance!.pid!;
}
