import { progress } from "../terminal/mod.ts";

/** Runs a program on this one's terminal and streams, and returns its exit code as a shell reports it. */
export async function runAttached(
  program: string,
  args: readonly string[],
  env: Record<string, string> = {},
): Promise<number> {
  progress.end();
  const child = new Deno.Command(program, {
    args: [...args],
    env,
    stdin: "inherit",
    stdout: "inherit",
    stderr: "inherit",
  }).spawn();
  const pass = (signal: Deno.Signal) => () => {
    try {
      child.kill(signal);
    } catch { /* It has just ended. */ }
  };
  // The terminal sends ^C and ^\ to the program itself.
  const listeners = [
    ["SIGINT", () => {}],
    ["SIGQUIT", () => {}],
    ["SIGTERM", pass("SIGTERM")],
    ["SIGHUP", pass("SIGHUP")],
  ] as const;
  for (const [signal, listener] of listeners) Deno.addSignalListener(signal, listener);
  try {
    return (await child.status).code;
  } finally {
    for (const [signal, listener] of listeners) Deno.removeSignalListener(signal, listener);
  }
}
