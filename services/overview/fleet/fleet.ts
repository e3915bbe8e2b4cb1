import type { Duplex } from "../../../9p/mod.ts";
import { within } from "../../../lib/async/pause.ts";
import { Slots } from "../../../lib/async/slots.ts";
import type { Member } from "../../../mesh/membership/mod.ts";
import { FrameStream, type RunningMesh } from "../../../mesh/runtime/mod.ts";
import { reasonOf } from "../../../os/mod.ts";
import type { Problems } from "../problems.ts";
import { type NodeFacts, type NodeVerdict, verdictOf } from "./node_verdict.ts";
import { decodeReport, encodeReport, type Report, REPORT_BYTES_MAX, reportOf } from "./report.ts";

export interface FleetHost {
  mesh(): RunningMesh | undefined;
  version(): string;
  /** Empty until the mesh uses `/agreed`. */
  voters(): readonly string[];
  problems(known: readonly string[]): Promise<Problems>;
  muted(): Promise<ReadonlySet<string>>;
}

/** A report is reused for this long, so that no reader or member can keep a node busy. */
const FRESH_MS = 2000;
/** How long a reader waits for answers. Later ones serve the next reader. */
const WAIT_MS = 5000;
/** A look at itself that takes longer is the node's problem, as with a disk that hangs. */
const LOOK_MS = 60_000;
const ANSWER_MS = LOOK_MS + 10_000;
const DIAL_MS = 10_000;
const DIALS_AT_ONCE = 8;

/** The outcome of the last question to a node. It has no report if the node did not answer, or answered nonsense. */
interface Answer {
  readonly report?: Report;
  readonly atMs: number;
}

/** Asks the members for their verdicts, and answers them. Nothing is sent unless somebody reads, so a mesh at rest pays nothing. */
export class Fleet {
  readonly #host: FleetHost;
  /** By the members' keys, this node's among them. */
  readonly #answers = new Map<string, Answer>();
  readonly #asking = new Map<string, Promise<void>>();
  readonly #dials = new Slots(DIALS_AT_ONCE);
  #looking: Promise<Problems> | undefined;
  #known: string[] = [];

  constructor(host: FleetHost) {
    this.#host = host;
  }

  /** This node, and the other members except guests. It asks those whose reports are older than `ageMsMax`. */
  verdicts(ageMsMax = 0): Promise<NodeVerdict[]> {
    return this.#verdicts(ageMsMax, true);
  }

  /** The other nodes that monitoring reports on: none, unless this node is an admin. */
  async watched(ageMsMax: number): Promise<NodeVerdict[]> {
    return this.#host.mesh()?.kept.self?.role === "admin" ? await this.#verdicts(ageMsMax, false) : [];
  }

  /** Serves a member's `report` stream. */
  async answer(duplex: Duplex, key: string): Promise<void> {
    const stream = new FrameStream(duplex, 0);
    try {
      const mesh = this.#host.mesh();
      const asker = () => othersOf(mesh).find((member) => member.key === key);
      if (!mesh || !asker()) return;
      await this.#refresh(mesh, mesh.kept.self!, 0);
      // Its role may have changed meanwhile.
      const role = asker()?.role;
      const report = this.#answers.get(mesh.kept.key)?.report;
      if (!role || !report) return;
      // A send fails only if the member has stopped waiting.
      await stream.send(0, encodeReport(report, role, mesh.settings.deployed)).catch(() => {});
    } finally {
      stream.close();
    }
  }

  async #verdicts(ageMsMax: number, withOwn: boolean): Promise<NodeVerdict[]> {
    const mesh = this.#host.mesh();
    if (!mesh?.kept.self) return [];
    const members = () => [...withOwn ? [mesh.kept.self!] : [], ...othersOf(mesh)];
    const there = members().filter(({ key }) =>
      key === mesh.kept.key || mesh.versions.admits(key) && !isAway(mesh, key)
    );
    // A node that comes back must not be judged by its old report.
    for (const key of this.#answers.keys()) {
      if (key !== mesh.kept.key && !there.some((member) => member.key === key)) this.#answers.delete(key);
    }
    await within(WAIT_MS, Promise.all(there.map((member) => this.#refresh(mesh, member, ageMsMax))));
    const muted = await this.#host.muted();
    const voters = this.#host.voters();
    return members().map((member) => {
      const { key, name } = member;
      let duty: NodeFacts["duty"] = mesh.settings.deployed?.includes(key) ? "deployed host" : undefined;
      if (voters.includes(name)) duty = "voter";
      return verdictOf({ ...this.#factsOf(mesh, member), ...!muted.has(`node-unseen:${name}`) && { duty } });
    });
  }

  #factsOf(mesh: RunningMesh, { key, name }: Member): NodeFacts {
    const isSelf = key === mesh.kept.key;
    // By the network's time and not by the last contact, or each host would be overdue when this machine starts.
    if (!isSelf && isAway(mesh, key)) {
      return { name, awayMs: Date.now() - (mesh.peer(key)?.since ?? Date.now()) };
    }
    const { report, atMs = -Infinity } = this.#answers.get(key) ?? {};
    const ageMs = Math.round(performance.now() - atMs);
    return {
      name,
      version: isSelf ? this.#host.version() : mesh.about(key)?.version,
      ...report &&
        { ageMs, report: isSelf || mesh.kept.self!.role === "admin" ? report : { level: report.level } },
      ...this.#asking.has(key) && ageMs > ANSWER_MS && { isAwaited: true },
    };
  }

  async #refresh(mesh: RunningMesh, member: Member, ageMsMax: number): Promise<void> {
    const { key } = member;
    if (performance.now() - (this.#answers.get(key)?.atMs ?? -Infinity) < Math.max(ageMsMax, FRESH_MS)) {
      return;
    }
    await this.#asking.getOrInsertComputed(key, async () => {
      // Every failure to get a report shows as the level `unknown`.
      const report = await (key === mesh.kept.key ? this.#look() : this.#ask(mesh, member)).catch(() =>
        undefined
      );
      this.#answers.set(key, { report, atMs: performance.now() });
      this.#asking.delete(key);
    });
  }

  async #ask(mesh: RunningMesh, { key, role }: Member): Promise<Report> {
    const release = await this.#dials.take();
    const duplex = await mesh.connect(key, "report", AbortSignal.timeout(DIAL_MS)).finally(release);
    const stream = new FrameStream(duplex, REPORT_BYTES_MAX);
    const { payload } = await stream.next(AbortSignal.timeout(ANSWER_MS)).finally(() => stream.close());
    const { deployed = [], ...report } = decodeReport(payload);
    if (role === "admin") mesh.noteDeployed(deployed);
    return report;
  }

  async #look(): Promise<Report> {
    try {
      this.#looking ??= this.#host.problems(this.#known).finally(() => this.#looking = undefined);
      const problems = await within(LOOK_MS, this.#looking);
      if (!problems) throw new Error(`It has waited ${LOOK_MS / 1000} s for its own files`);
      const report = reportOf(problems, this.#known);
      const ids = new Set([...problems.present.map(({ id }) => id), ...this.#known]);
      this.#known = [...ids].filter((id) =>
        problems.present.some((one) => one.id === id) || !problems.hasEnded(id)
      );
      return report;
    } catch (thrown) {
      const problem = {
        id: "check:status",
        text: `The node cannot check itself: ${reasonOf(thrown)}`,
        isWarning: false,
      };
      return reportOf({ present: [problem], hasEnded: () => false }, this.#known);
    }
  }
}

/** A guest is somebody else's machine, so it neither gets reports nor gives one. */
function othersOf(mesh: RunningMesh | undefined): Member[] {
  const self = mesh?.kept.self;
  if (!self || self.only || self.removed) return [];
  return mesh.kept.members.filter(({ key, only }) => key !== self.key && !only);
}

function isAway(mesh: RunningMesh, key: string): boolean {
  return (mesh.peer(key)?.way ?? "away") === "away";
}
