/** A confined process that runs guests, one after the other: `deno run main.ts LIBRARY`. Its orders come by wire.ts. */
import { c } from "../../../os/libc/mod.ts";
import { MemoryCreator, newEngine, openLibrary } from "../../wasmtime/mod.ts";
import type { Spools } from "../guest/output.ts";
import { engineIndexOf } from "../guest/loaded_modules.ts";
import { Runner } from "../guest/runner.ts";
import { SocketLine } from "./socket_line.ts";
import { GUEST_STACK_BYTES, THREAD_STACK_BYTES } from "./stack.ts";
import { Ticker } from "./ticker.ts";
import { PIECE_BYTES_MAX } from "./wire.ts";
import { SentScripts } from "./sent_scripts.ts";
import { withExtraRuns } from "../guest/extra_runs.ts";

const RLIMIT_STACK = 3;
const RLIMIT_CORE = 4;

if (Deno.args.length > 0) serve(Deno.args[0]);

function serve(path: string): never {
  setLimits();
  const library = openLibrary(path);
  const creator = new MemoryCreator(library.symbols);
  const engines = [{ metered: false }, { metered: true }, { metered: false, mapped: true }].map((settings) =>
    newEngine(library.symbols, settings, 1, { stackBytes: GUEST_STACK_BYTES, creator }).consume()
  );
  const tickers = engines.map((engine) => new Ticker(path, engine));
  const line = new SocketLine();
  const scripts = new SentScripts();
  let run = 0;
  const spools: Spools = {
    // Each message costs the node far more than a copy costs this process.
    gatherBytes: PIECE_BYTES_MAX,
    open: () => ({
      writeSync(bytes) {
        const piece = bytes.subarray(0, PIECE_BYTES_MAX);
        line.post({ kind: "output", run, bytes: piece });
        return piece.length;
      },
      close() {},
    }),
    // The node does, when it hears of the failure.
    remove() {},
  };
  const runner = new Runner(library, engines, line, (message) => line.post(message), { spools, creator });
  line.post({ kind: "ready" });
  for (;;) {
    const order = line.nextOrder();
    run = order.run;
    order.script &&= scripts.received(order.script);
    const { loaded, ...outcome } = tickers[engineIndexOf(order.module)].during(() =>
      withExtraRuns(order, (one) => runner.run(one))
    );
    line.post({ kind: "done", run, outcome });
    // Nobody shares it here, and the runner keeps it linked.
    if (loaded !== undefined) runner.drop("", loaded);
  }
}

function setLimits(): void {
  const limits = new BigUint64Array(2);
  c.setrlimit(RLIMIT_CORE, limits);
  c.getrlimit(RLIMIT_STACK, limits);
  if (limits[0] >= THREAD_STACK_BYTES) return;
  limits[0] = limits[1] < THREAD_STACK_BYTES ? limits[1] : BigInt(THREAD_STACK_BYTES);
  c.setrlimit(RLIMIT_STACK, limits);
}
