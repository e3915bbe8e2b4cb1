import { denoEnvironment, type DownloadSettings, withoutSecrets } from "../../lib/registries/mod.ts";
import { denoPath, NineError } from "../../os/mod.ts";

/**
 * Runs a Deno that downloads files with pinned hashes. It is a process of its own, because Deno takes its settings for TLS only at its
 * start. `temporary` is a folder that the caller removes. Returns the standard output.
 */
export async function runDeno(
  [verb, ...args]: readonly string[],
  settings: DownloadSettings,
  temporary: string,
  variables: Readonly<Record<string, string>>,
): Promise<string> {
  const flags = ["--quiet"];
  const hosts = settings.uncheckedHosts;
  if (hosts === "all") flags.push("--unsafely-ignore-certificate-errors");
  else if (hosts.length > 0) flags.push(`--unsafely-ignore-certificate-errors=${hosts.join(",")}`);
  const { success, code, stdout, stderr } = await new Deno.Command(denoPath(), {
    args: [verb, ...flags, ...args],
    cwd: temporary,
    env: { ...await denoEnvironment(settings, temporary), ...variables, NO_COLOR: "1" },
    stdin: "null",
  }).output();
  if (success) return new TextDecoder().decode(stdout);
  // Deno's warning about the flag above would pass for the cause.
  const errors = new TextDecoder().decode(stderr).replace(/^DANGER: .*/gm, "").trim();
  throw new NineError("EIO", withoutSecrets(errors) || `Deno ended with code ${code}`);
}

/** Ends a downloading process with a message for its parent to show. */
export function exitWithError(thrown: unknown): never {
  console.error(withoutSecrets(messageOf(thrown)));
  Deno.exit(1);
}

/** `fetch` keeps the reason for a failure in the error's cause. */
export function messageOf(thrown: unknown): string {
  if (!(thrown instanceof Error)) return String(thrown);
  return thrown.cause instanceof Error ? `${thrown.message}: ${thrown.cause.message}` : thrown.message;
}
