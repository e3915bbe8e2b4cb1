/** The JavaScript side of the module js. Its top level runs when the module is built, and `start` at each run. */
import { errorText, type Locate } from "./error_text.ts";
import { defineGlobals } from "./globals.ts";
import { forgetVariables, host, STDERR, variable } from "./host.ts";
import { Input } from "./input.ts";
import { reportCaught } from "./missing.ts";
import { locateInOneLiner, runOneLiner } from "./one_liner.ts";
import { flush } from "./output.ts";
import { Script } from "./script.ts";
import { runLateTimers, runNextTimer } from "./timers.ts";

/** Rejected promises that have no handler yet, with their reasons. */
const rejected = new Map<object, unknown>();
/** The host may have had it loaded before the run. */
let loaded: Script | undefined;

defineGlobals();
// Enough to reach the user's code from inside a package.
Object.assign(Error, { stackTraceLimit: 64 });
host.listen(start, (promise, reason, isHandled) => {
  if (isHandled) rejected.delete(promise);
  else rejected.set(promise, reason);
}, load);

/** Errors are kept for the run, which reports them. */
function load(text: string): void {
  loaded = new Script(text);
  try {
    host.runJobs();
  } catch (thrown) {
    rejected.set(loaded, thrown);
  }
}

function start(): void {
  forgetVariables();
  const args = host.args().slice(1);
  const input = Input.standard();
  const text = variable("LUX9_SCRIPT");
  // In the same way as for an image, so that promises settle in the same order.
  if (text !== undefined) load(text);
  if (loaded === undefined) {
    const code = args.find((arg) => arg.startsWith("code="))?.slice("code=".length) ?? "input";
    return finish(runOneLiner(code, input), locateInOneLiner, code);
  }
  finish(loaded.run(args, input), loaded.locate, loaded.code);
}

/** Runs the reactions of promises, and throws a rejection that none has handled. */
function settle(): void {
  host.runJobs();
  for (const reason of rejected.values()) throw reason;
}

/** The event loop. */
function finish(running: Promise<void>, locate: Locate, code: string): void {
  let isDone = false;
  running.then(() => isDone = true);
  try {
    do settle(); while (!isDone && runNextTimer());
    if (!isDone) throw new Error("The result is a promise that is never settled");
    reportCaught("run");
    runLateTimers(settle);
    flush();
  } catch (thrown) {
    flush();
    // QuickJS throws null where it has no memory left for an error.
    host.write(
      STDERR,
      errorText(thrown === null ? "null was thrown: out of memory?" : thrown, locate, code).toWellFormed(),
    );
    host.exit(1);
  }
}
