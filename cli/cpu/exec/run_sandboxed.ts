import { Buffer } from "node:buffer";
import { readFileSync } from "node:fs";
import { type FileServer, formatAddress, namesOf } from "../../../9p/mod.ts";
import { dialPolled, IO_BYTES_MAX, Poller } from "../../../faces/fuse/mod.ts";
import { delegatedUname, machinePrincipals, processUser } from "../../../node/users/mod.ts";
import { type Bind, type Ending, type SandboxOptions, startSandbox } from "../../../faces/sandbox/mod.ts";
import { remote } from "../../../servers/remote/mod.ts";
import { homePath } from "../../base/home.ts";
import { containerOf } from "../../base/home_container.ts";
import { visible, warn } from "../../base/output.ts";
import { addressOf, connectToNode } from "../../base/connect.ts";
import { progress } from "../../base/terminal/mod.ts";
import { RelayedTerminal } from "./relayed_terminal.ts";
import { scopesOf, type TreeBind } from "./tree_bind.ts";
import { c, SIG_DFL } from "../../../os/libc/mod.ts";

export interface Run
  extends Pick<SandboxOptions, "command" | "env" | "cwd" | "image" | "hasNetwork" | "limits"> {
  readonly home?: string;
  /** The program's user in the tree; by default the node's owner. Either is held to the binds. */
  readonly user?: string;
  readonly treeBinds: readonly TreeBind[];
  readonly machineBinds?: readonly Bind[];
}

/** These describe the user's terminal and language, and hold no secret. */
const INHERITED = /^(TERM|COLORTERM|NO_COLOR|LANG|LANGUAGE|LC_\w+|TZ)$/;
const SIGINT = 2;
const PASSED_ON = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"] as const;
/** The room that 9P reserves for the header of a read or write, bytes. */
const IOHDRSZ = 24;
/** How long a program waits for a node that is away, as in a mount. */
const WAIT_MS = 60_000;

/** Runs the command of `exec` or `enter` on this process's streams, and exits as it does. */
export async function runSandboxed(run: Run): Promise<never> {
  const { code, reason, isInterrupted } = await runToEnd(run);
  if (reason !== undefined) warn(visible(reason));
  if (isInterrupted && code === 128 + SIGINT) {
    // After ^C, bash goes on with its script unless the command has died of the signal.
    c.signal(SIGINT, SIG_DFL);
    c.kill(Deno.pid, SIGINT);
  }
  Deno.exit(code);
}

/** The last arguments of this process, byte for byte. */
export function lastWords(count: number): Uint8Array[] {
  return readFileSync("/proc/self/cmdline", "latin1").split("\0").slice(-count - 1, -1)
    .map((word) => Buffer.from(word, "latin1"));
}

async function runToEnd(run: Run): Promise<Ending & { isInterrupted: boolean }> {
  const { home, user, treeBinds } = run;
  const principals = machinePrincipals();
  const poller = new Poller({ isShared: true });
  const address = addressOf({ home });
  // For exit code 3 at once: the remote tree would wait for the node.
  if (treeBinds.length > 0) await (await connectToNode({ home }))[Symbol.asyncDispose]();
  await using tree = remote((signal) => dialPolled(address, poller, signal), {
    name: formatAddress(address),
    uname: delegatedUname({ user, scopes: scopesOf(treeBinds) }),
    principals,
    sendsBytes: false,
    reclaimsLocks: true,
    msize: IO_BYTES_MAX + IOHDRSZ,
    waitMs: WAIT_MS,
  });
  const server = tree.server as FileServer<object>;
  const inherited = Object.entries(Deno.env.toObject()).filter(([name]) => INHERITED.test(name));
  progress.end();
  const terminal = Deno.stdin.isTerminal() && Deno.stdout.isTerminal() ? new RelayedTerminal() : undefined;
  const sandbox = await startSandbox({
    ...run,
    name: "exec",
    principals,
    env: { USER: processUser().name ?? "user", ...Object.fromEntries(inherited), ...run.env },
    binds: [
      ...run.machineBinds ?? [],
      ...treeBinds.map(({ path, target, readOnly }) => (
        { source: { server, root: namesOf(path), isNode: true, poller }, target, readOnly }
      )),
    ],
    hidden: [containerOf(homePath(home)) ?? homePath(home)],
    stdio: terminal
      ? [terminal.slave, terminal.slave, Deno.stderr.isTerminal() ? terminal.slave : 2]
      : [0, 1, 2],
    hasTerminal: terminal !== undefined,
    log: (message) => warn(visible(message)),
  });
  for (const name of PASSED_ON) {
    if (name !== "SIGHUP" || !Deno.env.has("LUX9_NOHUP")) {
      Deno.addSignalListener(name, () => sandbox.signal(name));
    }
  }
  let isInterrupted = false;
  Deno.addSignalListener("SIGINT", () => isInterrupted = true);
  terminal?.start();
  const ending = await sandbox.exited;
  await terminal?.end();
  return { ...ending, isInterrupted };
}
