import { ROOT } from "../docs/page.ts";
import { which } from "../interop/command.ts";

export interface ScriptShell extends AsyncDisposable {
  /** Of a process in its network namespace. */
  readonly pid: number;
  run(script: string): Promise<{ exit: number; printed: string }>;
}

/** Starts a set-up script of this folder in namespaces of its own. All its processes end with it. */
export function scriptShell(name: string, folder: string, ...more: string[]): ScriptShell {
  const child = new Deno.Command(which("unshare")!, {
    args: [
      "--net",
      "--pid",
      "--kill-child",
      "--mount-proc",
      "/bin/sh",
      `${ROOT}/tests/install/${name}`,
      folder,
      ROOT,
      ...more,
    ],
    clearEnv: true,
    env: { LC_ALL: "C.UTF-8", LUX9_BUNDLE: "0", ...runnerMarks() },
    stdin: "piped",
    stdout: "piped",
  }).spawn();
  const scripts = child.stdin.getWriter();
  const codes = child.stdout.getReader();
  return {
    pid: child.pid,
    async run(script) {
      Deno.writeTextFileSync(`${folder}/script`, `${script}\n`);
      await scripts.write(new TextEncoder().encode("script\n"));
      const exit = parseInt(new TextDecoder().decode((await codes.read()).value));
      return { exit, printed: Deno.readTextFileSync(`${folder}/script.out`) };
    },
    async [Symbol.asyncDispose]() {
      await scripts.close();
      await codes.cancel();
      await child.status;
    },
  };
}

/** The test runner finds a job's processes by these, and would else take a long step for a hang. */
function runnerMarks(): Record<string, string> {
  return Object.fromEntries(
    Object.entries(Deno.env.toObject()).filter(([name]) => name.startsWith("LUX9_TEST")),
  );
}
