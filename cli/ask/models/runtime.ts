import { fileURLToPath } from "node:url";
import { denoEnvironment, npmSettings, withoutSecrets } from "../../../lib/registries/mod.ts";
import { exists, ignoreErrno, joinPath, NineError, NO_INSPECTOR } from "../../../os/mod.ts";
import { type ModelName, PINS } from "./pins.ts";

const RUN_MS_MAX = 300_000;

/** The optional models of a home, and the packages that run them. Both are kept apart from Lux9's own packages. */
export class Models {
  readonly folder: string;

  constructor(home: string) {
    this.folder = joinPath(home, "ask", "models");
  }

  has(name: ModelName): boolean {
    return exists(this.folderOf(name));
  }

  folderOf(name: ModelName): string {
    return joinPath(this.folder, `${name}-${PINS[name].commit.slice(0, 12)}`);
  }

  /** The model's folder appears last, so an interrupted install leaves nothing that counts as installed. */
  async install(name: ModelName): Promise<void> {
    await Deno.mkdir(this.folder, { recursive: true, mode: 0o700 });
    const part = `${this.folderOf(name)}.part`;
    const temporary = await Deno.makeTempDir({ dir: this.folder, prefix: "settings-" });
    try {
      const advice = "For a proxy set HTTPS_PROXY, for mirrors HF_ENDPOINT and NPM_CONFIG_REGISTRY";
      if (!this.has(name)) {
        const flags = ["--no-config", "--allow-net", "--allow-env", "--allow-read", `--allow-write=${part}`];
        await this.#deno(
          ["run", ...flags, beside("download.ts"), name, part],
          `The model was not fetched. ${advice}`,
        );
      }
      const environment = await denoEnvironment(await npmSettings(), temporary);
      // Deno keeps packages below the name of their registry, so later runs must name the same one.
      await Deno.writeTextFile(this.#registryFile, environment.NPM_CONFIG_REGISTRY ?? "");
      await this.#deno(
        ["install", "--config", beside("runtime.json")],
        `Its runtime was not installed. ${advice}`,
        { environment },
      );
      if (!this.has(name)) await Deno.rename(part, this.folderOf(name));
    } finally {
      await Deno.remove(temporary, { recursive: true });
      await ignoreErrno(["ENOENT"], Deno.remove(part, { recursive: true }));
    }
  }

  /** The packages go with the last model. */
  async uninstall(name: ModelName): Promise<void> {
    const isLast = (Object.keys(PINS) as ModelName[]).every((other) => other === name || !this.has(other));
    await ignoreErrno(
      ["ENOENT"],
      Deno.remove(isLast ? this.folder : this.folderOf(name), { recursive: true }),
    );
  }

  /** Runs a model in a process of its own; process.ts says what goes in and out. */
  run(name: ModelName, input: Uint8Array): Promise<Uint8Array> {
    const flags = [
      "--cached-only",
      "--allow-read",
      "--allow-env",
      "--allow-sys",
      "--allow-ffi",
      ...NO_INSPECTOR,
    ];
    const args = [
      "run",
      "--config",
      beside("runtime.json"),
      ...flags,
      beside("process.ts"),
      name,
      this.folderOf(name),
    ];
    return this.#deno(args, `The model failed: lux9 ask --uninstall ${name}, and install it again`, {
      input,
    });
  }

  get #registryFile(): string {
    return joinPath(this.folder, "registry");
  }

  async #deno(
    [verb, ...args]: string[],
    failure: string,
    { input, environment }: { input?: Uint8Array; environment?: Record<string, string> } = {},
  ): Promise<Uint8Array> {
    const registry = await ignoreErrno(["ENOENT"], Deno.readTextFile(this.#registryFile));
    const { NPM_CONFIG_REGISTRY: _, ...inherited } = Deno.env.toObject();
    const child = new Deno.Command(Deno.execPath(), {
      args: [verb, "--quiet", ...args],
      clearEnv: true,
      env: {
        DENO_TLS_CA_STORE: "system,mozilla",
        ...inherited,
        ...environment,
        ...registry && { NPM_CONFIG_REGISTRY: registry },
        DENO_DIR: joinPath(this.folder, "runtime"),
        DENO_NO_PACKAGE_JSON: "1",
        DENO_NO_PROMPT: "1",
        NO_COLOR: "1",
      },
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
      signal: input && AbortSignal.timeout(RUN_MS_MAX),
    }).spawn();
    // If the process ends early, its exit code tells why.
    const sent = ReadableStream.from(input ? [input] : []).pipeTo(child.stdin).catch(() => {});
    const [{ success, stdout, stderr }] = await Promise.all([child.output(), sent]);
    if (success) return stdout;
    const errors = withoutSecrets(new TextDecoder().decode(stderr));
    throw new NineError("EIO", `${failure}\n${errors.trim().slice(0, 1000)}`);
  }
}

function beside(name: string): string {
  return fileURLToPath(new URL(name, import.meta.url));
}
