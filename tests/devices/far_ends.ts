/** The other ends of the drivers' lines. Nothing of them outlives a test. */
import { existsSync } from "node:fs";
import { guard } from "../interop/guard.ts";
import { eventually } from "../support/slowness.ts";

const PYTHON_PACKAGES = `${import.meta.dirname}/../../.lux9/modbus`;

export function pymodbusMissing(): string | undefined {
  return existsSync(`${PYTHON_PACKAGES}/pymodbus`) ? undefined : "needs pymodbus, which .ci/run installs";
}

/** Two serial lines with a cable between them. Disposing of it unplugs both. */
export async function cable(...ends: [string, string]): Promise<AsyncDisposable> {
  const running = start("socat", ends.map((end) => `pty,raw,echo=0,link=${end}`));
  await eventually(() => ends.every((end) => existsSync(end)), "socat has made its ptys");
  return running;
}

export async function pymodbus(kind: "rtu" | "tcp", place: string): Promise<AsyncDisposable> {
  const running = start("python3", [`${import.meta.dirname}/meter.py`, kind, place]);
  await eventually(() => running.said().includes("serving"), "pymodbus serves");
  return running;
}

export function start(program: string, args: string[]): AsyncDisposable & { said(): string } {
  const env = { PYTHONPATH: PYTHON_PACKAGES };
  const child = new Deno.Command(program, { args, env, stdin: "null", stdout: "piped", stderr: "null" })
    .spawn();
  const guarded = guard('kill "$1"', `${child.pid}`);
  let said = "";
  let hasEnded = false;
  const ended = (async () => {
    for await (const text of child.stdout.pipeThrough(new TextDecoderStream())) said += text;
    await child.status;
    hasEnded = true;
    await guarded[Symbol.asyncDispose]();
  })();
  return {
    said: () => said,
    async [Symbol.asyncDispose]() {
      if (!hasEnded) child.kill("SIGTERM");
      await ended;
    },
  };
}
