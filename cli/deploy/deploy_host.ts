import type { Tree } from "../../9p/mod.ts";
import { createInvitation } from "../../faces/client/invitation/mod.ts";
import { reasonOf } from "../../os/mod.ts";
import type { Architecture } from "../machine/architectures.ts";
import { meshStatusOf, orderMesh } from "../../services/jobs/mesh/order_mesh.ts";
import type { MeshStatus } from "../../services/mesh/mod.ts";
import { recordDeclared, WOULD_BE_REFUSED } from "../init/repeated_config.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { shellWord } from "../base/output.ts";
import { connectHost } from "./connect_host.ts";
import type { Declaration, Declared, Report } from "./declared.ts";
import { deployHostPolicies } from "./fleet_policies.ts";
import { type Host, isNodeOf } from "./fleet.ts";
import type { FleetRecord } from "./fleet_record.ts";
import {
  checkMayExecute,
  commandOn,
  errorLines,
  homeFilesOn,
  init,
  type InitReport,
  install,
  probe,
  publishersOn,
  trustPublisher,
  versionLines,
  waitingLines,
} from "./remote.ts";
import { SshSession } from "./ssh_session.ts";
import { Tunnel } from "./tunnel.ts";

export interface Deployment {
  /** Of the inviting node. */
  readonly tree: Tree;
  readonly dryRun?: boolean;
  /** Absent for a host on the command line, whose options are always the user's latest decision. */
  readonly fleet?: FleetRecord;
  readonly declared: Declared;
  /** The fleet file has translators, so the hosts have to trust this node. */
  readonly hasTranslators: boolean;
  archiveFor(arch: Architecture): Promise<string>;
  /** Called when a step begins. The outcome comes only at the end, which can be minutes later. */
  onStep(host: Host, step: string): void;
  /** One promise for each host that is being deployed. It resolves when that host's node runs, or the host has failed. */
  readonly starts: Promise<void>[];
  /** For each host that answers, the other members that it reaches directly. */
  readonly reached: Map<string, readonly string[]>;
}

export interface Outcome extends Report {
  readonly host: string;
  readonly name: string;
  error?: string;
}

const INVITATION_SEC = 3600;
/** An invitation names five addresses of the inviter. The last is the tunnel's, so that a direct path is tried first. */
const OWN_ADDRESSES_MAX = 4;
const SHARED_HOME =
  "Another machine uses its data directory, so the hosts share a home folder. Each node needs its own: " +
  "deploy as a user whose home is on the host's own disk, or set XDG_DATA_HOME to a folder there for commands run by ssh";
/** From the fewest rights to the most. */
const RANKS = ["relay", "vault", "guest", "reader", "member", "admin"];

/** Takes the steps that the host lacks. Never throws. */
export async function deployHost(host: Host, deployment: Deployment): Promise<Outcome> {
  const outcome: Outcome = { host: host.host, name: host.name, steps: [], notes: [] };
  const start = Promise.withResolvers<void>();
  deployment.starts.push(start.promise);
  deployment.onStep(host, `Logging in to ${host.host}`);
  await takeSteps(host, deployment, outcome, start.resolve).catch((thrown) =>
    outcome.error = reasonOf(thrown)
  );
  start.resolve();
  return outcome;
}

async function takeSteps(
  host: Host,
  deployment: Deployment,
  outcome: Outcome,
  onStarted: () => void,
): Promise<void> {
  const { tree, dryRun, fleet, hasTranslators, archiveFor, onStep, starts, reached } = deployment;
  const { steps, notes } = outcome;
  const status = await meshStatusOf(tree);
  const member = status.members.find((one) => isNodeOf(host, one));
  const removed = member ? undefined : status.removed?.findLast((one) => isNodeOf(host, one));
  const known = member ?? removed;
  const name = known?.name ?? host.name;
  if (name !== host.name) notes.push(`It is called ${name} now`);
  if (removed) checkMayReturn(host, removed, fleet);
  let { role } = host;
  if (known && isPromotion(known.role, role, !member) && fleet?.isRoleNew(host, name) === false) {
    notes.push(
      `The fleet file says ${role}, but a later command made it a ${known.role}, and it stays one: ` +
        `edit the file, or run lux9 mesh role ${name} ${role}`,
    );
    role = known.role as Host["role"];
  }

  await using ssh = await SshSession.open(host.host);
  const { arch, isInstalled, outdatedVersion, isHomeLockedElsewhere, isHomeOnNetwork } = await probe(ssh);
  if (isHomeLockedElsewhere) throw new Error(SHARED_HOME);
  const settlePolicies = (key?: string) =>
    deployHostPolicies(ssh, key, host.policies, deployment.declared, outcome);
  const takesTranslators = hasTranslators && member?.way !== "self" &&
    !["relay", "vault"].includes(role ?? member?.role ?? "");
  const settleTrust = async (key?: string) => {
    if (takesTranslators) await deployment.declared.settle(await trustOf(ssh, key, status.node), outcome);
  };
  if (!isInstalled || outdatedVersion) {
    if (!dryRun) {
      await checkMayExecute(ssh);
      onStep(host, `Packing Lux9 for ${arch}`);
      const archive = await archiveFor(arch);
      onStep(host, `Uploading ${bytesText((await Deno.stat(archive)).size)}`);
      await install(ssh, archive);
    }
    steps.push(
      outdatedVersion
        ? `Stop the node, and install Lux9 for ${arch} over ${outdatedVersion}, which is too old for this mesh`
        : `Install Lux9 for ${arch}`,
    );
    if (dryRun) {
      // Only the program can tell whether the host still has that node's home.
      if (member && !isInstalled) {
        notes.push(
          `The name ${name} is taken: if this host has lost its data directory, first run lux9 mesh revoke ${name}`,
        );
      }
      if (host.yaml) steps.push("Apply the configuration");
      if (!member || !isInstalled) steps.push(`Join the mesh as ${name}`);
      steps.push("Start the node");
      await settlePolicies();
      await settleTrust();
      return;
    }
  }
  onStep(host, "Checking its node");
  const declared = { name, yaml: host.yaml };
  let report = await init(ssh, declared, false);
  // A clone gets new keys. Here those would replace the keys of the machine that shares the folder.
  if (isHomeOnNetwork && report.isCopy && report.node !== name) throw new Error(SHARED_HOME);
  checkIdentity(name, report, status);
  if (removed) notes.push(`It takes the place of the removed ${name}, and inherits its shares`);
  if (member && role && member.role !== role) {
    if (!dryRun) await orderMesh(tree, ["role", name, role]);
    steps.push(`Change the role to ${role}`);
  }
  // The trust that this command gives is no change by somebody on the host.
  const isNews = (note: string) =>
    !takesTranslators || !note.startsWith(`translatorsFrom: ${status.node} was set`);
  if (dryRun) {
    const refusal = report.notes.find((note) => note.startsWith(WOULD_BE_REFUSED));
    if (refusal !== undefined) throw new Error(refusal);
    notes.push(...report.notes.filter(isNews));
    steps.push(...member ? [] : [`Join the mesh as ${name}`], ...report.pending);
    await settlePolicies(member?.key);
    await settleTrust(member?.key);
    return;
  }
  if (member) await fleet?.save(host);
  const tunnel = new Tunnel(ssh);
  if (!member || report.pending.length > 0) {
    onStep(host, member ? "Setting up its node" : "Starting its node, and joining the mesh");
    const terms = {
      role: role ?? "member",
      until: Math.floor(Date.now() / 1000) + INVITATION_SEC,
      uses: 1,
      replace: removed?.name,
    };
    const own = status.addresses;
    await using forward = member || own.length === 0 ? undefined : await tunnel.fromHost(own);
    const addresses = forward ? [...own.slice(0, OWN_ADDRESSES_MAX), forward.address] : own;
    const invitation = member ? undefined : await createInvitation(tree, { ...status, addresses }, terms);
    report = await init(ssh, declared, true, invitation);
  }
  onStarted();
  await fleet?.save(host);
  // `init` has not run if nothing was pending.
  if (host.yaml) await recordDeclared(homeFilesOn(ssh), host.yaml);
  steps.push(...report.steps);
  notes.push(...report.notes.filter(isNews));
  await settlePolicies(report.key);
  if (report.startsAt === "login") throw new Error("The node would stop at logout");
  if (report.startsAt === undefined) {
    notes.push("The user has no systemd, so nothing starts the node at boot");
  }
  if (member?.way !== "self") {
    await orderMesh(tree, ["deployed", name]);
    onStep(host, "Waiting until it answers without ssh");
    const othersStarted = () => Promise.all(starts);
    reached.set(name, await connectHost({ tree, ssh, tunnel, name, othersStarted }));
  }
  // The host fetches the translators now, so it needs its path to this node.
  await settleTrust(report.key);
  notes.push(...await versionLines(ssh));
  if (host.yaml) notes.push(...await waitingLines(ssh), ...await errorLines(ssh));
  if (steps.length > 0) {
    notes.push(`To run lux9 there: ssh ${shellWord(host.host)} ${await commandOn(ssh)} status`);
  }
}

async function trustOf(ssh: SshSession, key: string | undefined, publisher: string): Promise<Declaration> {
  return {
    id: `${key} trusts ${publisher}`,
    wanted: "true",
    actual: String((await publishersOn(ssh)).includes(publisher)),
    step: `Take the translators of ${publisher}`,
    overruled:
      `It no longer takes the translators of ${publisher}. To undo that, run lux9 translator trust ${publisher} there`,
    apply: () => trustPublisher(ssh, publisher),
  };
}

/** Throws unless the host is the member of that name, or may join under it. */
function checkIdentity(name: string, report: InitReport, { id, members }: MeshStatus): void {
  if (report.id !== undefined && report.id !== id) {
    throw new Error(`It is in another mesh, ${report.mesh}: run lux9 mesh leave there`);
  }
  const member = members.find((one) => one.name === name);
  if (member && member.key !== report.key) {
    throw new Error(
      `Another node has the name ${name}: choose another, or if that node is lost, run lux9 mesh revoke ${name}`,
    );
  }
  // A copy under its own name is a restored backup, not a clone.
  const isClone = report.isCopy && report.node !== name;
  if (member || isClone || report.key === undefined) return;
  if (members.some(({ key }) => key === report.key)) {
    throw new Error(
      `It is in this mesh as ${report.node}: give it that name, or run lux9 mesh rename ${report.node} ${name}. ` +
        "If another host has that name, the two share a home folder: each node needs its own",
    );
  }
  // A routine run must not undo a removal.
  throw new Error("It was removed from this mesh: to let it in again, run lux9 mesh leave there");
}

/** The host inherits the shares of a removed node of its name, so neither a routine run nor the default role may add rights. */
function checkMayReturn(
  host: Host,
  { name, role }: { name: string; role: string },
  fleet?: FleetRecord,
): void {
  if (fleet?.hasLeft(name)) {
    throw new Error(
      `It has left this mesh: take it out of the fleet file, or let it in again by lux9 deploy ${
        shellWord(host.host)
      } --name ${name} --role ${host.role ?? role}`,
    );
  }
  if (role === "guest") throw new Error(`The removed ${name} was a guest: give the host another name`);
  if (host.role !== undefined || role !== "reader" && role !== "relay") return;
  const was = role === "relay" ? "relay or vault" : role;
  throw new Error(
    `The removed ${name} was a ${was}, and would come back as a member: give it a role, by --role or in the fleet file`,
  );
}

function isPromotion(actual: string, declared: string | undefined, isRemoved: boolean): boolean {
  // The mesh shows a removed vault as a relay.
  if (declared === undefined || isRemoved && actual === "relay" && declared === "vault") return false;
  return RANKS.indexOf(declared) > RANKS.indexOf(actual);
}
