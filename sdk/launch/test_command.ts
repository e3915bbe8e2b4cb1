import { fetchingEnv, installed, PLAIN_FLAGS } from "./installation.ts";

/** `deno test` in a server's folder, with the same imports as the running server has. */
export function testCommand(folder: string, cacheFolder: string, flags: readonly string[]): Deno.Command {
  return new Deno.Command(Deno.execPath(), {
    args: ["test", "-A", ...PLAIN_FLAGS, `--import-map=${installed("sdk/launch/import_map.json")}`, ...flags],
    // Deno would colour a pipe too.
    env: { ...fetchingEnv(cacheFolder), ...!Deno.stdout.isTerminal() && { NO_COLOR: "1" } },
    cwd: folder,
  });
}
