/** `lux9 up --detach`: the command starts itself again in a session of its own, with its errors going to a log. */
import { copyFileSync, readFileSync, statSync, truncateSync, watch, writeFileSync } from "node:fs";
import { join } from "node:path";
import { closeInheritedOnExec } from "../../os/libc/mod.ts";
import { LAUNCHER, reasonOf } from "../../os/mod.ts";
import { EXITS } from "../base/exit.ts";
import { warn, writeOutput } from "../base/output.ts";
import { progress } from "../base/terminal/mod.ts";

/** Marks the second process. */
export const DETACHED = "LUX9_DETACHED";
/** Ends the node's standard output when it is ready. */
const READY = "\0";
/** The line that `ready` logs. */
const STARTED = /^\S+ Started \(process \d+\)\n/m;
/** A longer log replaces `lux9.log.1`. */
const LOG_BYTES_MAX = 1024 * 1024;

/** In the node's own process. */
export interface Detached {
  readonly log: string;
  /** Lets the starting command exit. All later output goes to the log. */
  ready(): void;
}

function logOf(home: string): string {
  return join(home, "lux9.log");
}

/** Exits when the node is ready, or with the node's code if it ends before. Returns only in the node's own process. */
export async function detach(home: string): Promise<Detached> {
  if (Deno.env.has(DETACHED)) return asNode(logOf(home));
  const log = createdLog(home);
  const from = statSync(log).size;
  closeInheritedOnExec();
  const node = new Deno.Command("/bin/sh", {
    // Tools that rotate logs send SIGHUP.
    args: ["-c", 'trap "" HUP; exec /bin/sh "$@" 2>>"$0"', log, LAUNCHER, ...Deno.args],
    env: { [DETACHED]: "1", NO_COLOR: "1" },
    stdin: "null",
    stdout: "piped",
    stderr: "null",
    detached: true,
  }).spawn();
  let isInterrupted = false;
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    Deno.addSignalListener(signal, () => {
      isInterrupted = true;
      node.kill("SIGTERM");
    });
  }
  let output = "";
  for await (const text of node.stdout.pipeThrough(new TextDecoderStream())) {
    if ((output += text).includes(READY) && !isInterrupted) break;
  }
  const status = output.includes(READY) && !isInterrupted ? undefined : await node.status;
  progress.end();
  const errors = readFileSync(log).subarray(from).toString().replace(STARTED, "").trimEnd();
  if (errors.length > 0) console.error(errors);
  if (isInterrupted) Deno.exit(EXITS.interrupted.code);
  writeOutput(new TextEncoder().encode(output.split(READY)[0]));
  if (status && errors.length === 0) {
    warn(
      `The node ended with ${
        status.signal ?? `code ${status.code}`
      } before it was ready: run lux9 up without --detach`,
    );
  }
  Deno.exit(status === undefined ? EXITS.done.code : status.code || EXITS.failed.code);
}

/** A node has to start on a full disk too. */
function createdLog(home: string): string {
  try {
    writeFileSync(logOf(home), "", { flag: "a", mode: 0o600 });
    rotate(logOf(home));
    return logOf(home);
  } catch (thrown) {
    warn(`The node keeps no log: ${reasonOf(thrown)}`);
    return "/dev/null";
  }
}

function asNode(log: string): Detached {
  Deno.env.delete(DETACHED);
  // These throw on a full disk, and when the starting command has gone.
  const [print, error] = [console.log, console.error].map((write) => (...words: unknown[]) =>
    attempt(() => write(...words))
  );
  Object.assign(console, { log: print, error });
  return {
    log,
    ready() {
      console.log = console.error = (...words) => error(new Date().toISOString(), ...words);
      console.log(`Started (process ${Deno.pid})`);
      print(READY);
      try {
        watch(log, () => rotate(log)).on("error", () => {});
      } catch {
        // The user's inotify instances are used up.
        setInterval(() => rotate(log), 10_000);
      }
    },
  };
}

/** Copies and truncates, because Workers and child processes append to the same open file. */
function rotate(log: string): void {
  attempt(() => {
    if (statSync(log).size <= LOG_BYTES_MAX) return;
    attempt(() => copyFileSync(log, `${log}.1`));
    truncateSync(log);
  });
}

function attempt(act: () => void): void {
  try {
    act();
  } catch {
    // There is no other place to report a failure of the log.
  }
}
