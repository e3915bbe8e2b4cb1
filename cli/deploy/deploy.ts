import { Option } from "commander";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { userFolder } from "../../node/users/mod.ts";
import type { Command } from "../base/command_line/command.ts";
import { Exit, EXITS } from "../base/exit.ts";
import { homeOf } from "../base/home.ts";
import type { Architecture } from "../machine/architectures.ts";
import { copyOwnLux9 } from "../machine/lux9_copy.ts";
import { runTool } from "../machine/tools.ts";
import { absolute, temporaryFolder } from "../base/machine_paths.ts";
import { meshStatusOf } from "../../services/jobs/mesh/order_mesh.ts";
import { withMesh } from "../mesh/with_mesh.ts";
import { note, print, printJson, visible } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { type ConnectOptions, withConnectOptions } from "../base/connect.ts";
import { findTool } from "../base/system_tools.ts";
import { progress } from "../base/terminal/mod.ts";
import { deployHost, type Deployment, type Outcome } from "./deploy_host.ts";
import { type Entry, fleetOf, isFleetFile, isNodeOf, ROLES } from "./fleet.ts";
import { Declared, type Report } from "./declared.ts";
import { deployMeshPolicies } from "./fleet_policies.ts";
import { deployVoters } from "./fleet_voters.ts";
import { reasonOf } from "../../os/mod.ts";
import { FleetRecord } from "./fleet_record.ts";
import { separateGroups } from "./separate_groups.ts";

interface Options extends ConnectOptions, Omit<Entry, "host" | "policies"> {
  json?: boolean;
}

const loadTranslators = (): Promise<typeof import("./fleet_translators.ts")> =>
  import(import.meta.resolve("./fleet_translators.ts"));

/** By default sshd drops logins beyond ten at once, and hosts may share a jump host. */
const HOSTS_AT_ONCE = 8;

export function define(command: Command): void {
  withConnectOptions(command)
    .argument("<host>", "a destination of ssh, or a .yaml file that describes a fleet")
    .option("--name <node>", "its name in the mesh (default: the name of the host)")
    .addOption(new Option("--role <role>", "its role; a new node is a member without this").choices(ROLES))
    .option("--config <file>", "its lux9.yaml")
    .option("--json", "as JSON")
    .option("--dry-run", "show the plan, and change nothing")
    .details(`
Installs Lux9 in ~/.local of the host, starts it at boot, joins it to this
mesh through ssh, and waits until it answers. This machine needs no open port.
A second run takes only the missing steps. Each step is reported on the standard
error as it begins. Afterwards, ssh HOST .local/bin/lux9 runs commands there.
A fleet file looks like this. Only hosts is required:

  hosts:
    - {host: ann@pi, name: pi, role: member, config: pi.yaml}
    - {host: bob@nas, policies: [users.yaml]}
  voters: [pi, nas, desk]
  policies: [mesh.yaml]
  translators: [shout.ts]

Examples:
  lux9 deploy ann@pi --name pi
  lux9 deploy fleet.yaml --dry-run`)
    .action(deploy);
}

async function deploy(target: string, { name, role, config, json, ...options }: Options): Promise<void> {
  const { hosts, voters, policies, translators } = await fleetOf(target, { name, role, config });
  if (!findTool("ssh")) {
    throw new Exit("failed", "This needs the program ssh (Debian: apt-get install openssh-client)");
  }
  const { dryRun } = options;
  const archives: Partial<Record<Architecture, Promise<string>>> = {};
  const archiveFor = (arch: Architecture) => archives[arch] ??= pack(arch);
  const outcomes: Outcome[] = [];
  const mesh: Report & { error?: string } = { steps: [], notes: [] };
  let unlisted: string[] | undefined;
  let separated: string[][] | undefined;
  await withMesh(options, async (tree) => {
    const { role, id, members } = await meshStatusOf(tree);
    if (role !== "admin") throw new Exit("failed", `This node is a ${role}: run lux9 deploy on an admin`);
    const fleet = isFleetFile(target) ? await FleetRecord.open(homeOf(options.home), id) : undefined;
    unlisted = fleet &&
      members.filter((one) => one.way !== "self" && !hosts.some((host) => isNodeOf(host, one))).map((
        { name },
      ) => name);
    const isMember = (name: string) => members.some((one) => isNodeOf({ name }, one));
    const coming = hosts.map(({ name }) => name).filter((name) => !isMember(name));
    const stranger = voters?.find((name) => !isMember(name) && !coming.includes(name));
    if (stranger !== undefined) {
      throw new Exit(
        "failed",
        `${target}: the voter ${stranger} is neither one of its hosts nor a member of the mesh`,
      );
    }
    const declared = await Declared.open(homeOf(options.home), id, dryRun === true);
    const built = translators.length === 0 ? [] : await (await loadTranslators()).buildTranslators(
      tree,
      translators,
      homeOf(options.home),
      declared.isDry,
    );
    await deployMeshPolicies(tree, policies, coming, declared, mesh).catch((thrown) => {
      throw new Exit("failed", `No host was deployed, since a policy is not in force: ${reasonOf(thrown)}`);
    });
    // ssh may ask at the terminal.
    progress.end();
    const queue = hosts.entries();
    const onStep: Deployment["onStep"] = ({ name }, step) => {
      if (!json && !dryRun) note(visible(`[${name}] ${step}`));
    };
    const deployment: Deployment = {
      tree,
      dryRun,
      fleet,
      declared,
      hasTranslators: built.length > 0,
      archiveFor,
      onStep,
      starts: [],
      reached: new Map(),
    };
    let printed = 0;
    await Promise.all(Array.from({ length: HOSTS_AT_ONCE }, async () => {
      for (const [i, host] of queue) {
        outcomes[i] = await deployHost(host, deployment);
        for (; !json && outcomes[printed]; printed++) {
          printReport(outcomes[printed].name, outcomes[printed], "changed, and answers", dryRun);
        }
      }
    }));
    // One of these may fail for a host that is down, and the other must not wait for that host.
    const noteFailure = (thrown: unknown) =>
      mesh.error = [...mesh.error ? [mesh.error] : [], reasonOf(thrown)].join("; ");
    if (built.length > 0) {
      const names = new Set(hosts.map(({ name }) => name));
      await (await loadTranslators()).deployTranslators(tree, built, names, declared, mesh).catch(
        noteFailure,
      );
    }
    if (voters) await deployVoters(tree, voters, declared, mesh).catch(noteFailure);
    separated = await separatedMembers(deployment);
  });
  const changed = !dryRun && [...outcomes, mesh].some(({ steps }) => steps.length > 0);
  if (json) printJson({ changed, dryRun, hosts: outcomes, mesh, unlisted, separated });
  else if (voters || policies.length > 0 || translators.length > 0) {
    printReport("The mesh", mesh, "changed", dryRun);
  }
  if (!json && separated) printSeparated(separated);
  if (!json && unlisted?.length) {
    print(
      visible(
        `Members that are not in ${target}: ${
          unlisted.join(", ")
        }. They keep their rights until lux9 mesh revoke NODE`,
      ),
    );
  }
  const failed = outcomes.filter(({ error }) => error !== undefined).length;
  if (failed > 0) {
    throw new Exit("failed", `${failed} of ${counted(hosts.length, "host")} failed. Another run resumes`);
  }
  if (mesh.error !== undefined) throw new Exit("failed", "The mesh is not as declared. Another run resumes");
  if (!json && !changed) print("Nothing was changed");
}

/** The groups of members that only this node connects. Undefined if the members stay connected without it. */
async function separatedMembers({ tree, reached }: Deployment): Promise<string[][] | undefined> {
  const others = (await meshStatusOf(tree)).members
    .filter(({ name, way }) => way !== "self" && way !== "away" && !reached.has(name));
  const groups = separateGroups(reached, others.map(({ name }) => name));
  return groups.length > 1 ? groups : undefined;
}

function printSeparated(groups: readonly string[][]): void {
  const names = groups.map((group) => group.join(", ")).join("; ");
  print(visible(`While this node is off, no path remains between these groups: ${names}`));
  print(
    "  Open TCP port 5641 on a host that the others can reach. If that host does not know its public address,",
  );
  print('  add mesh: {announce: ["tcp!HOST!5641"]} to its configuration. lux9 mesh netcheck there tests it');
}

function printReport(
  name: string,
  { steps, notes, error }: Report & { error?: string },
  changedText: string,
  dryRun?: boolean,
): void {
  const state = steps.length === 0 ? "unchanged" : dryRun ? "would change" : changedText;
  print(visible(`${name}: ${error === undefined ? state : `failed: ${error}`}`));
  for (const line of [...steps, ...notes]) print(`  ${visible(line)}`);
}

/** A bundle of the running program, which lasts until this process exits. */
async function pack(arch: Architecture): Promise<string> {
  const folder = Deno.makeTempDirSync({ dir: temporaryFolder(), prefix: "lux9-deploy-" });
  addEventListener("unload", () => rmSync(folder, { recursive: true, force: true }));
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    Deno.addSignalListener(signal, () => Deno.exit(EXITS.interrupted.code));
  }
  const cache = absolute("XDG_CACHE_HOME") ?? join(userFolder() ?? folder, ".cache");
  await copyOwnLux9(join(folder, "lux9"), arch, join(cache, "lux9/downloads"));
  await runTool("tar", [
    "-I",
    "gzip -1",
    "-cf",
    "bundle",
    "--owner=0",
    "--group=0",
    "--mode=u+w,go-w",
    "lux9",
  ], folder);
  return join(folder, "bundle");
}
