import type { Tree } from "../../9p/client_only.ts";
import { reasonOf } from "../../os/mod.ts";
import type { JobBind, JobRequest } from "../../services/cpu/server/mod.ts";
import { Exit } from "../base/exit.ts";
import { print, visible, warn } from "../base/output.ts";
import { type ConnectOptions, connectToNode } from "../base/connect.ts";
import { attend, FAILED } from "./attend.ts";
import { type Offered, offeredBy, type OfferOptions, shellDirectory } from "./offered.ts";
import { jobNumberOf, RemoteJob, type Target } from "./remote_job.ts";
import { terminalSize } from "../base/terminal/terminal_size.ts";
import { treePath } from "../base/paths/locate.ts";

export interface CpuOptions extends ConnectOptions, OfferOptions {
  readonly near?: string;
  readonly env?: readonly string[];
  readonly tty?: boolean;
  readonly plain?: boolean;
  readonly stdin: boolean;
  readonly detach?: boolean;
  readonly attach?: string;
  readonly kill?: string;
  readonly jobs?: boolean;
  readonly json?: boolean;
}

/** The job's node may not have the caller's shell. */
const SHELL = ["sh", "-c", "command -v bash >/dev/null && exec bash; exec sh"];

const loadNear = (): Promise<typeof import("./near.ts")> => import(import.meta.resolve("./near.ts"));
const loadManage = (): Promise<typeof import("./manage.ts")> => import(import.meta.resolve("./manage.ts"));
const loadHiddenOutputs = (): Promise<typeof import("./hidden_outputs.ts")> =>
  import(import.meta.resolve("./hidden_outputs.ts"));

/** Does what the command line of `lux9 cpu` says, and returns the exit code. */
export async function runOn(words: readonly string[], options: CpuOptions): Promise<number> {
  const [node, ...command] = options.near === undefined ? words : ["", ...words];
  checkUsage(node, command, options);
  const { attach, kill, jobs } = options;
  const number = attach ?? kill;
  const id = number === undefined ? undefined : jobNumberOf(number);
  try {
    const offered = id !== undefined || jobs ? undefined : await offeredBy(options);
    // Not closed: the exit does that, also where a request is stuck.
    const tree = await connectToNode(options);
    if (offered) return await start(tree, node, command, offered, options);
    const manage = await loadManage();
    if (attach !== undefined) return await manage.comeBack(tree, node, id!, options.stdin);
    await (jobs
      ? manage.listJobs(tree, node, options.json)
      : manage.killJob(tree, node, id!, options.dryRun));
    return 0;
  } catch (thrown) {
    if (thrown instanceof Exit && thrown.code === new Exit("usage", "").code) throw thrown;
    warn(reasonOf(thrown));
    return FAILED;
  }
}

async function start(
  tree: Tree,
  node: string,
  command: readonly string[],
  offered: Offered,
  options: CpuOptions,
): Promise<number> {
  const { tty, plain, stdin, detach, near } = options;
  const isInteractive = stdin && [Deno.stdin, Deno.stdout, Deno.stderr].every((one) => one.isTerminal());
  const hasTerminal = tty || !plain && isInteractive && !(detach && command.length > 0);
  const request: JobRequest = {
    command: command.length > 0 ? await withOwnBytes(command) : SHELL,
    env: { ...shellDirectory(offered), ...variablesOf(options.env ?? [], hasTerminal) },
    directory: offered.directory,
    terminal: hasTerminal ? terminalSize() : undefined,
  };
  const targets: Target[] = near === undefined
    ? [{ node }]
    : await (await loadNear()).nodesNear(tree, await treePath(near, options));
  const job = await startOnFirst(tree, targets, request, offered);
  await noteHiddenOutputs(tree, job, offered, targets.find(({ node }) => node === job.node)?.data);
  if (!detach) return await attend(job, { hasTerminal, readsInput: stdin });
  const { code, reason } = await job.status();
  if (reason !== undefined && (code === 126 || code === 127)) {
    warn(visible(`${job.node}: ${reason}`));
    return code;
  }
  if (!hasTerminal) await job.order("eof");
  await job.detach();
  print(near === undefined ? `${job.id}` : `${visible(job.node)} ${job.id}`);
  return 0;
}

/** `near` is the data of `--near`, if the job uses the copy of another node. */
async function noteHiddenOutputs(
  tree: Tree,
  job: RemoteJob,
  { offers }: Offered,
  near?: JobBind,
): Promise<void> {
  const inTree = [
    ...offers.filter(({ inode }) => inode === undefined).map(({ path, target }) => ({
      path,
      target,
      isNear: false,
    })),
    ...near ? [{ path: near.target, target: near.target, isNear: true }] : [],
  ];
  if (inTree.length === 0) return;
  const { withoutOutputs } = await job.status();
  for (const { target, ...folder } of inTree) {
    if (!Array.isArray(withoutOutputs) || !withoutOutputs.includes(target)) continue;
    await (await loadHiddenOutputs()).warnOfHiddenOutputs(tree, { ...folder, node: job.node });
  }
}

/** Deno shows the bytes of an argument that are not UTF-8 as U+FFFD. */
async function withOwnBytes(command: readonly string[]): Promise<readonly string[]> {
  if (!Deno.args.slice(-command.length).some((word) => word.includes("\ufffd"))) return command;
  const { exactCommand }: typeof import("./exact_command.ts") = await import(
    import.meta.resolve("./exact_command.ts")
  );
  return exactCommand(command.length);
}

/** A node that refuses has run nothing, so the next one can be asked. */
async function startOnFirst(
  tree: Tree,
  targets: readonly Target[],
  request: JobRequest,
  { offers }: Offered,
): Promise<RemoteJob> {
  const refusals: string[] = [];
  for (const { node, data, ownPath } of targets) {
    let job: RemoteJob | undefined;
    try {
      job = await RemoteJob.create(tree, node);
      const own = ownPath === undefined ? [] : [{ path: ownPath, target: ownPath, write: true }];
      const binds: JobBind[] = [...await job.offer([...offers, ...own]), ...data ? [data] : []];
      await job.start({ ...request, binds });
      return job;
    } catch (thrown) {
      if (job?.mayHaveStarted) throw thrown;
      refusals.push(reasonOf(thrown));
      job?.close();
    }
  }
  throw new Exit("failed", refusals.join("; "));
}

/** As with ssh, only the locale and the terminal's type are passed unasked. */
function variablesOf(named: readonly string[], hasTerminal: boolean): Record<string, string> {
  const all = Deno.env.toObject();
  const usual = Object.entries(all).filter(([name]) =>
    /^(LANG|LC_[A-Z]+)$/.test(name) || hasTerminal && /^(COLOR)?TERM$/.test(name)
  );
  const asked = named.flatMap((text) => {
    const [name] = text.split("=", 1);
    // `all` silently lacks a value that is not UTF-8, for which `get` throws.
    const value = text.includes("=") ? text.slice(name.length + 1) : Deno.env.get(name);
    return typeof value === "string" ? [[name, value]] : [];
  });
  return Object.fromEntries([...usual, ...asked]);
}

function checkUsage(node: string | undefined, command: readonly string[], options: CpuOptions): void {
  const refuse = (message: string) => {
    throw new Exit("usage", message);
  };
  const modes = (["near", "attach", "kill", "jobs"] as const).filter((mode) => options[mode] !== undefined);
  if (node === undefined) refuse("Name a node or use --near, as in: lux9 cpu beta -- make test");
  if (modes.length > 1) refuse(`--${modes[0]} and --${modes[1]} exclude each other`);
  if (options.tty && options.plain) refuse("--tty and --plain exclude each other");
  if (options.json && !options.jobs) refuse("--json goes with --jobs");
  if (modes[0] === "near") return;
  if (!/^[\w][\w.-]*$/.test(node!)) refuse(`${visible(node!)} is no node's name: lux9 mesh peers lists them`);
  if (modes.length > 0 && (command.length > 0 || options.detach)) refuse(`--${modes[0]} starts no command`);
}
