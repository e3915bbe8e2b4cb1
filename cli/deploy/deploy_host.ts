import type { Tree } from "../../9p/mod.ts";
import { createInvitation } from "../../faces/client/invitation/mod.ts";
import { pause } from "../../lib/async/pause.ts";
import { reasonOf } from "../../os/mod.ts";
import type { Architecture } from "../machine/architectures.ts";
import { meshStatusOf, orderMesh, readMesh } from "../mesh/order_mesh.ts";
import type { Host } from "./fleet.ts";
import { init, install, probe, troubleLines, versionLines, waitingLines } from "./remote.ts";

export interface Deployment {
  /** Of the inviting node. */
  readonly tree: Tree;
  readonly dryRun?: boolean;
  archiveFor(arch: Architecture): Promise<string>;
}

export interface Outcome {
  readonly host: string;
  readonly name: string;
  /** The steps that were taken, or in a dry run would be. */
  readonly steps: string[];
  readonly notes: string[];
  error?: string;
}

const INVITATION_SEC = 3600;
const ANSWER_MS = 60_000;
const LOOK_MS = 250;

/** Takes the steps that the host lacks. Never throws. */
export async function deployHost(host: Host, deployment: Deployment): Promise<Outcome> {
  const outcome: Outcome = { host: host.host, name: host.name, steps: [], notes: [] };
  await takeSteps(host, deployment, outcome).catch((thrown) => outcome.error = reasonOf(thrown));
  return outcome;
}

async function takeSteps(
  host: Host,
  { tree, dryRun, archiveFor }: Deployment,
  { steps, notes }: Outcome,
): Promise<void> {
  const { name, role } = host;
  if (role === undefined) await refuseWiderRole(tree, name);
  const { arch, isInstalled } = await probe(host.host);
  if (!isInstalled) {
    if (!dryRun) await install(host.host, await archiveFor(arch));
    steps.push(`Install Lux9 for ${arch}`);
    if (dryRun) {
      // Only the program can tell whether the host still has that node's home.
      if ((await meshStatusOf(tree)).members.some((one) => one.name === name)) {
        notes.push(
          `The name ${name} is taken: if this host has lost its home, first run lux9 mesh revoke ${name}`,
        );
      }
      if (host.yaml) steps.push("Apply the configuration");
      return void steps.push(`Join the mesh as ${name}`, "Start the node");
    }
  }
  let report = await init(host, false);
  const status = await meshStatusOf(tree);
  const member = status.members.find((one) => one.name === name);
  if (report.id !== undefined && report.id !== status.id) {
    throw new Error(`It is in another mesh, ${report.mesh}: run lux9 mesh leave there`);
  }
  if (member && member.key !== report.key) {
    throw new Error(
      `Another node has the name ${name}: choose another, or if that node is lost, run lux9 mesh revoke ${name}`,
    );
  }
  if (!member && !report.isCopy && status.members.some(({ key }) => key === report.key)) {
    throw new Error(`It is in this mesh as ${report.node}: give it that name, or run lux9 mesh leave there`);
  }
  if (!member && !report.isCopy && report.key !== undefined) {
    // A routine run must not undo a removal.
    throw new Error("It was removed from this mesh: to let it in again, run lux9 mesh leave there");
  }
  if (member && role && member.role !== role) {
    if (!dryRun) await orderMesh(tree, ["role", name, role]);
    steps.push(`Change the role to ${role}`);
  }
  if (dryRun) {
    notes.push(...report.notes);
    return void steps.push(...member ? [] : [`Join the mesh as ${name}`], ...report.pending);
  }
  if (!member || report.pending.length > 0) {
    // With `replace`, the name of a removed node is free again.
    const terms = {
      role: role ?? "member",
      until: Math.floor(Date.now() / 1000) + INVITATION_SEC,
      uses: 1,
      replace: status.removed?.some((one) => one.name === name) ? name : undefined,
    };
    report = await init(host, true, member ? undefined : await createInvitation(tree, status, terms));
  }
  steps.push(...report.steps);
  notes.push(...report.notes);
  if (report.startsAt === "login") throw new Error("The node would stop at logout");
  if (report.startsAt === undefined) {
    notes.push("The user has no systemd, so nothing starts the node at boot");
  }
  if (member?.way !== "self") await awaitAnswer(tree, name);
  notes.push(...await versionLines(host.host));
  if (host.yaml) notes.push(...await waitingLines(host.host), ...await troubleLines(host.host));
}

/** The host inherits the shares of a removed node of its name, so the default role must not add rights. */
async function refuseWiderRole(tree: Tree, name: string): Promise<void> {
  const former = (await meshStatusOf(tree)).removed?.find((one) => one.name === name)?.role;
  if (former !== "reader" && former !== "relay") return;
  const was = former === "relay" ? "relay or vault" : former;
  throw new Error(
    `The removed ${name} was a ${was}, and would come back as a member: give it a role, by --role or in the fleet file`,
  );
}

async function awaitAnswer(tree: Tree, name: string): Promise<void> {
  for (const untilMs = performance.now() + ANSWER_MS;; await pause(LOOK_MS)) {
    try {
      return void await readMesh(tree, `peers/${name}/latency`);
    } catch (thrown) {
      if (performance.now() < untilMs) continue;
      throw new Error(
        `It runs, but does not answer in the mesh (${reasonOf(thrown)}): run lux9 mesh netcheck there`,
      );
    }
  }
}
