import { concatenate } from "../../../lib/concatenate.ts";
import type { Manifest } from "../../../translators/manifest/mod.ts";
import { argvOf, parsePipeline } from "../../../translators/pipeline/mod.ts";
import {
  ChaCha20,
  type Output,
  RunClock,
  SEED_BYTES,
  WASI_FUNCTIONS,
  WASI_MODULE,
  WasiExit,
  WasiProcess,
  WasiStop,
} from "../../../translators/wasi/mod.ts";
import type { Outcome } from "../app/offline/jobs.ts";

const OUTPUT_BYTES_MAX = 64 * 1024 * 1024;
const NOTES_BYTES_MAX = 2048;
const APP = new URL("../../../../", import.meta.url);

const modules = new Map<string, WebAssembly.Module>();
let manifests: Manifest[] | undefined;

/** Runs built-in translators on the browser's WebAssembly. `names` are those that the node would run itself. */
export async function runPipeline(
  pipeline: string,
  input: Uint8Array<ArrayBuffer>,
  names: readonly string[],
): Promise<Outcome> {
  manifests ??= (await (await fetchKept("offline.json")).json()).manifests as Manifest[];
  let bytes = input;
  const notes: string[] = [];
  for (const stage of parsePipeline(pipeline)) {
    const { name } = stage;
    const manifest = names.includes(name) && manifests.find((one) => one.name === name);
    if (!manifest) throw new Error(`${name} runs only on the node`);
    if (!modules.has(name)) {
      const response = await fetchKept(`translators/${name}.wasm`);
      modules.set(name, await WebAssembly.compile(await response.arrayBuffer()));
    }
    const { code, stdout, stderr } = await runModule(
      modules.get(name)!,
      [name, ...argvOf(stage, manifest)],
      bytes,
    );
    if (code !== 0) {
      throw new Error(`The translator ${name} failed: ${stderr || `it ended with code ${code}`}`);
    }
    if (stderr) notes.push(...stderr.split("\n").map((line) => `${name}: ${line}`));
    bytes = stdout;
  }
  return { bytes, notes: notes.join("\n") };
}

async function fetchKept(path: string): Promise<Response> {
  const response = await fetch(new URL(path, APP)).catch(() => undefined);
  if (response?.ok) return response;
  throw new Error("The translators are not on this device yet: open the page while the node is there");
}

async function runModule(module: WebAssembly.Module, args: string[], input: Uint8Array) {
  const stdout = gathered(OUTPUT_BYTES_MAX, true);
  const stderr = gathered(NOTES_BYTES_MAX, false);
  const clock = new RunClock({ dateNs: () => BigInt(Date.now()) * 1_000_000n });
  const process = new WasiProcess({
    args,
    env: [],
    stdin: {
      read(into: Uint8Array): number {
        const piece = input.subarray(0, into.length);
        into.set(piece);
        input = input.subarray(piece.length);
        return piece.length;
      },
    },
    stdout,
    stderr,
    preopens: [],
    clock,
    random: new ChaCha20(crypto.getRandomValues(new Uint8Array(SEED_BYTES))),
    sleep: (ns) => clock.advance(ns),
  });
  const functions = WASI_FUNCTIONS.map(({ name, params, call }) => [
    name,
    (...given: (number | bigint)[]) => {
      // The buffer is a new one whenever the memory has grown.
      const { buffer } = exports.memory as WebAssembly.Memory;
      const unsigned = given.map((value, i) => params[i] === "i32" ? Number(value) >>> 0 : value);
      return call(process, { bytes: new Uint8Array(buffer), view: new DataView(buffer) }, ...unsigned);
    },
  ]);
  const { exports }: WebAssembly.Instance = await WebAssembly.instantiate(module, {
    [WASI_MODULE]: Object.fromEntries(functions),
  });
  let code = 0;
  try {
    (exports._start as () => void)();
  } catch (thrown) {
    if (!(thrown instanceof WasiExit)) throw thrown;
    code = thrown.code;
  } finally {
    process.close();
  }
  return { code, stdout: stdout.bytes(), stderr: new TextDecoder().decode(stderr.bytes()).trimEnd() };
}

function gathered(bytesMax: number, stopsWhenFull: boolean): Output & { bytes(): Uint8Array<ArrayBuffer> } {
  const pieces: Uint8Array[] = [];
  let room = bytesMax;
  return {
    write(bytes) {
      if (stopsWhenFull && bytes.length > room) {
        throw new WasiStop(`The output is too large: the limit in a browser is ${bytesMax} bytes`);
      }
      if (room > 0) room -= pieces[pieces.push(bytes.slice(0, room)) - 1].length;
      return bytes.length;
    },
    bytes: () => concatenate(pieces),
  };
}
