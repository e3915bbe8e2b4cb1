import { NineError } from "../../../os/mod.ts";
import { findTool } from "../../base/system_tools.ts";
import { SAMPLES_A_SECOND, SECONDS_MAX } from "./wav.ts";

/** Each writes WAV to a named file, and completes it at SIGINT. The format on a pipe differs between versions of pw-record. */
const RECORDERS: Readonly<Record<string, readonly string[]>> = {
  "pw-record": ["--format=s16"],
  // With the usual latency, the last words would still be in the server's buffer.
  "parecord": ["--format=s16le", "--file-format=wav", "--latency-msec=100"],
  "arecord": ["--format=S16_LE", "--quiet", `--duration=${SECONDS_MAX}`],
};

/** Records the microphone into a WAV file until `stop`. A recorder may be installed without its sound server, so the next is tried. */
export async function record(
  path: string,
  stop: AbortSignal,
  find: (name: string) => string | undefined = findTool,
): Promise<void> {
  const failures: string[] = [];
  for (const [name, flags] of Object.entries(RECORDERS)) {
    const program = find(name);
    if (!program) continue;
    const args = [...flags, "--channels=1", `--rate=${SAMPLES_A_SECOND}`, path];
    const child = new Deno.Command(program, { args, stdin: "null", stdout: "null", stderr: "piped" }).spawn();
    const interrupt = () => child.kill("SIGINT");
    stop.addEventListener("abort", interrupt);
    const [{ success }, said] = await Promise.all([
      child.status.finally(() => stop.removeEventListener("abort", interrupt)),
      new Response(child.stderr).text(),
    ]);
    if (success || stop.aborted) return;
    failures.push(`${name}: ${said.trim().split("\n").at(-1)!.slice(0, 200)}`);
  }
  throw failures.length > 0
    ? new NineError(
      "EIO",
      `Cannot record (${failures.join("; ")}): check the microphone, or give --voice a file`,
    )
    : new NineError(
      "ENOENT",
      `No recorder was found: install one of ${Object.keys(RECORDERS).join(", ")}, or give --voice a file`,
    );
}
