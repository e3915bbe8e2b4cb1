import { existsSync } from "node:fs";
import { until } from "../support/slowness.ts";
import { which } from "./command.ts";

export const SWTPM_MISSING = which("swtpm") && which("tpm2_checkquote")
  ? undefined
  : "needs swtpm and tpm2-tools";

/** An emulated TPM on the unix socket `FOLDER/tpm`. The folder keeps its seeds, so starting it again is a reboot. */
export async function startSwtpm(folder: string): Promise<AsyncDisposable & { readonly path: string }> {
  const path = `${folder}/tpm`;
  await Deno.mkdir(folder, { recursive: true });
  const child = new Deno.Command("swtpm", {
    args: [
      "socket",
      "--tpm2",
      "--tpmstate",
      `dir=${folder}`,
      "--flags",
      "not-need-init,startup-clear",
      "--server",
      `type=unixio,path=${path}`,
      "--ctrl",
      `type=unixio,path=${path}.ctrl`,
    ],
    stdin: "null",
    stdout: "null",
    stderr: "null",
  }).spawn();
  let isStopped = false;
  const stop = async () => {
    if (isStopped) return;
    isStopped = true;
    child.kill("SIGKILL");
    await child.status;
    await Deno.remove(path).catch(() => {});
  };
  await until("swtpm listens", () => existsSync(path) && existsSync(`${path}.ctrl`), 20_000).catch(
    async (thrown) => {
      await stop();
      throw thrown;
    },
  );
  return { path, [Symbol.asyncDispose]: stop };
}
