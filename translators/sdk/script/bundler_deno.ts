import { denoEnvironment, npmSettings } from "../../../lib/registries/mod.ts";
import { concatenate } from "../../../lib/concatenate.ts";
import { NineError } from "../../../os/mod.ts";
import { ModuleGraph } from "./module_graph.ts";

/** Runs a program in the translator's folder, and gives its exit code. */
export type RunTool = (
  command: readonly string[],
  environment: Record<string, string>,
  onOutput?: (bytes: Uint8Array) => void,
) => Promise<number>;

/** The Deno that checks a script's types, and downloads its packages into the bundler's cache. */
export class BundlerDeno {
  private constructor(readonly runTool: RunTool, readonly environment: Record<string, string>) {}

  /** The caller removes the folder `temporary` after the build. */
  static async of(folder: string, run: RunTool, cache: string, temporary: string): Promise<BundlerDeno> {
    return new BundlerDeno(run, {
      // Without a choice of the user's, the registry stays the one that Lux9's own packages came from.
      ...await denoEnvironment(await npmSettings(folder), temporary),
      DENO_DIR: cache,
      DENO_NO_UPDATE_CHECK: "1",
    });
  }

  async run(verb: string, ...args: string[]): Promise<{ isDone: boolean; printed: string }> {
    const pieces: Uint8Array[] = [];
    const command = [Deno.execPath(), verb, "--quiet", ...args];
    const code = await this.runTool(command, this.environment, (bytes) => pieces.push(bytes));
    return { isDone: code === 0, printed: new TextDecoder().decode(concatenate(pieces)) };
  }

  /** Call it after a command that downloads the packages: this one does not report a failed download. */
  async graph(...args: string[]): Promise<ModuleGraph> {
    const { isDone, printed } = await this.run("info", "--json", ...args);
    // Warnings of Deno's may stand around the JSON.
    const json = /^\{$[^]*^\}$/m.exec(printed)?.[0];
    if (!isDone || json === undefined) throw new NineError("EIO", printed.trim());
    return new ModuleGraph(json);
  }
}
