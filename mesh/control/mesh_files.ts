import type { MaybePromise, RequestContext } from "../../9p/mod.ts";
import { type CtlFile, type CtlTree, quoteWord } from "../../servers/ctl/mod.ts";
import { escapeJson, escapeText } from "../../lib/text/escape.ts";
import type { Feed } from "../../servers/log/mod.ts";
import { metricsText } from "./metrics.ts";
import type { CopyStatus } from "../replication/shares/mod.ts";
import type { MemberStatus, MeshStatus } from "./status.ts";

export interface MeshFilesOptions {
  status(): MaybePromise<MeshStatus>;
  members(): readonly MemberStatus[];
  /** Tries the routes to members that this node knows of only through others. */
  checkWays(): Promise<void>;
  /** The status of a member's replicas, by the volume's name. */
  copiesWith(node: string): MaybePromise<Readonly<Record<string, CopyStatus>>>;
  /** Measures the round-trip time to a member, ms. */
  ping(node: string, call: RequestContext): Promise<number>;
  voters(): Promise<object>;
  /** The grants of each other node. */
  allowed(): readonly object[];
  dag(): readonly object[];
  netcheck(): Promise<object>;
  command(line: string, call: RequestContext): MaybePromise<void>;
  /** Answers a line of `attest`. */
  attest(line: string): Promise<string>;
  readonly events: Feed;
}

/** `/mesh`: the members, how each is reached, the shared volumes, and the control file that changes them. */
export function meshFiles(options: MeshFilesOptions): CtlTree {
  const peer = ({ name, ...member }: MemberStatus): CtlTree => ({
    addrs: { text: () => member.address === undefined ? "" : `${member.address}\n` },
    latency: { text: async (call) => `${(await options.ping(name, call)).toFixed(1)} ms\n` },
    "addrs.json": { text: () => `${escapeJson(member.address === undefined ? [] : [member.address])}\n` },
    "latency.json": {
      text: async (call) => `${escapeJson({ latencyMs: await options.ping(name, call) })}\n`,
    },
    ...both("state", () => ({ ...member })),
    ...both("sync", () => options.copiesWith(name)),
  });
  // It is JSON already. Listings leave it out, so that grep -r does not wait in it.
  const events: CtlFile = { isListed: false, stream: ({ user }) => options.events.reader(user) };
  return {
    ...both("status", () => options.checkWays().then(() => options.status())),
    ...both("members", () => options.checkWays().then(() => options.members())),
    ...both("voters", () => options.voters()),
    ...both("dag", () => options.dag()),
    ...both("allowed", () => options.allowed()),
    // Each read probes the network again.
    ...both("netcheck", () => options.netcheck()),
    metrics: { text: async () => metricsText(await options.status()) },
    ctl: { mode: 0o600, text: () => "", command: (line, call) => options.command(line, call) },
    attest: { mode: 0o600, isListed: false, answer: (line) => options.attest(line) },
    events,
    "events.json": events,
    peers: () =>
      Object.fromEntries(
        options.members().filter(({ way }) => way !== "self").map((member) => [member.name, peer(member)]),
      ),
  };
}

/** `NAME` as text, and `NAME.json`. */
function both(name: string, value: () => MaybePromise<object>): Record<string, CtlFile> {
  return {
    [name]: { text: async () => linesOf(await value()).join("\n") + "\n" },
    [`${name}.json`]: { text: async () => `${escapeJson(await value(), 2)}\n` },
  };
}

/** One line `KEY VALUE` for each property. Each object in a list gets its own line of `KEY=VALUE` pairs. */
function linesOf(value: object): string[] {
  if (Array.isArray(value)) return value.map((one) => inLine(one));
  return Object.entries(value).flatMap(([key, one]) =>
    Array.isArray(one) && one.some((each) => typeof each === "object")
      ? one.map((each) => `${key} ${inLine(each)}`)
      : [`${key} ${inLine(one)}`]
  );
}

function inLine(value: unknown): string {
  if (typeof value === "string") return escapeText(quoteWord(value));
  if (Array.isArray(value) || typeof value !== "object" || value === null) return escapeJson(value);
  return Object.entries(value).map(([key, one]) =>
    `${escapeText(key)}=${typeof one === "string" ? escapeText(quoteWord(one)) : escapeJson(one)}`
  ).join(" ");
}
