/** A home whose installed program, and so whose keeper, is a real release. */
import { dirname } from "node:path";
import { PREVIOUS_VERSION } from "../../lib/previous_release.ts";
import { releaseFacts } from "../../node/releases/manifest/mod.ts";
import type { LaunchCommand } from "../../node/releases/versions/launch_command.ts";
import { VersionsFolder } from "../../node/releases/versions/mod.ts";
import type { UpdateStatus } from "../../services/update/roll/mod.ts";
import { mustRun, run, which } from "../interop/command.ts";
import { launchCommandOf, PREVIOUS_RELEASE, unpackRelease } from "../released/program.ts";
import { statusWhen } from "./updates.ts";

const TIMEOUT_MS = 400_000;
const UNSHARE = ["--map-root-user", "--net", "--mount", "sh", "-ec"];

/** Why a `KeptHome` cannot start here, or undefined. */
export async function namespacesMissing(): Promise<string | undefined> {
  const isAllowed = Deno.uid() === 0 && which("unshare") &&
    (await run("unshare", [...UNSHARE, "true"])).code === 0;
  return isAllowed ? undefined : "needs root and namespaces, to hide /bin/sh";
}

export class KeptHome {
  /** The launcher that runs commands. */
  #command: string;

  private constructor(
    readonly path: string,
    readonly installed: string,
    readonly launch: LaunchCommand,
    readonly hasShell: boolean,
  ) {
    this.#command = installed;
  }

  /** The releases are unpacked beside the home. */
  static async make(path: string, release: string, hasShell = true): Promise<KeptHome> {
    const installed = await unpackRelease(release, dirname(path));
    const launchCommand = await launchCommandOf(release, installed);
    Deno.mkdirSync(path);
    Deno.writeTextFileSync(
      `${path}/lux9.yaml`,
      "update: {channel: manual, soakSeconds: 0, timeoutSeconds: 300}\n",
    );
    return new KeptHome(path, installed, launchCommand(dirname(installed), hasShell), hasShell);
  }

  /** Leaves `versions/` as an update to the previous release does. */
  async takePreviousRelease(): Promise<void> {
    const versions = new VersionsFolder(this.path);
    const program = dirname(await unpackRelease(PREVIOUS_RELEASE, dirname(this.path)));
    const folder = versions.folderOf(PREVIOUS_VERSION);
    Deno.mkdirSync(versions.path, { mode: 0o700 });
    await mustRun("cp", ["-al", program, folder]);
    const installed = dirname(this.installed);
    const state = {
      current: await releaseFacts(folder),
      previous: { ...await releaseFacts(installed), folder: installed },
    };
    await versions.write(state);
    await versions.link(state, folder);
    this.#command = `${program}/lux9`;
  }

  /** Starts the keeper, in a network of its own. */
  start(): Deno.ChildProcess {
    const { command, args, env } = this.launch;
    const script = `${this.hasShell ? "" : "mount -t tmpfs none /bin; "}exec "$@"`;
    return new Deno.Command("unshare", {
      args: [...UNSHARE, script, "sh", command, ...args, "up", "--home", this.path],
      env,
      stdin: "null",
    }).spawn();
  }

  lux9(...words: string[]): Promise<string> {
    return mustRun(this.#command, ["--home", this.path, ...words], { timeoutMs: TIMEOUT_MS });
  }

  /** Waits until the node runs this version, and not on trial. */
  runs(wanted: string): Promise<UpdateStatus> {
    const isRunning = ({ version, trial }: UpdateStatus) => version === wanted && !trial;
    return statusWhen(this.path, `${wanted} runs`, isRunning, TIMEOUT_MS);
  }

  /** The process of the node, not of its keeper. */
  async pid(): Promise<number> {
    return JSON.parse(await this.lux9("cat", "/status.json")).pid;
  }
}
