/** A node that can be killed and started again, and mounts by Lux9's own daemon. Nothing of them outlives a test. */
import { fuseMissing } from "../../../cli/mount/fuse_missing.ts";
import { mountedAt } from "../../../servers/host/mounts/mount_table.ts";
import { eventually } from "../../support/slowness.ts";
import { mustRun, run, which } from "../command.ts";
import { guard } from "../guard.ts";
import { LAUNCHER } from "../../../os/mod.ts";

/** The kinds of file servers in the rig's tree, each at `/KIND`. */
export const KINDS = ["volume", "host", "mem"] as const;

const SCRIPT_MS_MAX = 600_000;

/** Why nothing can be mounted here, or which of these programs is missing; undefined where all is there. */
export function rigMissing(...programs: string[]): string | undefined {
  const lacking = programs.find((program) => which(program) === undefined);
  return fuseMissing() ?? (lacking && `needs ${lacking}`);
}

export interface Running extends AsyncDisposable {
  readonly pid: number;
  /** Resolves with the exit code. */
  end(signal: Deno.Signal): Promise<number>;
}

/** Runs a command of lux9 until it has printed `ready`. Disposing of it sends SIGTERM. */
export async function startLux9(args: string[], ready: string): Promise<Running> {
  const child = new Deno.Command(LAUNCHER, { args, stdin: "null", stdout: "piped", stderr: "piped" }).spawn();
  const guarded = guard('kill "$1"; kill -CONT "$1"', `${child.pid}`);
  let said = "";
  let hasEnded = false;
  const outputs = [child.stdout, child.stderr].map(async (output) => {
    for await (const text of output.pipeThrough(new TextDecoderStream())) said += text;
  });
  const ended = child.status.then(async ({ code }) => {
    hasEnded = true;
    await Promise.all([...outputs, guarded[Symbol.asyncDispose]()]);
    return code;
  });
  await eventually(() => hasEnded || said.includes(ready), `lux9 ${args[0]} starts`);
  if (hasEnded) throw new Error(`lux9 ${args.join(" ")} ended with ${await ended}: ${said}`);
  const end = (signal: Deno.Signal) => {
    if (!hasEnded) child.kill(signal);
    return ended;
  };
  return { pid: child.pid, end, [Symbol.asyncDispose]: async () => void await end("SIGTERM") };
}

export interface Mount extends Running {
  readonly directory: string;
}

/** On a new folder in `above`. */
export async function mountOwn(address: string, flags: string[], above?: string): Promise<Mount> {
  const directory = await Deno.makeTempDir({ prefix: "lux9-fuse-", dir: above });
  const daemon = await startLux9(["mount", "-f", "--addr", address, ...flags, directory], "is mounted");
  return {
    ...daemon,
    directory,
    async [Symbol.asyncDispose]() {
      await daemon.end("SIGTERM");
      await eventually(() => !mountedAt(directory), "the mount goes");
      await Deno.remove(directory);
    },
  };
}

export class Rig implements AsyncDisposable {
  node!: Running;
  readonly home: string;
  readonly address: string;
  /** What `/host` shows. */
  readonly hostFolder: string;

  /** `folder` is free for other files of the test. */
  private constructor(readonly folder: string) {
    this.home = `${folder}/home`;
    this.address = `unix!${this.home}/run/9p`;
    this.hostFolder = `${folder}/host`;
  }

  static async start(moreMounts: object[] = []): Promise<Rig> {
    const rig = new Rig(await Deno.makeTempDir({ prefix: "lux9-rig-" }));
    await Deno.mkdir(rig.home, { mode: 0o700 });
    await Deno.mkdir(rig.hostFolder);
    const mounts = [
      { at: "/volume", volume: "test" },
      { at: "/host", host: rig.hostFolder },
      { at: "/mem", mem: {} },
    ];
    await Deno.writeTextFile(`${rig.home}/lux9.yaml`, JSON.stringify({ mounts: [...mounts, ...moreMounts] }));
    await rig.up();
    return rig;
  }

  async up(...flags: string[]): Promise<void> {
    this.node = await startLux9(["up", "--home", this.home, ...flags], "serves your tree");
  }

  /** `kill -9`, and a new start. */
  async crash(): Promise<void> {
    await this.node.end("SIGKILL");
    await this.up();
  }

  mount(...flags: string[]): Promise<Mount> {
    return mountOwn(this.address, flags);
  }

  /** Starts the node anew, with a mount that it serves itself. Disposing of the mount stops the node. */
  async mountInProcess(...flags: string[]): Promise<Mount> {
    const directory = `${this.folder}/tree`;
    // Other users have to get there.
    await Deno.chmod(this.folder, 0o711);
    await this.node.end("SIGTERM");
    await this.up("--mount", directory, "--in-process", ...flags);
    return { ...this.node, directory };
  }

  lux9(...args: string[]): Promise<string> {
    return mustRun(LAUNCHER, ["--home", this.home, ...args]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.node.end("SIGTERM");
    await Deno.remove(this.folder, { recursive: true });
  }
}

/** Runs a script that must succeed, with these words as $1, $2, …, and returns what it printed. */
export async function sh(script: string, ...words: string[]): Promise<string> {
  const options = { env: { LC_ALL: "C" }, timeoutMs: SCRIPT_MS_MAX };
  const { code, stdout, stderr } = await run("sh", ["-ec", script, "sh", ...words], options);
  if (code !== 0) throw new Error(`Exit code ${code}: ${script}\n${stdout}${stderr}`);
  return stdout.trim();
}
