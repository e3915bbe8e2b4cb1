import { O, type Tree } from "../../../9p/mod.ts";
import { type Advice, readAdvice } from "../../../faces/client/advice/mod.ts";
import { pause } from "../../../lib/async/pause.ts";
import type { Health } from "../../../services/advice/mod.ts";
import { Errno, errnoOf, reasonOf } from "../../../os/mod.ts";
import { type ConnectOptions, connectToNode } from "../../base/connect.ts";
import type { MeshStatus } from "../../../services/mesh/mod.ts";
import type { ProcStatus } from "../../../services/proc/mod.ts";

/** The latest contents of the node's status files. One that is absent has not been read, or has a trouble. */
export interface Readings {
  status?: { version?: string; startedAt?: string; connections?: number; rssBytes?: number };
  health?: Health;
  /** Null for a node without a mesh. */
  mesh?: MeshStatus | null;
  processes?: ProcStatus[];
  advice?: Advice;
  /** The newest first. */
  events: LoggedEvent[];
  troubles: Partial<Record<Source | "events" | "node", string>>;
}

export interface LoggedEvent {
  readonly time: string;
  readonly event: string;
  readonly path?: string;
  readonly from?: string;
  readonly user?: string;
  readonly via?: string;
}

type Source = keyof typeof SOURCES;

const json = (path: string) => async (tree: Tree) => JSON.parse(await tree.readText(path));

/** The interval in milliseconds, and the reader. */
const SOURCES = {
  status: [1000, json("/status.json")],
  health: [2000, json("/health.json")],
  mesh: [1000, readMesh],
  processes: [2000, json("/proc.json")],
  advice: [5000, (tree: Tree) => readAdvice(tree)],
} as const;

/** Each failure is a line in the node's error log, so a file that fails is tried rarely. */
const RETRY_MS = 30_000;
const REDIAL_MS = 1000;
const EVENTS_MAX = 500;
const EVENT_BYTES_MAX = 64 * 1024;

/** Reads each status file once. */
export async function readOnce(tree: Tree): Promise<Readings> {
  const readings: Readings = { events: [], troubles: {} };
  for (const source of Object.keys(SOURCES) as Source[]) await read(tree, source, readings);
  return readings;
}

/** Keeps `readings` current for ever, beginning with `first`, and dials again when the node is gone. */
export async function watch(
  first: Tree,
  options: ConnectOptions,
  readings: Readings,
  onChange: () => void,
): Promise<never> {
  for (let tree: Tree | undefined = first;; tree = await connectToNode(options).catch(() => undefined)) {
    if (tree !== undefined) {
      readings.troubles = {};
      await follow(tree, readings, onChange);
      // Old figures would pass for current ones.
      for (const source of Object.keys(SOURCES) as Source[]) delete readings[source];
      readings.troubles = { node: "The node does not answer: trying again" };
      onChange();
    }
    await pause(REDIAL_MS);
  }
}

/** Resolves when the connection has ended. */
async function follow(tree: Tree, readings: Readings, onChange: () => void): Promise<void> {
  const ended = new AbortController();
  async function poll(source: Source): Promise<void> {
    while (!ended.signal.aborted) {
      const isRead = await read(tree, source, readings);
      onChange();
      await pause(isRead ? SOURCES[source][0] : RETRY_MS, ended.signal);
    }
  }
  const events = followEvents(tree, readings, onChange)
    .catch((thrown) => void (readings.troubles.events = reasonOf(thrown)));
  const polls = (Object.keys(SOURCES) as Source[]).map(poll);
  await tree.client.ended.catch(() => {});
  ended.abort();
  await Promise.all([events, ...polls]);
}

async function read(tree: Tree, source: Source, readings: Readings): Promise<boolean> {
  try {
    readings[source] = await SOURCES[source][1](tree, readings);
    delete readings.troubles[source];
    return true;
  } catch (thrown) {
    delete readings[source];
    readings.troubles[source] = errnoOf(thrown) === Errno.EACCES
      ? "only for the node's owner"
      : errnoOf(thrown) === Errno.ENOENT
      ? "not shown by a part of a tree"
      : reasonOf(thrown);
    return false;
  }
}

/** `/health.json` tells without a failed request whether there is a mesh. */
async function readMesh(tree: Tree, { health, troubles }: Readings): Promise<MeshStatus | null | undefined> {
  if (health === undefined && troubles.health === undefined) return undefined;
  return health && !health.mesh ? null : await json("/mesh/status.json")(tree);
}

async function followEvents(tree: Tree, readings: Readings, onChange: () => void): Promise<void> {
  await using file = await tree.open("/log/events", O.RDONLY);
  const buffer = new Uint8Array(EVENT_BYTES_MAX);
  const decoder = new TextDecoder();
  let rest = "";
  for (let offset = 0;;) {
    const count = await file.read(offset, buffer);
    if (count === 0) return;
    offset += count;
    const lines = (rest + decoder.decode(buffer.subarray(0, count), { stream: true })).split("\n");
    rest = lines.pop()!.slice(-EVENT_BYTES_MAX);
    const events = lines.slice(-EVENTS_MAX).map((line): LoggedEvent => JSON.parse(line));
    readings.events = [...events.reverse(), ...readings.events].slice(0, EVENTS_MAX);
    onChange();
  }
}
