import { O } from "../../9p/mod.ts";
import { onAbort } from "../../lib/async/or_aborted.ts";
import { NineError } from "../../os/mod.ts";
import type { Trial } from "../../node/releases/versions/mod.ts";
import type { Condition } from "./health_gate.ts";
import type { UpdateHost } from "./host.ts";
import { answers, presentPeers } from "./reached.ts";

const loadProbe = (): Promise<typeof import("./probe_parts.ts")> =>
  import(import.meta.resolve("./probe_parts.ts"));

const OUTPUT_LENGTH_MAX = 200;

/** The conditions that a version on trial must meet. Without `workedBefore`, every part must work. */
export function conditionsOf(
  host: UpdateHost,
  { hadPeers, isRollback }: Trial,
  workedBefore?: readonly string[],
): Condition[] {
  const { text } = host.configuration;
  async function checkParts(): Promise<void> {
    await using owner = await host.connect();
    const parts = await (await loadProbe()).probeParts(owner.tree);
    // The owner may remove a part during the trial, and an older version may not know it.
    const mayLack = isRollback || host.configuration.text !== text;
    for (const name of workedBefore ?? parts.keys()) {
      const error = parts.has(name) || mayLack ? parts.get(name) : "it is missing";
      if (error !== undefined) throw new NineError("EIO", `${name}: ${error}`);
    }
  }
  return [
    { name: "open its volumes", check: () => host.openVolumes() },
    { name: "reach the mesh", check: (signal) => reachMesh(host, hadPeers, signal) },
    { name: "keep its parts working", check: checkParts },
    ...(host.settings()?.checks ?? []).map((check): Condition =>
      typeof check === "string"
        ? {
          name: `pass the check ${JSON.stringify(check)}`,
          check: (signal) => runCheck(host, check, signal),
        }
        : {
          name: `pass the check that reads ${check.read}`,
          check: (signal) => readCheck(host, check.read, signal),
        }
    ),
    {
      name: "keep its Workers running",
      check() {
        const error = host.workerTrouble();
        return error === undefined ? Promise.resolve() : Promise.reject(new NineError("EIO", error));
      },
    },
  ];
}

async function reachMesh({ agreed }: UpdateHost, hadPeers: boolean, signal: AbortSignal): Promise<void> {
  if (hadPeers) {
    const answered = await Promise.all(presentPeers(agreed).slice(0, 3).map((name) => answers(agreed, name)));
    if (!answered.includes(true)) throw new NineError("EHOSTUNREACH", "no member answers");
  }
  await agreed.decide({ kind: "mark" }, signal);
  // The next voter restarts as soon as this one has passed.
  const error = agreed.links && agreed.voters.trouble;
  if (error) throw new NineError("EAGAIN", error);
}

/** In a process group of its own, so that a check that hangs ends with all its children. */
async function runCheck({ home, version }: UpdateHost, line: string, signal: AbortSignal): Promise<void> {
  const child = new Deno.Command("/bin/sh", {
    args: ["-c", line],
    cwd: home,
    env: { LUX9_VERSION: version },
    stdin: "null",
    stdout: "null",
    stderr: "piped",
    detached: true,
  }).spawn();
  const killGroup = () => {
    try {
      Deno.kill(-child.pid, "SIGKILL");
    } catch { /* All have ended. */ }
  };
  using _ = onAbort(signal, killGroup);
  let said = "";
  const errors = new WritableStream<string>({
    write: (text) => void (said = (said + text).slice(-OUTPUT_LENGTH_MAX)),
  });
  const reading = child.stderr.pipeThrough(new TextDecoderStream()).pipeTo(errors).catch(() => {});
  const { code } = await child.status;
  if (code === 0) return;
  killGroup();
  await reading;
  const last = said.trim().split("\n").at(-1);
  throw new NineError("EIO", `exit code ${code}${last ? `, ${last}` : ""}`);
}

async function readCheck(host: UpdateHost, path: string, signal: AbortSignal): Promise<void> {
  await using owner = await host.connect();
  await using file = await owner.tree.open(path, O.RDONLY, signal);
  await file.read(0, new Uint8Array(1), signal);
}
