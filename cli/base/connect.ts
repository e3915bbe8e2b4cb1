import type { Command } from "./command_line/command.ts";
import {
  BORROW_VARIABLE,
  borrowKeysIn,
  BORROWS_CTL_PATH,
  formatAddress,
  O,
  parseAddress,
  Tree,
} from "../../9p/client_only.ts";
import type { Address } from "../../9p/mod.ts";
import { exists, joinPath, reasonOf } from "../../os/mod.ts";
import { asUsage, Exit, EXITS } from "./exit.ts";
import { homeOf, USUAL_HOME } from "./home.ts";
import { adminSocketOf, socketOf, versionsFolder } from "../../node/home/folder.ts";
import { processClaim } from "../../node/users/process_user.ts";
import { withUserFolder } from "../../node/users/user_folder.ts";
import { machinePrincipals } from "../../node/users/users.ts";
import { explainErrors } from "./on_path.ts";
import { refuseOldNode } from "./refuse_old_node.ts";

/** Which node a command is for. */
export interface ConnectOptions {
  readonly addr?: string;
  readonly home?: string;
  readonly aname?: string;
  /** Nothing may change there, so no node is started for the command either. */
  readonly dryRun?: boolean;
}

/** The options of a command whose only flag of its own is `--json`. */
export type ConnectAndJsonOptions = ConnectOptions & { readonly json?: boolean };

/** How long a node may take to answer the first time, ms. */
const ANSWER_MS_MAX = 10_000;
const REDIAL_MS = 25;

/** Adds the options of a command that speaks to a node. `flag` is another one where `-a` means something else. */
export function withConnectOptions(command: Command, flag = "-a, --addr <address>"): Command {
  return command
    .option(
      flag,
      "the 9P server, as tcp!host!port, unix!/path, host:port or mesh!NODE (default: this user's node)",
    )
    .option("--home <dir>", `the node's data directory ${USUAL_HOME}`)
    .option("--aname <tree>", "the name of the server's tree");
}

/** The node of `mesh!NODE`, which is reached through this user's own node. */
function nodeIn(addr: string | undefined): string | undefined {
  return /^mesh!([^/!]+)$/.exec(addr ?? "")?.[1];
}

/** The address that the options name: the one given, else the node's own socket. */
export function addressOf({ addr, home }: ConnectOptions): Address {
  const node = nodeIn(addr);
  if (node !== undefined) addr = `unix!${adminSocketOf(homeOf(home), node)}`;
  return asUsage(() =>
    parseAddress(addr === undefined ? `unix!${socketOf(homeOf(home))}` : withUserFolder(addr))
  );
}

/**
 * Connects to the node, or exits with code 3. Refuses a node that is older than the previous release. Closing the tree
 * closes the connection. An abort of `stop` throws its reason.
 */
export async function connectToNode(options: ConnectOptions, stop?: AbortSignal): Promise<Tree> {
  const tree = await connectToAnyVersion(options, stop);
  // An address may name any 9P server, and a tree's name any folder.
  if (options.addr !== undefined || options.aname !== undefined) return tree;
  try {
    await refuseOldNode(tree, stop);
    return tree;
  } catch (thrown) {
    await tree[Symbol.asyncDispose]();
    throw thrown;
  }
}

/** Like `connectToNode`, but undefined if no node answers. */
export function connectIfRunning(options: ConnectOptions): Promise<Tree | undefined> {
  return connectToNode(options).catch((thrown) => {
    if (!isUnreachable(thrown)) throw thrown;
    return undefined;
  });
}

export function isUnreachable(thrown: unknown): boolean {
  return thrown instanceof Exit && thrown.code === EXITS.unreachable.code;
}

/** Like `connectToNode`, also for a node that is too old, as when it is to be stopped. */
export async function connectToAnyVersion(options: ConnectOptions, stop?: AbortSignal): Promise<Tree> {
  const address = addressOf(options);
  const node = nodeIn(options.addr);
  if (node !== undefined) {
    const { control }: typeof import("./control.ts") = await import(import.meta.resolve("./control.ts"));
    await control(["mesh", "administer", node], { home: options.home }).catch((thrown) => {
      throw new Exit("unreachable", reasonOf(thrown));
    });
  }
  try {
    const timeout = AbortSignal.timeout(ANSWER_MS_MAX);
    const signal = stop ? AbortSignal.any([timeout, stop]) : timeout;
    const dial = () =>
      Tree.dial(address, {
        ...processClaim(),
        aname: options.aname,
        principals: machinePrincipals(),
        signal,
        // `explainErrors` adds them below the errno's phrase.
        asksForReasons: false,
      });
    const tree = await dial().catch((thrown) => awaitSuccessor(options, dial, signal, thrown));
    await joinBorrows(tree, signal);
    explainErrors(tree);
    return tree;
  } catch (thrown) {
    stop?.throwIfAborted();
    const isTimeout = thrown instanceof DOMException && thrown.name === "TimeoutError";
    const reason = isTimeout
      ? `${formatAddress(address)} accepted the connection, but did not answer within ${
        ANSWER_MS_MAX / 1000
      } s: is it a 9P server?`
      : reasonOf(thrown);
    throw new Exit("unreachable", reason);
  }
}

/** Dials again while the home's keeper runs, as it is between two versions then. Otherwise throws the first failure. */
async function awaitSuccessor(
  { addr, home }: ConnectOptions,
  dial: () => Promise<Tree>,
  signal: AbortSignal,
  failure: unknown,
): Promise<Tree> {
  if (addr !== undefined || !exists(joinPath(versionsFolder(homeOf(home)), "state.json"))) throw failure;
  const { keeperOf }: typeof import("../../node/home/mod.ts") = await import(
    import.meta.resolve("../../node/home/mod.ts")
  );
  while (!signal.aborted && keeperOf(homeOf(home)) !== undefined) {
    await new Promise((wake) => setTimeout(wake, REDIAL_MS));
    const tree = await dial().catch(() => undefined);
    if (tree) return tree;
  }
  throw failure;
}

/** Under `lux9 borrow`, makes the session act for the holder. Never throws. */
export async function joinBorrows({ client }: Tree, signal: AbortSignal): Promise<void> {
  const keys = borrowKeysIn(Deno.env.get(BORROW_VARIABLE));
  if (keys.length === 0) return;
  try {
    await using whole = await Tree.attach(client, { ...processClaim(), signal });
    await using file = await whole.open(BORROWS_CTL_PATH, O.WRONLY, signal);
    await file.write(0, new TextEncoder().encode(`join ${keys.join(" ")}\n`), signal);
  } catch { /* Another server, which has no borrows, is used as usual. */ }
}
