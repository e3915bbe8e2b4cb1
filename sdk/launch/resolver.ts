import { basename, join } from "node:path";
import { denoEnvironment, npmSettings, withoutSecrets } from "../../lib/registries/mod.ts";
import { denoPath, NineError } from "../../os/mod.ts";
import { PLAIN_ENV, PLAIN_FLAGS } from "./installation.ts";
import { DENO_LOCK, type Project } from "./project.ts";

const RESOLVE_MS_MAX = 120_000;
/** Deno reads the project's settings, but keeps packages in its own folder. */
const PROJECT_FLAGS = ["--quiet", "--no-remote", "--node-modules-dir=none", "--vendor=false"];

/** Runs Deno with the user's settings for npm. It never runs a server, so it may know the registry's credentials. */
export class Resolver implements AsyncDisposable {
  /** A temporary file, which each `run` reads and updates. */
  readonly lockFile: string;
  readonly #temporary: string;
  readonly #env: Record<string, string>;

  /** Packages are downloaded into `downloads`. */
  static async open(downloads: string, project: Project | undefined): Promise<Resolver> {
    const settings = await npmSettings(project?.folder);
    await Deno.mkdir(downloads, { recursive: true, mode: 0o700 });
    const temporary = await Deno.makeTempDir({ dir: downloads, prefix: "settings-" });
    return new Resolver(temporary, { ...await denoEnvironment(settings, temporary), DENO_DIR: downloads });
  }

  private constructor(temporary: string, env: Record<string, string>) {
    this.lockFile = join(temporary, DENO_LOCK);
    this.#temporary = temporary;
    this.#env = env;
  }

  /** Starts from the versions that the project has locked. The project's own file is not changed. */
  async takeLockOf(project: Project): Promise<void> {
    if (project.lockFile === undefined) return;
    const copy = join(this.#temporary, basename(project.lockFile));
    await Deno.writeFile(copy, await Deno.readFile(project.lockFile));
    if (copy !== this.lockFile) await this.run("install", ["--lockfile-only"], project);
  }

  /** Returns the command's output. Without a project, Deno ignores all deno.json and package.json files. */
  async run(verb: string, words: readonly string[], project?: Project): Promise<string> {
    const signal = AbortSignal.timeout(RESOLVE_MS_MAX);
    const locking = [`--lock=${this.lockFile}`, "--frozen=false"];
    const { success, stdout, stderr } = await this.command(verb, [...locking, ...words], project, {
      env: { NO_COLOR: "1" },
      cwd: project?.folder ?? this.#temporary,
      stdin: "null",
      signal,
    }).output();
    if (success) return new TextDecoder().decode(stdout);
    const reason = signal.aborted
      ? `the npm registry did not answer within ${RESOLVE_MS_MAX / 1000} s`
      : oneLine(new TextDecoder().decode(stderr));
    throw new NineError("EIO", `Cannot resolve the server's imports: ${reason}`);
  }

  command(
    verb: string,
    words: readonly string[],
    project: Project | undefined,
    options: Deno.CommandOptions,
  ): Deno.Command {
    const env: Record<string, string> = {
      ...Deno.env.toObject(),
      ...PLAIN_ENV,
      ...this.#env,
      ...options.env,
    };
    if (project) delete env.DENO_NO_PACKAGE_JSON;
    const args = [verb, ...project ? PROJECT_FLAGS : PLAIN_FLAGS, ...words];
    return new Deno.Command(denoPath(), { ...options, args, env, clearEnv: true });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return Deno.remove(this.#temporary, { recursive: true });
  }
}

/** Drops the excerpt of the source, and the secrets in URLs, from a message of Deno. */
export function oneLine(error: string): string {
  const lines = error.split("\n").filter((line) => !/^\s*\d* \|/.test(line)).map((line) => line.trim());
  return withoutSecrets(lines.join(" ").replaceAll("file://", "")).trim().slice(0, 1000);
}
